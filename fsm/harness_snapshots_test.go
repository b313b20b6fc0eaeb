package fsm

import (
	"fmt"
	"io"

	"github.com/hashicorp/raft"

	"todod/fsm/machine"
)

// installSnapshot installs a snapshot of one node on another, as Raft does.
func installSnapshot(from, to *node) error {
	sink, err := receiveSnapshot(from, to)
	if err != nil {
		return err
	}
	_, rc, err := to.r.Snapshots().Open(sink.ID())
	if err != nil {
		return err
	}
	return to.r.Restore(rc)
}

// receiveSnapshot streams a snapshot of one node into a new sink of another, as Raft does. It closes the sink, which
// checks the file, and does not install the snapshot.
func receiveSnapshot(from, to *node) (raft.SnapshotSink, error) {
	meta, rc, err := from.r.Snapshots().Open(machine.ReplicaID)
	if err != nil {
		return nil, err
	}
	defer rc.Close()
	sink, err := to.r.Snapshots().Create(meta.Version, meta.Index, meta.Term,
		meta.Configuration, meta.ConfigurationIndex, nil)
	if err != nil {
		return nil, err
	}
	if size, err := io.Copy(sink, rc); err != nil || size != meta.Size {
		sink.Cancel()
		return nil, fmt.Errorf("sent %d of %d bytes: %w", size, meta.Size, err)
	}
	return sink, sink.Close()
}

// snapshot takes the node's own snapshot of all log entries up to index, with the calls that Raft makes. index may be
// above the applied index, because Raft does not pass barrier entries to the replica.
func (n *node) snapshot(index uint64) error {
	snap, err := n.r.Snapshot()
	if err != nil {
		return err
	}
	defer snap.Release()
	const term = 1
	sink, err := n.r.Snapshots().Create(raft.SnapshotVersionMax, index, term, raft.Configuration{}, 0, nil)
	if err != nil {
		return err
	}
	if err := snap.Persist(sink); err != nil {
		return err
	}
	return sink.Close()
}

// truncate drops the log up to an index, as Raft does after a snapshot.
func (n *node) truncate(index uint64) {
	for len(n.log) > 0 && n.log[0].Index <= index {
		n.log = n.log[1:]
	}
}
