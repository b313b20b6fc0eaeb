package segment

import (
	"fmt"

	"todod/fsm/machine"
)

// An entry is durable before it is applied. So a log that ends before its replica has lost entries, even if only zeros follow its
// end. That does not hold while the log is detached: it is new or was cleared, or the replica came from another node. The next
// write attaches the log again. The manifest records which of the two states the log is in.

// Detach durably allows the log to end before the replica, until the next write. It must precede the step that leaves them so.
func (l *Log) Detach() error {
	l.writing.Lock()
	defer l.writing.Unlock()
	if l.broken != nil {
		return l.broken
	}
	return l.setAttached(false)
}

// CheckEnd fails with machine.ErrDamaged if the log is attached and ends before applied, the last entry of its replica.
func (l *Log) CheckEnd(applied uint64) error {
	l.writing.Lock()
	defer l.writing.Unlock()
	if end := l.End().Index; l.manifest.lostEnd(end, applied) {
		return fmt.Errorf("the log has lost its end: it has no entry after %d, and the replica is at %d: %w", end, applied, machine.ErrDamaged)
	}
	return nil
}

// lostEnd reports whether a log that ends at the index end must have had more entries. An attached log is never empty.
func (m *manifest) lostEnd(end, applied uint64) bool { return m.attached && end < max(applied, 1) }

// setAttached durably records in the manifest whether the log is attached, which means that it must reach the replica's
// last entry. A new or cleared log is not. The caller holds l.writing.
func (l *Log) setAttached(attached bool) error {
	m := &l.manifest
	if m.attached == attached {
		return nil
	}
	m.mu.Lock()
	m.attached = attached
	m.mu.Unlock()
	if err := l.saveManifest(l.newestNumber, 0); err != nil { // 0: no truncation is in progress
		return l.fail(err)
	}
	if attached {
		l.step("segment: attached")
	} else {
		l.step("segment: detached")
	}
	return nil
}
