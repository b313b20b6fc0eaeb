package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/cmd/todod/internal/operator"
	"todod/cmd/todod/internal/setup"
	"todod/httpapi/api"
	"todod/server/jointoken"
)

const joinHelp = `join adds the running node at --server to another cluster. 'todod token' prints a token on any node of
that cluster. Without an argument, join reads it from standard input, so that it stays out of the shell's history.
If other machines cannot reach this node yet, join first chooses its address, as 'todod setup' does: the one from which the cluster sees it.
The machine takes on the cluster's shared address or proxy. If a member has the same host name, this node adds a suffix to its ID.
A node makes a new key when it joins. So an unused node on a cloned card or in a restored image becomes a new member.
Instead of a token you can give the HTTP address of a member, if this machine reaches it.
A node that holds to-dos is refused. A node that is already in the cluster stays as it is, and join exits with 4.
join prints the progress while the node receives the data,
and returns when the node has its vote. With --output json it waits at most 5 s for the vote.

With two voters, the loss of either machine stops all writes. A third node settles that. If two machines are all you
have, make the second a non-voter, which is a full copy whose loss stops nothing.

A second join does not change a member's role. 'todod promote' gives a vote to a non-voter.
To make a voter a non-voter, first check that 'todod status' says healthy. Run 'todod leave' and 'todod reset' on the
voter's machine, with its --server and --data if it has its own, and start its node again.
When 'todod status' on another member no longer lists the node, run 'todod token --replace ID' there.
Then run 'todod join --non-voter TOKEN' for the node.`

// joinCommand returns 'todod join', which makes a running node a member of another cluster.
func joinCommand() *cobra.Command {
	var conn cli.Connection
	var setupFlags setup.Flags
	var nonVoter bool
	cmd := &cobra.Command{
		Use: "join [TOKEN | ADDR]", Short: "add the node at --server to another cluster",
		Long: joinHelp,
		Example: `  todod join todod1-mfrggzdfmy2tqnrz...
  todod join < token.txt
  todod join 127.0.0.1:5454 --server 127.0.0.1:5455`,
		Args: cobra.MaximumNArgs(1), ValidArgsFunction: cobra.NoFileCompletions,
	}

	conn.AddAdminFlags(cmd)
	setupFlags.AddShared(cmd)
	cmd.Flags().BoolVar(&nonVoter, "non-voter", false,
		"join as a full copy without a vote, whose loss stops nothing; for the second of two machines")

	cmd.RunE = operator.WithClient(&conn, conn.One, func(ctx context.Context, c *api.Client, cmd *cobra.Command, args []string) error {
		target, err := joinTarget(cmd.InOrStdin(), args)
		if err != nil {
			return err
		}

		var addresses api.Addresses
		var first api.Cluster // before the node has chosen its ID
		setupFlags.Token = target.Token
		if target.Token != "" && conn.ViaSocket() { // only a local administrator may change the node's addresses
			first, _ = c.Cluster(ctx) // chooseAddresses reports an error
			addresses, err = chooseAddresses(cmd, &conn, setupFlags.Setup)
			if err != nil {
				return err
			}
			if c, err = conn.One(); err != nil { // the socket may have moved
				return err
			}
			defer c.Close()
			var cancel context.CancelFunc
			ctx, cancel = conn.Bound(cmd.Context())
			defer cancel()
		}

		target.NonVoter = nonVoter
		status, err := joinCluster(ctx, cmd, &conn, c, target)
		if err != nil {
			return err
		}

		// AfterJoin needs the data to serve the cluster's URL. Without one, JSON output does not wait for the data.
		defer setupFlags.AfterJoin(cmd, &conn, c, addresses)
		waits := joinWaits{data: !conn.JSON() || addresses.URL != "", vote: !nonVoter}
		return finishJoin(cmd, &conn, c, status, first.ID, waits)
	})
	return cmd
}

// chooseAddresses makes the local node choose the addresses and the ID with which it joins. The node may restart.
func chooseAddresses(cmd *cobra.Command, conn *cli.Connection, request api.Setup) (api.Addresses, error) {
	addresses, _, err := setup.Apply(cmd.Context(), conn, request, cmd.ErrOrStderr())
	host, _ := os.Hostname()
	if err == nil && addresses.Restarts && addresses.Node == host {
		// A cloned node may just have taken the host name as its ID. Ask again whether that ID is free.
		addresses, _, err = setup.Apply(cmd.Context(), conn, request, cmd.ErrOrStderr())
	}
	return addresses, err
}

