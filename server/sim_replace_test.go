package server

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"todod/deploy/need"
	"todod/server/raft/peer/calls"
)

// TestReplacements_Slow runs random stories in which new machines take the IDs of old ones, also while a node is away, and until no
// founder is left. It has the settings and the checks of TestSimulator, and these rules:
//
//   - Under any leader, a member catches up if it reaches a member whose key it knows. Otherwise it refuses, and says why.
//   - A replacement without the data counts as the old voter neither for itself nor for a node that was away.
//   - No node advises resetting another one.
func TestReplacements_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	skipInShort(t)
	simulateMany(t, 6, newReplacements)
}

// newReplacements draws a story in which new machines take over the IDs of members, one by one. After each replacement
// comes a small disturbance, and then one of the new machines leads. Odd seeds have five nodes instead of three. One of
// the five is away meanwhile, so it misses the replacements, and returns in the end.
func newReplacements(seed uint64) *scenario {
	r := rand.New(rand.NewPCG(seed, 3))
	s := &scenario{seed: seed, size: 3 + 2*int(seed%2)}
	pick := func(of ...string) string { return of[r.IntN(len(of))] }
	addLine := func(words ...string) { s.lines = append(s.lines, strings.Join(words, " ")) }

	var ids []string
	for _, i := range r.Perm(s.size) {
		ids = append(ids, fmt.Sprint("n", i+1))
	}
	// The old machine just dies, or is removed first. Or the new one has another address, or its join stalls.
	ways := []string{"dead", "removed", "moved", "interrupted"}
	if s.size == 5 { // a cluster of three cannot spare a second node
		how := pick("down", "down", "isolated")
		addLine("away", ids[0], how)
		ids = ids[1 : 2+r.IntN(4)] // one to four of the others are replaced
		if how == "down" {         // the way "empty" restarts the absent node while the replacement has no data yet
			ways = append(ways, "empty", "empty") // twice, for a double weight
		}
	}
	ids = append(ids, pick(ids...)) // one ID is replaced twice

	for i, id := range ids {
		addLine("replace", id, pick(ways...))
		addLine(pick("restart", "snapshot leader", "sever leader", "slow 10ms", "pass 300ms", "pass 1ms"))
		addLine("lead", pick(ids[:i+1]...))
	}
	if s.size == 5 {
		addLine("return")
	}
	return s
}

// absence is a node that misses replacements.
type absence struct {
	id           string
	knownMembers map[string]bool // the other members that still have the key that it knows
}

// doForReplacements runs one line of a story in which new machines replace members. It returns false for a line that it
// does not know.
func (w *world) doForReplacements(words []string) bool {
	if !slices.Contains([]string{"away", "replace", "lead", "return"}, words[0]) {
		return false
	}
	w.tracef("%s", strings.Join(words, " "))
	switch words[0] {
	case "away": // "away n2 down" or "away n2 isolated": n2 will miss the replacements
		w.goAway(words[1], words[2])
	case "replace": // "replace n3 moved": a new machine becomes n3, in the given way
		w.replace(words[1], words[2])
	case "lead":
		w.makeLeader(words[1])
	case "return": // of the node that was away
		w.comeBack()
	}
	return true
}

// goAway crashes or isolates a node that has caught up, after another node has taken the lead.
func (w *world) goAway(id, how string) {
	w.awaitCaughtUp(id)
	w.away = absence{id: id, knownMembers: map[string]bool{}}
	for _, other := range w.allBut(id) {
		w.away.knownMembers[other] = true
	}
	w.makeLeader(w.allBut(id)[0])
	if how == "down" {
		w.crash(id)
	} else {
		w.isolate(id)
	}
}

