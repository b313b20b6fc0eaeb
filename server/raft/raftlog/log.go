// Package raftlog stores a node's Raft log and its hard state on disk, with a checksum for each entry and value.
//
// The hard state (term and vote) is in raft.db, a file of raft-boltdb. The entries are in the segment files of the
// folder log.
package raftlog

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"runtime/debug"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	bolt "go.etcd.io/bbolt"
	berrors "go.etcd.io/bbolt/errors"

	"todod/fsm"
	"todod/fsm/machine"
	"todod/server/datadir"
	"todod/server/internal/remedy"
	"todod/server/nodeerr"
	"todod/server/raft/raftlog/segment"
)

// Log is a node's log. It implements raft.LogStore and raft.StableStore.
//
// The first disk error is passed to Options.Fatal, which stops the node. After a failed fsync the kernel may have dropped the
// pages, so a second attempt proves nothing.
type Log struct {
	// Term is Raft's current term as stored on disk.
	Term TermLock

	dir                string
	opt                Options
	bolt               *raftboltdb.BoltStore
	txID               uint64       // of the last transaction in raft.db before it was opened
	entries            *segment.Log // nil until the log has an owner
	failed             atomic.Bool  // a disk error was reported
	replacing          atomic.Bool  // the newest entries were deleted, and no others stored since
	bytesSinceSnapshot atomic.Int64 // see Fresh
	hard               hardState
}

// Options configure a Log.
type Options struct {
	NoSync bool                   // for tests: do not wait for the disk, and begin a new segment every 64 KiB
	Writes *datadir.PendingWrites // tracks writes in progress; optional
	Fatal  func(error)            // called with the first disk error, or damage; optional
	Stored func(time.Duration)    // called with how long it took to store entries durably; optional
	Voted  func(time.Duration)    // called with the time of one sync, after each write of the term or the vote; optional
	Logger *slog.Logger           // optional
	Step   func(string)           // for tests: called wherever a crash may happen; optional
	Delay  func(syncs int)        // for tests: called inside each measured write, to simulate a slow disk; optional

	readOnly bool
}

// withDefaults fills in the optional callbacks and Writes, so that callers need no checks for nil.
func (o Options) withDefaults() Options {
	if o.Writes == nil {
		o.Writes = datadir.NewPendingWrites()
	}
	if o.Fatal == nil {
		o.Fatal = func(error) {}
	}
	if o.Stored == nil {
		o.Stored = func(time.Duration) {}
	}
	if o.Voted == nil {
		o.Voted = func(time.Duration) {}
	}
	if o.Step == nil {
		o.Step = func(string) {}
	}
	if o.Delay == nil {
		o.Delay = func(int) {}
	}
	return o
}

// Open opens the log in a node's data folder and checks all of it. A damaged log fails with machine.ErrDamaged. A log with a bad
// block fails with EIO, and stays unchanged.
func Open(dir string, opt Options) (*Log, error) {
	if err := checkReadable(filepath.Join(dir, datadir.LogFolder)); err != nil {
		return nil, fmt.Errorf("open the log: %w", err)
	}
	l, err := open(dir, opt, false)
	if err != nil {
		return nil, fmt.Errorf("open the log: %w", err)
	}
	if l.entries != nil && l.entries.Dropped() > 0 && opt.Logger != nil {
		opt.Logger.Warn("dropped an incomplete write at the end of the log",
			"last_index", l.entries.End().Index, "bytes", l.entries.Dropped())
	}
	return l, nil
}

// OpenReadOnly opens the log of a stopped node, and checks all of it. It returns nil if there is none.
func OpenReadOnly(dir string) (*Log, error) {
	if missingOrEmpty(os.Stat(filepath.Join(dir, datadir.HardStateFile))) {
		return nil, nil
	}
	return open(dir, Options{}, true)
}