// joinCluster asks the node of c to join the target's cluster, and returns the node's status once it is a member.
// If the outcome of the request is unknown, the node's status decides whether the join has succeeded.
func joinCluster(
	ctx context.Context, cmd *cobra.Command, conn *cli.Connection, c *api.Client, target api.JoinAddr,
) (status api.Cluster, err error) {
	before, err := c.Cluster(ctx)
	if errors.Is(err, api.CodeUnreachable) {
		return status, fmt.Errorf("%w; start todod on that machine first, and if it exits, check the last line of its log: "+
			"run 'todod reset' there only if that line says so", err)
	}
	if err != nil {
		return status, err
	}

	requestErr := c.JoinGroup(ctx, target)
	if apiErr := api.AsError(requestErr); apiErr != nil {
		mayStillJoin := apiErr.Retryable() && apiErr.Outcome == api.Unknown
		if !mayStillJoin {
			return status, requestErr
		}
	}
	if errors.Is(requestErr, api.CodeNoLeader) && !hasLeftCluster(cmd.Context(), c, before.Group) {
		return status, requestErr // it names the address that did not answer until the deadline
	}
	if !cmd.Flags().Changed("timeout") { // on a slow disk, the node's start and the request can use up the default
		var cancel context.CancelFunc
		ctx, cancel = conn.Bound(cmd.Context())
		defer cancel()
	}

	// The node repeats the request by itself until it gets an answer.
	err = operator.PollUntil(ctx, "the node to join", func() (bool, error) {
		status, err = clusterOrReady(ctx, c)
		if errors.Is(err, errReady) { // the node has joined, and now shows its status only to admins
			status.ID = before.ID
			status.State = "member"
			return true, nil
		}
		if err != nil {
			return false, nil // the node does not answer while it joins
		}
		if requestErr != nil && status.State == "member" && status.Group == before.Group {
			return false, requestErr // the node is still in its old cluster, so the join was refused
		}
		return status.State == "member" && status.Group != before.Group, nil
	})
	if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return status, stillJoining(cmd)
	}
	return status, err
}

// hasLeftCluster reports whether the node says within a second that it is no longer in the cluster with this ID.
func hasLeftCluster(ctx context.Context, c *api.Client, clusterID string) bool {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	now, err := c.Cluster(ctx)
	return err == nil && now.Group != clusterID
}

// stillJoining returns the error of a join that takes longer than --timeout, as it can on a slow disk.
func stillJoining(cmd *cobra.Command) error {
	text := cli.Hintf(cmd, "this command timed out, but the node goes on joining by itself: "+
		"'todod status' shows when it is a member")
	return &cli.Error{Code: cli.Retry, Err: errors.New(text)}
}

// joinTarget returns the join token or member address that 'todod join' was given, as its argument or else as the first
// line of stdin.
func joinTarget(stdin io.Reader, args []string) (to api.JoinAddr, err error) {
	if len(args) == 0 {
		line, err := bufio.NewReader(io.LimitReader(stdin, 4096)).ReadString('\n')
		if err != nil && err != io.EOF {
			return to, fmt.Errorf("read the token from standard input: %w", err)
		}
		args = []string{strings.TrimSpace(line)}
	}
	if strings.HasPrefix(args[0], "todod1-") {
		return api.JoinAddr{Token: args[0]}, nil
	}
	client, err := api.NewClient(args, api.Options{})
	if err != nil {
		return to, cli.UsageError("give a join token or an address: %w", err)
	}
	return api.JoinAddr{Addr: client.Addrs()[0]}, nil
}

// tokenCommand returns 'todod token', which creates and prints a join token.
func tokenCommand(env func(string) string) *cobra.Command {
	var conn cli.Connection
	var request api.MakeToken
	cmd := &cobra.Command{
		Use: "token", Short: "print a token with which new nodes join the cluster",
		Long: `token prints a token with which new nodes join the cluster. Run 'todod join TOKEN' on the new machine within an hour.
Anybody who has the token can join, and then read and change everything.

To replace a member, first check that 'todod status' shows it as down: the join removes it even if it runs.
If its own machine is to join again, stop the node there, run 'todod reset', and start the node before you join.`,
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
		token, err := c.MakeToken(ctx, request)
		if err != nil {
			return err
		}
		if !conn.JSON() {
			fmt.Fprintf(cmd.ErrOrStderr(), "run 'todod join TOKEN' on the new machine (valid until %[2]s, nodes: %[1]d)\n",
				token.Nodes, token.Ends.Local().Format("15:04"))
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
		Example: "  todod secret > secret.txt\n  todod serve --secret-file secret.txt --join n1:5454,n2:5454,n3:5454 --bootstrap-expect 3",
		Args:    cobra.NoArgs, ValidArgsFunction: cobra.NoFileCompletions,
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
