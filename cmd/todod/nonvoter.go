package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/cmd/todod/internal/operator"
	"todod/httpapi/api"
	"todod/server/advice"
)

// promoteCommand returns 'todod promote', which makes a non-voter a voter and waits until it has its vote.
func promoteCommand(env func(string) string) *cobra.Command {
	var conn cli.Connection
	cmd := &cobra.Command{
		Use: "promote ID", Short: "give a vote to a node that joined with --non-voter",
		Long: `promote gives a vote to a node that joined with --non-voter, and waits until it has it. A node that is down
gets its vote when it has returned and caught up. Promotion needs a leader: after the loss of the only voter, use 'todod recover'.`,
		Example: "  todod promote n2",
		Args:    cobra.ExactArgs(1), ValidArgsFunction: memberIDs(&conn, env),
	}

	return adminCommand(cmd, &conn, func(ctx context.Context, c *api.Client, cmd *cobra.Command, args []string) error {
		id := args[0]
		if id == "" {
			return cli.UsageError("the ID of the node must not be empty")
		}
		if err := requireLeader(ctx, c); err != nil {
			return err
		}

		before, err := c.Cluster(ctx)
		if err != nil {
			return err
		}
		if err := c.Promote(ctx, id); err != nil {
			return err
		}

		err = operator.PollUntil(ctx, id+" to catch up, after which it gets its vote", func() (bool, error) {
			status, err := c.Cluster(ctx)
			hasVote := err == nil && isVoter(status, id)
			if hasVote && plannedVoters(status) == 2 && !conn.JSON() { // with two voters, the loss of either stops writes
				fmt.Fprintln(cmd.ErrOrStderr(), twoVotersAdvice(cmd, status))
			}
			return hasVote, nil
		})
		if err != nil {
			return err
		}

		result := "%s is a voter now"
		if isVoter(before, id) {
			result = "%s is a voter already"
		}
		return operator.PrintResult(cmd, &conn, map[string]string{"promoted": id}, result, id)
	})
}

const (
	// joinedAsSecondVoter is short, because most clusters have two voters only until the next join.
	joinedAsSecondVoter = "With two voters, the loss of either machine stops all writes: a third node settles that, " +
		"or see 'todod join --help'."
	// electionPatience is how long a command waits for an election, or for a new node to learn the members.
	electionPatience = 3 * time.Second
)

// noLeaderAdvice is what an operator can do without a leader.
var noLeaderAdvice = advice.Steps{
	"First run 'todod status' on the other machines, because this node may only be cut off",
	"If they have a leader, read the log of this node",
	"Start the nodes that are down",
	"If addresses have changed, restart one node with --join and the new address of another",
	"Only if the other nodes are lost, follow the steps of 'todod recover --help'",
}

// plannedVoters counts the members that have a vote or are about to get one.
func plannedVoters(c api.Cluster) (n int) {
	for _, m := range c.Members {
		if !m.NonVoter {
			n++
		}
	}
	return n
}

// twoVotersAdvice returns the warning for a cluster with two voters, and the way to a third.
func twoVotersAdvice(cmd *cobra.Command, c api.Cluster) string {
	if i := slices.IndexFunc(c.Members, func(m api.Member) bool { return m.NonVoter }); i >= 0 {
		return operator.TwoVoters + cli.Hintf(cmd, " 'todod promote %s' makes a third.", cli.Safe(c.Members[i].ID))
	}
	return operator.TwoVoters + " Add a third."
}

// warnIfTwoVotersRemain warns a person at a terminal if c has two voters without the removed member.
func warnIfTwoVotersRemain(cmd *cobra.Command, c api.Cluster, removed string) {
	c.Members = slices.DeleteFunc(slices.Clone(c.Members), func(m api.Member) bool { return m.ID == removed })
	to := cmd.ErrOrStderr()
	if cli.Terminal(to) && plannedVoters(c) == 2 {
		fmt.Fprintln(to, twoVotersAdvice(cmd, c))
	}
}

