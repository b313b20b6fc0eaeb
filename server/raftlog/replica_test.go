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

	"todod/fsm"
	"todod/server/datadir"
	"todod/server/raftlog/raftlogtest"
)

// startAndCrash opens a log as a node does whose replica has applied an index. It stores entries, and leaves the log as a crash does.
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
	l.failed.Store(true)
	return errors.Join(err, l.Close())
}

// wantLoss checks two starts and a recovery. If the log is damaged, the recovery must say that any later entry may be lost.
func wantLoss(t *testing.T, what, dir string, applied uint64, damaged bool) {
	t.Helper()
	for start := range 2 {
		r, err := Salvage(dir, "F", "G", applied, 1)
		if err != nil || (r.Damage != nil) != damaged || (r.Lost == applied+1) != damaged || r.LostTo != 0 {
			t.Errorf("%s, before start %d: lost %d to %d, damage %v, %v", what, start, r.Lost, r.LostTo, r.Damage, err)
		}
		if err := startAndCrash(dir, applied); damaged && !errors.Is(err, fsm.ErrDamaged) || !damaged && err != nil {
			t.Errorf("%s, start %d: %v", what, start, err)
		}
	}
}

func mustDo(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// Zeros that begin exactly at an entry are damage if the replica has that entry. Otherwise they look like a crash.
func TestLogThatEndsBeforeItsReplica(t *testing.T) {
	for from := uint64(4); from <= 5; from++ {
		for applied := uint64(0); applied <= 5; applied++ {
			dir, _ := crashedLog(t)
			mustDo(t, raftlogtest.ZeroFrom(dir, from))
			wantLoss(t, "zeros", dir, applied, applied >= from)
		}
	}

	dir, _ := newLog(t, 5)
	wantLoss(t, "an old copy of the log after a clean stop", dir, 6, true)

	dir, _ = newLog(t, 5)
	l := openLog(t, dir)
	mustDo(t, l.ExpectReplica(), l.Close(), startAndCrash(dir, 9, 10, 11), raftlogtest.ZeroFrom(dir, 10))
	wantLoss(t, "all entries since a snapshot", dir, 9, true)
}

// Each step of these operations leaves a log that starts, although some leave it shorter than the replica.
func TestNoFalseAlarmAtAnyStep(t *testing.T) {
	next := func(l *Log, index uint64) error { return l.StoreLog(&raft.Log{Index: index, Term: 1}) }
	for name, operation := range map[string]func(l *Log, apply func(uint64)) error{
		"a snapshot": func(l *Log, apply func(uint64)) error {
			err := l.ExpectReplica()
			apply(9)
			return errors.Join(err, l.DeleteRange(1, 5), next(l, 10))
		},
		"two snapshots in a row": func(l *Log, apply func(uint64)) error {
			err := l.ExpectReplica()
			apply(9)
			err = errors.Join(err, l.DeleteRange(1, 5), l.ExpectReplica())
			apply(20)
			return errors.Join(err, next(l, 21))
		},
		"a leader replaces all that a snapshot has left": func(l *Log, _ func(uint64)) error {
			return errors.Join(l.DeleteRange(1, 3), l.DeleteRange(4, 5), next(l, 4))
		},
		"a snapshot deletes all that a leader has left": func(l *Log, _ func(uint64)) error {
			return errors.Join(l.DeleteRange(4, 5), l.DeleteRange(1, 3), next(l, 4))
		},
	} {
		dir, _ := newLog(t, 5)
		applied := uint64(3)
		crash := func(step string) {
			image := t.TempDir()
			mustDo(t, os.CopyFS(image, os.DirFS(dir)))
			wantLoss(t, name+", at "+step, image, applied, false)
		}
		l, err := Open(dir, Options{NoSync: true, Step: crash})
		mustDo(t, err)
		mustDo(t, operation(l, func(index uint64) { applied = index; crash("the new replica") }), l.Close())
	}
}

// runAsRelease5 changes a log as a start of release 0.5.0 does. That adds a transaction to raft.db, and writes the first 28 bytes of
// the manifest with a higher stamp.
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
	wantLoss(t, "the first upgrade", dir, 9, false)

	mustDo(t, startAndCrash(dir, 9, 10))
	wantLoss(t, "after a write", dir, 20, true)

	runAsRelease5(t, dir)
	wantLoss(t, "the second upgrade", dir, 20, false)

	mustDo(t, startAndCrash(dir, 20, 21))
	wantLoss(t, "after another write", dir, 30, true)
}
