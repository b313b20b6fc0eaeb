package main

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"strings"
	"sync"
	"time"

	"todod/deploy/chaos/cable"
)

// networkFaults disturb the network between nodes, and between them and clients.
func networkFaults() []kind {
	return []kind{
		{"split-leader", 2, "", "the leader alone is cut off", func(r *run, f fault) { r.split(f, 0) }},
		{"split-minority", 1, "", "the leader is cut off with as many as make no majority", func(r *run, f fault) {
			r.split(f, (len(r.members())-1)/2)
		}},
		{"split-majority", 1, "", "a minority without the leader is cut off", func(r *run, f fault) { r.split(f, len(r.members())/2) }},
		{"split-all", 1, "", "each node is alone", func(r *run, f fault) {
			all := names(r.members()...)
			r.net.Cut(all, all)
			r.sleep(f.between(minCut, maxCut))
		}},
		{"strand-watcher", 1, "", "the node of a plain watcher is cut off, until the watcher has left it", (*run).strandWatcher},
		{"one-way-out", 1, "", "what the leader says does not arrive", func(r *run, f fault) { r.oneWay(f, true) }},
		{"one-way-in", 1, "", "what the others say does not reach the leader", func(r *run, f fault) { r.oneWay(f, false) }},
		{"ring", 1, "", "each node reaches its two neighbours; with three nodes one pair is apart", (*run).ring},
		{"small-packets", 1, "", "a follower gets only small packets, until the verdict says so", (*run).smallPackets},
		{"delay", 1, "", "the network between nodes is slow, with jitter", (*run).backgroundOnly},
		{"loss", 1, "", "packets between nodes get lost, and TCP sends them again", (*run).backgroundOnly},
		{"reset", 1, "", "all connections of a node are reset, some times", func(r *run, f fault) {
			n, times := f.pickNode(r.members()), 1+int(f.Part*5)
			r.detail("%s, %d times", n.ID, times)
			for range times {
				r.net.Reset(n.ID)
				r.sleep(50 * time.Millisecond)
			}
		}},
		{"lost-answers", 1, "", "the answers of nodes to clients get lost", (*run).backgroundOnly},
		{"slow-clients", 1, "", "clients that send half a request, or do not read the answer", (*run).backgroundOnly},
	}
}

// How long a cut lasts. The network is healed after each fault.
const minCut, maxCut = 300 * time.Millisecond, 4 * time.Second

// split partitions the leader and the given number of followers from the other nodes.
func (r *run) split(f fault, with int) {
	leader := r.leader()
	rest := except(r.members(), leader)
	r.random.Shuffle(len(rest), func(i, j int) { rest[i], rest[j] = rest[j], rest[i] })
	one, other := names(append(rest[:with:with], leader)...), names(rest[with:]...)
	r.detail("%v from %v", one, other)
	r.net.Cut(one, other)
	r.sleep(f.between(minCut, maxCut))
}

func (r *run) oneWay(f fault, out bool) {
	leader := r.leader()
	r.detail("%s", leader.ID)
	for _, n := range except(r.members(), leader) {
		if out {
			r.net.Set(leader.ID, n.ID, cable.Link{Cut: true})
		} else {
			r.net.Set(n.ID, leader.ID, cable.Link{Cut: true})
		}
	}
	r.sleep(f.between(minCut, maxCut))
}

func (r *run) ring(f fault) {
	all := names(r.members()...)
	r.random.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	r.detail("%v", all)
	if len(all) < 4 {
		r.net.Cut(all[:1], all[1:2])
	}
	for i := range all {
		r.net.Cut(all[i:i+1], all[min(i+2, len(all)):min(i+len(all)-1, len(all))])
	}
	r.sleep(f.between(minCut, maxCut))
}

// smallPackets gives the links to a follower a wrong MTU. Pings may still pass, but log entries do not.
func (r *run) smallPackets(f fault) {
	n := r.follower(f)
	r.detail("%s", n.ID)
	for _, other := range except(r.members(), n) {
		r.net.Set(other.ID, n.ID, cable.Link{MTU: 1300})
	}
	r.add(probeList, strings.Repeat("😀", 400))
	r.judgeDuring(f, n)
}

// backgroundOnly runs a background fault with no other fault at the same time.
func (r *run) backgroundOnly(f fault) {
	defer r.background(f.Kind, f)()
	r.sleep(f.between(300*time.Millisecond, 2*time.Second))
}

// background begins a fault that lasts until end is called.
func (r *run) background(kind string, f fault) (end func()) {
	link := cable.Link{
		Delay:  f.between(5*time.Millisecond, 50*time.Millisecond),
		Jitter: f.between(5*time.Millisecond, 40*time.Millisecond),
	}
	switch kind {
	case "":
		return func() {}
	case "lost-answers":
		n := f.pickNode(r.members())
		r.load.web.deaf.Store(n.HTTP, true)
		return func() { r.load.web.deaf.Delete(n.HTTP) }
	case "slow-clients":
		return r.slowClients(f)
	case "loss":
		link = cable.Link{Stall: 0.01 + f.Part*0.05}
	case "slow-links":
		link = slowLink(f, megabit+int(f.Part*15*megabit))
	}

	all := names(r.members()...)
	for i, a := range all {
		for j, b := range all {
			if link.Rate == 0 || f.Pick/8%2 == 0 || i < j { // a slow link may be fast on the way back
				r.net.Set(a, b, link)
			}
		}
	}

	// A replica of 100 MB does not pass such a link within waitTimeout. No fault that cuts links lasts this long.
	timer := time.AfterFunc(waitTimeout/3, r.net.Heal)
	return func() {
		timer.Stop()
		r.net.Heal()
	}
}

// slowClients starts clients that keep a node waiting. Some never finish their request, and others do not read the response.
func (r *run) slowClients(f fault) (end func()) {
	n := f.pickNode(r.members())
	r.detail("at %s", n.ID)
	ctx, stop := context.WithCancel(r.ctx)
	var all sync.WaitGroup
	for i := range 60 {
		all.Go(func() {
			conn, err := net.DialTimeout("tcp", n.HTTP, time.Second)
			if err != nil {
				return
			}
			defer context.AfterFunc(ctx, func() { conn.Close() })()
			_ = slowClient(ctx, conn, i) // the node may close it
			<-ctx.Done()
		})
	}
	return func() {
		stop()
		all.Wait()
	}
}

// slowClient runs one slow client.
func slowClient(ctx context.Context, conn net.Conn, i int) error {
	if i%2 == 0 { // send one byte at a time and never finish
		for _, b := range []byte("POST /v1/lists/slow/entries HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1000\r\n\r\n{") {
			if _, err := conn.Write([]byte{b}); err != nil {
				return err
			}
			select {
			case <-time.After(20 * time.Millisecond):
			case <-ctx.Done():
				return nil
			}
		}
		return nil
	}
	for range 200 { // many requests, and only the first byte of an answer is read
		if _, err := fmt.Fprint(conn, "GET /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n"); err != nil {
			return err
		}
	}
	_, err := bufio.NewReader(conn).ReadByte()
	return err
}
