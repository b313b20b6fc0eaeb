package e2e_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"todod/cmd/localnode"
	"todod/deploy/need"
	"todod/httpapi/api"
)

// All nodes are restarted in turn under load, as in an upgrade. The leader hands over on SIGTERM, and no call of the Go client
// fails.
func TestE2ERollingRestart_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	g := newGroup(t, 3)
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	var wg sync.WaitGroup
	var calls, failed, slowest atomic.Int64
	for w := range 8 {
		c, err := api.NewClient(g.addrs(), api.Options{})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		wg.Go(func() {
			for i := 0; ctx.Err() == nil; i++ {
				begin := time.Now()
				// Do not use ctx, because the last calls must also succeed.
				_, _, err := c.AddEntry(context.Background(), "rolling", api.NewEntry{Title: fmt.Sprintf("%d-%d", w, i)}, api.WriteOptions{})
				if took := int64(time.Since(begin)); took > slowest.Load() {
					slowest.Store(took)
				}
				if err != nil {
					failed.Add(1)
					t.Errorf("call %d of %d: %v", i, w, err)
				}
				calls.Add(1)
			}
		})
	}
	defer func() { stop(); wg.Wait() }() // the clients must not outlive a failed test
	for range rounds(6, 3) {
		waitIncrease(t, "calls", &calls, 100)
		leader := g.leader()
		leader.terminate()
		waitIncrease(t, "calls without it", &calls, 100)
		leader.start()
		g.waitReady(leader)
	}
	stop()
	wg.Wait()
	for _, n := range g.nodes {
		var all []api.Entry
		waitFor(t, "the entries at "+n.ID, func() (err error) { // 503 if the machine is too busy to confirm the leader
			all, err = n.entries("rolling", "linearizable")
			return err
		})
		distinct := map[string]bool{}
		for _, e := range all {
			distinct[e.Title] = true
		}
		if want := int(calls.Load() - failed.Load()); len(all) != want || len(distinct) != want {
			t.Errorf("%s: %d entries, %d distinct, after %d calls that succeeded", n.ID, len(all), len(distinct), want)
		}
	}
	t.Logf("%d calls, %d failed, the slowest took %v", calls.Load(), failed.Load(), time.Duration(slowest.Load()).Round(time.Millisecond))
}

// A node keeps running when the reader of its log hangs or exits. It can also still exit.
func TestE2ELogReaderHangsAndEnds(t *testing.T) {
	needLinux(t)
	reader, log, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	size, err := shrinkPipe(log)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := log.Write(make([]byte, size)); err != nil { // from now on the pipe is full
		t.Fatal(err)
	}
	http, data := freeAddr(t), t.TempDir()
	serve := func(addr string) *localnode.Process {
		cmd := exec.Command(program(t, "todod"), "serve", "--id", "n1", "--data", data, "--http", addr, "--raft", freeAddr(t))
		cmd.Stderr = log
		p, err := localnode.StartProcess(cmd, nil)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(p.Kill)
		return p
	}
	p := serve(http)
	ready := func() error {
		_, stderr, code := command(t, "status", "--server", http)
		if code != 0 {
			return errors.New(stderr)
		}
		return nil
	}
	waitFor(t, "the node, while nobody reads its log", ready)
	second := serve(freeAddr(t)) // the data folder is locked
	<-second.Ended
	if second.Code != 1 {
		t.Errorf("a second process ended with %d", second.Code)
	}
	log.Close()
	reader.Close()
	p.Signal(syscall.SIGHUP) // which is logged
	waitFor(t, "the node, without a reader of its log", ready)
	p.Signal(syscall.SIGTERM)
	<-p.Ended
	if p.Code != 0 {
		t.Errorf("the node ended with %d", p.Code)
	}
}

// A node stops if SIGTERM arrives while it reads its settings. A named pipe blocks it at that point.
func TestE2ESIGTERMDuringStartup(t *testing.T) {
	secret := filepath.Join(t.TempDir(), "secret")
	if err := syscall.Mkfifo(secret, 0o600); err != nil {
		t.Fatal(err)
	}
	n := newNode(t, "n1", "--secret-file", secret)
	n.start()
	var pipe *os.File
	waitFor(t, "the node to open its secret", func() (err error) {
		pipe, err = os.OpenFile(secret, os.O_WRONLY|syscall.O_NONBLOCK, 0)
		return err
	})
	n.Signal(syscall.SIGTERM)
	if _, err := pipe.WriteString(wantCommand(t, 0, "secret")); errors.Join(err, pipe.Close()) != nil {
		t.Fatal("the node does not read its secret:", err)
	}
	n.wantExit(0)
}