func open(dir string, opt Options, readOnly bool) (*Log, error) {
	l, err := openHardState(dir, opt, readOnly)
	if err != nil {
		return nil, err
	}
	if err := l.openEntries(readOnly); err != nil {
		return nil, errors.Join(err, l.bolt.Close())
	}
	opt.readOnly = readOnly
	l.opt = opt.withDefaults()
	return l, nil
}

// openHardState opens raft.db and reads the term and the vote.
func openHardState(dir string, opt Options, readOnly bool) (*Log, error) {
	path := filepath.Join(dir, datadir.HardStateFile)
	txID, err := check(path)
	if err != nil {
		return nil, err
	}
	// Options.Fatal is left out for now, so that an error while opening is returned and does not stop the node.
	l := &Log{dir: dir, txID: txID, opt: Options{NoSync: opt.NoSync, Writes: opt.Writes, Step: opt.Step}.withDefaults()}
	l.bolt, err = raftboltdb.New(raftboltdb.Options{Path: path, NoSync: opt.NoSync,
		BoltOptions: &bolt.Options{ReadOnly: readOnly, NoSync: opt.NoSync, Timeout: lockTimeout}})
	if err != nil {
		return nil, err
	}
	if err := l.readHardState(); err != nil {
		return nil, errors.Join(err, l.bolt.Close())
	}
	return l, nil
}

// openEntries opens the segment files, if raft.db names the log's owner. After a clean stop, the segments must match
// the end that raft.db has recorded. That record is then cleared, so that the next start can recognize a crash.
func (l *Log) openEntries(readOnly bool) error {
	o, err := l.owner()
	if errors.Is(err, raftboltdb.ErrKeyNotFound) { // a new log has no segments yet
		return nil
	}
	if err != nil {
		return err
	}
	end, err := l.readEnd()
	if err != nil {
		return err
	}
	if err := l.openSegments(o, segment.Options{ReadOnly: readOnly, End: end}); err != nil {
		return err
	}
	if end != nil && !readOnly {
		if err := l.writeEnd(nil); err != nil {
			return errors.Join(err, l.entries.Close())
		}
	}
	_, size := l.entries.Size()
	l.bytesSinceSnapshot.Store(size) // the size at the last snapshot is not stored, so the whole log counts
	return nil
}

// openSegments opens or creates the segments.
func (l *Log) openSegments(o owner, opt segment.Options) (err error) {
	opt.Owner = o.String()
	opt.NoSync = l.opt.NoSync
	opt.Stamp = l.txID
	opt.Steps = stepFunc(l.opt.Step)
	opt.Applied = replicaBeside{l.dir, o.ClusterID}
	if opt.NoSync {
		opt.Size = 64 << 10
	}
	l.entries, err = segment.Open(l.folder(), opt)
	return err
}

// replicaBeside is the replica in the folder of a cluster's log.
type replicaBeside struct{ dir, cluster string }

// Index returns the index of the last entry in the replica. It is 0 if that is unusable or of another cluster.
func (r replicaBeside) Index() uint64 {
	replica, err := fsm.Inspect(r.dir)
	if err != nil || replica.ClusterID != r.cluster {
		return 0
	}
	return replica.Index
}

// folder returns the path of the segments.
func (l *Log) folder() string { return filepath.Join(l.dir, datadir.LogFolder) }

