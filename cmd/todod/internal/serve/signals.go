package serve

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
	stopKinds := []os.Signal{os.Interrupt, syscall.SIGTERM}
	if terminal && !signal.Ignored(syscall.SIGHUP) { // nohup ignores it
		stopKinds = append(stopKinds, syscall.SIGHUP)
	}

	signal.Ignore(syscall.SIGPIPE) // the reader of the log may end before the node
	received, stops := make(chan os.Signal, 8), make(chan os.Signal, 2)
	signal.Notify(received, append(stopKinds, syscall.SIGHUP, syscall.SIGUSR1, syscall.SIGUSR2)...)

	go func() {
		var firstStopAt time.Time
		for ctxDone := ctx.Done(); ; {
			var sig os.Signal = syscall.SIGTERM // stands for the signal that has ended ctx
			select {
			case sig = <-received:
			case <-ctxDone:
				if len(received) > 0 { // prefer the real signal, to log its name
					continue
				}
			}

			switch {
			case !slices.Contains(stopKinds, sig):
				log.Info("ignored a signal: there is nothing to reload", "signal", sig.String())
			case firstStopAt.IsZero():
				firstStopAt = time.Now()
				ctxDone = nil // a done context must not count as a second signal
				stops <- sig
			case time.Since(firstStopAt) >= stopDebounce:
				stops <- sig
				return
			}
		}
	}()
	return stops
}
