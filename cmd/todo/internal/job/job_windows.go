package job

import (
	"context"
	"os"
	"syscall"
)

// SignalsToCatch returns the signals that must not end this process while a job runs.
func SignalsToCatch() []os.Signal { return []os.Signal{os.Interrupt, syscall.SIGTERM} }

// Run runs the command and returns its exit code. If ctx ends first, it kills the command.
// It forwards no signals, because the console sends Ctrl-C to the command too.
func (j Job) Run(ctx context.Context) (int, error) {
	if err := j.Cmd.Start(); err != nil {
		return 0, err
	}
	stop := context.AfterFunc(ctx, func() {
		_ = j.Cmd.Process.Kill() // it may have just exited
	})
	defer stop()

	err := j.Cmd.Wait()
	if j.Cmd.ProcessState == nil {
		return 0, err
	}
	return j.Cmd.ProcessState.ExitCode(), nil
}
