package e2e_test

import (
	"context"
	"os/exec"
	"strings"
	"testing"

	"todod/deploy/need"
	"todod/httpapi/api"
)

// A frozen node can be healed and killed, and ends with the lab. A put survives the death of all nodes.
func TestE2ELabFreezesAndKillsAll_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	skipInShortRace(t)
	t.Parallel()
	l := startLab(t)
	comment := l.do("# " + strings.Repeat("kill all ", 30))
	comment.want(comment.answer == "" && len(comment.logs) == 3, "a comment does nothing")
	l.do("thaw all").says("none to thaw")
	l.do("thaw n1").says("n1 is not frozen")
	l.do("start all").says("none to start")

	l.do("cut n3")
	l.do("freeze n3")
	for _, line := range []string{"put n3 a", "get n3 a", "snapshot n3", "cut n3", "freeze n3", "start n3"} {
		l.do(line).says("n3 is frozen: type thaw n3")
	}
	l.do("put leader milk")
	l.do("heal")
	l.do("thaw n3").says("n3 follows")

	l.do("freeze n2")
	kill := l.do("kill all")
	kill.want(len(kill.logs) == 0, "no node runs")
	l.do("kill all").says("No node runs")
	start := l.do("start all")
	start.want(len(start.with(hasCommitted(lastPut(start.leader())))) == 3, "all three nodes have the put")
	l.do("get n2 milk").says("n2 has milk")

	l.do("freeze leader")
	l.do("freeze leader").says("No node leads")
	l.end()
}

// The lab answers wrong lines with one sentence. It reports a put that a snapshot replaces, and follows five nodes through the
// loss of their majority.
func TestE2ELabWithFiveNodes_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	skipInShortRace(t)
	t.Parallel()
	l := startLab(t)
	for line, want := range map[string]string{
		"dance": "no command", "put": "Type put NODE KEY,", "put n9 a": "no node", "put n1 a/b": "one word", "get n1 a fresh": "Type get",
		"start": "none to start", "start n1": "runs already", "heal": "nothing to heal", "cut follower --put a": "does not lead",
		"quit now": "Type quit", strings.Repeat("long ", 5000): "at most 200", "\x1b[2J": "no command",
	} {
		step := l.do(line)
		step.says("%s", want)
		step.want(!strings.ContainsAny(step.answer, "\n\x1b"), "the answer is one plain line")
	}

	l.do("cut leader --put lost")
	l.do("snapshot leader").says("will need the snapshot")
	heal := l.do("heal")
	heal.says("sent its snapshot")
	heal.says("(put lost), which was never committed")
	l.do("snapshot leader").says("No member needs the snapshot.")

	l.do("join").says("3 of 4 nodes")
	l.do("join").says("3 of 5 nodes")
	l.do("join").says("at most 5")
	l.do("cut n1")
	l.do("kill n1")
	l.do("put n1 a").says("type start n1")
	l.do("start").says("still cut off")
	l.do("kill n2")
	put := l.do("put follower a")
	put.want(len(put.with(hasCommitted(lastPut(put.leader())))) == 3, "three of five nodes have committed the put")
	l.do("get n1 a stale").says("n1 does not have a.")
	l.do("get n1 a").says("n1 answered 503")

	alone := l.do("kill n3")
	alone.want(alone.with(leads) == nil, "two of five nodes have no leader")
	alone.says("No node leads: an election needs 3 of the 5 nodes, and only n4 and n5 are connected.")
	l.do("put leader b").says("No node leads now")
	l.do("snapshot n4").says("took no snapshot: no leader")
	l.do("heal").says("n1 follows")
	l.do("get n1 a stale").says("n1 has a.")
	l.end()
}

// The lab notices what a student does beside it: removing a node, and reading at a follower while the leader is cut off.
func TestE2ELabWithOtherClients_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	skipInShortRace(t)
	t.Parallel()
	l := startLab(t)
	l.do("join").says("3 of 4 nodes")
	remove := exec.Command(program(t, "todod"), "remove", "n4", "--server", l.addrs["n1"])
	if out, err := remove.CombinedOutput(); err != nil {
		t.Fatalf("todod remove: %v: %s", err, out)
	}
	l.do("put leader a").says("A majority needs 2 of the 3 nodes.")
	l.do("start n4").says("n4 was removed")
	l.do("log").says("removed")
	l.do("kill follower").says("still leads")
	l.do("put leader b").says("So it is committed")
	start := l.do("start")

	// A read that waits for the leader lets the followers skip their timeouts.
	follower := start.with(func(log api.RaftLog) bool { return log.Role == "follower" })[0]
	reader, err := api.NewClient([]string{l.addrs[follower]}, api.Options{})
	must(t, err)
	ctx, stop := context.WithCancel(t.Context())
	go func() {
		for ctx.Err() == nil {
			_, _, _ = reader.GetKey(ctx, "lab", "a", api.ReadOptions{}) // it may fail during the election
		}
	}()
	l.do("cut leader").saysCause()
	stop()
	l.end()
}
