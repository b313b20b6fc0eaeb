//go:build unix

package job

import (
	"context"
	"os"
	"sync"
	"syscall"
	"time"
)

const (
	// resumeEvery is the pause between two looks for stopped processes at a terminal.
	resumeEvery = 250 * time.Millisecond
	// repeatWindow is how long a further SIGINT or SIGTERM counts as the same interruption. timeout(1) sends two.
	repeatWindow = time.Second
)

// supervisor watches the process group of a job that has started.
type supervisor struct {
	Job
	group processGroup
	tty   *terminal

	ctrlZ   <-chan os.Signal // the SIGTSTP of this process, as in a pipeline
	resume  *time.Ticker     // for resumeForeground
	sawStop bool             // a stop was reported since the last tick of resume

	interruptedAt time.Time // zero if the job was not interrupted
	sentTerm      bool      // a SIGTERM was forwarded
}

// run returns the command's exit code once the job has ended. If ctx ends first, it terminates the group.
func (s *supervisor) run(ctx context.Context) (int, error) {
	stopWatching := s.group.terminateAfter(ctx, s.Grace)
	defer stopWatching()
	s.resume = time.NewTicker(resumeEvery)
	defer s.resume.Stop()

	end := s.awaitCommand()
	for len(s.Signals) > 0 { // a service manager signals all processes at once, and the command may react first
		s.forward(<-s.Signals)
	}

	// This process gets no Ctrl-C while the job has the terminal. A script that traps it exits with 130 by convention.
	trappedCtrlC := s.tty.lent && end.exitCode() == 128+int(syscall.SIGINT)
	if end.status.Signaled() || trappedCtrlC {
		s.interruptedAt = time.Now()
	}
	if !s.interruptedAt.IsZero() && ctx.Err() == nil {
		s.awaitGroup(ctx)
	}
	return end.exitCode(), end.err
}

// awaitCommand forwards signals and handles stops until the command's own process has ended.
func (s *supervisor) awaitCommand() stateChange {
	changes := make(chan stateChange)
	go reportChanges(s.Cmd.Process.Pid, changes)

	var offerTerminal <-chan time.Time // ticks while the command waits for the terminal
	for {
		select {
		case sig := <-s.Signals:
			s.forward(sig)
		case <-s.ctrlZ:
			s.noteStop()
		case <-s.resume.C:
			s.resumeForeground()

		case <-offerTerminal:
			if s.tty.lend() {
				offerTerminal = nil
				s.group.signal(syscall.SIGCONT)
			}

		case change := <-changes:
			if change.isFinal() {
				return change
			}
			switch change.status.StopSignal() {
			case syscall.SIGTTIN, syscall.SIGTTOU: // the command tried to use the terminal from the background
				offerTerminal = time.Tick(pollEvery)
			case syscall.SIGTSTP: // after Ctrl-Z, the command would keep both the lock and the terminal
				s.group.signal(syscall.SIGCONT)
				s.noteStop()
			default: // SIGSTOP, for which StopSignal gives -1 on macOS and FreeBSD
				s.noteStop()
			}
		}
	}
}

// awaitGroup asks the remaining processes of an interrupted job to end, and waits until they have, or until ctx ends.
// A shell dies of a signal at once, while its children may still work.
func (s *supervisor) awaitGroup(ctx context.Context) {
	s.tty.takeBack() // so that this process gets the next Ctrl-C
	if !s.sentTerm { // the background processes of a script ignore SIGINT
		s.group.wakeWith(syscall.SIGTERM)
	}

	announce := sync.OnceFunc(s.OnWait)
	began := time.Now()
	for ctx.Err() == nil && !s.group.isEmpty() {
		if time.Since(began) >= pollEvery { // most processes end at once
			announce()
		}
		select {
		case sig := <-s.Signals:
			if !isInterruption(sig) {
				s.forward(sig)
			} else if time.Since(s.interruptedAt) >= repeatWindow {
				s.group.signal(syscall.SIGKILL)
			}
		case <-s.ctrlZ:
			s.noteStop()
		case <-s.resume.C:
			s.resumeForeground()
		case <-time.After(pollEvery):
		}
	}
}

func isInterruption(sig os.Signal) bool { return sig == syscall.SIGINT || sig == syscall.SIGTERM }

// forward sends a signal to the group, and records an interruption.
func (s *supervisor) forward(sig os.Signal) {
	s.group.wakeWith(sig.(syscall.Signal))
	if isInterruption(sig) {
		s.interruptedAt = time.Now()
	}
	if sig == syscall.SIGTERM {
		s.sentTerm = true
	}
}

// noteStop schedules resumeForeground after a whole pause. Meanwhile a program that handles Ctrl-Z can stop itself, and
// the user's shell can take the terminal from a suspended script that has called todo.
func (s *supervisor) noteStop() {
	s.sawStop = true
	s.resume.Reset(resumeEvery)
}

// resumeForeground continues the stopped processes that have the terminal, if they belong to the job or to the pipeline
// of this process. The user's shell would show no prompt, because this process keeps running to renew the lock.
func (s *supervisor) resumeForeground() {
	sawStop := s.sawStop
	s.sawStop = false

	foreground := s.tty.foreground()
	if foreground != s.group && foreground != ownGroup() {
		return
	}
	if sawStop || foreground.hasStoppedMember() { // no signal reports the stop of a script's child
		foreground.signal(syscall.SIGCONT)
	}
}
