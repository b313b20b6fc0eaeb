package cli

import (
	"context"
	"io"
	"os"
	"os/exec"
	"syscall"
	"testing"
)

// A closed terminal fails a write and sends SIGHUP at the same time, so the signal can arrive just as the cleanup
// begins. Each try needs a new process, because only the first cleanup of a process is at risk.
func TestHangUpAtTheStartOfTheCleanup(t *testing.T) {
	const childVariable = "TODOD_TEST_HANG_UPS"
	if os.Getenv(childVariable) != "" {
		beginCleanupDuringHangUps(t.Context())
		return
	}

	for range 20 {
		child := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
		child.Env = append(os.Environ(), childVariable+"=1")
		if output, err := child.CombinedOutput(); err != nil {
			t.Fatalf("the process did not survive the start of its cleanup: %v\n%s", err, output)
		}
	}
}

// beginCleanupDuringHangUps handles signals as demo and bench do, while a goroutine sends SIGHUP in a loop.
func beginCleanupDuringHangUps(ctx context.Context) {
	untilHangUp, _, stop := WatchOutput(ctx, io.Discard)
	defer stop()
	go func() {
		for ctx.Err() == nil {
			_ = syscall.Kill(os.Getpid(), syscall.SIGHUP) // a process may always signal itself
		}
	}()

	<-untilHangUp.Done()
	IgnoreStopSignals()
}
