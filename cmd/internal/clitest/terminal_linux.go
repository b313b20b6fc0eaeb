package clitest

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/creack/pty"
	"github.com/spf13/cobra"
	"golang.org/x/sys/unix"

	"todod/cmd/internal/cli"
	"todod/cmd/localnode"
	"todod/deploy/need"
)

// The keys that interrupt, end the input, and suspend.
const (
	CtrlC = "\x03"
	CtrlD = "\x04"
	CtrlZ = "\x1a"
)

// columns is the width of a Terminal.
const columns = 80

// Terminal is a pseudo-terminal of 80 columns, in whose foreground one program runs.
type Terminal struct {
	t        *testing.T
	program  *exec.Cmd
	keyboard *os.File      // the test's side
	device   *os.File      // the program's side
	exited   chan struct{} // closed when the program has ended
	drained  chan struct{} // closed when all output is read

	mu     sync.Mutex
	output []byte
}

// AtTerminal starts a program at a new terminal. A standard input that the program has already stays.
func AtTerminal(t *testing.T, program *exec.Cmd) *Terminal {
	t.Helper()
	keyboard, device, err := pty.Open()
	if err != nil {
		need.Skip(t, need.Other("a pseudo-terminal", "mount /dev/pts"), err)
	}
	term := &Terminal{t: t, program: program, keyboard: keyboard, device: device}
	term.exited = make(chan struct{})
	term.drained = make(chan struct{})
	term.must(pty.Setsize(keyboard, &pty.Winsize{Cols: columns, Rows: 50}))

	if program.Stdin == nil {
		program.Stdin = device
	}
	program.Stdout, program.Stderr = device, device
	program.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true, Ctty: 1}
	term.must(program.Start())
	go term.record()
	go func() {
		defer close(term.exited)
		_ = program.Wait() // End returns the status
	}()
	t.Cleanup(func() {
		_ = program.Process.Kill() // it has usually ended
		_ = device.Close()
		_ = keyboard.Close()
	})
	return term
}

func (term *Terminal) must(err error) {
	term.t.Helper()
	if err != nil {
		term.t.Fatalf("%q: %v\n%s", term.program.Args[1:], err, term.Screen())
	}
}

// record keeps the output until the program's side is closed.
func (term *Terminal) record() {
	defer close(term.drained)
	buffer := make([]byte, 4096)
	for {
		n, err := term.keyboard.Read(buffer)
		term.mu.Lock()
		term.output = append(term.output, buffer[:n]...)
		term.mu.Unlock()
		if err != nil {
			return
		}
	}
}

// Output returns all that the terminal has got so far.
func (term *Terminal) Output() string {
	term.mu.Lock()
	defer term.mu.Unlock()
	return string(term.output)
}

var colour = regexp.MustCompile(`\x1b\[[0-9;]*m`)

// Screen returns the text that the terminal shows.
func (term *Terminal) Screen() string {
	lines := strings.Split(term.Output(), "\r\n")
	for i, line := range lines {
		uncovered := line[strings.LastIndex(line, "\r")+1:] // a carriage return erases a line of progress
		lines[i] = colour.ReplaceAllString(uncovered, "")
	}
	return strings.Join(lines, "\n")
}

// Text returns the Screen with single spaces between all words, wherever its lines were wrapped.
func (term *Terminal) Text() string { return strings.Join(strings.Fields(term.Screen()), " ") }

// Press types keys.
func (term *Terminal) Press(keys string) {
	term.t.Helper()
	_, err := term.keyboard.WriteString(keys)
	term.must(err)
}

// Await waits until the condition holds. what completes "waited in vain for".
func (term *Terminal) Await(what string, condition func() bool) {
	term.t.Helper()
	term.must(localnode.UntilStalled(waitTimeout, func() error {
		if !condition() {
			return fmt.Errorf("waited in vain for %s, with %d bytes on the screen", what, len(term.Screen()))
		}
		return nil
	}))
}

// AwaitEnding waits until the screen ends with text.
func (term *Terminal) AwaitEnding(text string) {
	term.t.Helper()
	term.Await(text, func() bool { return strings.HasSuffix(term.Screen(), text) })
}

// Feed types a line, and waits until the program has read it.
func (term *Terminal) Feed(line string) {
	term.t.Helper()
	term.Press(line + "\n")
	term.Await("a read of the input", func() bool {
		hasArrived := strings.Contains(term.Screen(), line+"\n")
		unread, err := unix.IoctlGetInt(int(term.device.Fd()), unix.TIOCINQ)
		return hasArrived && err == nil && unread == 0
	})
}