// Close closes the files. Unless the disk has failed, it records where the log ends.
func (l *Log) Close() error {
	if l.entries == nil {
		return l.bolt.Close()
	}
	var err error
	l.entries.Freeze()
	if !l.failed.Load() && !l.opt.readOnly {
		end := l.entries.End()
		err = l.writeEnd(&end)
	}
	return errors.Join(err, l.entries.Close(), l.bolt.Close())
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// StoreLog stores one entry.
func (l *Log) StoreLog(log *raft.Log) error { return l.StoreLogs([]*raft.Log{log}) }

// StoreLogs stores all entries or none, and returns when they are durable.
func (l *Log) StoreLogs(logs []*raft.Log) error {
	if l.entries == nil {
		return errors.New("the log has no owner yet: see Claim")
	}
	began := time.Now()
	err := l.write("write the log", func() error {
		l.opt.Delay(1) // tests simulate one slow sync here
		err := l.entries.StoreLogs(logs)
		// A lack of descriptors or memory need not stop the node, if the files are intact and Raft will retry.
		// Raft replaces entries by deleting them first, and does not retry if the write after the deletion fails.
		if fsm.Exhausted(err) && !l.entries.Broken() && !l.replacing.Load() {
			return noSegment{err}
		}
		return err
	})
	if err == nil {
		l.opt.Stored(time.Since(began))
		l.replacing.Store(false)
		for _, log := range logs {
			l.bytesSinceSnapshot.Add(int64(len(log.Data)))
		}
		l.opt.Step("log: stored")
	}
	return err
}

// GetLog reads an entry. It fails with raft.ErrLogNotFound, or with machine.ErrDamaged if the checksum is wrong.
func (l *Log) GetLog(index uint64, log *raft.Log) error {
	if l.entries == nil {
		return raft.ErrLogNotFound
	}
	return l.report("read the log", l.entries.GetLog(index, log))
}

// EntrySize returns the bytes of an entry on the disk, or 0 if the log does not hold it. The log must have an owner.
func (l *Log) EntrySize(index uint64) int { return l.entries.EntrySize(index) }

// FirstIndex returns the index of the first entry, 0 if there is none.
func (l *Log) FirstIndex() (uint64, error) {
	if l.entries == nil {
		return 0, nil
	}
	return l.entries.FirstIndex()
}

// LastIndex returns the index of the last entry, 0 if there is none.
func (l *Log) LastIndex() (uint64, error) {
	if l.entries == nil {
		return 0, nil
	}
	return l.entries.LastIndex()
}

// IsMonotonic makes Raft clear the log after it installed a snapshot, instead of leaving a gap in it.
func (l *Log) IsMonotonic() bool { return true }

// DeleteRange deletes the entries from first to last.
func (l *Log) DeleteRange(first, last uint64) error {
	if l.entries == nil {
		return nil
	}
	l.opt.Step("log: truncating")
	if end, _ := l.LastIndex(); last >= end {
		l.replacing.Store(true)
	}
	err := l.write("truncate the log", func() error { return l.entries.DeleteRange(first, last) })
	l.opt.Step("log: truncated")
	return err
}

// ClearStale deletes entries that an installed snapshot made obsolete, in case the process exited before Raft deleted them. index
// and term identify the snapshot's last entry. A log that holds this entry is kept. A log that ends before it, or has another
// term at that index, is cleared. If it ends before it and no snapshot explains that, ClearStale fails with machine.ErrDamaged.
func (l *Log) ClearStale(index, term uint64) error {
	first, err1 := l.FirstIndex()
	last, err2 := l.LastIndex()
	if err := errors.Join(err1, err2, l.checkEnd(index)); err != nil || first == 0 || first > index {
		return err // nil if the log is empty or begins after the snapshot, so that nothing is obsolete
	}
	entry := new(raft.Log)
	switch err := l.GetLog(index, entry); {
	case errors.Is(err, raft.ErrLogNotFound): // the log ends before the snapshot
		last = min(last, index)
	case err != nil || entry.Term == term: // with the same term, the log continues the snapshot and stays
		return err
	}
	return l.DeleteRange(first, last)
}

// Fresh returns the bytes appended since the last call of Snapshotted. After Open it is the size of the whole log,
// since the size at the last snapshot is not stored. That costs an extra snapshot after some starts; with 0 the log of
// a node that restarts often would grow without limit.
func (l *Log) Fresh() int64 { return l.bytesSinceSnapshot.Load() }

// Snapshotted subtracts the bytes that a snapshot covers from Fresh.
func (l *Log) Snapshotted(size int64) { l.bytesSinceSnapshot.Add(-size) }

// Expired returns the index before which the entries are old enough to be deleted, or 0. See segment.Log.Expired.
func (l *Log) Expired() uint64 {
	if l.entries == nil {
		return 0
	}
	return l.entries.Expired()
}

// Size is the size of a log on disk in bytes. Free is the part of the segments that holds no entries.
type Size struct{ File, Free int64 }

// Size returns the current size.
func (l *Log) Size() (s Size) {
	if l.entries != nil {
		files, entries := l.entries.Size()
		s = Size{File: files, Free: files - entries}
	}
	return s
}

// write runs the disk write f and tracks it, so that a stall is detected.
func (l *Log) write(doing string, f func() error) error {
	write := l.opt.Writes.Begin()
	defer l.opt.Writes.End(write)
	return l.report(doing, f())
}

// noSegment is the error of a write that found no file descriptor for the next segment. Nothing was written, and Raft tries
// again.
type noSegment struct{ error }

func (e noSegment) Unwrap() error { return e.error }

// report passes a disk error to Options.Fatal before the caller sees it: Raft panics on some errors and ignores others.
func (l *Log) report(doing string, err error) error {
	if harmless(err) {
		return err
	}
	l.failed.Store(true)
	err = fmt.Errorf("%s: %w", doing, err)
	l.opt.Fatal(err)
	return err
}

var errPages = errors.New("its pages cannot be read")

// catchBoltPanic returns errPages where bolt panics or faults, as it does on pages that cannot be read or that it did not write.
func catchBoltPanic(f func() error) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("%w: %v", errPages, p)
		}
	}()
	return f()
}

