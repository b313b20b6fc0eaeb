// Package clitest runs command-line sessions from text files under testdata, with real programs and nodes.
package clitest

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"slices"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"todod/cmd/localnode"
	"todod/deploy/need"
	"todod/httpapi/api"
)

// waitTimeout is how long a session waits for an event.
const waitTimeout = 20 * time.Second

// Run builds both programs and runs the sessions in dir. Sessions use the commands of testscript, and
//
//	exits CODE PROGRAM ARGS...      run a program and expect this exit code
//	until REGEXP PROGRAM ARGS...    run a program until its stdout matches
//	ready ADDR                      wait until the node at ADDR is ready
//	terminate ARG                   send SIGTERM to background programs with this argument; follow it with wait
//
// $HTTP1 to $HTTP3 and $RAFT1 to $RAFT3 are free addresses. Sessions run in UTC. Set TZ=$NOON if today's date matters.
func Run(t *testing.T, dir string) {
	t.Helper()
	if raceDetector() {
		t.Skip("the programs are not built with the race detector, so a second run shows nothing new")
	}
	need.Programs(t, "bash", "sed")
	need.HasPrograms(t, "curl") // without it, the sessions leave out their lines with [exec:curl]

	bin := t.TempDir()
	if err := localnode.Build(bin); err != nil {
		t.Fatal(err)
	}
	testscript.Run(t, testscript.Params{
		Dir: dir,
		Setup: func(env *testscript.Env) error {
			env.Setenv("HOME", filepath.Join(env.WorkDir, "home")) // each session has its own settings
			env.Setenv("TZ", "UTC")
			env.Setenv("Y0", strconv.Itoa(futureYear()))
			env.Setenv("Y1", strconv.Itoa(futureYear()+1))
			env.Setenv("NOON", localnode.Noon().String())
			env.Setenv("PATH", bin+string(filepath.ListSeparator)+os.Getenv("PATH"))
			return setFreeAddrs(env)
		},
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"exits": exits, "until": until, "ready": ready, "terminate": terminate,
		},
	})
}

func setFreeAddrs(env *testscript.Env) error {
	for _, name := range []string{"HTTP1", "HTTP2", "HTTP3", "RAFT1", "RAFT2", "RAFT3"} {
		addr, err := localnode.FreeAddr()
		if err != nil {
			return err
		}
		env.Setenv(name, addr)
	}
	return nil
}

// exits is the script command "exits CODE PROGRAM ARGS...". It runs a program and expects that exit code.
func exits(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: exits CODE PROGRAM ARGS...")
	}
	code := 0
	err := ts.Exec(args[1], args[2:]...)
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		code = exit.ExitCode()
	} else if err != nil {
		ts.Fatalf("run %s: %v", args[1], err)
	}
	if strconv.Itoa(code) != args[0] {
		ts.Fatalf("%s ended with %d, want %s", args[1], code, args[0])
	}
}

// until is the script command "until REGEXP PROGRAM ARGS...". It repeats a program until its stdout matches.
func until(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: until REGEXP PROGRAM ARGS...")
	}
	want, err := regexp.Compile("(?m)" + args[0])
	ts.Check(err)
	for patience := localnode.NewPatience(waitTimeout); ; {
		err := ts.Exec(args[1], args[2:]...)
		printed := ts.ReadFile("stdout")
		if want.MatchString(printed) {
			return
		}
		if patience.HasRunOut(printed) {
			ts.Fatalf("%q did not come in time (%v)", args[0], err)
		}
	}
}

// terminate is the script command "terminate ARG". It sends SIGTERM to the background programs with that argument.
func terminate(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: terminate ARG")
	}

	found := false
	for _, cmd := range ts.BackgroundCmds() {
		if slices.Contains(cmd.Args, args[0]) {
			ts.Check(cmd.Process.Signal(syscall.SIGTERM))
			found = true
		}
	}
	if !found {
		ts.Fatalf("no background program has the argument %q", args[0])
	}
}

func ready(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: ready ADDR")
	}
	client, err := api.NewClient(args, api.Options{})
	ts.Check(err)
	ctx, cancel := context.WithTimeout(context.Background(), waitTimeout)
	defer cancel()
	if err := localnode.Until(ctx, func() error { return client.Ready(ctx) }); err != nil {
		ts.Fatalf("the node at %s is not ready: %v", args[0], err)
	}
}

// raceDetector reports whether the test was built with -race.
func raceDetector() bool {
	info, ok := debug.ReadBuildInfo()
	return ok && slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"})
}

// futureYear returns a year at least two years ahead. It begins on a Tuesday, and neither it nor the next one is a leap year. So
// scripts know the weekdays of $Y0 and $Y1.
func futureYear() int {
	begins := func(year int) time.Weekday { return time.Date(year, 1, 1, 0, 0, 0, 0, time.UTC).Weekday() }
	year := time.Now().Year() + 2
	for begins(year) != time.Tuesday || begins(year+2) != time.Thursday {
		year++
	}
	return year
}
