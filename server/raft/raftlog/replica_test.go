package raftlog

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"

	"todod/fsm/machine"
	"todod/server/datadir"
	"todod/server/raft/raftlog/raftlogtest"
)

// startAndCrash opens a log as a node does whose replica has applied an index. It stores entries, and leaves the log as
// a crash does.
func startAndCrash(dir string, applied uint64, indexes ...uint64) error {
	l, err := Open(dir, Options{NoSync: true})
	if err != nil {
		return err
	}
	if err := l.ClearStale(applied, 1); err != nil {
		return errors.Join(err, l.Close())
	}
	for _, index := range indexes {
		err = errors.Join(err, l.StoreLog(&raft.Log{Index: index, Term: 1, Data: entryData(index)}))
	}
	return errors.Join(err, closeAsCrash(l))
}

// The verdicts that wantVerdict can expect.
const logDamaged, logIntact = true, false

// wantVerdict checks whether the log in dir counts as damaged beside a replica that has applied the given index.
// Salvage, which reads a log for a recovery, and a start of the node must both give the expected verdict. It checks
// twice, because a start must not change the verdict. what names the case in a failure.
func wantVerdict(t *testing.T, what, dir string, applied uint64, damaged bool) {
	t.Helper()
	var wantErr error
	if damaged {
		wantErr = machine.ErrDamaged
	}

	for start := range 2 {
		const appliedTerm = 1
		r, err := Salvage(dir, testFolder, testCluster, applied, appliedTerm)

		// After damage, any entry after the applied one may be lost, so the loss has no known end.
		foundDamage := r.Damage != nil
		lossFollowsApplied := r.Lost == applied+1
		lossHasKnownEnd := r.LostTo != 0
		if err != nil || foundDamage != damaged || lossFollowsApplied != damaged || lossHasKnownEnd {
			t.Errorf("%s, before start %d: lost %d to %d, damage %v, %v", what, start, r.Lost, r.LostTo, r.Damage, err)
		}
		err = startAndCrash(dir, applied)
		if !errors.Is(err, wantErr) {
			t.Errorf("%s, start %d: got %v, want %v", what, start, err, wantErr)
		}
	}
}

// Zeros that begin exactly at an entry are damage if the replica has that entry. Otherwise they look like a crash.
func TestLogThatEndsBeforeItsReplica(t *testing.T) {
	for from := uint64(4); from <= 5; from++ {
		for applied := uint64(0); applied <= 5; applied++ {
			dir, _ := crashedLog(t) // with the entries 1 to 5
			mustDo(t, raftlogtest.ZeroFrom(dir, from))
			wantVerdict(t, "zeros", dir, applied, applied >= from)
		}
	}

	// The log ends at entry 5, but the replica has applied entry 6.
	dir, _ := newLog(t, 5)
	wantVerdict(t, "an old copy of the log after a clean stop", dir, 6, logDamaged)

	// The node installs a snapshot at index 9, stores the entries 10 and 11, and loses both.
	dir, _ = newLog(t, 5)
	l := openLog(t, dir)
	mustDo(t, l.ExpectReplica(), l.Close())
	mustDo(t, startAndCrash(dir, 9, 10, 11))
	mustDo(t, raftlogtest.ZeroFrom(dir, 10))
	wantVerdict(t, "all entries since a snapshot", dir, 9, logDamaged)
}

// A crash at any step of these operations leaves a log that starts, although some leave it shorter than the replica.
// Each begins with the entries 1 to 5, of which 3 are applied. ExpectReplica announces a snapshot, and install puts the
// snapshot in place at an index. Raft deletes the start of its log when a snapshot covers it, and the end of its log
// when a new leader replaces it.
func TestNoFalseAlarmAtAnyStep(t *testing.T) {
	store := func(l *Log, index uint64) error { return l.StoreLog(&raft.Log{Index: index, Term: 1}) }
	for name, operation := range map[string]func(l *Log, install func(uint64)) error{
		"a snapshot": func(l *Log, install func(uint64)) error {
			err := l.ExpectReplica()
			install(9)
			return errors.Join(err, l.DeleteRange(1, 5), store(l, 10))
		},
		"two snapshots in a row": func(l *Log, install func(uint64)) error {
			err := l.ExpectReplica()
			install(9)
			err = errors.Join(err, l.DeleteRange(1, 5), l.ExpectReplica())
			install(20)
			return errors.Join(err, store(l, 21))
		},
		"a leader replaces all that a snapshot has left": func(l *Log, _ func(uint64)) error {
			return errors.Join(l.DeleteRange(1, 3), l.DeleteRange(4, 5), store(l, 4))
		},
		"a snapshot deletes all that a leader has left": func(l *Log, _ func(uint64)) error {
			return errors.Join(l.DeleteRange(4, 5), l.DeleteRange(1, 3), store(l, 4))
		},
	} {
		dir, _ := newLog(t, 5)
		applied := uint64(3)
		checkCrash := func(step string) { // checks a copy of the files as they are now
			image := t.TempDir()
			mustDo(t, os.CopyFS(image, os.DirFS(dir)))
			wantVerdict(t, name+", at "+step, image, applied, logIntact)
		}
		l, err := Open(dir, Options{NoSync: true, Step: checkCrash})
		mustDo(t, err)
		install := func(index uint64) {
			applied = index
			checkCrash("the new replica")
		}
		mustDo(t, operation(l, install), l.Close())
	}
}

// runAsRelease5 changes a log as a start of release 0.5.0 does. That adds a transaction to raft.db, and writes the
// first 28 bytes of the manifest with a higher stamp.
func runAsRelease5(t *testing.T, dir string) {
	t.Helper()
	db, err := raftboltdb.New(raftboltdb.Options{Path: filepath.Join(dir, datadir.HardStateFile), NoSync: true})
	mustDo(t, err)
	path := filepath.Join(dir, datadir.LogFolder, "manifest")
	b, err := os.ReadFile(path)
	mustDo(t, err, db.Close())
	binary.BigEndian.PutUint64(b, binary.BigEndian.Uint64(b)+1)
	binary.BigEndian.PutUint32(b[24:], crc32.Checksum(b[:24], castagnoli))
	mustDo(t, os.WriteFile(path, b, 0o600))
}

// Release 0.5.0 does not announce a snapshot. So its folders pass, until this release has written to them.
func TestMarkAcrossReleases(t *testing.T) {
	dir, _ := crashedLog(t)
	mustDo(t, os.Truncate(filepath.Join(dir, datadir.LogFolder, "manifest"), 28))
	wantVerdict(t, "the first upgrade", dir, 9, logIntact)

	mustDo(t, startAndCrash(dir, 9, 10))
	wantVerdict(t, "after a write", dir, 20, logDamaged)

	runAsRelease5(t, dir)
	wantVerdict(t, "the second upgrade", dir, 20, logIntact)

	mustDo(t, startAndCrash(dir, 20, 21))
	wantVerdict(t, "after another write", dir, 30, logDamaged)
}
