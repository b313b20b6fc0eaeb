package e2e_test

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"todod/cmd/localnode"
	"todod/deploy/need"
	"todod/httpapi/api"
)

// lab is a run of todod demo --lab.
type lab struct {
	t       *testing.T
	process *localnode.Process
	tmp     string
	in      io.WriteCloser
	out     *bufio.Reader
	addrs   map[string]string // by node
	frozen  map[string]bool
}

// labStep is a command with its answer, and the whole logs of the running nodes after it.
type labStep struct {
	t               *testing.T
	tmp             string // the lab's temporary folder
	command, answer string
	logs            map[string]api.RaftLog
}

func startLab(t *testing.T) *lab {
	l := &lab{t: t, tmp: t.TempDir(), addrs: map[string]string{}, frozen: map[string]bool{}}
	cmd := exec.Command(program(t, "todod"), "demo", "--lab")
	cmd.Env = append(os.Environ(), "TMPDIR="+l.tmp)
	out, stdout, err := os.Pipe()
	must(t, err)
	cmd.Stdout, cmd.Stderr = stdout, stdout
	l.in, err = cmd.StdinPipe()
	must(t, err)
	l.process, err = localnode.StartProcess(cmd, nil)
	must(t, err)
	must(t, stdout.Close())
	t.Cleanup(func() {
		l.process.Kill()
		_ = out.Close()
	})
	l.out = bufio.NewReader(out)
	l.readAnswer()
	return l
}

// readAnswer reads up to the next prompt, and notes the addresses of nodes. The lab itself limits how long that takes.
func (l *lab) readAnswer() string {
	var text string
	for !strings.HasSuffix(text, "\n> ") {
		more, err := l.out.ReadString(' ')
		text += more
		if err != nil {
			l.t.Fatalf("the lab has ended: %s", text)
		}
	}
	l.t.Log(text)
	for _, m := range regexp.MustCompile(`(n\d) (?:has joined at)? http://([\d.]+:\d+)`).FindAllStringSubmatch(text, -1) {
		l.addrs[m[1]] = m[2]
	}
	return strings.TrimSuffix(text, "\n> ")
}

// do runs a command, and then asks the nodes themselves for their logs.
func (l *lab) do(command string) labStep {
	_, err := fmt.Fprintln(l.in, command)
	must(l.t, err)
	_, answer, _ := strings.Cut(l.readAnswer(), "\n") // the lab repeats the command
	step := labStep{t: l.t, tmp: l.tmp, command: command, answer: answer, logs: map[string]api.RaftLog{}}
	for _, m := range regexp.MustCompile(`(n\d) (is frozen,|runs again|is killed)`).FindAllStringSubmatch(answer, -1) {
		l.frozen[m[1]] = m[2] == "is frozen,"
	}
	for id, addr := range l.addrs {
		if l.frozen[id] {
			continue
		}
		res, err := http.Get("http://" + addr + "/v1/cluster/log?limit=1000")
		if err != nil {
			continue // it was killed
		}
		var log api.RaftLog
		must(l.t, json.NewDecoder(res.Body).Decode(&log))
		must(l.t, res.Body.Close())
		step.logs[id] = log
	}
	step.awaitLoggedElection()
	return step
}

// awaitLoggedElection waits until the winner of the step's election, if any, has the election in its log file. A node
// writes that file in the background, and the next command may kill the node.
func (s labStep) awaitLoggedElection() {
	found := regexp.MustCompile(`(n\d) leads in term (\d+), with the votes`).FindStringSubmatch(s.answer)
	if found == nil {
		return
	}
	winner, term := found[1], found[2]
	victory := regexp.MustCompile(`"became leader".* term=` + term + `\b`)
	waitFor(s.t, winner+" to log its victory in term "+term, func() error {
		if !victory.Match(s.logFile(winner)) {
			return errors.New("its log file lacks the line")
		}
		return nil
	})
}

