package machine_test

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"todod/fsm/machine"
)

// A crash while the file is created leaves only a temporary file, which does not hinder the next start.
func TestCrashInCreate(t *testing.T) {
	dir := t.TempDir()
	must(t, os.WriteFile(filepath.Join(dir, "replica-new.tmp"), []byte("half of a file"), 0o600))
	n := openNode(t, dir)
	n.do(put("k", "one"))
	n.flushAndCheck()
}

// The replica flushes by itself.
func TestFlushLoop(t *testing.T) {
	store, err := openKV(machine.Config{Dir: t.TempDir(), NoSync: true})
	must(t, err)
	m := store.machine
	defer m.Close()

	data := machine.EncodeLogEntry(machine.EntryHeader{}, []*machine.Command{put("k", "one")})
	m.Apply(&raft.Log{Index: 5, Term: 2, Data: data})
	timeout := time.After(20 * machine.FlushEvery)
	for {
		_, next := m.Store().Newest() // closed when a flush ends, too
		index, term, err := m.Durable()
		must(t, err)
		if index == 5 && term == 2 {
			return
		}
		select {
		case <-next:
		case <-timeout:
			t.Fatalf("not flushed: the file is at %d", index)
		}
	}
}

// A wait ends when its rev is applied, when its context is cancelled, or when the replica halts.
func TestWaitRevAndWaitIndex(t *testing.T) {
	n := newNode(t)
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error)
	go func() { done <- n.WaitRev(context.Background(), 1) }()
	n.do(put("k", "one"))
	if err := <-done; err != nil {
		t.Error(err)
	}

	// Index 99 is never reached.
	go func() { done <- n.WaitIndex(ctx, 99) }()
	cancel()
	if err := <-done; err != context.Canceled {
		t.Errorf("cancelled wait: got %v, want context.Canceled", err)
	}

	// An unreadable log entry halts the replica.
	go func() { done <- n.WaitIndex(context.Background(), 99) }()
	n.Apply(&raft.Log{Index: 2, Data: []byte("garbage")})
	if err := <-done; err == nil {
		t.Error("a wait outlived the replica")
	}
}
