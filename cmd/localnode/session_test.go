package localnode

import (
	"context"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"
)

// familyScript stands for a node. Its child has its own process group, and a grandchild has lost its parent too.
// All three hold the pipe that the test reads.
const familyScript = `#!/usr/bin/env bash
exec 3>"$PIPE"
trap 'exit 0' TERM
set -m
sleep 600 &
(sleep 600 &)
printf . >&3
wait
`

func TestEndingANodeEndsItsDescendants(t *testing.T) {
	for name, end := range map[string]func(*Node, context.Context) error{
		"Kill": func(n *Node, _ context.Context) error { n.Kill(); return nil },
		"Stop": (*Node).Stop,
	} {
		t.Run(name, func(t *testing.T) {
			bystander, err := StartProcess(exec.Command("sleep", "600"), nil)
			must(t, err)
			defer bystander.Kill()
			node, pipe := startFamily(t)

			must(t, end(node, t.Context()))

			must(t, pipe.SetReadDeadline(time.Now().Add(20*time.Second)))
			if _, err := io.ReadAll(pipe); err != nil {
				t.Errorf("a descendant still holds the pipe: %v", err)
			}
			bystander.Signal(syscall.SIGTERM)
			<-bystander.Ended
			if got := bystander.Cmd.ProcessState.Sys().(syscall.WaitStatus).Signal(); got != syscall.SIGTERM {
				t.Errorf("another process ended by signal %d, want the test's own SIGTERM", got)
			}
		})
	}
}

// startFamily starts familyScript as a node, and waits until its descendants run.
func startFamily(t *testing.T) (*Node, *os.File) {
	t.Helper()
	dir := t.TempDir()
	program, path := filepath.Join(dir, "node"), filepath.Join(dir, "pipe")
	must(t, os.WriteFile(program, []byte(familyScript), 0o700))
	must(t, syscall.Mkfifo(path, 0o600))
	node, err := New(program, dir, "n1")
	must(t, err)
	node.Env = []string{"PIPE=" + path}
	must(t, node.Start())
	t.Cleanup(node.Kill)

	pipe, err := os.Open(path)
	must(t, err)
	t.Cleanup(func() { pipe.Close() })
	_, err = pipe.Read(make([]byte, 1))
	must(t, err)
	return node, pipe
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// The leader of a session cannot call setpgid(2). It leads its own process group without that.
func TestStartingACommandThatAsksForAProcessGroup(t *testing.T) {
	cmd := exec.Command("sleep", "600")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}

	p, err := StartProcess(cmd, nil)
	must(t, err)
	defer p.Kill()

	group, err := syscall.Getpgid(cmd.Process.Pid)
	must(t, err)
	if group != cmd.Process.Pid {
		t.Errorf("process %d is in group %d, want its own", cmd.Process.Pid, group)
	}
}
