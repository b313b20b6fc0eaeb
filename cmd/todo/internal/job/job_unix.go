//go:build unix

package job

import (
	"context"
	"errors"
	"os"
	"os/signal"
	"runtime"
	"syscall"
	"time"

	"todod/cmd/internal/cli"
)

// pollEvery is the pause between two looks at a state that no signal announces.
const pollEvery = 50 * time.Millisecond

// SignalsToCatch returns the signals that must not end this process while a job runs.
func SignalsToCatch() []os.Signal {
	signals := []os.Signal{syscall.SIGINT, syscall.SIGTERM, syscall.SIGQUIT, syscall.SIGUSR1, syscall.SIGUSR2}
	if signal.Ignored(syscall.SIGHUP) { // under nohup, the command must ignore it too
		return signals
	}
	return append(signals, syscall.SIGHUP)
}

// Run runs the command in a process group of its own. It returns the exit code, which is 128 plus the signal's number
// if a signal ended the command. If ctx ends first, it terminates the group.
func (j Job) Run(ctx context.Context) (int, error) {
	// Linux sends the signal of endWithParent when the thread that started the command ends.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()

	tty := openTerminal()
	defer tty.close()

	// Lend the terminal to the command at once if this process is in the foreground, and in no pipeline. There a pager
	// may need the terminal, so the command gets it only when it tries to use it.
	tty.lent = cli.Terminal(j.Cmd.Stdin) && cli.Terminal(j.Cmd.Stdout) && tty.isOurs()
	j.Cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Foreground: tty.lent, Ctty: tty.fd}
	endWithParent(j.Cmd.SysProcAttr)
	err := j.Cmd.Start()

	// These signals would stop or end this process, which must keep renewing the lock of 'todo lock'. They are ignored
	// only after Start, because the command would inherit the setting.
	signal.Ignore(syscall.SIGTSTP, syscall.SIGTTIN, syscall.SIGTTOU, syscall.SIGPIPE)
	if err != nil {
		return 0, err
	}
	defer j.Cmd.Process.Release()
	return j.supervise(ctx, tty)
}

// supervise forwards signals and handles stops until the command has ended. It returns the exit code.
func (j Job) supervise(ctx context.Context, tty *terminal) (int, error) {
	group := processGroup(j.Cmd.Process.Pid)
	stopWatching := group.terminateAfter(ctx, j.Grace)
	defer stopWatching()

	changes := make(chan stateChange)
	go reportChanges(j.Cmd.Process.Pid, changes)

	var offerTerminal <-chan time.Time // ticks while the command waits for the terminal
	for {
		select {
		case sig := <-j.Signals:
			group.wakeWith(sig.(syscall.Signal))

		case <-offerTerminal:
			if tty.lendTo(group) {
				offerTerminal = nil
				group.signal(syscall.SIGCONT)
			}

		case change := <-changes:
			if change.isFinal() {
				return change.exitCode(), change.err
			}
			switch change.status.StopSignal() {
			case syscall.SIGTSTP: // after Ctrl-Z, the command would keep both the lock and the terminal
				group.signal(syscall.SIGCONT)
			case syscall.SIGTTIN, syscall.SIGTTOU: // the command tried to use the terminal from the background
				offerTerminal = time.Tick(pollEvery)
			}
		}
	}
}

// stateChange is a result of wait4: a process has stopped or ended.
type stateChange struct {
	status syscall.WaitStatus
	err    error
}

func (c stateChange) isFinal() bool { return c.err != nil || c.status.Exited() || c.status.Signaled() }

func (c stateChange) exitCode() int {
	if c.status.Signaled() {
		return 128 + int(c.status.Signal())
	}
	return c.status.ExitStatus()
}

// reportChanges sends each stop of a child process, and then its end. exec.Cmd.Wait would not report the stops.
func reportChanges(pid int, changes chan<- stateChange) {
	for {
		var change stateChange
		_, change.err = syscall.Wait4(pid, &change.status, syscall.WUNTRACED, nil)
		if errors.Is(change.err, syscall.EINTR) {
			continue
		}
		changes <- change
		if change.isFinal() {
			return
		}
	}
}
