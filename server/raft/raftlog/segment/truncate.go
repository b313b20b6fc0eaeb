package segment

import (
	"errors"
	"fmt"
	"os"
	"slices"
)

// DeleteRange truncates the log at one end, or clears it. Entries in the middle cannot be deleted.
func (l *Log) DeleteRange(from, to uint64) error {
	l.writing.Lock()
	defer l.writing.Unlock()
	last := l.End().Index
	switch {
	case l.broken != nil:
		return l.broken
	case last == 0 || to < l.first || from > last:
		return nil
	case from <= l.first && to >= last:
		return l.clear()
	case from <= l.first:
		return l.truncateFront(to + 1)
	case to >= last:
		return l.truncateBack(from)
	}
	return fmt.Errorf("log entries %d to %d lie in the middle of the log and cannot be deleted", from, to)
}

// clear begins a new log in the next segment and deletes all before it.
func (l *Log) clear() error {
	if err := l.setAttached(false); err != nil {
		return err
	}
	if err := l.addSegment(0, 0, 0); err != nil {
		return err
	}
	go l.makeSpare()
	return l.remove(len(l.segments)-1, 0)
}

// truncateFront deletes the segments that only hold entries before first.
func (l *Log) truncateFront(first uint64) error {
	n := 0
	for n < len(l.segments)-1 && l.segments[n].nextIndex() <= first {
		n++
	}
	return l.remove(n, first)
}

// truncateBack deletes the entries starting at from.
func (l *Log) truncateBack(from uint64) error {
	i := len(l.segments) - 1
	for l.segments[i].first >= from {
		i--
	}
	if err := l.cut(i, int(from-l.segments[i].first)); err != nil {
		return l.fail(err)
	}
	return nil
}

// remove deletes the oldest n segments in order, and sets the log's first index. Each removal is durable before the next,
// because a file system that reorders them would leave a gap.
func (l *Log) remove(n int, first uint64) error {
	l.mu.Lock()
	old := l.segments[:n]
	l.segments = slices.Clone(l.segments[n:])
	l.first = first
	l.mu.Unlock()
	for _, s := range old {
		err := s.file.Close()
		if !l.opt.ReadOnly {
			err = errors.Join(err, os.Remove(s.path), l.syncDir())
		}
		if err != nil {
			return l.fail(err)
		}
		l.step("segment: removed")
	}
	return nil
}

// cut deletes the entries from position n of segment i on, and fills their place with zeros. It removes later segments first,
// from newest to oldest. The file is short for a moment, so the manifest announces the cut.
func (l *Log) cut(i, n int) error {
	s := l.segments[i]
	later := l.segments[i+1:]
	l.newestNumber -= uint64(len(later))
	if err := l.saveManifest(l.newestNumber, s.start(n)); err != nil {
		return err
	}

	for _, gone := range slices.Backward(later) {
		if err := os.Remove(gone.path); err != nil {
			return err
		}
		l.mu.Lock()
		l.segments = l.segments[:len(l.segments)-1]
		l.mu.Unlock()
		if err := errors.Join(gone.file.Close(), l.syncDir()); err != nil {
			return err
		}
		l.step("segment: removed")
	}

	l.mu.Lock()
	s.records = s.records[:n]
	l.mu.Unlock()
	if err := errors.Join(s.file.Truncate(s.start(n)), l.sync(s.file)); err != nil {
		return err
	}
	l.step("segment: cut")

	if err := errors.Join(allocate(s.file, s.size), l.sync(s.file)); err != nil {
		return err
	}
	l.step("segment: allocated again")
	return l.saveManifest(l.newestNumber, 0) // no cut is in progress any more
}
