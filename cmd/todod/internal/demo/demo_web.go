package demo

import (
	"bufio"
	"context"
	"time"

	"todod/cmd/localnode"
	"todod/cmd/todod/internal/bench"
)

const (
	webRate    = 50              // writes per second with --web; the browser receives each of them
	webDownFor = 8 * time.Second // how long a dead node stays down, so that the screen shows it
)

// printScreen prints the address of the cluster screen. It chooses a follower, because the leader dies first.
func (d *demo) printScreen(ctx context.Context) error {
	leader, err := localnode.Leader(ctx, d.nodes...)
	if err != nil {
		return err
	}
	follower := d.nodes[0]
	if follower == leader {
		follower = d.nodes[1]
	}
	d.linef("watch the cluster in a browser: %s", d.paint("1", "http://"+follower.HTTP+"/settings/cluster"))
	return nil
}

// keepRunning runs the cluster under a light load until ctx ends. It starts dead nodes again, and kills the leader on Enter.
func (d *demo) keepRunning(ctx context.Context) error {
	d.title("The cluster keeps running until Ctrl-C")
	for _, n := range d.nodes {
		d.linef("to kill %s: kill -9 %d", n.ID, n.PID())
	}
	if err := d.printScreen(ctx); err != nil {
		return err
	}
	light := bench.StartWrites(ctx, d.all.Addrs(), demoPrefix, 2, 1, false)
	defer light.Stop()
	enter := d.enterKeys(ctx)
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	died := map[*localnode.Node]time.Time{}
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-enter:
			d.killCurrentLeader(ctx)
		case <-tick.C:
			if err := d.revive(died); err != nil {
				return err
			}
		}
	}
}

// enterKeys returns a channel that receives each press of Enter. It is nil unless the demo is interactive.
func (d *demo) enterKeys(ctx context.Context) <-chan struct{} {
	if d.enter == nil {
		return nil
	}
	d.linef("%s", d.paint("2", "Enter kills the leader"))
	keys := make(chan struct{})
	go func() {
		for lines := bufio.NewScanner(d.enter); lines.Scan(); {
			select {
			case keys <- struct{}{}:
			case <-ctx.Done():
				return
			}
		}
	}()
	return keys
}

func (d *demo) killCurrentLeader(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	if leader, err := localnode.Leader(ctx, d.nodes...); err == nil {
		leader.Kill()
	} else {
		d.linef("no node leads now")
	}
}

// revive notes when nodes die, and starts them again after webDownFor.
func (d *demo) revive(died map[*localnode.Node]time.Time) error {
	for _, n := range d.nodes {
		switch {
		case n.Running():
		case died[n].IsZero():
			died[n] = time.Now()
			d.linef("%s is dead, and starts again in %v", n.ID, webDownFor)
		case time.Since(died[n]) >= webDownFor:
			delete(died, n)
			if err := n.Start(); err != nil {
				return err
			}
			d.linef("%s is back; to kill it: kill -9 %d", n.ID, n.PID())
		}
	}
	return nil
}