// explainRole tells the operator of a node that has just joined which losses stop writes, if the node is a non-voter or
// the second voter. formerID is the node's ID before the join, or "".
func explainRole(ctx context.Context, cmd *cobra.Command, c *api.Client, formerID string, nonVoter bool) {
	ctx, cancel := context.WithTimeout(ctx, electionPatience)
	defer cancel()

	var cluster api.Cluster
	voters := 0 // stays 0 if the node does not catch up in time
	_ = operator.PollUntil(ctx, "the members", func() (bool, error) {
		status, err := c.Cluster(ctx)
		if err == nil && operator.HasCaughtUp(status) {
			cluster = status
			voters = plannedVoters(status)
		}
		return voters > 0, nil
	})

	stderr := cmd.ErrOrStderr()
	predecessorID := warnOfPredecessor(cmd, cluster, formerID)
	// The advice must not suggest promoting the node that this one replaces.
	cluster.Members = slices.DeleteFunc(cluster.Members, func(m api.Member) bool { return m.NonVoter && m.ID == predecessorID })
	switch {
	case nonVoter:
		lost := "a majority of the voters"
		if voters == 1 {
			lost = "the voter"
		}
		fmt.Fprintf(stderr, "This node is a full copy without a vote, so its loss stops nothing. Losing %s stops writes.\n", lost)
		fmt.Fprintln(stderr, cli.CloseAdvice(cmd,
			"'todod recover' here then continues from this copy, which may lack the last acknowledged writes."))
	case voters == 2 && len(cluster.Members) > 2: // a non-voter could become the third voter
		fmt.Fprintln(stderr, twoVotersAdvice(cmd, cluster))
	case voters == 2:
		fmt.Fprintln(stderr, joinedAsSecondVoter)
	}
}

// warnOfPredecessor warns of other members that may be this machine's earlier node, and still count. Those have the
// Raft address of the new node c.ID, or the ID that the node had before the join. It returns the ID of the member with
// the same address, or "".
func warnOfPredecessor(cmd *cobra.Command, c api.Cluster, formerID string) (sameAddressID string) {
	const advice = "If 'todod status' shows it as down, and this machine replaces it, run 'sudo todod remove %[1]s'.\n"
	self := slices.IndexFunc(c.Members, func(m api.Member) bool { return m.ID == c.ID })
	if self < 0 {
		return ""
	}

	stderr := cmd.ErrOrStderr()
	for _, m := range c.Members {
		switch {
		case m.ID == c.ID: // the new node itself
		case m.Raft == c.Members[self].Raft:
			fmt.Fprint(stderr, cli.Hintf(cmd, "Node %s had this address, and still counts as a member. "+advice, cli.Safe(m.ID)))
			sameAddressID = m.ID
		case m.ID == formerID:
			fmt.Fprint(stderr, cli.Hintf(cmd, "The member %s remains, so this node has taken another ID. "+advice, cli.Safe(m.ID)))
		}
	}
	return sameAddressID
}

// requireLeader fails if a node answers, knows no leader for longer than an election takes, and misses a majority of the voters.
func requireLeader(ctx context.Context, c *api.Client) error {
	for end := time.Now().Add(electionPatience); ; cli.Sleep(ctx, operator.PollEvery) {
		now, err := c.Cluster(ctx)
		if err != nil || hasLeader(now) || !majorityDown(now) {
			return err
		}
		if time.Now().After(end) {
			return &cli.Error{Code: cli.Retry, Err: fmt.Errorf("the members cannot change without a leader: %s", noLeaderAdvice)}
		}
	}
}

// majorityDown reports whether the voters that are known to be down leave no majority.
func majorityDown(c api.Cluster) bool {
	voters, down := 0, 0
	for _, m := range c.Members {
		if m.Voter {
			voters++
			if m.Alive != nil && !*m.Alive {
				down++
			}
		}
	}
	return down > 0 && voters-down <= voters/2
}
