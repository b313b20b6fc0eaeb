package main

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/creack/pty"

	"todod/cmd/localnode"
	"todod/deploy/need"
	"todod/httpapi/api"
)

// programs is the folder with todod and todo, once a test needs them.
var programs string

var buildPrograms = sync.OnceValue(func() (err error) {
	if programs, err = os.MkdirTemp("", "todo-test"); err != nil {
		return err
	}
	return localnode.Build(programs)
})

func TestMain(m *testing.M) {
	// Under nohup, the programs of the tests would ignore a hang-up too. A signal that is caught is not passed on as ignored.
	if signal.Ignored(syscall.SIGHUP) {
		signal.Notify(make(chan os.Signal, 1), syscall.SIGHUP)
	}
	m.Run()
	os.RemoveAll(programs)
}

// household is a real node, and a person who types at a terminal. Their day is Wednesday, 7 March 2131.
type household struct {
	t    *testing.T
	node *localnode.Node
	env  map[string]string
}

// newHousehold starts a node, and runs command lines as a script would.
func newHousehold(t *testing.T, lines ...string) *household {
	t.Helper()
	t.Parallel()
	must(t, buildPrograms())
	node, err := localnode.New(filepath.Join(programs, "todod"), t.TempDir(), "n1")
	must(t, err)
	h := &household{t: t, node: node}
	h.env = map[string]string{"HOME": t.TempDir(), "TODO_SERVER": node.HTTP, "TODO_TIMEOUT": "1m", "PAGER": "cat",
		"TODO_NOW": inMarch(7, 12, 0)}
	h.start()
	t.Cleanup(node.Kill)
	h.script(lines...)
	return h
}

