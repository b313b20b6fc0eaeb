package segment

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"todod/fsm/machine"
)

// Open opens the log in a folder and checks every entry. Unless Options.ReadOnly is set, all entries are durable afterwards, and
// the caller must have made one transaction in raft.db since Options.Stamp.
//
// A power failure may tear the last write. Open drops a torn write if nothing follows it, it was not applied and Options.End is nil.
// It fails with machine.ErrDamaged for any other corruption, and with ErrForeign for another owner's log.
func Open(dir string, opt Options) (*Log, error) {
	if opt.Size == 0 {
		opt.Size = defaultSize
	}
	l := &Log{dir: dir, opt: opt, spare: make(chan spare, 1)}
	if err := l.open(); err != nil {
		return nil, errors.Join(err, l.closeFiles())
	}
	if opt.ReadOnly {
		l.broken = errors.New("the log is open for reading only")
		l.spare <- spare{err: l.broken} // Close waits for a value on this channel
		return l, nil
	}
	go l.makeSpare() // preallocates the file of the next segment
	return l, nil
}

// open reads and checks all segments, or creates the first one. It compares them with the manifest, which names the
// newest segment, and with the end that a clean stop recorded. Unless the log is read-only, it then makes the end
// durable.
func (l *Log) open() error {
	numbers, err := listSegments(l.dir)
	if err != nil {
		return err
	}
	if len(numbers) == 0 && !l.opt.Create {
		return fmt.Errorf("the log holds no segment: %w", machine.ErrDamaged)
	}

	saved, err := readManifest(l.dir)
	if err != nil {
		return err
	}
	if saved.stamp != l.opt.Stamp { // both count the transactions of raft.db
		saved = manifest{} // outdated, as after a run of an earlier release that does not write it
	}
	l.manifest.attached = saved.attached // whether the log must reach the replica's last entry

	if !l.opt.ReadOnly {
		if err := l.openForWriting(saved); err != nil {
			return err
		}
	}
	if len(numbers) == 0 {
		l.makeSpare()
		return l.addSegment(0, 0, 0) // a new log, which may begin at any index
	}

	l.newestNumber = numbers[len(numbers)-1]
	if l.newestNumber < saved.newestNumber {
		return fmt.Errorf("%s is missing: %w", fileName(saved.newestNumber), machine.ErrDamaged)
	}
	if l.newestNumber > saved.newestNumber {
		saved.cutOffset = 0 // a later segment still exists, so no truncation of the file had begun
	}

	if err := l.openSegments(numbers); err != nil {
		return err
	}
	var logTail tail
	for i := range l.segments {
		if logTail, err = l.load(i, saved); err != nil {
			return err
		}
	}
	l.first = l.segments[0].first

	if end := l.End(); l.opt.End != nil && *l.opt.End != end {
		return fmt.Errorf("the log ends at entry %d, and ended at %d when the node stopped: %w", end.Index, l.opt.End.Index, machine.ErrDamaged)
	}
	if l.opt.ReadOnly {
		return nil
	}
	return l.syncTail(logTail)
}

// openForWriting opens the folder and the manifest file, whose content was read as m. A manifest is valid only while
// its stamp equals the count of transactions in raft.db. So a valid one gets the new stamp at once. Otherwise the next
// start would ignore the manifest, and might accept a log that is refused now.
func (l *Log) openForWriting(m manifest) (err error) {
	if err := os.MkdirAll(l.dir, 0o700); err != nil {
		return err
	}
	if l.dirFile, err = os.Open(l.dir); err != nil {
		return err
	}
	if l.manifest.file, err = os.OpenFile(filepath.Join(l.dir, manifestName), os.O_RDWR|os.O_CREATE, 0o600); err != nil {
		return err
	}
	l.manifest.stamp = l.opt.Stamp + 1 // opening raft.db has added one transaction
	if m.newestNumber == 0 {           // there is no valid manifest
		return nil
	}
	return l.saveManifest(m.newestNumber, m.cutOffset)
}

// listSegments returns the numbers of the segments in order. It ignores all other files.
func listSegments(dir string) (numbers []uint64, err error) {
	files, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	for _, f := range files {
		n, err := strconv.ParseUint(strings.TrimSuffix(f.Name(), suffix), 10, 64)
		if err == nil && f.Name() == fileName(n) {
			numbers = append(numbers, n)
		}
	}
	slices.Sort(numbers)
	return numbers, nil
}

func fileName(number uint64) string { return fmt.Sprintf("%016d%s", number, suffix) }

