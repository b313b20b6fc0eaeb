package e2e_test

import (
	"bufio"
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

// awaitLoggedElection waits until a leader that was elected in this step has logged "became leader". A node writes its
// log file asynchronously, and the next command may kill the node.
func (s labStep) awaitLoggedElection() {
	found := regexp.MustCompile(`(n\d) leads in term (\d+), with the votes`).FindStringSubmatch(s.answer)
	if found == nil {
		return
	}
	winner, term := found[1], found[2]
	becameLeader := regexp.MustCompile(`"became leader".* term=` + term + `\b`)
	waitFor(s.t, winner+" to log that it leads in term "+term, func() error {
		if !becameLeader.Match(s.logFile(winner)) {
			return errors.New("its log file lacks the line")
		}
		return nil
	})
}

// logFile returns the contents of a node's log file.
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

// row returns the cells of a row of the table in the answer, apart from empty ones.
func (s labStep) row(name string) []string {
	s.t.Helper()
	found := regexp.MustCompile(`(?m)^` + name + ` +(.*)$`).FindStringSubmatch(s.answer)
	s.want(found != nil, "the table has the row "+name)
	return strings.Fields(found[1])
}