// logFile returns all that a node has logged.
func (s labStep) logFile(id string) []byte {
	files, err := filepath.Glob(filepath.Join(s.tmp, "*", id+".log"))
	s.want(err == nil && len(files) == 1, id+" has one log file")
	logged, err := os.ReadFile(files[0])
	must(s.t, err)
	return logged
}

// end closes the lab's input, and checks that no node and no file is left.
func (l *lab) end() {
	must(l.t, l.in.Close())
	if code, err := l.process.Wait(l.t.Context()); err != nil || code != 0 {
		l.t.Errorf("the lab ended with %d, %v", code, err)
	}
	if left, err := os.ReadDir(l.tmp); err != nil || len(left) > 0 {
		l.t.Errorf("the lab has left %v, %v", left, err)
	}
	for id, addr := range l.addrs {
		if conn, err := net.Dial("tcp", addr); err == nil {
			l.t.Errorf("%s still runs", id)
			_ = conn.Close()
		}
	}
}

// says checks that the answer has a text.
func (s labStep) says(format string, args ...any) {
	s.t.Helper()
	s.want(strings.Contains(s.answer, fmt.Sprintf(format, args...)), "the answer has "+fmt.Sprintf(format, args...))
}

func (s labStep) want(holds bool, what string) {
	s.t.Helper()
	if !holds {
		s.t.Fatalf("after %q, it is not true that %s:\n%s\n%+v", s.command, what, s.answer, s.logs)
	}
}

// with returns the nodes for whose logs a condition holds, sorted.
func (s labStep) with(holds func(api.RaftLog) bool) (ids []string) {
	for id, log := range s.logs {
		if holds(log) {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}

func leads(log api.RaftLog) bool { return log.Role == "leader" }

func (s labStep) leader() api.RaftLog {
	s.t.Helper()
	ids := s.with(leads)
	s.want(len(ids) == 1, "one node leads")
	return s.logs[ids[0]]
}

// missing returns the one node that does not run.
func (s labStep) missing() string {
	s.t.Helper()
	dead := slices.DeleteFunc([]string{"n1", "n2", "n3"}, func(id string) bool { return s.logs[id].ID != "" })
	s.want(len(dead) == 1, "one node is dead")
	return dead[0]
}

// lastPut returns the last put in a log.
func lastPut(log api.RaftLog) (put api.RaftEntry) {
	for _, e := range log.Entries {
		if e.Operations["put"] == 1 {
			put = e
		}
	}
	return put
}

func has(entry api.RaftEntry) func(api.RaftLog) bool {
	return func(log api.RaftLog) bool {
		return slices.ContainsFunc(log.Entries, func(e api.RaftEntry) bool { return e.Index == entry.Index && e.Term == entry.Term })
	}
}

func hasCommitted(entry api.RaftEntry) func(api.RaftLog) bool {
	return func(log api.RaftLog) bool { return has(entry)(log) && log.Commit >= entry.Index }
}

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

// shortcut returns the reason that the leader has logged for starting its election early, or "".
func (s labStep) shortcut() string {
	leader := s.leader()
	line := regexp.MustCompile(fmt.Sprintf(`starting an election.* reason="(.*)" term=%d\b`, leader.Term-1))
	if m := line.FindSubmatch(s.logFile(leader.ID)); m != nil {
		return string(m[1])
	}
	return ""
}

// saysCause checks the answer against the leader's log file. On a busy machine, a timeout can overtake a shortcut.
func (s labStep) saysCause() {
	s.t.Helper()
	if why := s.shortcut(); why != "" {
		s.says("%s started an election at once, because %s.", s.leader().ID, why)
	} else {
		s.says("%s heard no heartbeat until its random timeout ran out", s.leader().ID)
	}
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

// row returns the cells of a row of the table in the answer, apart from empty ones.
func (s labStep) row(name string) []string {
	s.t.Helper()
	found := regexp.MustCompile(`(?m)^` + name + ` +(.*)$`).FindStringSubmatch(s.answer)
	s.want(found != nil, "the table has the row "+name)
	return strings.Fields(found[1])
}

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
