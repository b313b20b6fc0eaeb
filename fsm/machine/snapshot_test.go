package machine_test

import (
	"errors"
	"testing"

	"github.com/hashicorp/raft"

	"todod/fsm/machine"
)

// A snapshot never leaves the file behind the log, even if the log ends with barriers.
func TestSnapshotCountsBarriers(t *testing.T) {
	n := newNode(t)
	n.do(put("k", "one"))
	const barrier = 2 // the index of an entry that Raft does not pass to the machine
	n.takeSnapshot(barrier)

	// Raft truncates the log up to the barrier, so the replica must include it.
	n.log = []*raft.Log{logEntry(barrier+1, put("k", "two"))}
	n.crash()
	n.wantValue("k", "two", 2)
}

// Raft takes a snapshot in two steps, Snapshot and Persist. If the leader's snapshot is installed between them, Persist
// must fail. Otherwise it would mark the installed, older state with the node's higher index, and skip log entries.
func TestPersistFailsAfterSnapshotInstall(t *testing.T) {
	leader, n := newNode(t), newNode(t)
	leader.putMany(20)
	must(t, leader.Flush()) // the leader's snapshot ends here, and n gets further
	leader.putMany(10)
	for _, log := range leader.log {
		n.Apply(log)
	}

	// n begins its own snapshot, and installs the leader's before it persists its own.
	snap, err := n.Snapshot()
	must(t, err)
	index, _ := n.Applied()
	own := n.newSink(index)
	must(t, installSnapshot(leader, n)) // of an older state
	if err := snap.Persist(own); err == nil {
		t.Error("Persist succeeded after the replica was replaced")
	}

	// After a restart, n applies the entries that the installed snapshot lacks.
	n.log = leader.log
	n.crash()
	wantSameState(t, leader, n)
	n.flushAndCheck()
}

// A snapshot begins, and a later one is completed before the first is persisted. Both succeed, and the older one does
// not take the durable index back.
func TestOverlappingSnapshots(t *testing.T) {
	n := newNode(t)
	n.putMany(12)
	index, _ := n.Applied()
	older, err := n.Snapshot()
	must(t, err)
	n.putMany(3)
	n.takeSnapshot(index + 2) // the later snapshot, from start to end

	// Now persist the older one. The file must stay durable up to the last applied entry.
	sink := n.newSink(index)
	must(t, errors.Join(older.Persist(sink), sink.Close()))
	if sink.ID() != machine.ReplicaID { // the replica's file is the only snapshot, so the ID is constant
		t.Errorf("got snapshot ID %q, want %q", sink.ID(), machine.ReplicaID)
	}
	now, _ := n.Applied()
	if durable, _, err := n.Durable(); err != nil || durable != now {
		t.Errorf("durable is %d, want %d, %v", durable, now, err)
	}
	n.flushAndCheck()
}
