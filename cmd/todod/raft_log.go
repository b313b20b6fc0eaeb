package main

import (
	"context"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/cmd/todod/internal/logtable"
	"todod/cmd/todod/internal/operator"
	"todod/httpapi/api"
)

// logTimeout is the default --timeout of todod log. It is short, because the command waits for every node.
const logTimeout = 3 * time.Second

// nodeLog is what todod log has learned from one node.
type nodeLog struct {
	Server string       `json:"server"`
	Log    *api.RaftLog `json:"log,omitempty"`
	Error  string       `json:"error,omitempty"`

	err error
}

// logCommand returns 'todod log', which prints the Raft logs of several nodes side by side.
func logCommand() *cobra.Command {
	var conn cli.Connection
	var from uint64
	var limit int
	cmd := &cobra.Command{
		Use: "log", Short: "print the Raft logs of nodes side by side",
		Long: `log prints the last entries of the Raft log of each node of --server: their index, term and kind, and whether
the node knows them to be committed. Below them are each node's role, term and vote. It works without a leader.

It never prints what a command contains. The kind names operations on to-dos, and any other command is "other".

A node that does not answer, or refuses, is marked. log fails only if no node answers.`,
		Example: "  todod log\n  todod log --server 127.0.0.1:5451,127.0.0.1:5452,127.0.0.1:5453\n  todod log --from 100 --output json",
		Args:    cobra.NoArgs, ValidArgsFunction: cobra.NoFileCompletions,
	}
	cmd.Flags().Uint64Var(&from, "from", 0, "begin at the entry with this `INDEX` (default the last entries)")
	cmd.Flags().IntVarP(&limit, "limit", "n", 10, fmt.Sprintf("print `N` entries, at most %d", api.MaxLogEntries))

	adminCommand(cmd, &conn, func(ctx context.Context, c *api.Client, cmd *cobra.Command, _ []string) error {
		if limit < 1 || limit > api.MaxLogEntries {
			return cli.UsageError("--limit must be from 1 to %d", api.MaxLogEntries)
		}
		servers := c.Addrs()
		if conn.ViaSocket() {
			servers = servers[:1] // a socket leads to one node
		}
		logs := fetchLogs(ctx, c, servers, from, limit)
		// Fail only if no node has sent its log.
		if !slices.ContainsFunc(logs, func(l nodeLog) bool { return l.err == nil }) {
			return logs[0].err
		}
		if conn.JSON() {
			return cli.PrintJSON(cmd.OutOrStdout(), logs)
		}
		return printLogs(cmd.OutOrStdout(), logs, from, limit)
	})
	conn.Timeout = logTimeout
	cmd.Flag("timeout").DefValue = logTimeout.String()
	cmd.Flag("server").Usage = "`ADDR[,ADDR...]` of the nodes whose logs to print"
	return cmd
}

// fetchLogs asks all nodes at once.
func fetchLogs(ctx context.Context, c *api.Client, servers []string, from uint64, limit int) []nodeLog {
	logs := make([]nodeLog, len(servers))
	var all sync.WaitGroup
	for i, server := range servers {
		all.Go(func() {
			logs[i].Server = server
			logs[i].Log, logs[i].err = fetchLog(ctx, c, server, from, limit)
			if logs[i].err != nil {
				logs[i].Error = logs[i].err.Error()
			}
		})
	}
	all.Wait()
	return logs
}

func fetchLog(ctx context.Context, c *api.Client, server string, from uint64, limit int) (*api.RaftLog, error) {
	node, err := c.At(server)
	if err != nil {
		return nil, err
	}
	log, err := node.RaftLog(ctx, from, limit)
	if err != nil {
		return nil, err
	}
	return &log, nil
}

// printLogs prints a table with a column for each node's log, and below it the errors of the nodes that sent none.
func printLogs(out io.Writer, logs []nodeLog, from uint64, limit int) error {
	columns := make([]logtable.Column, len(logs))
	for i, l := range logs {
		switch apiErr := api.AsError(l.err); {
		case l.err == nil:
			columns[i] = logtable.Column{Name: l.Log.ID, Log: l.Log}
		case apiErr != nil && apiErr.Code != string(api.CodeUnreachable) && apiErr.Status != 0: // the node sent an HTTP error
			columns[i] = logtable.Column{Name: l.Server, Note: "refuses"}
		default:
			columns[i] = logtable.Column{Name: l.Server, Note: "no answer"}
		}
	}
	if err := logtable.Print(out, columns, logtable.Indexes(columns, from, limit), logtable.Kind); err != nil {
		return err
	}
	for _, l := range logs {
		if l.err != nil {
			fmt.Fprintln(out, cli.Safe(l.Server+": "+l.Error))
		}
	}
	return nil
}

// snapshotCommand returns 'todod snapshot', which makes one node take a snapshot and truncate its log.
func snapshotCommand() *cobra.Command {
	var conn cli.Connection
	cmd := &cobra.Command{
		Use: "snapshot", Short: "make one node take a snapshot, and cut its Raft log to one entry",
		Long: `snapshot makes the node at --server take a snapshot, and cut its Raft log to one entry. Entries that it has not
applied stay too. It names the members that can no longer catch up from this log. When the node leads, it sends
them all its data instead.

Nodes take snapshots by themselves, so a cluster never needs this command. It is no backup, and it erases
nothing: the deleted entries may remain on the disk, and the other nodes keep their logs.

While a member catches up from this log, snapshot changes nothing and exits with 4.`,
		Example: "  todod snapshot\n  todod snapshot --server 127.0.0.1:5452",
		Args:    cobra.NoArgs, ValidArgsFunction: cobra.NoFileCompletions,
	}
	conn.AddAdminFlags(cmd)
	cmd.Flag("server").Usage = "`ADDR` of the node"
	cmd.RunE = operator.WithClient(&conn, conn.One, func(ctx context.Context, c *api.Client, cmd *cobra.Command, _ []string) error {
		s, err := c.TakeSnapshot(ctx)
		if err != nil {
			return err
		}
		if conn.JSON() {
			return cli.PrintJSON(cmd.OutOrStdout(), s)
		}
		for _, sentence := range logtable.SnapshotSentences(s) {
			fmt.Fprintln(cmd.OutOrStdout(), cli.Safe(sentence))
		}
		return nil
	})
	return cmd
}

// raftEventDetails returns the words about a step of Raft that follow the node's name, "" for any other event.
func raftEventDetails(e api.Event) string {
	switch e.Type {
	case "vote_granted":
		return " for " + e.Peer
	case "entries_dropped":
		return fmt.Sprintf(", %s of term %d", logtable.Entries(e.FirstIndex, e.LastIndex), e.EntryTerm)
	case "snapshot_sent":
		return fmt.Sprintf(" to %s, up to entry %d of term %d", e.Peer, e.LastIndex, e.EntryTerm)
	case "snapshot_installed":
		return fmt.Sprintf(" from %s, up to entry %d of term %d", e.Peer, e.LastIndex, e.EntryTerm)
	}
	return ""
}
