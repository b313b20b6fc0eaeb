package machine_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	bolt "go.etcd.io/bbolt"

	"todod/fsm/boltstore"
	"todod/fsm/machine"
)

// A snapshot is a copy of the leader's replica file. After installing one and restarting, a node must report the index,
// term and configuration that Raft gave with the snapshot, not those in the file.
func TestInstalledSnapshotUsesRaftMetadata(t *testing.T) {
	leader, n := newNode(t), newNode(t)
	leader.putMany(9)
	must(t, leader.Flush())
	meta, stream, err := leader.Snapshots().Open(machine.ReplicaID)
	must(t, err)
	file, err := io.ReadAll(stream)
	must(t, errors.Join(err, stream.Close()))

	// n gets the leader's file, with metadata that differs from the file's own.
	meta.Index = 100
	meta.Term = 5
	meta.ConfigurationIndex = 3
	meta.Configuration = raft.Configuration{Servers: []raft.Server{{ID: "n9", Address: "host:9"}}}
	must(t, n.install(meta, bytes.NewReader(file)))
	n.crash()
	list, err := n.Snapshots().List()
	if err != nil || len(list) != 1 {
		t.Fatalf("List gives %+v, %v, want one snapshot", list, err)
	}
	got := list[0]
	sameConfiguration := got.ConfigurationIndex == 3 && reflect.DeepEqual(got.Configuration, meta.Configuration)
	if got.Index != 100 || got.Term != 5 || !sameConfiguration {
		t.Errorf("got %+v, want the metadata that the snapshot was installed with", got)
	}

	// The file has applied more than three entries, so it cannot be the snapshot at index 3.
	meta.Index = 3
	if err := n.install(meta, bytes.NewReader(file)); !errors.Is(err, boltstore.ErrStorage) {
		t.Errorf("a file ahead of its index: got %v, want ErrStorage", err)
	}
}

// A follower refuses a snapshot, which is the leader's replica file, if it is damaged or truncated. Its own state does
// not change. The file has unused bytes, so a file with a flipped bit may be accepted if all its rows are intact.
func TestDamagedSnapshotIsRefused(t *testing.T) {
	leader := newNode(t)
	leader.putMany(40)
	must(t, leader.Flush())
	path := filepath.Join(leader.dir, machine.FileName)
	whole, err := os.ReadFile(path)
	must(t, err)
	intact := filepath.Join(t.TempDir(), machine.FileName) // the leader has locked its own file
	must(t, os.WriteFile(intact, whole, 0o600))
	leaderRows := rowsOfFile(t, intact)

	files := map[string][]byte{
		"empty":    {},
		"garbage":  bytes.Repeat([]byte("garbage "), 4096),
		"cut":      whole[:len(whole)/2],
		"one page": whole[:4096],
		"no rows":  emptyBolt(t),
	}
	for at := 0; at < len(whole); at += 1021 { // a prime step hits other places in each page
		damaged := bytes.Clone(whole)
		damaged[at] ^= 0x10
		files[fmt.Sprint("bit at ", at)] = damaged
	}

	// A follower receives each file. Closing the sink checks it.
	n := newNode(t)
	n.putMany(5)
	before := n.Hash()
	accepted := 0
	for name, file := range files {
		const index = 1000 // beyond the leader's log
		sink := n.newSink(index)
		waiting := n.ReceivedPath() // an accepted file waits there for its installation
		io.Copy(sink, bytes.NewReader(file))
		err = sink.Close()
		if err != nil || len(file) == 0 { // a sink without bytes closes without an error
			if n.ReceivedPath() != waiting {
				t.Errorf("%s waits for its installation, want it refused", name)
			}
			continue
		}

		accepted++
		if !strings.HasPrefix(name, "bit") {
			t.Errorf("%s was accepted", name)
		}
		if !maps.Equal(rowsOfFile(t, n.ReceivedPath()), leaderRows) {
			t.Errorf("%s was accepted with other rows than the leader's", name)
		}
	}
	if refused := len(files) - accepted; refused < 10 {
		t.Errorf("%d of %d damaged files were refused, want at least 10", refused, len(files))
	}
	if n.Hash() != before || len(n.fatal) > 0 {
		t.Errorf("the node changed: %v", n.fatal)
	}
	if left, _ := filepath.Glob(filepath.Join(n.dir, "*.tmp")); len(left) > 1 { // the last accepted file may stay
		t.Errorf("got %d temporary files, want at most 1", len(left))
	}
}

// emptyBolt returns the bytes of a valid bolt file without buckets.
func emptyBolt(t *testing.T) []byte {
	t.Helper()
	path := filepath.Join(t.TempDir(), "empty.db")
	db, err := bolt.Open(path, 0o600, nil)
	must(t, err)
	must(t, db.Close())
	b, err := os.ReadFile(path)
	must(t, err)
	return b
}

// rowsOfFile returns the rows of a replica file that is not in use. It leaves out the meta row, which the receiver of
// a snapshot rewrites.
func rowsOfFile(t *testing.T, path string) map[string]string {
	t.Helper()
	db, err := bolt.Open(path, 0o600, &bolt.Options{ReadOnly: true})
	must(t, err)

	values := map[string]string{}
	err = db.View(func(tx *bolt.Tx) error {
		return tx.Bucket([]byte("rows")).ForEach(func(key, value []byte) error {
			values[string(key)] = string(value)
			return nil
		})
	})
	must(t, errors.Join(err, db.Close()))
	delete(values, "\x00meta")
	return values
}

// A node that must install a snapshot stops sending its own replica. Otherwise all reads would wait for a connection
// that may be dead.
func TestSnapshotInstallAbortsOutgoingStream(t *testing.T) {
	leader, n := newNode(t), newNode(t)
	leader.putMany(30)
	for _, log := range leader.log[:20] {
		n.Apply(log)
	}
	must(t, errors.Join(leader.Flush(), n.Flush()))

	// n begins to send a snapshot that nobody reads. Then the leader's snapshot arrives.
	_, stream, err := n.Snapshots().Open(machine.ReplicaID)
	must(t, err)
	restored := make(chan error, 1)
	go func() { restored <- installSnapshot(leader, n) }()
	select {
	case err := <-restored:
		must(t, err)
	case <-time.After(20 * time.Second):
		stream.Close()
		t.Fatal("the restore waits for the stream")
	}

	// The installation has aborted the outgoing stream, and n has the leader's state.
	if _, err := io.Copy(io.Discard, stream); err == nil {
		t.Error("the aborted stream ended without an error")
	}
	if err := stream.Close(); err != nil {
		t.Error(err)
	}
	wantSameState(t, leader, n)
	n.flushAndCheck()
}