// harmless reports whether an error is unrelated to the disk: the entry or value does not exist, the log is closed, or there is
// no file descriptor for the next segment.
func harmless(err error) bool {
	_, isNoSegment := errors.AsType[noSegment](err)
	return err == nil || errors.Is(err, raft.ErrLogNotFound) || errors.Is(err, raftboltdb.ErrKeyNotFound) ||
		isNoSegment || errors.Is(err, berrors.ErrDatabaseNotOpen) || errors.Is(err, fs.ErrClosed)
}

// Tail calls visit for each entry after the replica's last entry, which index and term identify. It stops at an entry of an older
// term. Such an entry is obsolete, left by a crash during a snapshot install.
func (l *Log) Tail(index, term uint64, visit func(*raft.Log) error) error {
	first, err1 := l.FirstIndex()
	last, err2 := l.LastIndex()
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	if first > index+1 {
		return gapError(index, first)
	}

	for i := index + 1; i <= last; i++ {
		var entry raft.Log
		if err := l.GetLog(i, &entry); errors.Is(err, raft.ErrLogNotFound) {
			return fmt.Errorf("log entry %d is missing: %w", i, machine.ErrDamaged)
		} else if err != nil {
			return err
		}
		if entry.Term < term {
			return nil
		}
		term = entry.Term
		if err := visit(&entry); err != nil {
			return err
		}
	}

	return nil
}

func gapError(index, first uint64) error {
	return fmt.Errorf("entries are missing between the replica and the log: the replica ends at entry %d, the log begins at %d",
		index, first)
}

// Exit returns why a node whose log failed with err cannot run.
func Exit(err error) *nodeerr.Exit {
	switch {
	case errors.Is(err, segment.ErrForeign):
		return foreignExit()
	case errors.Is(err, machine.ErrDamaged):
		return nodeerr.Exitf(nodeerr.ExitUnknownEntry, "the log is damaged (%v): %s", nodeerr.Cause(err), remedy.ResetAdvice)
	case errors.Is(err, berrors.ErrTimeout):
		return nodeerr.Exitf(nodeerr.ExitFailed, "another process uses the log: stop it, or give another --id or --data")
	}
	return nodeerr.StorageExit(err, "the log cannot be opened")
}

// stepFunc passes the crash points of the segments to Options.Step.
type stepFunc func(string)

func (f stepFunc) Step(name string) { f(name) }
