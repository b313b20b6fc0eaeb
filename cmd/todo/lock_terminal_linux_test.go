package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"todod/cmd/localnode"
	"todod/httpapi/api"
)

// waitsForTerminal is the message of a todo whose command wants the terminal from the background.
const waitsForTerminal = "the command waits for the terminal"

// waitUntilStopped waits until a signal has stopped a process.
func (l lockLab) waitUntilStopped(pid string) {
	l.t.Helper()
	must(l.t, localnode.Until(l.ctx, func() error {
		stat, err := os.ReadFile("/proc/" + pid + "/stat")
		if err == nil && !strings.Contains(string(stat), ") T") {
			return fmt.Errorf("a process still runs: %s", stat)
		}
		return err
	}))
}

// killAfterFailure kills a stopped process that a failed test would leave behind.
func (l lockLab) killAfterFailure(pid string) {
	if id, err := strconv.Atoi(pid); err == nil && l.t.Failed() {
		_ = unix.Kill(id, unix.SIGKILL) // it may have ended
	}
}

// echoes reports whether the terminal of a line shows what is typed.
func (s *shellRun) echoes() bool {
	modes, err := unix.IoctlGetTermios(int(s.input.(*os.File).Fd()), unix.TCGETS)
	must(s.t, err)
	return modes.Lflag&unix.ECHO != 0
}

func TestLockedJobThatAsksAQuestion(t *testing.T) {
	l := newLockLab(t, 1)
	const question = `echo asking $$ > /dev/tty; read a < /dev/tty; echo "got $a"`

	l.run("inside a command substitution", func(l lockLab) {
		job, _ := l.scriptFile(question)
		s := l.atPrompt(`echo "<$(todo lock app $KEY -- ` + job + `)>"`)
		s.waitFor("asking")
		s.send("yes\n")
		if got := s.waitFor(`<(got.*)>`); got != "got yes" {
			l.t.Errorf("the job printed %q, want the answer yes", got)
		}
	})

	l.run("in the background", func(l lockLab) {
		job, _ := l.scriptFile(question)
		s := l.atPrompt("todo lock app $KEY -- " + job + " &")
		s.waitFor(waitsForTerminal)
		l.lock("--wait 200ms", "echo WORKING").wantExit(4, "somebody else holds the lock")

		s.send("fg\nyes\n")
		s.waitFor("got yes")
		if n := strings.Count(s.printed(), waitsForTerminal); n != 1 {
			l.t.Errorf("the output %q has the message %d times, want once", s.printed(), n)
		}
	})

	for name, line := range map[string]string{
		"plain":         "todo lock app $KEY -- JOB &",
		"under nohup":   "nohup todo lock app $KEY -- JOB > /dev/null &",
		"below timeout": "todo lock app $KEY -- timeout --foreground 1h JOB &",
	} {
		l.run("a logout ends it: "+name, func(l lockLab) {
			job, _ := l.scriptFile(question + "; todo put app $KEY/went-on yes")
			s := l.atPrompt(strings.Replace(line, "JOB", job, 1))
			pid := s.waitFor(`asking (\d+)\s`)
			defer l.killAfterFailure(pid)
			l.waitUntilStopped(pid)

			s.send("exit\n")
			l.waitUntilDead(pid)
			l.lock("", "todo get app $KEY/went-on").wantExit(3, "")
		})
	}
}

// After a hang-up, a shell sends SIGHUP to todo and exits. The system then sends one to the group with the foreground.
func TestHangUpReachesALockedJobOnce(t *testing.T) {
	l := newLockLab(t, 1)

	for name, c := range map[string]struct{ input, shellEnd string }{
		"the job has the foreground": {"/dev/tty", "sleep 0.2; exit"},
		"todo has the foreground":    {"/dev/null", "sleep 0.2; exit"},
		"the shell stays":            {"/dev/tty", "wait"},
	} {
		l.run(name, func(l lockLab) {
			log, err := os.Create(filepath.Join(l.t.TempDir(), "log"))
			must(l.t, err)
			defer log.Close()
			logged := &shellRun{lockLab: l, output: log}
			job, finish := l.scriptFile(`exec > ` + log.Name() + ` 2>&1; trap "echo cleaning" HUP; echo held by $PPID; gate`)
			s := l.atTerminal(fmt.Sprintf(`trap 'kill -HUP $!; %s' HUP; todo lock app $KEY -- %s < %s & wait`,
				c.shellEnd, job, c.input))
			todoPID := logged.waitFor(`held by (\d+)\n`)

			began := time.Now()
			must(l.t, s.input.(*os.File).Close())
			logged.waitFor("cleaning")
			if c.shellEnd != "wait" {
				_, err = s.Wait(l.ctx)
				must(l.t, err)
			}
			l.lock("--wait 100ms", "echo WORKING").wantExit(4, "somebody else holds the lock")
			withinASecond := time.Since(began) < time.Second // a later signal is a new one

			finish()
			l.waitUntilDead(todoPID)
			if withinASecond && strings.Count(logged.printed(), "cleaning") != 1 {
				l.t.Errorf("the job printed %q, want one clean-up", logged.printed())
			}
		})
	}
}

func TestLockRestoresTheEcho(t *testing.T) {
	l := newLockLab(t, 1)
	const password = `todo lock app $KEY --ttl 3 -- sh -c 'exec < /dev/tty; stty -echo; echo asking; read a'`
	pressCtrlC := func(s *shellRun) { s.send(ctrlC) }
	deleteKey := func(s *shellRun) {
		_, err := s.client.DeleteValue(s.ctx, "app", s.t.Name(), api.WriteOptions{})
		must(s.t, err)
	}

	for name, c := range map[string]struct {
		line     string
		end      func(s *shellRun)
		wantEcho bool
	}{
		"after Ctrl-C":            {password, pressCtrlC, true},
		"after Ctrl-C in a pipe":  {password + " | cat", pressCtrlC, true},
		"after a lost lock":       {password, deleteKey, true},
		"not after a normal exit": {password, func(s *shellRun) { s.send("\n") }, false},
	} {
		l.run(name, func(l lockLab) {
			s := l.atTerminal(c.line + "; echo ended; read a")
			s.waitFor("asking")
			c.end(s)
			s.waitFor("ended")
			if got := s.echoes(); got != c.wantEcho {
				l.t.Errorf("the terminal echoes: %v, want %v", got, c.wantEcho)
			}
		})
	}
}
