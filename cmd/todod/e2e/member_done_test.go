package e2e_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"todod/deploy/need"
	"todod/httpapi/api"
)

// Each command that reports a change of the members leaves three nodes that survive the loss of their leader at that very moment.
// MEMBER_ROUNDS sets how often each case runs.
func TestE2ELeaderDiesWhenDone_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	t.Parallel()
	times, err := strconv.Atoi(cmp.Or(os.Getenv("MEMBER_ROUNDS"), fmt.Sprint(rounds(4, 1))))
	must(t, err)
	for name, change := range map[string]func(*testing.T) (leader, survivor *node){
		"join":            joinThird,
		"join as JSON":    joinThirdAsJSON,
		"promote":         promoteThird,
		"remove":          removeFourth,
		"leave":           fourthLeaves,
		"replace":         replaceThird,
		"recover":         recoverThree,
		"status":          thirdJoinsUntilHealthy,
		"ready":           thirdJoinsUntilReady,
		"rolling restart": restartFollowers,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for round := range times {
				t.Run(fmt.Sprint(round), func(t *testing.T) {
					leader, survivor := change(t)
					leader.Kill()
					waitFor(t, "a write without "+leader.ID, func() error {
						return wantStatus(201)(survivor.do("POST", entriesPath("work"), newEntry("after")))
					})
				})
			}
		})
	}
}

// Over HTTP, a new node stops showing its state as soon as it has the accounts. join still learns of the vote.
func TestE2EJoinWithoutAnAdminsRights(t *testing.T) {
	n1, n2, n3 := startAlone(t, "n1"), startAlone(t, "n2"), startAlone(t, "n3")
	wantCommand(t, 0, "user", "add", "ann", "--socket", n1.socket())
	token := strings.TrimSpace(wantCommand(t, 0, "token", "--socket", n1.socket()))
	for _, n := range []*node{n2, n3} {
		if _, stderr, code := command(t, "join", token, "--server", n.HTTP, "--output", "json"); code != 0 || stderr != "" {
			t.Fatalf("join of %s: exit code %d, %q", n.ID, code, stderr)
		}
	}
	n1.Kill()
	wantCommand(t, 0, "user", "add", "bob", "--socket", n2.socket())
}

// The lab's join says that the new node has its vote, so four nodes go on without their leader, and five without two.
func TestE2ELabLeaderDiesAfterJoin_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	skipInShortRace(t)
	t.Parallel()
	l := startLab(t)
	l.do("join").says("and then its vote")
	l.do("kill leader")
	l.do("put leader a").says("So it is committed")
	l.do("start")
	l.do("join").says("and then its vote")
	l.do("kill leader")
	l.do("kill follower")
	l.do("put leader b").says("So it is committed")
	l.end()
}

// startAlone starts a cluster of one.
func startAlone(t *testing.T, id string) *node {
	n := newNode(t, id)
	n.start()
	waitReady(t, n)
	return n
}

// joinAsInReadme lets n2 and n3 join n1. It returns what the last command printed.
func joinAsInReadme(t *testing.T, lastFlags ...string) (n1, n2 *node, printed string) {
	n1, n2, n3 := startAlone(t, "n1"), startAlone(t, "n2"), startAlone(t, "n3")
	wantCommand(t, 0, "join", n1.HTTP, "--server", n2.HTTP)
	return n1, n2, wantCommand(t, 0, append([]string{"join", n1.HTTP, "--server", n3.HTTP}, lastFlags...)...)
}

func joinThird(t *testing.T) (leader, survivor *node) {
	leader, survivor, _ = joinAsInReadme(t)
	return leader, survivor
}

func joinThirdAsJSON(t *testing.T) (leader, survivor *node) {
	leader, survivor, printed := joinAsInReadme(t, "--output", "json")
	var c api.Cluster
	must(t, json.Unmarshal([]byte(printed), &c))
	if !slices.ContainsFunc(c.Members, func(m api.Member) bool { return m.ID == "n3" && m.Voter }) {
		t.Errorf("the result lacks the vote of n3: %s", printed)
	}
	return leader, survivor
}

func promoteThird(t *testing.T) (leader, survivor *node) {
	leader, survivor, _ = joinAsInReadme(t, "--non-voter")
	wantCommand(t, 0, "promote", "n3", "--server", leader.HTTP)
	return leader, survivor
}

func removeFourth(t *testing.T) (leader, survivor *node) {
	g := newGroup(t, 4)
	leader = g.leader()
	others := g.others(leader)
	others[0].Kill()
	wantCommand(t, 0, "remove", others[0].ID, "--server", leader.HTTP)
	return leader, others[1]
}

func fourthLeaves(t *testing.T) (leader, survivor *node) {
	g := newGroup(t, 4)
	leader = g.leader()
	others := g.others(leader)
	wantCommand(t, 0, "leave", "--server", others[0].HTTP)
	return leader, others[1]
}

// replaceThird gives the new node the ID of the dead one, which is a voter in older log entries.
func replaceThird(t *testing.T) (leader, survivor *node) {
	g := newGroup(t, 3)
	leader = g.leader()
	others := g.others(leader)
	others[0].Kill()
	token := strings.TrimSpace(wantCommand(t, 0, "token", "--replace", others[0].ID, "--server", leader.HTTP))
	wantCommand(t, 0, "join", token, "--server", startAlone(t, others[0].ID).HTTP)
	return leader, others[1]
}

// recoverThree follows the steps of 'todod recover --help', and then waits for the verdict.
func recoverThree(t *testing.T) (leader, survivor *node) {
	g := newGroup(t, 3)
	for _, n := range g.nodes {
		n.Kill()
	}
	leader = g.nodes[0]
	wantCommand(t, 0, "recover", "--yes", "--data", leader.Data, "--id", leader.ID)
	leader.start()
	waitReady(t, leader)
	token := strings.TrimSpace(wantCommand(t, 0, "token", "--server", leader.HTTP))
	for _, n := range g.nodes[1:] {
		wantCommand(t, 0, "recover", "--join", token, "--data", n.Data, "--id", n.ID)
		n.start()
	}
	waitThreeHealthy(t, leader)
	return leader, g.nodes[1]
}

// waitThreeHealthy waits for the first word of the verdict alone, as the manual tells an operator to do.
func waitThreeHealthy(t *testing.T, at *node) {
	waitFor(t, "three healthy nodes", func() error {
		if out, _, _ := command(t, "status", "--server", at.HTTP); !strings.HasPrefix(out, "healthy: 3 of 3") {
			return fmt.Errorf("status says %q", out)
		}
		return nil
	})
}

// startThird starts a node that joins two others by itself.
func startThird(t *testing.T) (leader, survivor, third *node) {
	g := newGroup(t, 2)
	leader = g.leader()
	third = newNode(t, "n3", "--join", leader.HTTP)
	third.start()
	return leader, g.others(leader)[0], third
}

func thirdJoinsUntilHealthy(t *testing.T) (leader, survivor *node) {
	leader, survivor, _ = startThird(t)
	waitThreeHealthy(t, leader)
	return leader, survivor
}

func thirdJoinsUntilReady(t *testing.T) (leader, survivor *node) {
	leader, survivor, third := startThird(t)
	waitReady(t, third)
	return leader, survivor
}

// restartFollowers restarts one follower after the other, each of which misses a write.
func restartFollowers(t *testing.T) (leader, survivor *node) {
	g := newGroup(t, 3)
	leader = g.leader()
	for _, survivor = range g.others(leader) {
		survivor.terminate()
		leader.add("work", "without "+survivor.ID)
		survivor.start()
		waitReady(t, survivor)
	}
	return leader, survivor
}
