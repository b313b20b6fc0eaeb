package machine_test

import (
	"fmt"
	"io"
	"strconv"
	"testing"

	"github.com/hashicorp/raft"

	"todod/fsm/machine"
)

// node is the example's store, with the log that Raft would keep for it. The test triggers all flushes.
type node struct {
	*machine.Machine[string]
	t     *testing.T
	dir   string
	log   []*raft.Log
	fatal []error
}

func newNode(t *testing.T) *node { return openNode(t, t.TempDir()) }

// openNode opens the store in dir until the test ends.
func openNode(t *testing.T, dir string) *node {
	t.Helper()
	n := &node{t: t, dir: dir}
	n.open()
	t.Cleanup(func() { n.Abandon() })
	return n
}

func (n *node) open() {
	n.t.Helper()
	collect := func(err error) { n.fatal = append(n.fatal, err) }
	store, err := openKV(machine.Config{Dir: n.dir, NoSync: true, NoFlushLoop: true, Fatal: collect})
	must(n.t, err)
	n.Machine = store.machine
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// crash restarts the process without a flush, and applies the log after the snapshot that Raft finds.
func (n *node) crash() {
	n.t.Helper()
	n.Abandon()
	n.open()

	snapshots, err := n.Snapshots().List()
	must(n.t, err)
	durable := uint64(0)
	if len(snapshots) > 0 {
		durable = snapshots[0].Index
	}
	if len(n.log) > 0 && n.log[0].Index > durable+1 {
		n.t.Fatalf("the log begins at %d, the replica is at %d", n.log[0].Index, durable)
	}
	for _, entry := range n.log {
		if entry.Index > durable {
			n.Apply(entry)
		}
	}
}

func put(key, value string) *machine.Command {
	return &machine.Command{Type: typePut, Payload: []byte(key + "=" + value)}
}

// numbered puts a command into a client session.
func numbered(cmd *machine.Command, session, number, lowestOpen uint64) *machine.Command {
	cmd.Session = session
	cmd.Number = number
	cmd.Low = lowestOpen
	return cmd
}

// refused returns the store's result for a refusal.
func refused(code uint8) string { return new(kv).Refuse(code) }

// logEntry returns an entry of term 1.
func logEntry(index uint64, cmds ...*machine.Command) *raft.Log {
	return &raft.Log{Index: index, Term: 1, Data: machine.EncodeLogEntry(machine.EntryHeader{}, cmds)}
}

// do logs and applies commands in one entry, and returns a result for each.
func (n *node) do(cmds ...*machine.Command) []string {
	n.t.Helper()
	last, _ := n.Applied()
	entry := logEntry(last+1, cmds...)
	n.log = append(n.log, entry)

	response := n.Apply(entry)
	results, ok := response.([]string)
	if !ok || len(results) != len(cmds) {
		n.t.Fatalf("entry %d: got %v, want one result per command", entry.Index, response)
	}
	return results
}

// openSession applies the command that opens a session, and returns the session's number.
func (n *node) openSession(nodeID, boot string) uint64 {
	n.t.Helper()
	results := n.do(&machine.Command{Type: typeOpenSession, Payload: []byte(nodeID + "=" + boot)})
	session, err := strconv.ParseUint(results[0], 10, 64)
	must(n.t, err)
	return session
}

// putMany applies a number of log entries. Each puts 1,000 bytes under a new key, so that the file has many pages.
func (n *node) putMany(entries int) {
	n.t.Helper()
	for range entries {
		index, _ := n.Applied()
		n.do(put(fmt.Sprint("key", index), fmt.Sprintf("%01000d", index)))
	}
}

// wantValue checks the value of a key, and how many puts were applied in all.
func (n *node) wantValue(key, want string, wantPuts uint64) {
	n.t.Helper()
	rows, _, err := n.Store().View()
	must(n.t, err)
	defer n.Store().Release(rows)

	got := string(rows.Get(valueTable + key))
	_, puts := n.Applied()
	if got != want || puts != wantPuts {
		n.t.Errorf("%s is %q after %d puts, want %q after %d", key, got, puts, want, wantPuts)
	}
}

// flushAndCheck flushes the store. It checks the count of unflushed bytes, the file, and that no error was fatal.
func (n *node) flushAndCheck() {
	n.t.Helper()
	summed := 0
	counted := n.Store().Waiting(func(key string, row []byte) bool {
		summed += len(key) + len(row)
		return true
	})
	if counted != summed {
		n.t.Fatalf("unflushed bytes: got %d, want %d", counted, summed)
	}

	must(n.t, n.Flush())
	tx, _, err := n.Store().BeginChecked()
	must(n.t, err)
	must(n.t, tx.Rollback())
	if len(n.fatal) > 0 {
		n.t.Fatalf("got the fatal errors %v, want none", n.fatal)
	}
}

// wantSameState checks that two nodes have the same index, rev and hashes.
func wantSameState(t *testing.T, a, b *node) {
	t.Helper()
	_, revA := a.Applied()
	_, revB := b.Applied()
	if a.Hash() != b.Hash() || revA != revB {
		t.Fatalf("states differ: rev %d %+v and rev %d %+v", revA, a.Hash(), revB, b.Hash())
	}
}

// newSink returns the sink for a snapshot that ends at an index of term 1.
func (n *node) newSink(index uint64) raft.SnapshotSink {
	n.t.Helper()
	sink, err := n.Snapshots().Create(raft.SnapshotVersionMax, index, 1, raft.Configuration{}, 0, nil)
	must(n.t, err)
	return sink
}

// takeSnapshot takes the node's own snapshot up to an index, with the calls that Raft makes.
func (n *node) takeSnapshot(index uint64) {
	n.t.Helper()
	snapshot, err := n.Snapshot()
	must(n.t, err)
	defer snapshot.Release()

	sink := n.newSink(index)
	must(n.t, snapshot.Persist(sink))
	must(n.t, sink.Close())
}

// installSnapshot sends the file of one node to another, and installs it, as Raft does.
func installSnapshot(from, to *node) error {
	meta, stream, err := from.Snapshots().Open(machine.ReplicaID)
	if err != nil {
		return err
	}
	defer stream.Close()
	return to.install(meta, stream)
}

// install receives a file as the snapshot that meta describes, and installs it.
func (n *node) install(meta *raft.SnapshotMeta, file io.Reader) error {
	sink, err := n.Snapshots().Create(meta.Version, meta.Index, meta.Term, meta.Configuration, meta.ConfigurationIndex, nil)
	if err != nil {
		return err
	}
	if size, err := io.Copy(sink, file); err != nil || size != meta.Size {
		sink.Cancel()
		return fmt.Errorf("sent %d of %d bytes: %w", size, meta.Size, err)
	}
	if err := sink.Close(); err != nil {
		return err
	}

	_, received, err := n.Snapshots().Open(sink.ID())
	if err != nil {
		return err
	}
	return n.Restore(received)
}
