package raftlog

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/raft"

	"todod/fsm"
	"todod/fsm/machine"
	"todod/server/datadir"
)

// writeReplica gives a folder the replica of a cluster that has applied the entries up to index.
func writeReplica(t *testing.T, dir, cluster string, index uint64) {
	t.Helper()
	r, err := fsm.Open(fsm.Config{Dir: dir, ClusterID: cluster, NoSync: true})
	if err != nil {
		t.Fatal(err)
	}
	emptyEntry := machine.EncodeLogEntry(machine.EntryHeader{Time: 1, Term: 1}, nil)
	r.Apply(&raft.Log{Index: index, Term: 1, Type: raft.LogCommand, Data: emptyEntry})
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

// The last entry of a crashed log, entry 5, is partly zeros. That is a harmless torn write, unless the replica has
// applied the entry: an entry is durable before it is applied, so then the log is damaged.
func TestTornEntryThatWasAppliedIsDamage(t *testing.T) {
	const inEntry5 = 36 << 10 // an offset in the newest segment
	for _, c := range []struct {
		name    string
		cluster string // of the replica
		applied uint64 // the replica's last entry
		lost    uint64 // the first entry that Salvage reports as lost; 0 if the log is not damaged
	}{
		{"not applied", testCluster, 4, 0},
		{"applied", testCluster, 5, 6},
		{"later ones applied too", testCluster, 9, 10},
		{"the replica of another cluster", "other", 9, 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir, newest := crashedLog(t)
			writeReplica(t, dir, c.cluster, c.applied)
			before := zeroFrom(t, newest, inEntry5)
			damaged := c.lost != 0

			if c.cluster == testCluster { // Salvage takes the applied index on trust
				r, err := Salvage(dir, testFolder, testCluster, c.applied, 1)
				if err != nil || r.Lost != c.lost || r.LostTo != 0 || (r.Damage != nil) != damaged {
					t.Errorf("Salvage: lost %d to %d, damage %v, %v", r.Lost, r.LostTo, r.Damage, err)
				}
			}

			// Each way of opening gives the same verdict, also at a second start.
			var wantErr error
			if damaged {
				wantErr = machine.ErrDamaged
			}
			start := func(dir string) (*Log, error) { return Open(dir, Options{NoSync: true}) }
			for i, open := range []func(string) (*Log, error){OpenReadOnly, start, start} {
				l, err := open(dir)
				if err == nil {
					_ = l.Close()
				}
				if !errors.Is(err, wantErr) {
					t.Errorf("opening %d gave %v, want %v", i, err, wantErr)
				}
			}
			if after, _ := os.ReadFile(newest); damaged && !bytes.Equal(before, after) {
				t.Error("the damaged segment was changed")
			}
		})
	}
}

// A snapshot empties the log, and a crash tears the next entry, 10. An entry is durable before it is applied, so that
// is damage only if the replica has applied entry 10. Salvage, which reads a damaged log for a recovery, must tell so
// although the first segment after a snapshot does not name its first entry.
func TestTornFirstEntryAfterASnapshot(t *testing.T) {
	for applied, damaged := range map[uint64]bool{9: false, 10: true} {
		dir, _ := newLog(t, 5)
		l := openLog(t, dir)

		// Empty the log, and crash during the write of entry 10. The manifest is a file that describes the segments.
		// Only a finished write changes it, so put the earlier one back.
		mustDo(t, l.DeleteRange(1, 5))
		manifest := filepath.Join(dir, datadir.LogFolder, "manifest")
		beforeWrite, err := os.ReadFile(manifest)
		mustDo(t, err)
		mustDo(t, l.StoreLog(&raft.Log{Index: 10, Term: 1, Data: bytes.Repeat([]byte{1}, 6000)}))
		mustDo(t, closeAsCrash(l))
		mustDo(t, os.WriteFile(manifest, beforeWrite, 0o600))
		writeReplica(t, dir, testCluster, applied)
		newestSegment := filepath.Join(dir, datadir.LogFolder, "0000000000000002.log")
		const withinEntry10 = 4096 // an offset in that segment
		zeroFrom(t, newestSegment, withinEntry10)

		// Damage must come with the index of the first lost entry.
		const appliedTerm = 1
		r, err := Salvage(dir, testFolder, testCluster, applied, appliedTerm)
		if err != nil || (r.Damage != nil) != damaged || (r.Lost != 0) != damaged {
			t.Errorf("applied %d: lost %d, damage %v, %v", applied, r.Lost, r.Damage, err)
		}
	}
}
