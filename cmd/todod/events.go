package main

import (
	"fmt"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/httpapi/api"
)

// eventsCommand returns 'todod events', which prints the cluster's events as they happen.
func eventsCommand() *cobra.Command {
	var conn cli.Connection
	cmd := &cobra.Command{
		Use: "events", Short: "print what happens in the cluster, until Ctrl-C",
		Long: `events prints what happens in the cluster, until Ctrl-C: node_down, node_up, leader_changed,
member_added, member_removed, node_dead, disk_ok, disk_slow, disk_low, disk_stalled, diverged, agreed, snapshot_loop,
backup_made, backup_failed. Events are lost while it moves from one node to the next.

A node also reports the steps of its own Raft: vote_granted, entries_dropped, snapshot_sent, snapshot_installed.`,
		Example: "  todod events\n  todod events --output json | jq .node",
		Args:    cobra.NoArgs, ValidArgsFunction: cobra.NoFileCompletions,
	}
	conn.AddAdminFlags(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		cli.KeepExitCode(cmd)
		c, err := conn.Client()
		if err != nil {
			return err
		}
		defer c.Close()
		for e, err := range c.ClusterEvents(cmd.Context()) {
			if err != nil {
				return err
			}
			if conn.JSON() {
				err = cli.PrintJSON(cmd.OutOrStdout(), e)
			} else {
				_, err = fmt.Fprintln(cmd.OutOrStdout(), cli.Safe(eventLine(e)))
			}
			if err != nil {
				return err
			}
		}
		return nil
	}
	return cmd
}

func eventLine(e api.Event) string {
	node := e.Node
	if node == "" {
		node = "none"
	}
	return fmt.Sprintf("%s %s %s%s (term %d)", e.Time.Local().Format("15:04:05.000"), e.Type, node, raftEventDetails(e), e.Term)
}
