package localnode

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"time"
)

// Process is one run of a program.
type Process struct {
	Cmd   *exec.Cmd
	Ended chan struct{} // closed when the process has ended
	Code  int           // exit code, -1 after a signal; valid once Ended is closed
}

// StartProcess starts cmd in a new session, so that Ctrl-C does not reach it. Linux and FreeBSD kill the process
// when this program exits. onExit, if not nil, runs before Ended is closed.
func StartProcess(cmd *exec.Cmd, onExit func(code int)) (*Process, error) {
	if cmd.SysProcAttr == nil {
		cmd.SysProcAttr = &syscall.SysProcAttr{}
	}
	cmd.SysProcAttr.Setsid = true
	cmd.SysProcAttr.Setpgid = false // a new session has its own process group, and its leader cannot ask for one
	endWithParent(cmd.SysProcAttr)
	if err := cmd.Start(); err != nil {
		return nil, fmt.Errorf("start %s: %w", cmd.Path, err)
	}
	p := &Process{Cmd: cmd, Ended: make(chan struct{})}
	go func() {
		defer close(p.Ended)
		_ = cmd.Wait() // the exit code reports any failure
		p.Code = cmd.ProcessState.ExitCode()
		if onExit != nil {
			onExit(p.Code)
		}
	}()
	return p, nil
}

// Running reports whether the process has not ended yet.
func (p *Process) Running() bool {
	if p == nil {
		return false
	}
	select {
	case <-p.Ended:
		return false
	default:
		return true
	}
}

// Signal sends a signal to the process and its children. It does nothing after the process has ended. After SIGSTOP it waits until
// the process has stopped, because on a busy machine its threads continue for a moment. SIGKILL also ends descendants in
// other process groups.
func (p *Process) Signal(sig syscall.Signal) {
	if !p.Running() {
		return
	}
	pid := p.Cmd.Process.Pid
	_ = syscall.Kill(-pid, sig) // the process may have just exited
	if sig == syscall.SIGKILL {
		endSession(pid)
	}
	if sig != syscall.SIGSTOP {
		return
	}

	// The stat file begins like "123 (todod) T", where T means stopped.
	for end := time.Now().Add(time.Second); time.Now().Before(end); time.Sleep(time.Millisecond) {
		stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
		if _, state, _ := strings.Cut(string(stat), ") "); err != nil || strings.HasPrefix(state, "T") {
			return
		}
	}
}

// Kill sends SIGKILL and waits for the process and its descendants to exit.
func (p *Process) Kill() {
	if p != nil {
		p.Signal(syscall.SIGKILL)
		<-p.Ended
	}
}

// Wait waits for the process to exit and returns the exit code.
func (p *Process) Wait(ctx context.Context) (code int, err error) {
	select {
	case <-p.Ended:
		return p.Code, nil
	case <-ctx.Done():
		return 0, fmt.Errorf("%s still runs: %w", p.Cmd.Path, ctx.Err())
	}
}

// ErrStop makes Until return immediately if the condition's error wraps it.
var ErrStop = errors.New("no use to wait")

// Until polls a condition until it returns nil. If ctx ends first, the error includes the condition's last error.
func Until(ctx context.Context, condition func() error) error {
	for {
		err := condition()
		if err == nil || errors.Is(err, ErrStop) {
			return err
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("%w: %w", ctx.Err(), err)
		case <-time.After(5 * time.Millisecond):
		}
	}
}
