// Package deploy_test tests the deployment files as far as an ordinary machine allows. It runs the programs with the flags of the
// systemd unit, the image and the compose file, and runs the examples of every README.
package deploy_test

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"syscall"
	"testing"
	"time"

	"todod/cmd/localnode"
)

const waitTimeout = 40 * time.Second

// programs builds both programs beside the test's own binary, which go test deletes with its folder.
var programs = sync.OnceValues(func() (string, error) {
	self, err := os.Executable()
	if err != nil {
		return "", err
	}
	dir := filepath.Join(filepath.Dir(self), "bin")
	return dir, localnode.Build(dir)
})

func program(t *testing.T, name string) string {
	t.Helper()
	dir, err := programs()
	if err != nil {
		t.Fatal(err)
	}
	return filepath.Join(dir, name)
}

func freeAddr(t *testing.T) string {
	t.Helper()
	addr, err := localnode.FreeAddr()
	if err != nil {
		t.Fatal(err)
	}
	return addr
}

// process is a process that is killed, with its children, when its test ends.
type process struct {
	*localnode.Process
	t   *testing.T
	log string
}

func start(t *testing.T, env []string, dir, name string, args ...string) *process {
	t.Helper()
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	cmd := exec.Command(name, args...)
	cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr = dir, append(os.Environ(), env...), log, log
	p, err := localnode.StartProcess(cmd, nil)
	if err != nil {
		t.Fatal(err)
	}
	r := &process{p, t, log.Name()}
	t.Cleanup(func() {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) // children that outlived it
		if t.Failed() {
			t.Logf("%s printed:\n%s", name, r.output())
		}
	})
	return r
}

func (r *process) output() string {
	text, err := os.ReadFile(r.log)
	if err != nil {
		r.t.Error(err)
	}
	return string(text)
}

// wait waits for the process to exit and returns the exit code.
func (r *process) wait(most time.Duration) int {
	r.t.Helper()
	ctx, cancel := context.WithTimeout(r.t.Context(), most)
	defer cancel()
	code, err := r.Wait(ctx)
	if err != nil {
		r.t.Fatal(err)
	}
	return code
}

// terminate sends SIGTERM and expects a clean exit.
func (r *process) terminate() {
	r.t.Helper()
	r.Signal(syscall.SIGTERM)
	if code := r.wait(waitTimeout); code != 0 {
		r.t.Errorf("after SIGTERM it ended with %d", code)
	}
}

// waitReady waits until the node at addr serves.
func waitReady(t *testing.T, addr string) {
	t.Helper()
	waitStatus(t, "http://"+addr+"/readyz", http.StatusOK)
}

func waitStatus(t *testing.T, url string, want int) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
	defer cancel()
	err := localnode.Until(ctx, func() error {
		res, err := http.Get(url)
		if err != nil {
			return err
		}
		defer res.Body.Close()
		if res.StatusCode != want {
			return fmt.Errorf("%s", res.Status)
		}
		return nil
	})
	if err != nil {
		t.Fatalf("%s does not answer %d: %v", url, want, err)
	}
}
