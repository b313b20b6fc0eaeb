package fsm

import (
	"context"
	"fmt"
	"io"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"todod/fsm/machine"
)

// member is a replica under the real Raft, with its log in memory, which a restart keeps.
type member struct {
	*node
	id    raft.ServerID
	store *raft.InmemStore
	trans *raft.InmemTransport
	raft  *raft.Raft
}

func newMember(t *testing.T, id string) *member {
	_, trans := raft.NewInmemTransport(raft.ServerAddress(id))
	m := &member{node: newNode(t), id: raft.ServerID(id), store: raft.NewInmemStore(), trans: trans}
	t.Cleanup(func() { m.stop(t) })
	return m
}

// start runs Raft over the member's replica, with short timeouts.
func (m *member) start(t *testing.T) {
	t.Helper()
	cfg := raft.DefaultConfig()
	cfg.LocalID, cfg.LogOutput = m.id, io.Discard
	const timeout = 100 * time.Millisecond
	cfg.HeartbeatTimeout, cfg.ElectionTimeout, cfg.LeaderLeaseTimeout = timeout, timeout, timeout
	cfg.CommitTimeout = 5 * time.Millisecond
	cfg.TrailingLogs = 4                // a snapshot truncates nearly all of the log
	cfg.SnapshotThreshold = 1 << 40     // only the test takes snapshots
	cfg.NoSnapshotRestoreOnStart = true // the replica's file already has the state
	r, err := raft.NewRaft(cfg, m.r, m.store, m.store, m.r.Snapshots(), m.trans)
	if err != nil {
		t.Fatal(err)
	}
	m.raft = r
}

func (m *member) stop(t *testing.T) {
	if m.raft != nil {
		if err := m.raft.Shutdown().Error(); err != nil {
			t.Error(err)
		}
		m.raft = nil
	}
}

func (m *member) propose(t *testing.T, c *machine.Command) Result {
	t.Helper()
	f := m.raft.Apply(machine.EncodeLogEntry(machine.EntryHeader{Time: testTime}, []*machine.Command{c}), 5*time.Second)
	if err := f.Error(); err != nil {
		t.Fatal(err)
	}
	return f.Response().([]Result)[0]
}

func (m *member) waitForLeadership(t *testing.T) {
	t.Helper()
	for {
		select {
		case leads := <-m.raft.LeaderCh():
			if leads {
				return
			}
		case <-time.After(10 * time.Second):
			t.Fatal("no leader")
		}
	}
}

func wait(t *testing.T, f raft.Future) {
	t.Helper()
	if err := f.Error(); err != nil {
		t.Fatal(err)
	}
}

// A node that is far behind gets the leader's replica and then the log. Each snapshot ends with barriers, and the log
// is truncated as far as possible.
func TestCatchUpUnderRaft(t *testing.T) {
	one, two := newMember(t, "one"), newMember(t, "two")
	one.trans.Connect(two.trans.LocalAddr(), two.trans)
	two.trans.Connect(one.trans.LocalAddr(), one.trans)
	one.start(t)
	alone := raft.Configuration{Servers: []raft.Server{{ID: "one", Address: one.trans.LocalAddr()}}}
	wait(t, one.raft.BootstrapCluster(alone))
	one.waitForLeadership(t)

	// The leader takes a snapshot after every ten commands, and so loses the start of its log.
	for i := range 30 {
		one.propose(t, addCommand("bob", fmt.Sprint(i)))
		if i%10 == 9 {
			wait(t, one.raft.Barrier(5*time.Second))
			snapshot := one.raft.Snapshot()
			wait(t, snapshot)
			meta, rc, err := snapshot.Open()
			if err != nil || meta.Size == 0 {
				t.Fatalf("the snapshot is %+v, %v, want some contents", meta, err)
			}
			rc.Close()
		}
	}
	if first, _ := one.store.FirstIndex(); first < 20 {
		t.Fatalf("first log index: got %d, want at least 20", first)
	}

	// The second node joins and catches up.
	two.start(t)
	// As a voter, a node that restarts slowly would cost the leader its quorum.
	wait(t, one.raft.AddNonvoter("two", two.trans.LocalAddr(), 0, 5*time.Second))
	last := one.propose(t, addCommand("bob", "last"))
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	if err := two.r.WaitRev(ctx, last.Rev); err != nil {
		t.Fatal(err)
	}
	if v := two.raft.GetConfiguration().Configuration().Servers; len(v) != 2 {
		t.Errorf("got configuration %v, want 2 servers", v)
	}
	wantSameState(t, one.node, two.node)
	two.flushAndCheck()

	for round := range 3 { // restarts lose nothing, flushed or not
		two.stop(t)
		two.r.Abandon()
		two.open()
		two.start(t)
		last := one.propose(t, addCommand("bob", fmt.Sprint("round ", round)))
		if err := two.r.WaitRev(ctx, last.Rev); err != nil {
			t.Fatal(err)
		}
		wantSameState(t, one.node, two.node)
	}
	v := two.view()
	defer v.Close()
	const added = 30 + 1 + 3
	if list, _ := v.List("bob"); list.Entries != added || list.Open != added {
		t.Errorf("the list is %+v, want %d open entries", list, added)
	}
}
