package raftlog

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/raft"

	"todod/fsm"
	"todod/server/datadir"
)

// writeReplica gives a folder the replica of a cluster that has applied the entries up to index.
func writeReplica(t *testing.T, dir, cluster string, index uint64) {
	t.Helper()
	r, err := fsm.Open(fsm.Config{Dir: dir, Group: cluster, NoSync: true})
	if err != nil {
		t.Fatal(err)
	}
	r.Apply(&raft.Log{Index: index, Term: 1, Type: raft.LogCommand, Data: fsm.EncodeLogEntry(fsm.EntryHeader{Time: 1, Term: 1}, nil)})
	if err := r.Close(); err != nil {
		t.Fatal(err)
	}
}

// zeroFrom fills a file with zeros from an offset on, and returns its content.
func zeroFrom(t *testing.T, path string, offset int) []byte {
	t.Helper()
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	clear(b[offset:])
	if err := os.WriteFile(path, b, 0o600); err != nil {
		t.Fatal(err)
	}
	return b
}

// An entry is durable before it is applied, so a crash cannot tear one that the replica has.
func TestTornEntryThatWasAppliedIsDamage(t *testing.T) {
	const inEntry5 = 36 << 10
	for _, c := range []struct {
		name    string
		zeros   int
		cluster string // of the replica
		applied uint64
		lost    uint64 // 0 if the log is not damaged
	}{
		{"not applied", inEntry5, "G", 4, 0},
		{"applied", inEntry5, "G", 5, 6},
		{"later ones applied too", inEntry5, "G", 9, 10},
		{"the replica of another cluster", inEntry5, "other", 9, 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir, newest := crashedLog(t)
			writeReplica(t, dir, c.cluster, c.applied)
			before := zeroFrom(t, newest, c.zeros)
			damaged := c.lost != 0

			if c.cluster == "G" {
				r, err := Salvage(dir, "F", "G", c.applied, 1)
				if err != nil || r.Lost != c.lost || r.LostTo != 0 || (r.Damage != nil) != damaged {
					t.Errorf("Salvage: lost %d to %d, damage %v, %v", r.Lost, r.LostTo, r.Damage, err)
				}
			}
			start := func(dir string) (*Log, error) { return Open(dir, Options{NoSync: true}) }
			for i, open := range []func(string) (*Log, error){OpenReadOnly, start, start} {
				l, err := open(dir)
				if err == nil {
					_ = l.Close()
				}
				if damaged && !errors.Is(err, fsm.ErrDamaged) || !damaged && err != nil {
					t.Errorf("opening %d: %v", i, err)
				}
			}
			if after, _ := os.ReadFile(newest); damaged && !bytes.Equal(before, after) {
				t.Error("the damaged segment was changed")
			}
		})
	}
}

// The first segment after a snapshot does not name its first entry.
func TestTornFirstEntryAfterASnapshot(t *testing.T) {
	for applied, damaged := range map[uint64]bool{9: false, 10: true} {
		dir, _ := newLog(t, 5)
		l := openLog(t, dir)
		err := l.DeleteRange(1, 5)
		manifest := filepath.Join(dir, datadir.LogFolder, "manifest")
		unfinished, readErr := os.ReadFile(manifest) // only a finished write changes it
		err = errors.Join(err, readErr, l.StoreLog(&raft.Log{Index: 10, Term: 1, Data: bytes.Repeat([]byte{1}, 6000)}))
		l.failed.Store(true)
		if err := errors.Join(err, l.Close(), os.WriteFile(manifest, unfinished, 0o600)); err != nil {
			t.Fatal(err)
		}
		writeReplica(t, dir, "G", applied)
		zeroFrom(t, filepath.Join(dir, datadir.LogFolder, "0000000000000002.log"), 4096)
		if r, err := Salvage(dir, "F", "G", applied, 1); err != nil || (r.Damage != nil) != damaged || (r.Lost != 0) != damaged {
			t.Errorf("applied %d: lost %d, damage %v, %v", applied, r.Lost, r.Damage, err)
		}
	}
}
