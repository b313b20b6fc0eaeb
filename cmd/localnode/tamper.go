package localnode

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

// Tamper uses strace to inject a fault into every fsync of a running node until undo is called. error=EIO fails the call, and
// delay_enter=60s stalls it. Tamper returns once all threads of the node are traced or the node has exited.
func Tamper(ctx context.Context, n *Node, inject string) (undo func(), err error) {
	var stderr bytes.Buffer
	cmd := exec.Command("strace", "-f", "-qq", "-o", os.DevNull, "-p", strconv.Itoa(n.PID()),
		"-e", "trace=fsync,fdatasync", "-e", "inject=fsync,fdatasync:"+inject)
	cmd.Stderr = &stderr
	trace, err := StartProcess(cmd, nil)
	if err != nil {
		return nil, err
	}

	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	err = Until(ctx, func() error {
		if !n.Running() {
			return nil
		}
		if !trace.Running() {
			return fmt.Errorf("%w: strace ended: %s", ErrStop, strings.TrimSpace(stderr.String()))
		}
		return traced(n.PID())
	})
	if err != nil {
		trace.Kill()
		return nil, err
	}

	// SIGKILL releases delayed calls immediately. strace would handle any other signal only after the delay.
	return trace.Kill, nil
}

// traced returns nil once every thread of a process has a tracer, or the process is gone.
func traced(pid int) error {
	tasks, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/status", pid))
	if err != nil {
		return err
	}
	for _, task := range tasks {
		status, err := os.ReadFile(task)
		if err == nil && strings.Contains(string(status), "TracerPid:\t0\n") {
			return fmt.Errorf("%s is not traced", task)
		}
	}
	return nil
}
