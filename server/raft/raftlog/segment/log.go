// Package segment keeps Raft's log entries in files of 8 MiB, the segments of the log.
//
// StoreLogs costs one write and one fdatasync. The checksum of each entry also covers the one before it, so Open finds
// an entry that was changed, lost or replaced. A segment keeps its allocated size and the manifest names the newest one, so
// Open also finds a log that has lost its end.
//
// The front of the log is truncated by deleting whole files, its end by cutting the last file. A crash in between
// leaves a log without a gap.
//
// The log is not a library, because a node must notice damage before it votes or leads. hashicorp/raft-wal leaves silent
// corruption to the file system and cannot notice that its last file is lost. raft-boltdb syncs twice for each append.
package segment

import (
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync"

	"github.com/hashicorp/raft"
)

// ErrForeign is returned by Open for the log of another owner.
var ErrForeign = errors.New("the log belongs to another node")

// Options configure Open.
type Options struct {
	Owner    string // identifies the writer, at most 400 bytes; "" accepts any
	Create   bool   // create a missing log instead of failing with machine.ErrDamaged
	ReadOnly bool   // change nothing; writing fails
	NoSync   bool   // do not wait for the disk
	End      *End   // the end of the log at a clean stop; nil after a crash
	Size     int64  // of a segment in bytes; 0 is 8 MiB
	Stamp    uint64 // the count of transactions in raft.db before it was opened; see manifest

	// Applied gives the index of the last entry that the replica has. That entry was durable, so a crash cannot have torn it or
	// an earlier one. Applied is optional, and only called if the log ends with a torn write.
	Applied interface{ Index() uint64 }

	Steps interface{ Step(name string) } // for tests: called after a file was added, cut or removed; optional
}

// End identifies the last entry of a log and, by its checksum, all entries before it.
type End struct {
	Index uint64
	Sum   uint32
}

const (
	defaultSize = 8 << 20
	suffix      = ".log"
	spareName   = "next" // the next segment's file, before it has a number
)

// Log is a raft.LogStore. Its methods may be called concurrently.
type Log struct {
	dir     string
	dirFile *os.File // the folder, kept open for fsync; nil if read-only
	opt     Options
	spare   chan spare // the next segment's file, created ahead of its use

	manifest manifestFile
	dropped  int // see Dropped

	writing      sync.Mutex // held by StoreLogs, DeleteRange and Close
	broken       error      // the first write error; the content of the files is unknown after it
	newestNumber uint64     // of the newest segment
	buf          []byte

	mu       sync.RWMutex // guards the fields below; readers hold it while they read a file
	segments []*segment   // oldest first; the last is written to
	first    uint64       // index of the first entry, 0 while the log is empty
	closed   bool
}

type spare struct {
	file *os.File
	err  error
}

// makeSpare preallocates the next segment's file, so that a full disk or a lack of descriptors is detected before a write depends
// on it.
func (l *Log) makeSpare() {
	file, err := os.OpenFile(filepath.Join(l.dir, spareName), os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o600)
	if err == nil {
		if err = allocate(file, l.opt.Size); err != nil {
			err = errors.Join(err, file.Close())
		}
	}
	l.spare <- spare{file, err}
}

// awaitSpare waits until the next segment's file exists.
func (l *Log) awaitSpare() error {
	next := <-l.spare
	if next.err != nil { // perhaps there is room by now
		l.makeSpare()
		next = <-l.spare
	}
	l.spare <- next
	return next.err
}

// addSegment makes the spare file the newest segment, with room for at least need bytes of records. Its first entry will have
// the index first, or any if that is 0, and continues the checksum prevSum. Unless the log is broken, it can be called again
// after it failed.
func (l *Log) addSegment(first uint64, prevSum uint32, need int64) error {
	if err := l.awaitSpare(); err != nil {
		return fmt.Errorf("create the next segment of the log: %w", err)
	}
	next := <-l.spare
	s := &segment{file: next.file, path: l.path(l.newestNumber + 1), first: first, prevSum: prevSum, salt: rand.Uint32(),
		size: max(l.opt.Size, headerSize+need)}

	_, err := s.file.WriteAt(s.header(l.opt.Owner), 0)
	if err == nil && s.size > l.opt.Size { // the spare file has only the usual size
		err = allocate(s.file, s.size)
	}
	if err == nil {
		err = l.sync(s.file)
	}
	if err == nil {
		err = os.Rename(filepath.Join(l.dir, spareName), s.path)
	}
	if err == nil {
		err = l.syncDir()
	}
	if err == nil {
		l.step("segment: added")
		if err = l.saveManifest(l.newestNumber+1, 0); err != nil {
			l.broken = err // the content of the manifest is unknown now
		}
	}
	if err != nil {
		l.spare <- spare{err: err} // the next call creates another spare file
		return errors.Join(err, s.file.Close())
	}

	l.newestNumber++
	l.mu.Lock()
	defer l.mu.Unlock()
	l.segments = append(l.segments, s)
	return nil
}

// StoreLog appends one entry.
func (l *Log) StoreLog(entry *raft.Log) error { return l.StoreLogs([]*raft.Log{entry}) }

