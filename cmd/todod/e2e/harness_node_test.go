// The TestE2E tests subject real todod processes to kill -9, pauses, wiped folders and network partitions. They wait for
// conditions, never for durations. deploy/chaos injects more faults, under load.
// Tests that mostly wait for timeouts run in parallel.
package e2e_test

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"todod/cmd/localnode"
)

// waitTimeout is how long a condition may take on a slow machine under the race detector. Only a failing test waits so long.
const waitTimeout = 40 * time.Second

// programs builds both programs once, beside the test's own binary, which go test deletes with its folder.
var programs = sync.OnceValues(func() (dir string, err error) { return build("bin") })

// chaosPrograms are built with the hooks of deploy/chaos, which shift the clock and truncate the log often.
var chaosPrograms = sync.OnceValues(func() (dir string, err error) { return build("bin-chaos", "-tags=chaos") })

func build(name string, flags ...string) (dir string, err error) {
	self, err := os.Executable()
	if err != nil {
		return "", err
	}
	if raceFlag != "" {
		flags = append(flags, raceFlag)
	}
	dir = filepath.Join(filepath.Dir(self), name)
	return dir, localnode.Build(dir, flags...)
}

func program(t *testing.T, name string) string {
	t.Helper()
	dir, err := programs()
	if err != nil {
		t.Fatal(err)
	}
	return filepath.Join(dir, name)
}

func freeAddr(t *testing.T) string {
	t.Helper()
	addr, err := localnode.FreeAddr()
	if err != nil {
		t.Fatal(err)
	}
	return addr
}

// waitFor polls until cond returns nil. If its error stays the same for waitTimeout, it fails with that error.
func waitFor(t *testing.T, what string, cond func() error) {
	t.Helper()
	if err := localnode.UntilStalled(waitTimeout, cond); err != nil {
		t.Fatalf("timed out waiting for %s: %v", what, err)
	}
}

// waitBeforeRetry keeps a client from flooding the cluster. A dead node refuses a request at once.
func waitBeforeRetry() { time.Sleep(5 * time.Millisecond) }

// rounds returns short with -short, and long otherwise.
func rounds(long, short int) int {
	if testing.Short() {
		return short
	}
	return long
}

// waitIncrease waits until a counter has gone up by n.
func waitIncrease(t *testing.T, what string, count *atomic.Int64, n int64) {
	t.Helper()
	goal := count.Load() + n
	waitFor(t, what, func() error {
		if now := count.Load(); now < goal {
			return fmt.Errorf("%d of %d", now, goal)
		}
		return nil
	})
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func containsText(got, want string) error {
	if !strings.Contains(got, want) {
		return fmt.Errorf("no %s in %s", want, got)
	}
	return nil
}

func poll(most time.Duration, cond func() error) error {
	ctx, cancel := context.WithTimeout(context.Background(), most)
	defer cancel()
	return localnode.Until(ctx, cond)
}

// node is a todod process that is killed when its test ends.
type node struct {
	*localnode.Node
	t     *testing.T
	pprof string // its --pprof, "" for none
}

func newNode(t *testing.T, id string, args ...string) *node {
	t.Helper()
	made, err := localnode.New(program(t, "todod"), t.TempDir(), id, args...)
	if err != nil {
		t.Fatal(err)
	}
	n := &node{Node: made, t: t}
	t.Cleanup(func() {
		n.Kill()
		if err := n.Crashed(); err != nil {
			t.Error(err)
		}
		if t.Failed() {
			t.Logf("the last of %s's log:\n%s", n.ID, n.LastLines(40))
		}
	})
	return n
}

// socket returns the path of the admin socket.
func (n *node) socket() string { return filepath.Join(n.Data, n.ID, "admin.sock") }

// start starts the process and does not wait for anything.
func (n *node) start() {
	n.t.Helper()
	if err := n.Start(); err != nil {
		n.t.Fatal(err)
	}
}

// wantExit waits for the process to end and compares its exit code.
func (n *node) wantExit(code int) {
	n.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), waitTimeout)
	defer cancel()
	if got, err := n.Process().Wait(ctx); err != nil || got != code {
		n.t.Errorf("%s exited with %d, want %d (%v); its last line: %s", n.ID, got, code, err, n.LastLines(1))
	}
}

// terminate sends SIGTERM and expects a clean exit.
func (n *node) terminate() {
	n.t.Helper()
	n.Signal(syscall.SIGTERM)
	n.wantExit(0)
}

// command runs todod with args and returns its output and exit code.
func command(t *testing.T, args ...string) (stdout, stderr string, code int) {
	t.Helper()
	return runCommand(t, exec.Command(program(t, "todod"), args...))
}

func runCommand(t *testing.T, cmd *exec.Cmd) (stdout, stderr string, code int) {
	t.Helper()
	var out, errs bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &errs
	p, err := localnode.StartProcess(cmd, nil)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(context.Background(), waitTimeout)
	defer cancel()
	if _, err := p.Wait(ctx); err != nil {
		t.Error(err)
	}
	p.Kill()
	return out.String(), errs.String(), p.Code
}

// wantCommand runs todod with args and expects the given exit code.
func wantCommand(t *testing.T, code int, args ...string) string {
	t.Helper()
	out, errs, got := command(t, args...)
	if got != code {
		t.Fatalf("todod %s: exit code %d, want %d\n%s%s", strings.Join(args, " "), got, code, out, errs)
	}
	return out
}

// startSole starts a node that is a cluster of its own.
func startSole(t *testing.T, id string) *node {
	n := newNode(t, id)
	n.start()
	waitReady(t, n)
	return n
}
