package fsm

import (
	"cmp"
	"math"

	"todod/fsm/internal/rule"
)

const (
	// maxTrim limits the rows of changes and their index that one command deletes. Deleting this many takes about 0.1 s.
	maxTrim = 4096
	// maxTrimBytes limits by how much one command shrinks the changes, because deleting a row reads and hashes it.
	maxTrimBytes = 4 << 20
)

// oldestChange caches the oldest change, so that trimChanges need not reread it for every command.
type oldestChange struct {
	first    uint64 // meta.FirstChange when it was read
	rev      uint64 // above first if revs were skipped
	time     int64
	size     uint64 // of its row's payload
	audience *audience
}

// trimChanges deletes the oldest changes while they are due, within the limits of one command. addedBytes is the size of
// the command's own change. There must be a change.
func (r *Replica) trimChanges(newestRev uint64, addedBytes int) {
	m := &r.meta
	rowBudget := maxTrim
	byteBudget := math.MaxInt
	if m.has(rule.BoundedEvents) {
		byteBudget = addedBytes + maxTrimBytes
	}

	for rowBudget > 0 && byteBudget > 0 {
		oldest := r.firstChange()
		if !r.isChangeDue(&oldest, newestRev) {
			return
		}
		m.ChangeBytes -= oldest.size
		m.FirstChange = oldest.rev + 1
		r.store.Delete(numKey(tabChange, oldest.rev))
		rowBudget -= 1 + r.unindexChange(oldest.rev, oldest.audience)
		byteBudget -= int(oldest.size)
	}
}

// isChangeDue reports whether the oldest change is to be deleted, for the size of all changes or for its age. It uses
// the time in the log, so all nodes delete the same changes.
func (r *Replica) isChangeDue(oldest *oldestChange, newestRev uint64) bool {
	m := &r.meta
	lim := &r.limits
	isOnlyChange := oldest.size == m.ChangeBytes
	if oldest.rev == newestRev || isOnlyChange { // the newest rev has no change if it was skipped
		return false
	}

	newerChanges := newestRev - oldest.rev - m.gaps.skippedAfter(oldest.rev)
	amongNewest := newerChanges < lim.minChanges
	tooLarge := m.ChangeBytes > m.maxChangeBytes(lim)
	expired := m.age(oldest.time) >= lim.changeLife
	switch {
	case !amongNewest:
		return tooLarge || expired
	case m.has(rule.BoundedEvents):
		return tooLarge
	}
	return m.ChangeBytes > lim.minChangesBytes && (tooLarge || expired)
}

// hasExcessChanges reports whether a sweep would trim the changes, as after their size was lowered. A full disk refuses
// the writes that would trim them otherwise.
func (r rows) hasExcessChanges(m *meta, lim *limits) bool {
	if !m.has(rule.BoundedEvents) || m.ChangeBytes <= m.maxChangeBytes(lim) {
		return false
	}
	oldestTwo := r.Keys(numKey(tabChange, m.FirstChange), prefixEnd(string(tabChange)), 2)
	return len(oldestTwo) == 2 // the newest change always stays
}

func (m *meta) maxChangeBytes(lim *limits) uint64 {
	return cmp.Or(m.EventsMiB<<20, lim.changeBytes) // the cluster's setting overrides the default
}

// firstChange returns the oldest change. There must be one.
func (r *Replica) firstChange() oldestChange {
	first := r.meta.FirstChange
	if r.oldestChange.first == first {
		return r.oldestChange
	}

	rev := first
	payload := r.rows().Get(numKey(tabChange, rev))
	if payload == nil { // the rev was skipped
		for _, key := range r.rows().Keys(numKey(tabChange, first), prefixEnd(string(tabChange)), 1) {
			rev = lastNum(key)
			payload = r.rows().Get(key)
		}
	}
	in := &reader{unread: payload}
	r.oldestChange = oldestChange{first: first, rev: rev, time: in.int(), audience: in.audience(), size: uint64(len(payload))}
	return r.oldestChange
}
