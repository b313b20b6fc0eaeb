//go:build unix

package job

import (
	"context"
	"syscall"
	"time"
)

// processGroup is the ID of the group that holds the command and its children.
type processGroup int

// signal sends a signal to all members, and reports whether there was one.
func (g processGroup) signal(sig syscall.Signal) bool { return syscall.Kill(-int(g), sig) == nil }

func (g processGroup) isEmpty() bool { return !g.signal(0) }

// wakeWith sends a signal, and continues stopped members so that they can handle it.
func (g processGroup) wakeWith(sig syscall.Signal) {
	g.signal(sig)
	g.signal(syscall.SIGCONT)
}

// terminate sends SIGTERM, and then SIGKILL if any member is left after grace.
func (g processGroup) terminate(grace time.Duration) {
	g.wakeWith(syscall.SIGTERM)
	deadline := time.Now().Add(grace)
	for time.Now().Before(deadline) {
		if g.isEmpty() {
			return
		}
		time.Sleep(pollEvery)
	}
	g.signal(syscall.SIGKILL)
}

// terminateAfter terminates the group once ctx ends. stop calls that off, or waits for it if it has begun.
func (g processGroup) terminateAfter(ctx context.Context, grace time.Duration) (stop func()) {
	terminated := make(chan struct{})
	callOff := context.AfterFunc(ctx, func() {
		g.terminate(grace)
		close(terminated)
	})
	return func() {
		if !callOff() {
			<-terminated
		}
	}
}
