package e2e_test

import (
	"bufio"
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/creack/pty"

	"todod/cmd/internal/cli"
	"todod/cmd/localnode"
	"todod/deploy/need"
	"todod/httpapi/api"
)

// tryout is a run of a command that starts its own nodes.
type tryout struct {
	t       *testing.T
	tmp     string
	process *localnode.Process
	screen  *os.File // the test's end of the terminal or pipe
	lines   *bufio.Scanner
	columns int // of the terminal, or 0 for a pipe
}

// tryoutColumns is the width of a tryout's terminal.
const tryoutColumns = 80

// startTryout runs todod at a terminal, or with its output in a pipe. Its input stays open.
func startTryout(t *testing.T, args string, terminal bool) *tryout {
	r := &tryout{t: t, tmp: t.TempDir()}
	cmd := exec.Command(program(t, "todod"), strings.Fields(args)...)
	cmd.Env = append(os.Environ(), "TMPDIR="+r.tmp, "NO_COLOR=1")
	open := os.Pipe
	if terminal {
		open = pty.Open
	}
	screen, out, err := open()
	must(t, err)
	defer out.Close()
	cmd.Stdout, cmd.Stderr = out, out
	if terminal {
		must(t, pty.Setsize(screen, &pty.Winsize{Cols: tryoutColumns, Rows: 50}))
		r.columns = tryoutColumns
		cmd.Stdin = out
		cmd.SysProcAttr = &syscall.SysProcAttr{Setctty: true}
	} else {
		_, err = cmd.StdinPipe()
		must(t, err)
	}

	r.process, err = localnode.StartProcess(cmd, nil)
	must(t, err)
	r.screen, r.lines = screen, bufio.NewScanner(screen)
	r.lines.Split(linesAndPrompts)
	t.Cleanup(func() {
		r.process.Kill()
		_ = screen.Close()
	})
	return r
}

// The demo and the lab print these prompts when they wait for a line. No line feed follows a prompt.
const (
	demoPrompt = "Enter to continue, Ctrl-C to end "
	labPrompt  = "> "
)

// linesAndPrompts splits like bufio.ScanLines, and also ends a line after a prompt.
func linesAndPrompts(data []byte, atEOF bool) (advance int, token []byte, err error) {
	for _, prompt := range []string{demoPrompt, labPrompt} {
		if strings.HasPrefix(string(data), prompt) {
			return len(prompt), data[:len(prompt)], nil
		}
	}
	return bufio.ScanLines(data, atEOF)
}

// await reads up to a line that matches, and returns the submatches. Each line must fit the terminal.
func (r *tryout) await(pattern string) []string {
	r.t.Helper()
	defer time.AfterFunc(waitTimeout, r.process.Kill).Stop()
	want := regexp.MustCompile(pattern)
	for r.lines.Scan() {
		line := r.lines.Text()
		r.t.Log(line)
		shown := line[strings.LastIndex(line, "\r")+1:] // a carriage return erases a line of progress
		if width := cli.Width(shown); r.columns > 0 && width > r.columns {
			r.t.Errorf("the line above has %d columns", width)
		}
		if found := want.FindStringSubmatch(line); found != nil {
			return found[1:]
		}
	}
	r.t.Fatalf("the output has ended without %q", pattern)
	return nil
}

func (r *tryout) press(keys string) {
	_, err := r.screen.WriteString(keys)
	must(r.t, err)
}

// wantCleanEnd waits for the exit, and checks that no file and no node is left.
func (r *tryout) wantCleanEnd(want int) {
	t := r.t
	ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
	defer cancel()
	if code, err := r.process.Wait(ctx); err != nil || code != want {
		t.Errorf("exit code %d, want %d (%v)", code, want, err)
	}
	if left, err := os.ReadDir(r.tmp); err != nil || len(left) > 0 {
		t.Errorf("left behind: %v, %v", left, err)
	}
	processes, err := filepath.Glob("/proc/[0-9]*/cmdline")
	must(t, err)
	for _, name := range processes {
		if line, _ := os.ReadFile(name); strings.Contains(string(line), r.tmp) {
			t.Errorf("still running: %q", line)
		}
	}
}

