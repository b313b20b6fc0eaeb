package serve

import (
	"bytes"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"todod/cmd/internal/cli"
)

// A logWriter buffers up to logLines lines. On exit, the node waits up to logFlushTimeout for them to be written.
const (
	logLines        = 4096
	logFlushTimeout = time.Second
)

// logWriter writes the log in the background, so that a blocked reader cannot stall the node. When the buffer is full, it drops
// lines and counts them.
type logWriter struct {
	to    io.Writer
	lines chan []byte // nil ends the log
	lost  atomic.Int64
	ended chan struct{}
}

func newLogWriter(to io.Writer) *logWriter {
	w := &logWriter{to: to, lines: make(chan []byte, logLines), ended: make(chan struct{})}
	go w.run()
	return w
}

func (w *logWriter) run() {
	defer close(w.ended)
	for line := range w.lines {
		if line == nil {
			return
		}
		_, _ = w.to.Write(line) // the reader may have exited
		if n := w.lost.Swap(0); n > 0 {
			fmt.Fprintf(w.to, "todod: %d lines of the log were lost, because nobody read them\n", n)
		}
	}
}

// Write queues a line. It never blocks or fails.
func (w *logWriter) Write(line []byte) (int, error) {
	select {
	case w.lines <- bytes.Clone(line):
	default:
		w.lost.Add(1)
	}
	return len(line), nil
}

// logExitReason logs the reason why the node exits. At a terminal, it is laid out like the error of any command.
func (w *logWriter) logExitReason(why string) {
	fmt.Fprintln(w, cli.LayOut("todod: "+cli.Safe(why), cli.Columns(w.to)))
}

// flush ends the log. It waits for the reader for up to logFlushTimeout.
func (w *logWriter) flush() {
	end := time.After(logFlushTimeout)
	select {
	case w.lines <- nil:
	case <-end:
		return
	}
	select {
	case <-w.ended:
	case <-end:
	}
}
