package demo

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"todod/cmd/internal/cli"
	"todod/cmd/localnode"
)

// This file lets the demo go on when the user kills a node, in a pause or in the middle of a step.

const (
	downFor    = 8 * time.Second       // how long a dead node stays down while the demo waits, so that the screen shows it
	watchEvery = 50 * time.Millisecond // how often the demo looks for dead nodes
	exitWait   = 2 * time.Second       // how long a failed step waits for the exit of a node, which may be its cause
)

// deadNodes returns the nodes that have ended, apart from the one that the demo has killed. It may be called during a step.
func (d *demo) deadNodes() (dead []*localnode.Node) {
	for _, n := range d.nodes {
		if p := n.Process(); !p.Running() && p != d.killedByDemo.Load() {
			dead = append(dead, n)
		}
	}
	return dead
}

// revive restarts the nodes that have been dead for downtime, and reports that to out. With a downtime of 0 it restarts
// them at once. Otherwise callers poll it, and the first call that sees a dead node starts the countdown.
func (d *demo) revive(out io.Writer, downtime time.Duration) error {
	for _, n := range d.deadNodes() {
		if d.diedAt[n].IsZero() && downtime > 0 {
			d.diedAt[n] = time.Now()
			fmt.Fprintf(out, "%s is dead, and starts again in %v\n", n.ID, downtime)
		}
		if time.Since(d.diedAt[n]) < downtime {
			continue
		}

		delete(d.diedAt, n)
		if err := n.Start(); err != nil {
			return err
		}
		fmt.Fprintf(out, "%s is back; to kill it: kill -9 %d\n", n.ID, n.PID())
	}
	return nil
}

// runStep restarts the dead nodes and runs a step. It repeats the step if that failed while the user killed a node.
func (d *demo) runStep(ctx context.Context, step func(context.Context) error) error {
	for {
		if err := d.revive(d.out, 0); err != nil {
			return err
		}
		err := d.attempt(ctx, step)
		dead := d.deadNodes()
		if err == nil || ctx.Err() != nil || dead == nil {
			return errors.Join(err, ctx.Err())
		}

		var names []string
		for _, n := range dead {
			if code := n.Process().Code; code > 0 { // a signal gives -1, and SIGTERM gives 0
				return fmt.Errorf("%s has exited with %d: %s", n.ID, code, n.LastLines(1))
			}
			names = append(names, n.ID)
		}
		d.linef("%s died in the middle of this step, so the demo repeats the step", joinAnd(names))
		d.killedByDemo.Store(nil) // the repeated step begins with three nodes
	}
}

// attempt runs a step once the cluster works. It interrupts the step when a node dies.
func (d *demo) attempt(ctx context.Context, step func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	go func() {
		for ctx.Err() == nil && d.deadNodes() == nil {
			cli.Sleep(ctx, watchEvery)
		}
		cancel()
	}()

	err := d.awaitCluster(ctx)
	if err == nil {
		err = step(ctx)
	}
	if err != nil {
		// A kill may be the cause. Give the process time to exit, so that the caller sees it as dead.
		cli.Sleep(ctx, exitWait)
	}
	return err
}

// awaitCluster waits until the nodes are ready and the load gets answers. Otherwise the next step would count an outage
// that the user has caused as its own.
func (d *demo) awaitCluster(ctx context.Context) error {
	for _, n := range d.nodes {
		if n.Process() == d.killedByDemo.Load() {
			continue
		}
		if err := n.Ready(ctx); err != nil {
			return err
		}
	}
	if d.load == nil || d.loadStopped {
		return nil
	}
	return d.awaitWrite(ctx)
}

// awaitWrite waits until another write of the load is acknowledged.
func (d *demo) awaitWrite(ctx context.Context) error {
	before := d.load.Acknowledged()
	return localnode.Until(ctx, func() error {
		if d.load.Acknowledged() == before {
			return errors.New("no write is acknowledged")
		}
		return nil
	})
}

// pause waits for Enter if the demo is interactive. Meanwhile it starts the nodes again that the user kills.
func (d *demo) pause(ctx context.Context) error {
	if d.keyboard == nil {
		return nil
	}
	prompt := d.paint(faint, "\nEnter to continue, Ctrl-C to end ")
	fmt.Fprint(d.out, prompt)

	pressed := awaitEnter(d.keyboard)
	for {
		select {
		case <-pressed:
			return nil
		case <-ctx.Done():
			d.linef("")
			return ctx.Err()
		case <-time.After(watchEvery):
		}

		var news strings.Builder
		if err := d.revive(&news, downFor); err != nil {
			return err
		}
		if news.Len() > 0 {
			fmt.Fprint(d.out, "\n", news.String(), prompt)
		}
	}
}

// awaitEnter returns a channel that is closed after the next line. It reads one byte at a time, so that type-ahead is left for
// the next pause.
func awaitEnter(in io.Reader) <-chan struct{} {
	pressed := make(chan struct{})
	go func() {
		defer close(pressed)
		var b [1]byte
		var err error
		for err == nil && b[0] != '\n' {
			_, err = in.Read(b[:])
		}
	}()
	return pressed
}