// A person at a terminal does all that the web demo offers: Enter between the steps, the page, each kill line, Enter and Ctrl-C.
func TestE2EDemoSurvivesItsInvitation_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	skipInShortRace(t)
	t.Parallel()
	r := startTryout(t, "demo --web", true)
	g := &group{t: t}
	for range 3 {
		found := r.await(`(n\d) is process \d+, http (\S+)`)
		g.nodes = append(g.nodes, &node{t: t, Node: &localnode.Node{ID: found[0], HTTP: found[1]}})
	}
	for _, step := range []string{"A to-do through", "A load", "of the leader", "again, under load", "falls silent", "against stored"} {
		r.press("\n")
		r.await(step)
		if step == "A to-do through" {
			g.nodes[0].must(201, "POST", entriesPath("demo-0"), `{"title":"My own"}`) // the demo's count must leave it out
		}
	}
	pids := map[*node]string{}
	for _, n := range g.nodes {
		pids[n] = r.await("to kill " + n.ID + `: kill -9 (\d+)`)[0]
	}
	page := r.await(`in a browser: http://([^/]+)(\S+)`)
	shown := &node{t: t, Node: &localnode.Node{HTTP: page[0]}}
	shown.must(200, "GET", page[1], "")
	r.await("Enter kills the leader")

	wantReturn := func(n *node) {
		r.await(n.ID + " is dead")
		pids[n] = r.await(n.ID + ` is back; to kill it: kill -9 (\d+)`)[0]
		waitFor(t, n.ID+" to be ready", func() error { return wantStatus(200)(n.get("/readyz")) })
		awaitNewToDo(n)
	}
	for _, n := range append(g.others(), g.nodes[0]) { // the last kill uses the line that a return has printed
		pid, err := strconv.Atoi(pids[n])
		must(t, err)
		must(t, syscall.Kill(pid, syscall.SIGKILL))
		wantReturn(n)
	}
	leader := g.leader(g.nodes...)
	r.press("\n")
	wantReturn(leader)

	g.wantSameHashes(g.nodes...)
	r.press("\x03")
	r.wantCleanEnd(0)
}

// awaitNewToDo waits until the demo's load has added another to-do.
func awaitNewToDo(n *node) {
	before := countReadableToDos(n)
	waitFor(n.t, "the load to go on", func() error {
		if countReadableToDos(n) == before {
			return errors.New("no new to-do")
		}
		return nil
	})
}

// countReadableToDos fails unless each title begins with a word, and no to-do can become overdue.
func countReadableToDos(n *node) int {
	c := n.Client()
	defer c.Close()
	word := regexp.MustCompile(`^[A-Z][a-z]+`)
	count := 0
	for e, err := range c.AllFound(n.t.Context(), "", api.EntriesQuery{}, api.ReadOptions{}) {
		must(n.t, err)
		if !word.MatchString(e.Title) || e.Date != "" {
			n.t.Fatalf("the demo has added %q with the date %q", e.Title, e.Date)
		}
		count++
	}
	return count
}

// A closed output ends the demo, the lab and bench. The SIGPIPE of a dead node's socket does not.
func TestE2EClosedOutput_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	skipInShortRace(t)
	t.Parallel()
	for _, c := range []struct {
		args          string
		begins, later string // two lines of the output
		input         string // a line to type at the lab's prompt; empty for the other commands
		code          int
	}{
		{"demo --web --no-pause", "Three nodes", "acknowledged so far", "", 1},
		{"demo --lab --web", "Open the lab", "committed", "put leader milk\n", 0},
		{"bench --nodes 1 --lists 1 --conns 1 --rate 20 --duration 3s", "starting", "load for", "", 1},
	} {
		t.Run(c.args+" in a pipe", func(t *testing.T) {
			r := startTryout(t, c.args, false)
			must(t, r.screen.Close())
			r.wantCleanEnd(c.code)
		})
		t.Run(c.args+" at a terminal", func(t *testing.T) {
			r := startTryout(t, strings.Replace(c.args, "3s", "1h", 1), true)
			r.await(c.begins)
			r.process.Signal(syscall.SIGPIPE)
			if c.input != "" {
				r.await("^" + labPrompt) // with type-ahead, the prompt and the answer would share a line
				r.press(c.input)
			}
			r.await(c.later)
			must(t, r.screen.Close())
			r.wantCleanEnd(c.code)
		})
	}
}