// inMarch returns a value of TODO_NOW in March 2131. It is a time in this machine's zone, in which todo reads days.
func inMarch(day, hour, minute int) string {
	return time.Date(2131, time.March, day, hour, minute, 0, 0, time.Local).Format(time.RFC3339)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (h *household) start() {
	h.t.Helper()
	must(h.t, h.node.Start())
	must(h.t, h.node.Ready(h.t.Context()))
}

var shellWords = regexp.MustCompile(`'[^']*'|\S+`)

// command splits a line as a shell would. It knows single quotes, and variables before the arguments.
func (h *household) command(line string) (args []string, env func(string) string) {
	own := map[string]string{}
	for _, word := range shellWords.FindAllString(line, -1) {
		if name, value, ok := strings.Cut(word, "="); ok && args == nil && strings.HasPrefix(name, "TODO_") {
			own[name] = value
		} else {
			args = append(args, strings.Trim(word, "'"))
		}
	}
	return append([]string{}, args...), func(name string) string {
		if value, ok := own[name]; ok {
			return value
		}
		return h.env[name]
	}
}

// try runs a line without a terminal.
func (h *household) try(line string) (output string, code int) {
	var out bytes.Buffer
	args, env := h.command(line)
	code = run(h.t.Context(), args, strings.NewReader(""), &out, &out, env)
	return out.String(), code
}

// script runs lines that must succeed, and returns the last output.
func (h *household) script(lines ...string) (output string) {
	h.t.Helper()
	for _, line := range lines {
		code := 0
		if output, code = h.try(line); code != 0 {
			h.t.Fatalf("todo %s exits with %d: %s", line, code, output)
		}
	}
	return output
}

// prompt matches the end of a question.
var prompt = regexp.MustCompile(`([?.] \[[^\]]+\]|(until now|New password|Once more):) $`)

// endOfInput is the answer Ctrl-D.
const endOfInput = "\x04"

// typed runs a line at a terminal. answer is called for each question. A line that ends with "| cat" has a pipe for its output.
func (h *household) typed(line string, answer func() string) (screen string, code int) {
	h.t.Helper()
	ours, theirs, err := pty.Open()
	if err != nil {
		need.Skip(h.t, need.Other("a pseudo-terminal", "mount /dev/pts"), err)
	}
	defer ours.Close()
	must(h.t, pty.Setsize(ours, &pty.Winsize{Cols: 1000, Rows: 50})) // no message is wrapped

	var stdout io.Writer = theirs
	line, piped := strings.CutSuffix(line, " | cat")
	if piped {
		stdout = struct{ io.Writer }{theirs}
	}
	exited := make(chan int, 1)
	go func() {
		defer theirs.Close()
		args, env := h.command(line)
		exited <- run(h.t.Context(), args, theirs, stdout, theirs, env)
	}()

	for buf := make([]byte, 4096); ; {
		n, err := ours.Read(buf)
		screen += string(buf[:n])
		if err != nil { // the other side is closed
			return strings.ReplaceAll(colour.ReplaceAllString(screen, ""), "\r", ""), <-exited
		}
		if prompt.MatchString(screen) {
			text := answer()
			if text != endOfInput {
				text += "\n"
			}
			_, err := io.WriteString(ours, text)
			must(h.t, err)
		}
	}
}

// want runs a line at a terminal, and checks that it asks once for each answer, its exit code, and texts on the screen.
// A text that starts with ! must be absent.
func (h *household) want(line string, answers []string, code int, texts ...string) {
	h.t.Helper()
	asked := 0
	screen, got := h.typed(line, func() string {
		if asked++; asked > len(answers) {
			return endOfInput
		}
		return answers[asked-1]
	})
	if got != code || asked != len(answers) {
		h.t.Errorf("todo %s: exit code %d and %d questions, want %d and %d:\n%s", line, got, asked, code, len(answers), screen)
	}
	for _, text := range texts {
		if part, absent := strings.CutPrefix(text, "!"); strings.Contains(screen, part) == absent {
			h.t.Errorf("todo %s: want %q on the screen:\n%s", line, text, screen)
		}
	}
}

// todos returns a line for each to-do of a cluster without accounts, in sorted order and without the ids.
func (h *household) todos() []string {
	h.t.Helper()
	c := h.node.Client()
	defer c.Close()
	var all []string
	for e, err := range c.AllFound(h.t.Context(), "", api.EntriesQuery{}, api.ReadOptions{}) {
		must(h.t, err)
		parts := slices.Concat([]string{e.List + ":", e.Title, e.Date, e.Time, e.Repeat}, e.Tags, e.Remind)
		if e.Priority > 0 {
			parts = append(parts, fmt.Sprint("p", e.Priority))
		}
		if e.Done {
			parts = append(parts, "done")
		}
		all = append(all, strings.Join(strings.Fields(strings.Join(parts, " ")), " "))
	}
	slices.Sort(all)
	return all
}

// changes returns the lines of todos that a step removes, with a minus, and then those that it adds. It undoes the step.
func (h *household) changes(step func()) string {
	h.t.Helper()
	before := h.todos()
	step()
	after := h.todos()
	var diff []string
	for _, line := range before {
		if !slices.Contains(after, line) {
			diff = append(diff, "-"+line)
		}
	}
	for _, line := range after {
		if !slices.Contains(before, line) {
			diff = append(diff, "+"+line)
		}
	}
	if diff != nil {
		h.script("undo")
	}
	if now := h.todos(); !slices.Equal(now, before) {
		h.t.Fatalf("one undo led to %q, want %q", now, before)
	}
	return strings.Join(diff, ", ")
}

// invite creates accounts, and signs the household's person in as the first, who is an admin. It returns the second.
func (h *household) invite(admin, member string) *household {
	h.t.Helper()
	other := &household{t: h.t, node: h.node, env: maps.Clone(h.env)}
	other.env["HOME"] = h.t.TempDir()
	h.signUp(admin, h)
	h.signUp(member, other)
	return other
}

// signUp lets the household's person create an account, and signs who in with it.
func (h *household) signUp(name string, who *household) {
	h.t.Helper()
	add := exec.Command(h.node.Program, "user", "add", name, "--socket", filepath.Join(h.node.Data, h.node.ID, "admin.sock"))
	add.Env = []string{"HOME=" + h.env["HOME"]}
	link, err := add.Output()
	must(h.t, err)
	var out bytes.Buffer
	args, env := who.command("login " + string(link))
	if run(h.t.Context(), args, strings.NewReader("a long and secret password\n"), &out, &out, env) != 0 {
		h.t.Fatalf("%s cannot sign in: %s", name, &out)
	}
}
