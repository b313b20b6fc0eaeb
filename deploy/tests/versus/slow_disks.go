package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"time"
)

// killedLeaders are the workloads in which the leader is killed. Their figure is the time until the next write.
var killedLeaders = []workload{
	{name: "killed leader, no delay", conns: 1, kills: true},
	{name: "killed leader, each sync 50 ms", conns: 1, kills: true, slowNodes: 3, syncDelay: 50 * time.Millisecond},
	{name: "killed leader, each sync 150 ms", conns: 1, kills: true, slowNodes: 3, syncDelay: 150 * time.Millisecond},
	{name: "killed leader, each sync 400 ms", conns: 1, kills: true, slowNodes: 3, syncDelay: 400 * time.Millisecond},
	{name: "killed leader, one survivor 400 ms", conns: 1, kills: true, slowNodes: 1, syncDelay: 400 * time.Millisecond},
}

// slowPuts are the workloads in which all nodes have slow disks.
var slowPuts = []workload{
	{name: "puts, each sync 10 ms", conns: 1, syncDelay: 10 * time.Millisecond},
	{name: "puts, each sync 10 ms", conns: 64, syncDelay: 10 * time.Millisecond},
	{name: "puts, each sync 50 ms", conns: 1, syncDelay: 50 * time.Millisecond},
	{name: "puts, each sync 50 ms", conns: 64, syncDelay: 50 * time.Millisecond},
}

const (
	// writesBeforeKill is how long the cluster takes writes on its slow disks before the kill.
	writesBeforeKill = 3 * time.Second
	// maxFailover is the figure of a cluster that acknowledges no write.
	maxFailover = 30 * time.Second
	// putEvery is the pause between two puts.
	putEvery = 50 * time.Millisecond
)

// timeFailover delays the syncs of some nodes, kills the leader, and measures until a survivor acknowledges a write.
func (s *store) timeFailover(ctx context.Context, w workload) (figures, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	leader, err := s.findLeader(ctx)
	if err != nil {
		return figures{}, err
	}
	survivors := slices.DeleteFunc([]int{0, 1, 2}, func(node int) bool { return node == leader })

	var tracers group
	defer tracers.end()
	for _, node := range append(survivors, leader)[:w.slowNodes] {
		if err := tracers.delaySyncs(ctx, s.nodes[node].Process.Pid, w.syncDelay); err != nil {
			return figures{}, err
		}
	}

	client, err := s.watch(ctx, survivors[1])
	if err != nil {
		return figures{}, err
	}
	for end := time.Now().Add(writesBeforeKill); time.Now().Before(end); time.Sleep(putEvery) {
		if err := client.put("0", newValue()); err != nil {
			return figures{}, fmt.Errorf("put before the kill: %w", err)
		}
	}

	if now, err := s.findLeader(ctx); err != nil || now != leader {
		return figures{}, errors.Join(errors.New("the leader changed before the kill"), err)
	}
	if err := s.nodes[leader].Process.Kill(); err != nil {
		return figures{}, fmt.Errorf("kill the leader: %w", err)
	}
	return figures{pause: client.timeNextWrite(ctx).Seconds() * 1000}, nil
}

// findLeader returns the index of the node that leads.
func (s *store) findLeader(ctx context.Context) (int, error) {
	ctx, hangUp := context.WithCancel(ctx)
	defer hangUp()
	for node := range s.nodes {
		client, err := s.watch(ctx, node)
		if err != nil || client.atLeader {
			return node, err
		}
	}
	return 0, errors.New("the cluster has no leader")
}

// delayingStrace returns a command of strace that delays each sync. target names a process or a program.
func delayingStrace(delay time.Duration, target ...string) *exec.Cmd {
	inject := fmt.Sprint("inject=fsync,fdatasync:delay_exit=", delay.Microseconds())
	flags := []string{"-f", "-qq", "-o", os.DevNull, "-e", "trace=fsync,fdatasync", "-e", inject}
	return exec.Command("strace", append(flags, target...)...)
}

// withSlowSyncs returns a command that runs a node with delayed syncs. Unlike delaySyncs, it slows no other system
// call. With -D, the command's process is the node itself.
func withSlowSyncs(node *exec.Cmd, delay time.Duration) *exec.Cmd {
	traced := delayingStrace(delay, "-D", "--seccomp-bpf")
	traced.Args = append(traced.Args, node.Args...)
	traced.Env = node.Env
	traced.Stderr = node.Stderr
	return traced
}

// delaySyncs adds a process of strace that delays each sync of the process pid, and waits until it has attached.
func (g *group) delaySyncs(ctx context.Context, pid int, delay time.Duration) error {
	strace := delayingStrace(delay, "-p", strconv.Itoa(pid))
	strace.Stderr = os.Stderr
	if err := g.add(strace); err != nil {
		return err
	}

	return persist(ctx, func() error {
		status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
		if bytes.Contains(status, []byte("TracerPid:\t0\n")) {
			return errors.New("strace cannot attach to a node: run this as root")
		}
		return err
	})
}

// timeNextWrite returns the time until a put is acknowledged, or maxFailover. etcd drops a proposal that it has
// forwarded to a dead leader, so new puts do not wait for earlier ones.
func (w *watcher) timeNextWrite(ctx context.Context) time.Duration {
	began := time.Now()
	ctx, acknowledged := context.WithTimeout(ctx, maxFailover)
	defer acknowledged()
	for {
		go func() {
			if w.putConcurrently("0", newValue()) == nil {
				acknowledged()
			}
		}()

		select {
		case <-ctx.Done():
			return time.Since(began)
		case <-time.After(putEvery):
		}
	}
}
