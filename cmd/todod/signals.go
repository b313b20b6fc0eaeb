package main

import (
	"context"
	"log/slog"
	"os"
	"os/signal"
	"slices"
	"syscall"
	"time"
)

// Stop signals within stopDebounce count as one. timeout(1) and some supervisors signal both the process and its group.
const stopDebounce = time.Second

// stopSignals delivers the first stop signal, and a second one if it arrives at least stopDebounce later. It logs and ignores the
// reload signals that tools such as logrotate send. SIGHUP stops the node only if the log goes to a terminal, where it means that
// the terminal was closed. ctx is the command's context, which reveals a signal that arrived before this call.
func stopSignals(ctx context.Context, log *slog.Logger, terminal bool) <-chan os.Signal {
	stop := []os.Signal{os.Interrupt, syscall.SIGTERM}
	if terminal && !signal.Ignored(syscall.SIGHUP) { // nohup ignores it
		stop = append(stop, syscall.SIGHUP)
	}

	signal.Ignore(syscall.SIGPIPE) // the reader of the log may end before the node
	in, out := make(chan os.Signal, 8), make(chan os.Signal, 2)
	signal.Notify(in, append(stop, syscall.SIGHUP, syscall.SIGUSR1, syscall.SIGUSR2)...)

	go func() {
		var first time.Time
		for early := ctx.Done(); ; {
			var sig os.Signal = syscall.SIGTERM
			select {
			case sig = <-in:
			case <-early:
				if len(in) > 0 { // prefer the real signal, to log its name
					continue
				}
			}

			switch {
			case !slices.Contains(stop, sig):
				log.Info("ignored a signal: there is nothing to reload", "signal", sig.String())
			case first.IsZero():
				first, early = time.Now(), nil
				out <- sig
			case time.Since(first) >= stopDebounce:
				out <- sig
				return
			}
		}
	}()
	return out
}
