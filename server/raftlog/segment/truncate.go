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
	if err := l.addSegment(0, 0); err != nil {
		return err
	}
	go l.makeSpare()
	return l.remove(len(l.segments)-1, 0)
}

// truncateFront deletes the segments that only hold entries before first.
func (l *Log) truncateFront(first uint64) error {
	n := 0
	for n < len(l.segments)-1 && l.segments[n].next() <= first {
		n++
	}
	return l.remove(n, first)
}

// truncateBack deletes the entries starting at from. It removes later segments first, from newest to oldest.
func (l *Log) truncateBack(from uint64) error {
	for last := len(l.segments) - 1; l.segments[last].first >= from; last-- {
		s := l.segments[last]
		if err := os.Remove(s.path); err != nil {
			return l.fail(err)
		}
		l.mu.Lock()
		l.segments = l.segments[:last]
		l.mu.Unlock()
		l.number--
		if err := errors.Join(s.file.Close(), l.syncDir()); err != nil {
			return l.fail(err)
		}
		l.step("segment: removed")
	}
	s := l.segments[len(l.segments)-1]
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := l.cut(s, int(from-s.first)); err != nil {
		return l.fail(err)
	}
	return nil
}

// remove deletes the oldest n segments in order, and sets the log's first index.
func (l *Log) remove(n int, first uint64) error {
	l.mu.Lock()
	old := l.segments[:n]
	l.segments, l.first = slices.Clone(l.segments[n:]), first
	l.mu.Unlock()
	for _, s := range old {
		err := s.file.Close()
		if !l.opt.ReadOnly {
			err = errors.Join(err, os.Remove(s.path))
		}
		if err != nil {
			return l.fail(err)
		}
		l.step("segment: removed")
	}
	return nil
}

// cut deletes the entries of a segment from position n on, and fills their place with zeros.
func (l *Log) cut(s *segment, n int) error {
	if err := s.file.Truncate(s.start(n)); err != nil {
		return err
	}
	s.records = s.records[:n]
	l.step("segment: cut")
	if err := allocate(s.file, l.opt.Size); err != nil {
		return err
	}
	return l.sync(s.file)
}
