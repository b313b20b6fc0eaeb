//go:build unix

package job

import (
	"context"
	"syscall"
	"time"
)

// processGroup is the ID of a process group, such as the group of the command and its children.
type processGroup int

// initGroup is the group of process 1, which can be a shell or todo in a container. kill(2) cannot name it.
const initGroup processGroup = 1

func ownGroup() processGroup { return processGroup(syscall.Getpgrp()) }

// signal sends a signal to all members.
func (g processGroup) signal(sig syscall.Signal) {
	target := -int(g)
	if g == ownGroup() {
		target = 0 // this works for initGroup too
	}
	_ = syscall.Kill(target, sig) // the group may be empty
}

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