func (l *Log) path(number uint64) string { return filepath.Join(l.dir, fileName(number)) }

// openSegments opens the files and reads their headers.
func (l *Log) openSegments(numbers []uint64) error {
	for _, n := range numbers {
		s, err := openSegment(l.path(n), l.opt.Owner, l.opt.ReadOnly)
		if err != nil {
			return err
		}
		// A segment without a first index begins a new log. Segments before it are left from a crash while the log was
		// cleared, so they are removed now.
		if s.first == 0 && len(l.segments) > 0 {
			if err := l.remove(len(l.segments), 0); err != nil {
				return errors.Join(err, s.file.Close())
			}
		}
		l.segments = append(l.segments, s)
	}
	return nil
}

// tail describes the end of the newest segment.
type tail struct {
	lastWrite []byte
	needsCut  bool // the file is short, or may hold more than zeros after its last entry
}

// load reads the entries of segment i, and checks that they continue the segment before. It also decides whether the
// bytes after the last entry are unused space, a torn write or damage. m is zero if the log has no valid manifest.
func (l *Log) load(i int, m manifest) (tail, error) {
	s := l.segments[i]
	lastWrite, rest, err := s.load()
	if err != nil {
		return tail{}, err
	}

	if i > 0 {
		if previous := l.segments[i-1]; previous.nextIndex() != s.first || previous.sumBefore(len(previous.records)) != s.prevSum {
			return tail{}, fmt.Errorf("log entry %d: %w", previous.nextIndex(), machine.ErrDamaged)
		}
	}

	end := s.endOffset()
	isNewest := i == len(l.segments)-1
	if isNewest && m.cutOffset != 0 && end >= m.cutOffset { // a crash interrupted a truncation
		return tail{lastWrite: lastWrite, needsCut: true}, nil
	}

	// An earlier release may have crashed in a cut. That leaves a file which ends at a record, or has the default size.
	length := end + int64(len(rest))
	short := length < s.size
	leftByOldRelease := m.newestNumber == 0 && (len(rest) == 0 || length == defaultSize)
	if short && !leftByOldRelease {
		return tail{}, fmt.Errorf("%s has only %d of its %d bytes: %w", filepath.Base(s.path), length, s.size, machine.ErrDamaged)
	}

	switch {
	case !isNewest && short && !l.opt.ReadOnly: // restore the allocated size
		return tail{}, errors.Join(s.file.Truncate(s.size), l.sync(s.file))
	case !isNewest || allZero(rest): // the next segment continues this one, or only unused space follows
		return tail{lastWrite: lastWrite, needsCut: short}, nil
	case l.opt.End != nil || !isTorn(rest, end, s.salt) || writeFollows(rest, s.salt, s.nextIndex()):
		// Only a crash explains an invalid record, and only in the last write.
		return tail{}, fmt.Errorf("log entry %d: %w", s.nextIndex(), machine.ErrDamaged)
	}

	// The last write is torn. It is dropped, unless it is known to have been durable.
	if m.attached && s.nextIndex() == 0 { // the manifest says that a write had finished, yet no entry is left
		return tail{}, fmt.Errorf("the first entry of the log is incomplete: %w", machine.ErrDamaged)
	}
	if index := tornIndex(rest, s.salt, s.nextIndex()); index != 0 && l.opt.Applied != nil && index <= l.opt.Applied.Index() {
		return tail{}, fmt.Errorf("log entry %d was applied, but is incomplete: %w", index, machine.ErrDamaged)
	}

	l.dropped = len(bytes.TrimRight(rest, "\x00"))
	return tail{lastWrite: lastWrite, needsCut: true}, nil
}

// syncTail makes the end of the log durable as it was read.
//
// After a crash the last write may be only in the kernel's cache. After a failed sync Linux even marks those pages as clean, so
// another sync would skip them. They must be written again.
func (l *Log) syncTail(t tail) error {
	i := len(l.segments) - 1
	s := l.segments[i]
	if l.opt.End == nil { // the last stop was a crash
		_, err := s.file.WriteAt(t.lastWrite, s.endOffset()-int64(len(t.lastWrite)))
		if err := errors.Join(err, l.sync(s.file)); err != nil {
			return err
		}
	}
	if err := l.syncDir(); err != nil {
		return err
	}
	if t.needsCut { // the file is short, or has remains of a write after its last entry
		return l.cut(i, len(s.records))
	}
	return l.saveManifest(l.newestNumber, 0)
}
