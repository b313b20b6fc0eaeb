package main

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/httpapi/api"
)

// askOtherNodes completes the answer of a node that knows no members, because it joins or repairs its replica. It returns the view
// of the first node of --server that knows them, with the problems of both. It returns the answer itself if there is no such node.
func askOtherNodes(ctx context.Context, client *api.Client, answer api.Cluster) api.Cluster {
	addrs := client.Addrs()
	if len(addrs) == 1 { // that is the node which has answered
		return answer
	}
	views := make([]api.Cluster, len(addrs))
	var all sync.WaitGroup
	for i, addr := range addrs {
		all.Go(func() { views[i], _ = fetchStatusAt(ctx, client, addr) }) // a node that fails knows no members
	}
	all.Wait()

	for _, c := range views {
		// Group is the cluster's ID. Ignore nodes of other clusters, unless the first node has no cluster yet.
		if len(c.Members) > 0 && (answer.Group == "" || answer.Group == c.Group) {
			c.Problems = mergeProblems(answer.Problems, c.Problems)
			return c
		}
	}
	return answer
}

// printRepairs prints the problems of nodes that run without the cluster's data. The table of members shows them only as down.
func printRepairs(cmd *cobra.Command, c api.Cluster) {
	for _, p := range c.Problems {
		serves := slices.ContainsFunc(c.Members, func(m api.Member) bool { return m.ID == p.Node && isUp(c, m) })
		if p.Unfit && !serves {
			fmt.Fprintln(cmd.ErrOrStderr(), cli.Safe(p.Text+": "+cli.CloseAdvice(cmd, p.Detail)))
		}
	}
}
