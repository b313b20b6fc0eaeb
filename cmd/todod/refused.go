package main

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/httpapi/api"
)

// refusalGrace is how long an address may refuse connections before a command says so. Its node may be starting.
const refusalGrace = 500 * time.Millisecond

// refusalNotice tells the operator why a command waits, if an address refuses connections. It is silent outside of
// watch, because a node that joins also refuses them while it restarts.
type refusalNotice struct {
	conn *cli.Connection

	mu      sync.Mutex
	cmd     *cobra.Command // nil while there is nothing to report
	servers []string       // the addresses that the command waits for
	since   time.Time      // of the first refusal
}

// newRefusalNotice returns a notice for the clients that conn makes from now on.
func newRefusalNotice(conn *cli.Connection) *refusalNotice {
	n := &refusalNotice{conn: conn}
	conn.Moved = n.recordFailure
	return n
}

// watch reports refusals to the requests of c, once, until stop is called.
func (n *refusalNotice) watch(cmd *cobra.Command, c *api.Client) (stop func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.cmd = cmd
	n.servers = c.Addrs()
	n.since = time.Time{}
	return func() {
		n.mu.Lock()
		defer n.mu.Unlock()
		n.cmd = nil
	}
}

func (n *refusalNotice) recordFailure(node string, err error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	reason := refusalReason(err)
	if n.cmd == nil || reason == "" || !slices.Contains(n.servers, node) {
		return
	}
	if n.since.IsZero() {
		n.since = time.Now()
	}
	if time.Since(n.since) >= refusalGrace {
		fmt.Fprintf(n.cmd.ErrOrStderr(), "todod: %s; still trying, for %s at most\n", cli.Safe(reason), n.conn.Timeout)
		n.cmd = nil
	}
}

// refusalReason returns the words for a connection that failed at once, or "" for another error. That connection may
// also be a node's own, to the cluster that it is to join.
func refusalReason(err error) string {
	apiErr := api.AsError(err)
	if apiErr == nil {
		return ""
	}
	if op, ok := errors.AsType[*net.OpError](err); ok && op.Op == "dial" && !op.Timeout() {
		return apiErr.Detail
	}
	if reason, _, _ := strings.Cut(apiErr.Detail, ": "); strings.HasPrefix(reason, "no node answers at ") {
		return reason
	}
	return ""
}
