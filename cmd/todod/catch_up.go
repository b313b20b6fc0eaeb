package main

import (
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"todod/cmd/internal/cli"
	"todod/cmd/todod/internal/operator"
	"todod/httpapi/api"
)

const (
	// catchUpPatience is how long join waits for a new member that shows no progress. The leader checks its whole replica before
	// it sends it.
	catchUpPatience = 30 * time.Second
	// progressEvery is how often join prints the progress.
	progressEvery = 5 * time.Second
)

// awaitCatchUp waits for as long as a new member receives the cluster's data, and prints its progress.
func awaitCatchUp(ctx context.Context, to io.Writer, cluster func(context.Context) (api.Cluster, error)) {
	var applied uint64
	var printed time.Time
	moved := time.Now()
	_ = operator.PollUntil(ctx, "", func() (bool, error) { // the join has succeeded, whatever happens here
		ctx, cancel := context.WithTimeout(ctx, catchUpPatience)
		defer cancel()
		now, err := cluster(ctx)
		progress := progressOf(now)
		switch {
		case err == nil && operator.HasCaughtUp(now):
			return true, nil
		case progress != "" || now.Applied > applied:
			moved, applied = time.Now(), now.Applied
		case time.Since(moved) >= catchUpPatience:
			fmt.Fprintln(to, "the node has not caught up yet, and keeps trying: see 'todod status'")
			return true, nil
		}
		if progress != "" && time.Since(printed) >= progressEvery {
			printed = time.Now()
			fmt.Fprintln(to, cli.Safe(progress))
		}
		return false, nil
	})
}

// progressOf returns what a node says about itself while it catches up, or "". Only then does this problem's text have a colon,
// as in "n3 receives the data: 180 of 266 MiB".
func progressOf(c api.Cluster) string {
	for _, p := range c.Problems {
		if p.Kind == "node_not_ready" && p.Node == c.ID && strings.Contains(p.Text, ": ") {
			return p.Text
		}
	}
	return ""
}
