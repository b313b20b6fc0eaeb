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

// oneStop is how long signals to stop count as one: "timeout" and some supervisors send one to the process and one to its group.
const oneStop = time.Second

// stopSignals returns the signals that should stop the node: the first, and any that comes oneStop or more after it. Log rotation
// and other tools send signals that would end the process by default; they are logged and ignored. SIGHUP stops the node
// only if its log goes to a terminal, which was closed then. ctx is the context of the command, which ends
// at a signal that came before this call.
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
				if len(in) > 0 { // the signal itself has the right name
					continue
				}
			}
			switch {
			case !slices.Contains(stop, sig):
				log.Info("ignored a signal: there is nothing to reload", "signal", sig.String())
			case first.IsZero():
				first, early = time.Now(), nil
				out <- sig
			case time.Since(first) >= oneStop:
				out <- sig
				return
			}
		}
	}()
	return out
}
