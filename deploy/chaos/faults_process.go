package main

import (
	"sync"
	"syscall"
	"time"
)

// processFaults kill, terminate and pause processes.
func processFaults() []kind {
	return []kind{
		{"kill-leader", 3, "", "kill -9 of the leader", func(r *run, f fault) { r.down(f, (*node).kill, r.leader()) }},
		{"kill-follower", 2, "", "kill -9 of a follower", func(r *run, f fault) { r.down(f, (*node).kill, r.follower(f)) }},
		{"kill-majority", 1, "", "kill -9 of more than half at once, the leader among them", func(r *run, f fault) {
			all, leader := r.members(), r.leader()
			r.down(f, (*node).kill, append(except(all, leader)[:len(all)/2], leader)...)
		}},
		{"kill-all", 1, "", "kill -9 of all at once", func(r *run, f fault) { r.down(f, (*node).kill, r.members()...) }},
		{"kill-twice", 1, "", "kill -9 of the leader, and of the next one as soon as there is one", (*run).killTwice},
		{"node-down", 1, "", "kill -9 of a follower for so long that the others send an event", (*run).nodeDown},
		{"term-leader", 1, "", "SIGTERM to the leader", func(r *run, f fault) { r.down(f, (*node).terminate, r.leader()) }},
		{"term-follower", 1, "", "SIGTERM to a follower", func(r *run, f fault) { r.down(f, (*node).terminate, r.follower(f)) }},
		{"term-all", 1, "", "SIGTERM to all at once", func(r *run, f fault) { r.down(f, (*node).terminate, r.members()...) }},
		{"rolling-restart", 1, "", "SIGTERM and start, one after the other", func(r *run, f fault) { r.restart(r.members()...) }},
		{"pause-short", 2, "", "SIGSTOP of the leader, for less than an election", func(r *run, f fault) {
			r.pause(f.between(50*time.Millisecond, 450*time.Millisecond), r.leader())
		}},
		{"pause-long", 2, "", "SIGSTOP of the leader, for longer than an election", func(r *run, f fault) {
			r.pause(f.between(1200*time.Millisecond, 4*time.Second), r.leader())
		}},
		{"pause-follower", 1, "", "SIGSTOP of a follower", func(r *run, f fault) {
			r.pause(f.between(100*time.Millisecond, 3*time.Second), r.follower(f))
		}},
		{"pause-all", 1, "", "SIGSTOP of all, as of a machine that is suspended", func(r *run, f fault) {
			r.pause(f.between(500*time.Millisecond, 4*time.Second), r.members()...)
		}},
		{"no-descriptors", 1, "", "a node can open no file and no connection for a while", (*run).noDescriptors},
	}
}

// noDescriptors sets a node's file descriptor limit to 0 for a while. Open descriptors keep working.
func (r *run) noDescriptors(f fault) {
	n := f.pickNode(r.members())
	before, err := limitFiles(n.PID(), 0)
	r.must(err)
	r.detail("%s", n.ID)
	r.sleep(f.between(500*time.Millisecond, 8*time.Second))
	_, err = limitFiles(n.PID(), before)
	r.must(err)
	r.awaitReady(n)
}

// down stops the nodes simultaneously and restarts them after a while.
func (r *run) down(f fault, end func(*node), nodes ...*node) {
	r.detail("%v", names(nodes...))
	var ended sync.WaitGroup
	for _, n := range nodes {
		ended.Go(func() { end(n) })
	}
	ended.Wait()
	r.sleep(f.between(0, 1500*time.Millisecond))
	r.startAgain(nodes...)
}

func (r *run) killTwice(f fault) {
	first := r.leader()
	first.kill()
	second := r.leader(except(r.members(), first)...)
	second.kill()
	r.detail("%s, then %s", first.ID, second.ID)
	r.sleep(f.between(0, time.Second))
	r.startAgain(second, first)
}

func (r *run) nodeDown(f fault) {
	n, leader := r.follower(f), r.leader()
	r.awaitAlive(leader, n) // the leader must see the node up before it can report it down
	since := time.Now()
	r.detail("%s", n.ID)
	n.kill()
	r.watch.awaitEvent("node_down", n.ID, since)
	r.judgeDuring(f, n)
	since = time.Now()
	r.startAgain(n)
	r.watch.awaitEvent("node_up", n.ID, since)
}

// restart restarts nodes one after the other.
func (r *run) restart(nodes ...*node) {
	for _, n := range nodes {
		n.terminate()
		r.startAgain(n)
		r.awaitReady(n)
	}
}

// pause stops some processes for a while.
func (r *run) pause(d time.Duration, nodes ...*node) {
	r.detail("%v for %v", names(nodes...), d.Round(time.Millisecond))
	for _, n := range nodes {
		n.Signal(syscall.SIGSTOP)
	}
	r.sleep(d)
	for _, n := range nodes {
		n.Signal(syscall.SIGCONT)
	}
}