// StoreLogs appends entries and returns when all are durable. If it fails, none of them is in the log. After a disk error all
// further writes fail.
func (l *Log) StoreLogs(entries []*raft.Log) error {
	if len(entries) == 0 {
		return nil
	}

	l.writing.Lock()
	defer l.writing.Unlock()
	if l.broken != nil {
		return l.broken
	}

	s := l.segments[len(l.segments)-1]
	nextIndex := s.nextIndex() // 0 if the log is empty, and any index may come
	prevSum := s.sumBefore(len(s.records))
	for i, e := range entries {
		continuesLog := nextIndex == 0 || e.Index == nextIndex+uint64(i)
		consecutive := e.Index == entries[0].Index+uint64(i)
		if !continuesLog || !consecutive {
			return fmt.Errorf("log entry %d does not follow the one before it", e.Index)
		}
	}

	// A new segment begins if this one is full or old. Only whole files are deleted, and deleted data must leave the
	// disk within a day.
	size := int64(recordSize * len(entries))
	tooOld := false
	for _, e := range entries {
		size += int64(len(e.Data))
		tooOld = tooOld || exceedsMaxAge(s.oldest, timeOf(e))
	}
	full := s.endOffset()+size > s.size
	rotateForAge := !full && tooOld && l.awaitSpare() == nil // age alone must not fail a write
	if full || rotateForAge {
		if err := l.addSegment(nextIndex, prevSum, size); err != nil {
			return err // nothing was written
		}
		go l.makeSpare()
		s = l.segments[len(l.segments)-1]
	}

	offset := s.endOffset()
	records := make([]record, len(entries))
	b := l.buf[:0]
	for i, e := range entries {
		b, prevSum = appendRecord(b, e, s.salt, prevSum, i == 0)
		records[i] = record{end: uint32(offset) + uint32(len(b)), sum: prevSum}
	}
	l.buf = b
	if cap(b) > 1<<20 { // do not keep a large buffer
		l.buf = nil
	}

	_, err := s.file.WriteAt(b, offset)
	if err == nil {
		err = l.sync(s.file)
	}
	if err == nil {
		err = l.setAttached(true) // from now on, a log that ends before its replica counts as damaged
	}
	if err != nil {
		l.broken = err
		return err
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	if s.first == 0 {
		s.first = entries[0].Index
	}
	if l.first == 0 {
		l.first = entries[0].Index
	}
	s.records = append(s.records, records...)
	for _, e := range entries {
		s.noteTime(e)
	}
	return nil
}

// GetLog reads one entry. It fails with raft.ErrLogNotFound if the log does not hold it, and with machine.ErrDamaged if it is
// corrupt.
func (l *Log) GetLog(index uint64, entry *raft.Log) error {
	l.mu.RLock()
	defer l.mu.RUnlock()
	if l.closed {
		return fs.ErrClosed
	}
	if l.first == 0 || index < l.first || index >= l.segments[len(l.segments)-1].nextIndex() {
		return raft.ErrLogNotFound
	}
	i := len(l.segments) - 1
	for l.segments[i].first > index {
		i--
	}
	return l.segments[i].read(int(index-l.segments[i].first), entry)
}

// EntrySize returns the bytes of an entry's record without reading it, or 0 if the log does not hold the entry.
func (l *Log) EntrySize(index uint64) int {
	l.mu.RLock()
	defer l.mu.RUnlock()
	for _, s := range l.segments {
		if s.first <= index && index < s.nextIndex() {
			i := int(index - s.first)
			return int(s.start(i+1) - s.start(i))
		}
	}
	return 0
}

// FirstIndex returns the index of the first entry, 0 if there is none.
func (l *Log) FirstIndex() (uint64, error) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.first, nil
}

// LastIndex returns the index of the last entry, 0 if there is none.
func (l *Log) LastIndex() (uint64, error) { return l.End().Index, nil }

// End returns the last entry, for Options.End of the next Open.
func (l *Log) End() End {
	l.mu.RLock()
	defer l.mu.RUnlock()
	if l.first == 0 {
		return End{}
	}
	s := l.segments[len(l.segments)-1]
	return End{s.nextIndex() - 1, s.sumBefore(len(s.records))}
}

// Size returns the size of the files in bytes, and how much of it the entries take.
func (l *Log) Size() (files, entries int64) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	for _, s := range l.segments {
		end := s.endOffset()
		files += max(s.size, end)
		entries += end - headerSize
	}
	return files, entries
}

// Dropped returns how many bytes of a torn write Open found after the last entry.
func (l *Log) Dropped() int { return l.dropped }

// fail disables all further writes, because the content of the files is unknown.
func (l *Log) fail(err error) error {
	l.broken = err
	return err
}

func (l *Log) sync(file *os.File) error {
	if l.opt.NoSync {
		return nil
	}
	return fdatasync(file)
}

func (l *Log) syncDir() error {
	if l.opt.NoSync {
		return nil
	}
	return l.dirFile.Sync()
}

// Broken reports whether a failed write has disabled further writes.
func (l *Log) Broken() bool {
	l.writing.Lock()
	defer l.writing.Unlock()
	return l.broken != nil
}

// Freeze waits for a write in progress and refuses all later ones.
func (l *Log) Freeze() {
	l.writing.Lock()
	defer l.writing.Unlock()
	if l.broken == nil {
		l.broken = fs.ErrClosed
	}
}

// Close waits for a write in progress and closes the files.
func (l *Log) Close() error {
	l.Freeze()
	next := <-l.spare
	l.spare <- spare{err: fs.ErrClosed} // so that a second Close does not block
	if next.err == nil {
		_ = next.file.Close() // it holds nothing
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.closed = true
	return l.closeFiles()
}

func (l *Log) closeFiles() (err error) {
	for _, s := range l.segments {
		err = errors.Join(err, s.file.Close())
	}
	for _, file := range []*os.File{l.dirFile, l.manifest.file} {
		if file != nil {
			err = errors.Join(err, file.Close())
		}
	}
	return err
}

// step marks a crash point for tests.
func (l *Log) step(name string) {
	if l.opt.Steps != nil {
		l.opt.Steps.Step(name)
	}
}
