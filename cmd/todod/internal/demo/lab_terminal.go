package demo

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"todod/cmd/internal/cli"
)

// runLab starts the lab's cluster and answers the commands from in, until quit or Ctrl-C. With web it also serves the
// lab's page, and keeps running after the input ends.
func runLab(ctx context.Context, in io.Reader, out io.Writer, web bool) (err error) {
	l, err := newLab()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer func() {
		cli.IgnoreStopSignals()
		if ctx.Err() != nil {
			err = nil // Ctrl-C is one way to end the lab
		}
		cancel()
		err = errors.Join(err, l.close())
	}()

	status, err := l.start(ctx)
	if err != nil {
		return err
	}
	l.greet(out, status)
	runCommand := l.do
	if web {
		p, err := servePage(ctx, l)
		if err != nil {
			return err
		}
		fmt.Fprintf(out, "Open the lab in a browser: %s\n", p.url)
		runCommand = p.do
	}

	quit := converse(ctx, in, out, runCommand)
	if web && !quit && ctx.Err() == nil {
		fmt.Fprintln(out, "The terminal takes no more commands, but the lab's page still works. Press Ctrl-C to end the lab.")
		<-ctx.Done()
	}
	return nil
}

func (l *lab) greet(out io.Writer, now cluster) {
	nodes := l.allNodes()
	fmt.Fprintln(out, "Three real nodes run on this machine:")
	for _, n := range nodes {
		fmt.Fprintf(out, "  %s  http://%s\n", n.ID, n.HTTP)
	}
	fmt.Fprintf(out, "curl reaches the lab's keys too: curl %s\n", nodes[0].keyURL("milk"))
	leader, _ := now.leader()
	fmt.Fprintf(out, "%s leads in term %d. Try put follower milk, and then log. Type help for all commands.\n", leader.id, leader.log.Term)
}

// converse answers each line of the input. It returns true after quit, and false when the input or ctx ends.
func converse(ctx context.Context, in io.Reader, out io.Writer, runCommand func(context.Context, string) string) (quit bool) {
	lines := readLines(ctx, in)
	for {
		fmt.Fprint(out, "> ")
		var line string
		var more bool
		select {
		case line, more = <-lines:
		case <-ctx.Done():
		}
		if !more {
			fmt.Fprintln(out)
			return false
		}

		if !cli.Terminal(in) { // a terminal has shown the line
			fmt.Fprintln(out, cli.Safe(line))
		}
		if strings.TrimSpace(line) == "quit" {
			return true
		}
		if answer := runCommand(ctx, line); answer != "" && ctx.Err() == nil {
			fmt.Fprintln(out, answer)
		}
	}
}

// readLines returns a channel of the input's lines, which is closed when the input ends. A very long line is truncated
// to just over maxLine bytes, so that the lab still refuses it.
func readLines(ctx context.Context, in io.Reader) <-chan string {
	lines := make(chan string)
	go func() {
		defer close(lines)
		for r := bufio.NewReaderSize(in, maxLine+2); ; {
			start, partial, err := r.ReadLine()
			if err != nil {
				return
			}
			line := string(start)
			for partial {
				_, partial, _ = r.ReadLine() // the next call reports an error again
			}
			select {
			case lines <- line:
			case <-ctx.Done():
				return
			}
		}
	}()
	return lines
}
