package demo

import (
	"context"
	"fmt"
	"time"

	"todod/cmd/internal/cli"
	"todod/httpapi/api"
)

// registry asks the leader for its list processes. It asks no other node, because a request that waits at a follower would
// hasten an election. It may be called during a command.
func (l *lab) registry(ctx context.Context, c cluster) (registry api.Registry, found bool) {
	leader, found := c.leader()
	if !found || !c.hasMajority() {
		return registry, false
	}

	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	registry, err := l.node(leader.id).admin.Registry(ctx)
	return registry, err == nil && registry.Leader == leader.id
}

// shownProcesses is how many list processes the lab names. A student can make any number with curl.
const shownProcesses = 3

// processesText names the list processes of a registry, with the number of writes that each has handled.
func processesText(registry api.Registry) string {
	if len(registry.Processes) == 0 {
		return "none"
	}
	var parts []string
	for i, p := range registry.Processes {
		if i == shownProcesses {
			parts = append(parts, fmt.Sprintf("%d more", len(registry.Processes)-i))
			break
		}
		parts = append(parts, fmt.Sprintf("%s (handled %d)", cli.Safe(p.List), p.Handled))
	}
	return joinAnd(parts)
}
