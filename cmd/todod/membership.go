package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/cmd/todod/internal/operator"
	"todod/cmd/todod/internal/setup"
	"todod/httpapi/api"
	"todod/server/raft/joining/jointoken"
)

// tokenCommand returns 'todod token', which creates and prints a join token.
func tokenCommand(env func(string) string) *cobra.Command {
	var conn cli.Connection
	var request api.MakeToken
	cmd := &cobra.Command{
		Use: "token", Short: "print a token with which new nodes join the cluster",
		Long: `token prints a token with which new nodes join the cluster. Run 'todod join TOKEN' on the new machine within an hour.
Anybody who has the token can join, and then read and change everything.

To replace a member, first check that 'todod status' shows it as down: the join removes it even if it runs.
If its own machine is to join again, stop the node there, run 'todod reset --join TOKEN', and start the node.`,
		Example: `  todod token
  todod token --nodes 2
  todod token --replace n3      # for a new machine in place of n3, which is removed then`,
		Args: cobra.NoArgs, ValidArgsFunction: cobra.NoFileCompletions,
	}

	conn.AddAdminFlags(cmd)
	cmd.Flags().IntVar(&request.Nodes, "nodes", 0, "how many nodes may join (default enough for a cluster of three, at least one)")
	cmd.Flags().StringVar(&request.Replace, "replace", "", "the new node takes the place of member `ID`, and may have the same --id")
	_ = cmd.RegisterFlagCompletionFunc("replace", memberIDs(&conn, env))

	cmd.RunE = operator.WithClient(&conn, conn.Client, func(ctx context.Context, c *api.Client, cmd *cobra.Command, _ []string) error {
		if request.Nodes == 0 {
			cli.RemarkUnused(cmd, "a token admits at least one node", "nodes")
		}
		token, err := c.MakeToken(ctx, request)
		if err != nil {
			return err
		}
		if !conn.JSON() {
			next := "run 'todod join TOKEN' on the new machine"
			if request.Replace != "" {
				next += ", or 'todod reset --join TOKEN' on the old one"
			}
			fmt.Fprintf(cmd.ErrOrStderr(), "%s (valid until %s, nodes: %d)\n", next, token.Ends.Local().Format("15:04"), token.Nodes)
		}
		return operator.PrintResult(cmd, &conn, token, "%s", token.Token)
	})
	return cmd
}

func secretCommand() *cobra.Command {
	return &cobra.Command{
		Use: "secret", Short: "print a secret for --secret-file, which lets nodes join unattended",
		Long: `secret prints a new secret. Keep it in a file, and start each node of a cluster with --secret-file FILE: then nodes
create the cluster and join it without a token. Only nodes that join need the secret. It never expires, but
'todod remove ID --stolen' revokes it.`,
		Example: `  todod secret > secret.txt
  todod serve --secret-file secret.txt --bootstrap-expect 3 \
      --join n1:5454,n2:5454,n3:5454`,
		Args: cobra.NoArgs, ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, _ []string) error {
			_, err := fmt.Fprintln(cmd.OutOrStdout(), jointoken.NewSecret())
			return err
		},
	}
}

// leaveCommand returns 'todod leave', which removes the addressed node from its cluster and waits until it stops.
func leaveCommand() *cobra.Command {
	var conn cli.Connection
	cmd := &cobra.Command{
		Use: "leave", Short: "remove the node at --server from its cluster, and stop it",
		Long: `leave removes the node at --server from its cluster and waits until it has stopped.
The data folder is kept, but cannot be used to join again.`,
		Example: "  todod leave --server 127.0.0.1:5455",
		Args:    cobra.NoArgs, ValidArgsFunction: cobra.NoFileCompletions,
	}

	conn.AddAdminFlags(cmd)
	cmd.RunE = operator.WithClient(&conn, conn.One, func(ctx context.Context, c *api.Client, cmd *cobra.Command, _ []string) error {
		self, err := c.Cluster(ctx)
		if errors.Is(err, api.CodeUnreachable) {
			return fmt.Errorf("%w; if 'todod members' on another node no longer lists it, it has already left; "+
				"otherwise start it first", err)
		}
		if err != nil {
			return err
		}

		const stolen = false
		if err := c.RemoveMember(ctx, self.ID, stolen); err != nil {
			return err
		}

		err = operator.PollUntil(ctx, self.ID+" to stop", func() (bool, error) {
			e := api.AsError(c.Live(ctx))
			// The node has stopped when a request cannot even be delivered.
			return e != nil && e.Code == string(api.CodeUnreachable) && e.Outcome == api.NotApplied, nil
		})
		if err != nil {
			return err
		}

		warnIfTwoVotersRemain(cmd, self, self.ID)
		return operator.PrintResult(cmd, &conn, map[string]string{"left": self.ID}, "%s left its cluster and stopped", self.ID)
	})
	return cmd
}

// endedByTheft names what 'remove --stolen' has ended.
const endedByTheft = `All sessions, tokens, invitations, links, feeds and join tokens have ended, and so has the secret of --secret-file.
The certificate authority is new, any sign-in provider is removed, and webhooks for changes are off.
Everybody should choose a new password: run 'todod user reset NAME' for each person.
`