// question matches the end of a question, as in "Create it? [y/N] " or "Password: ".
var question = regexp.MustCompile(`(\]|:) $`)

// Asks reports whether the screen ends with a question.
func (term *Terminal) Asks() bool { return question.MatchString(term.Screen()) }

// echoes reports whether the terminal shows what is typed.
func (term *Terminal) echoes() bool {
	term.t.Helper()
	modes, err := unix.IoctlGetTermios(int(term.keyboard.Fd()), unix.TCGETS)
	term.must(err)
	return modes.Lflag&unix.ECHO != 0
}

// HasEnded reports whether the program has ended.
func (term *Terminal) HasEnded() bool {
	select {
	case <-term.exited:
		return true
	default:
		return false
	}
}

// End waits for the end of the program and of its output, and checks that the echo is on.
func (term *Terminal) End() syscall.WaitStatus {
	term.t.Helper()
	term.Await("the end of the program", term.HasEnded)
	if !term.echoes() {
		term.t.Errorf("%q leaves the echo off", term.program.Args[1:])
	}
	_ = term.device.Close() // ends the output
	<-term.drained
	return term.program.ProcessState.Sys().(syscall.WaitStatus)
}

// WantExit waits for the end of the program, and checks its exit code.
func (term *Terminal) WantExit(code int) {
	term.t.Helper()
	if term.End().ExitStatus() != code {
		term.t.Errorf("%q: %v, want exit code %d:\n%s", term.program.Args[1:], term.program.ProcessState, code, term.Screen())
	}
}

// WantText checks that the screen has each text, wherever its lines were wrapped.
func (term *Terminal) WantText(texts ...string) {
	term.t.Helper()
	for _, text := range texts {
		if !strings.Contains(term.Text(), text) {
			term.t.Errorf("%q does not say %q:\n%s", term.program.Args[1:], text, term.Screen())
		}
	}
}

// blame matches the complaints about a node, and a message that shares its line with the echo of Ctrl-C.
var blame = regexp.MustCompile(`the node at|no longer waited|still trying|context canceled|\^C\S`)

// WantCtrlCToEnd presses Ctrl-C once. The program must die of SIGINT, because a shell would otherwise go on with its
// loop, and must blame no node.
func (term *Terminal) WantCtrlCToEnd() {
	term.t.Helper()
	before := term.Text()
	pressedAt := len(term.Output())
	term.Press(CtrlC)
	if term.End().Signal() != syscall.SIGINT {
		term.t.Errorf("%q: %v after Ctrl-C, want SIGINT:\n%s", term.program.Args[1:], term.program.ProcessState, term.Screen())
	}

	term.dropLateEcho(pressedAt)
	if found := blame.FindString(strings.TrimPrefix(term.Text(), before)); found != "" {
		term.t.Errorf("%q says %q after Ctrl-C:\n%s", term.program.Args[1:], found, term.Screen())
	}
}

// dropLateEcho removes a ^C that follows a line end, if both came after pressedAt bytes of output. Linux sends SIGINT
// before it echoes the key, so on a busy machine the program's line end can come first.
func (term *Terminal) dropLateEcho(pressedAt int) {
	term.mu.Lock()
	defer term.mu.Unlock()
	sincePress := bytes.Replace(term.output[pressedAt:], []byte("\r\n^C"), []byte("\r\n"), 1)
	term.output = append(term.output[:pressedAt], sincePress...)
}

// copied matches a line that has only one word or one quoted command, which must stay whole.
var copied = regexp.MustCompile(`^ *(\S+|\(?'[^']*'\S*)$`)

// WantToFit checks that no line is wider than the terminal, unless it is meant to be copied.
func (term *Terminal) WantToFit() {
	term.t.Helper()
	for line := range strings.SplitSeq(term.Screen(), "\n") {
		if width := cli.Width(strings.TrimSuffix(line, "^C")); width > columns && !copied.MatchString(line) {
			term.t.Errorf("%q prints %d columns:\n%s", term.program.Args[1:], width, line)
		}
	}
}

// HelpLines returns the arguments that print the help of a command and of each subcommand.
func HelpLines(cmd *cobra.Command) []string {
	path := strings.Fields(cmd.CommandPath())[1:]
	lines := []string{strings.Join(slices.Concat(path, []string{"--help"}), " ")}
	for _, sub := range cmd.Commands() {
		lines = append(lines, HelpLines(sub)...)
	}
	return lines
}
