package e2e_test

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"todod/deploy/need"
	"todod/httpapi/api"
)

// exercise holds the steps of one exercise.
type exercise []labStep

// after returns the first step whose command begins with some words.
func (e exercise) after(words string) labStep {
	i := slices.IndexFunc(e, func(s labStep) bool { return strings.HasPrefix(s.command, words) })
	if i < 0 {
		e[0].t.Fatalf("the exercise that begins with %q lacks %q", e[0].command, words)
	}
	return e[i]
}

// The commands of each exercise in the manual lead to the logs that it describes. Winners, terms and indexes vary.
func TestE2ELabExercises_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	skipInShortRace(t)
	t.Parallel()
	page, err := os.ReadFile("../../../deploy/docs/lab.md")
	must(t, err)
	sections := regexp.MustCompile(`(?m)^## \d\. `).Split(string(page), -1)[1:]
	checks := []func(before labStep, e exercise){checkCommit, checkElection, checkDrop, checkSnapshot, checkLateCommit, checkTwoLeaders}
	if len(sections) != len(checks) {
		t.Fatalf("the page has %d exercises, want %d", len(sections), len(checks))
	}

	l := startLab(t)
	before := l.do("log")
	for i, section := range sections {
		var e exercise
		for _, m := range regexp.MustCompile(`(?m)^> (.*)$`).FindAllStringSubmatch(section, -1) {
			e = append(e, l.do(m[1]))
		}
		checks[i](before, e)

		before = e[len(e)-1]
		leader := before.leader()
		end := leader.Entries[len(leader.Entries)-1]
		before.want(len(before.with(hasCommitted(end))) == 3, "all three nodes have committed the leader's last entry")
	}
	l.end()
}

func checkCommit(before labStep, e exercise) {
	put := e.after("put follower")
	entry := lastPut(put.leader())
	put.want(entry.Index > before.leader().LastIndex && len(put.with(hasCommitted(entry))) == 3, "all have committed a new put")
	put.says("milk is entry %d of term %d", entry.Index, entry.Term)
	e.after("get").says("has milk")
	e.after("log").says("List processes at the leader %s: lab (handled 1).", put.leader().ID)
}

func checkElection(before labStep, e exercise) {
	cut := e.after("cut leader")
	checkWinner(before.leader(), cut)
	cut.want(cut.shortcut() == "", "no node of an idle cluster takes a shortcut after a cut")
	cut.saysCause()
	e.after("log").says("List processes at the leader %s: none.", cut.leader().ID)

	heal := e.after("heal")
	heal.says("%s follows ", before.leader().ID)
	kill := e.after("kill leader")
	checkWinner(heal.leader(), kill)
	kill.saysCause()
	e.after("start").says("%s follows ", kill.missing())
}

// checkWinner checks the election that has replaced an old leader.
func checkWinner(old api.RaftLog, s labStep) {
	next := s.leader()
	voters := s.with(func(log api.RaftLog) bool { return log.Term == next.Term && log.Vote == next.ID })
	s.want(next.Term > old.Term && len(voters) == 2, "the other two have elected the leader in a later term")
	s.want(hasCommitted(lastPut(old))(next), "the new leader has the committed put")
	s.says("%s leads in term %d, with the votes of %s and %s.", next.ID, next.Term, voters[0], voters[1])
}

func checkDrop(_ labStep, e exercise) {
	cut := e.after("cut leader --put")
	next := cut.leader()
	apart := cut.with(func(log api.RaftLog) bool { return log.Leader == "" })
	cut.want(len(apart) == 1, "one node has no leader")
	old := cut.logs[apart[0]]
	lost := lastPut(old)
	cut.want(lost.Index > old.Commit && len(cut.with(has(lost))) == 1, "only that node has an uncommitted put")
	cut.want(next.Commit >= lost.Index && next.Term > lost.Term, "a later leader has committed another entry at its index")
	cut.says("%s answered 504", old.ID)

	heal := e.after("heal")
	heal.want(heal.with(has(lost)) == nil, "no log has that put")
	heal.says("%s dropped entry %d of term %d (put eggs)", old.ID, lost.Index, lost.Term)
	e.after("get leader eggs").says("does not have eggs")
}

func checkSnapshot(before labStep, e exercise) {
	away := before.logs[e.after("kill follower").missing()]
	snapshot := e.after("snapshot leader")
	leader := snapshot.leader()
	snapshot.want(len(leader.Entries) == 1 && leader.FirstIndex > away.LastIndex+1, "the leader lacks entries that the dead node needs")
	snapshot.says("%s will need the snapshot", away.ID)

	start := e.after("start")
	start.want(start.logs[away.ID].FirstIndex > leader.LastIndex, "its log begins after the snapshot")
	start.says("%s sent its snapshot up to entry %d", leader.ID, start.logs[away.ID].FirstIndex-1)
	e.after("get follower tea stale").says("has tea")
}

func checkLateCommit(_ labStep, e exercise) {
	cut := e.after("cut leader --put")
	holders := cut.with(func(log api.RaftLog) bool { return lastPut(log).Index > log.Commit })
	cut.want(cut.with(leads) == nil && len(holders) == 1, "no node leads, and one has an uncommitted put")
	late := lastPut(cut.logs[holders[0]])
	cut.says("%s answered 504", holders[0])

	heal := e.after("heal")
	heal.want(len(heal.with(hasCommitted(late))) == 2 && heal.leader().Term > late.Term, "both nodes have committed it in a later term")
	heal.says("Entry %d (put jam) is committed now", late.Index)
	e.after("get follower jam").says("has jam")
}

func checkTwoLeaders(before labStep, e exercise) {
	old := before.leader()
	freeze := e.after("freeze leader")
	freeze.says("%s is frozen, as leader in term %d.", old.ID, old.Term)
	checkWinner(old, freeze)

	put := e.after("put leader")
	entry := lastPut(put.leader())
	put.want(entry.Term > old.Term && len(put.with(hasCommitted(entry))) == 2, "the other two have committed a put of a later term")

	log := e.after("log")
	column := slices.Index([]string{"n1", "n2", "n3"}, old.ID)
	log.want(log.row("role")[column] == "leader" && log.row("term")[column] == fmt.Sprint(old.Term), "the frozen node keeps its role and term")
	log.want(slices.Equal(log.row("note"), []string{"frozen"}), "one node is marked as frozen")
	log.says("List processes at the leader %s: lab (handled 1).", put.leader().ID)

	thaw := e.after("thaw")
	thaw.want(thaw.leader().ID != old.ID && hasCommitted(entry)(thaw.logs[old.ID]), "the old leader follows, and has the put")
	thaw.says("still took itself for the leader of term %d", old.Term)
	thaw.says("%s stepped down, because ", old.ID)
}