// replace destroys the machine of a member, lets a new machine join with the same ID and a new key, and waits until it
// votes. way adds a complication, or none for "dead". If the join stalls, the new machine must not pass for the old
// voter.
func (w *world) replace(id, way string) {
	if way == "removed" { // the operator removes the member first
		w.retryAtLeader("remove "+id, func(l *Node) error { return l.RemoveMember(context.Background(), id) })
		time.Sleep(time.Duration(w.intN(1000)) * time.Millisecond)
	}
	token := w.discardMachine(id)
	delete(w.away.knownMembers, id) // a node that is away does not know the new machine's key
	if way == "moved" {             // the new machine has another address
		w.moveToHosts(map[string]string{id: w.hostOf(id) + "x"})
	}

	switch way {
	case "empty": // the join stalls before the first log entry
		w.joinUntil(id, token, "join: accepted")
		w.checkNotCounted(id) // the node that is away must not accept it
	case "interrupted": // the join stalls after the first log entries, and the machine may restart
		w.joinUntil(id, token, "log: stored")
		if w.intN(2) == 0 {
			w.crash(id)
			w.mustStart(id, nil)
		}
		w.checkNoCandidate(id) // those entries may list its ID as a voter, but it must not campaign
	default:
		w.mustStart(id, func(c *Config) { c.Join = []string{token} })
	}
	w.net.acceptDials() // joinUntil stalls a join by refusing dials, so this lets it go on
	w.awaitVoter(id)
}

// checkNotCounted starts the node that is away, and keeps the log from it. It still lists the ID of an empty replacement as a voter,
// so it would count that node's vote if it accepted the key.
func (w *world) checkNotCounted(empty string) {
	w.withholdLog(w.away.id)
	w.mustStart(w.away.id, nil)
	for range 3 {
		time.Sleep(pingEvery)
		if _, err := w.node(w.away.id).port.Client(empty).Call(w.t.Context(), calls.Term, nil); err == nil {
			w.errorf("%s takes the empty replacement of %s for the old voter", w.away.id, empty)
		}
	}
	w.crash(w.away.id)
}

// comeBack ends the absence of the node that was down or isolated while members were replaced. A replacement has a new
// key, which this node trusts only if a member that it knows confirms it. So the node must catch up if one such member
// is left, and otherwise must refuse the leader.
func (w *world) comeBack() {
	id := w.away.id
	leaderLastIndex := w.node(w.resolve("leader")).group().raft().LastIndex()
	w.net.heal()
	if w.node(id) == nil { // it was down, and not only isolated
		w.mustStart(id, nil)
	}
	if len(w.away.knownMembers) > 0 {
		w.awaitCaughtUp(id)
		return
	}

	// All members that it knew were replaced. It must refuse their log and say why, and is then replaced too.
	time.Sleep(2 * downAfter)
	if w.groupOf(id).raft().LastIndex() >= leaderLastIndex {
		w.errorf("%s follows a leader whose key nobody has confirmed", id)
	}
	if w.warning("node="+id, "no member that answers") == "" {
		w.errorf("%s does not say why it refuses the others", id)
	}
	w.replace(id, "dead") // a plain replacement, as for a dead machine
}

// checkNoResetAdvised looks for a refusal that advises a reset. The refusing node may be the one that is behind.
func (w *world) checkNoResetAdvised() {
	for _, refusal := range []string{"refused a connection", "a peer refused this node"} {
		if line := w.warning(refusal, "todod reset"); line != "" {
			w.errorf("a node advises resetting another one: %s", line)
		}
	}
}

// warning returns the first logged warning that has both texts, or "".
func (w *world) warning(a, b string) string {
	for line := range strings.Lines(w.warnings.String()) {
		if strings.Contains(line, a) && strings.Contains(line, b) {
			return line
		}
	}
	return ""
}

// awaitCaughtUp waits until a node has applied all that the leader has applied by now.
func (s *sim) awaitCaughtUp(id string) {
	s.t.Helper()
	want, _ := s.groupOf(s.resolve("leader")).replica.Applied()
	s.await(id+" to catch up", func() bool {
		g := s.groupOf(id)
		return g != nil && first(g.replica.Applied()) >= want
	})
}
