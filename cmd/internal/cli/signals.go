package cli

import (
	"context"
	"io"
	"os"
	"os/signal"
	"syscall"
)

// WatchOutput returns a context that ends when the terminal is closed, or when a write to the returned writer fails.
// A command that has started nodes can then clean up, as after Ctrl-C.
func WatchOutput(ctx context.Context, out io.Writer) (context.Context, io.Writer, context.CancelFunc) {
	// SIGPIPE does not show that the output is closed, because a write to the socket of a dead node raises it too.
	signal.Ignore(syscall.SIGPIPE)
	ctx, stop := signal.NotifyContext(ctx, syscall.SIGHUP)
	ctx, cancel := context.WithCancel(ctx) // unlike stop, it keeps SIGHUP from killing the process
	return ctx, watchedWriter{out, cancel}, stop
}

// watchedWriter calls onError after each failed write.
type watchedWriter struct {
	out     io.Writer
	onError func()
}

func (w watchedWriter) Write(p []byte) (int, error) {
	n, err := w.out.Write(p)
	if err != nil {
		w.onError()
	}
	return n, err
}

// IgnoreStopSignals keeps signals from interrupting the cleanup at the end of a command.
// It catches and drops them, because a signal that arrives during a call of signal.Ignore can kill the process.
func IgnoreStopSignals() {
	dropped := make(chan os.Signal, 1)
	signal.Notify(dropped, os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
}
