package demo

import (
	"bufio"
	"context"
	"time"

	"todod/cmd/localnode"
	"todod/cmd/todod/internal/bench"
)

// webRate is the writes per second with --web. The browser receives each of them.
const webRate = 50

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
	d.linef("watch the cluster in a browser: %s", d.paint(bold, "http://"+follower.HTTP+"/settings/cluster"))
	return nil
}

// printKillHints says how to kill each node, and where to watch that.
func (d *demo) printKillHints(ctx context.Context) error {
	d.title("The cluster keeps running until Ctrl-C")
	for _, n := range d.nodes {
		d.linef("to kill %s: kill -9 %d", n.ID, n.PID())
	}
	return d.printScreen(ctx)
}

// keepRunning runs the cluster under a light load until ctx ends. It starts dead nodes again, and kills the leader on Enter.
func (d *demo) keepRunning(ctx context.Context) error {
	if err := d.runStep(ctx, d.printKillHints); err != nil {
		return err
	}

	const writesPerSecond, conns, idempotencyKeys = 2, 1, false
	light := bench.StartWrites(ctx, d.client.Addrs(), demoPrefix, writesPerSecond, conns, idempotencyKeys)
	defer light.Stop()

	enter := d.enterKeys(ctx)
	tick := time.NewTicker(watchEvery)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-enter:
			d.killCurrentLeader(ctx)
		case <-tick.C:
			if err := d.revive(d.out, downFor); err != nil {
				return err
			}
		}
	}
}

// enterKeys returns a channel that receives each press of Enter. It is nil unless the demo is interactive.
func (d *demo) enterKeys(ctx context.Context) <-chan struct{} {
	if d.keyboard == nil {
		return nil
	}
	d.linef("%s", d.paint(faint, "Enter kills the leader"))
	keys := make(chan struct{})
	go func() {
		for lines := bufio.NewScanner(d.keyboard); lines.Scan(); {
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