// removedOldCopy warns that no member calls a removed node, so nothing makes its old copy yield after a restart.
const removedOldCopy = "%s runs on an old copy, which may become a second cluster when it restarts. " +
	"Stop todod on that machine, and either leave it off or let it join again as 'todod reset --help' says.\n"

// removeCommand returns 'todod remove', which removes a member and says what the operator must do next.
func removeCommand(env func(string) string) *cobra.Command {
	var conn cli.Connection
	var stolen bool
	cmd := &cobra.Command{
		Use: "remove ID", Short: "remove a node from the cluster, alive or dead",
		Long: `remove removes a node from the cluster, alive or dead. Its data folder cannot be used to join again.
It does not ask, and cannot be undone.

With --stolen, all sessions, tokens and links of the cluster end, and so does the secret of --secret-file. The cluster
gets a new certificate authority. None of that can be undone either, and each run does it again.
Whoever has the machine has all to-dos, and can try to guess passwords from their hashes: everybody should set a new one.
A sign-in provider is removed too: make a new client secret there, and run 'todod oidc' again.
Webhooks for changes are turned off.`,
		Example: "  todod remove n3\n  todod remove n3 --stolen",
		Args:    cobra.ExactArgs(1), ValidArgsFunction: memberIDs(&conn, env),
	}
	conn.AddAdminFlags(cmd)
	cmd.RunE = operator.WithClient(&conn, conn.Client, func(ctx context.Context, c *api.Client, cmd *cobra.Command, args []string) error {
		if args[0] == "" {
			return cli.UsageError("the ID of the node must not be empty")
		}
		if err := requireLeader(ctx, c); err != nil {
			return err
		}
		before, err := c.Cluster(ctx)
		if err != nil {
			return err
		}
		if err := c.RemoveMember(ctx, args[0], stolen); err != nil {
			return err
		}
		if stolen && !conn.JSON() {
			fmt.Fprint(cmd.ErrOrStderr(), cli.Hint(cmd, endedByTheft))
		}
		if dns := setup.DNSOf(&before); stolen && dns != nil && dns.HasToken {
			fmt.Fprint(cmd.ErrOrStderr(), cli.Hintf(cmd,
				"that disk has the DNS token of %s: revoke it at the provider, then run 'sudo todod setup --dns %s' with a new one\n",
				cli.Safe(dns.Name), cli.Safe(dns.Provider)))
		}
		if isOldCopy(before, args[0]) {
			fmt.Fprintf(cmd.ErrOrStderr(), removedOldCopy, cli.Safe(args[0]))
		}
		warnIfTwoVotersRemain(cmd, before, args[0])
		result := "%s was removed from the cluster"
		if !slices.ContainsFunc(before.Members, func(m api.Member) bool { return m.ID == args[0] }) {
			result += " already"
		}
		return operator.PrintResult(cmd, &conn, map[string]string{"removed": args[0]}, result, args[0])
	})
	cmd.Flags().BoolVar(&stolen, "stolen", false, "somebody else may have the node's disk: end all sessions, tokens and secrets")
	return cmd
}

// transferCommand returns 'todod transfer', which moves the leadership and waits for the new leader.
func transferCommand(env func(string) string) *cobra.Command {
	var conn cli.Connection
	cmd := &cobra.Command{
		Use: "transfer [ID]", Short: "move the leadership to the node ID, or to any other",
		Example: "  todod transfer\n  todod transfer n2",
		Args:    cobra.MaximumNArgs(1), ValidArgsFunction: memberIDs(&conn, env),
	}

	return adminCommand(cmd, &conn, func(ctx context.Context, c *api.Client, cmd *cobra.Command, args []string) error {
		before, err := c.Cluster(ctx)
		if err != nil {
			return err
		}

		targetID := ""
		if len(args) > 0 {
			targetID = args[0]
		}
		if err := c.Transfer(ctx, targetID); err != nil {
			return err
		}

		status := before
		err = operator.PollUntil(ctx, "a new leader", func() (bool, error) {
			next, err := c.Cluster(ctx)
			if err == nil {
				status = next
			}
			if err != nil || status.Leader == "" {
				return false, nil
			}
			if targetID == "" { // any other leader will do
				return status.Leader != before.Leader, nil
			}
			return status.Leader == targetID, nil
		})
		if err != nil {
			return err
		}

		return operator.PrintResult(cmd, &conn, map[string]any{"leader": status.Leader, "term": status.Term},
			"%s leads now, in term %d", status.Leader, status.Term)
	})
}

// memberIDs returns a shell completion that offers the members' IDs for the first argument. It offers nothing after an
// error, or if no node answers within a second.
func memberIDs(conn *cli.Connection, env func(string) string) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
		const noFiles = cobra.ShellCompDirectiveNoFileComp
		// Completion skips the hook that sets flags such as --server from the environment, so FromEnv does that here.
		if len(args) > 0 || (cli.Program{Root: cmd.Root(), Env: env}).FromEnv(cmd) != nil {
			return nil, noFiles
		}
		c, err := conn.Client()
		if err != nil {
			return nil, noFiles
		}
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		cluster, err := c.Cluster(ctx)
		if err != nil {
			return nil, noFiles
		}
		var ids []string
		for _, m := range cluster.Members {
			ids = append(ids, cli.Safe(m.ID))
		}
		return ids, noFiles
	}
}
