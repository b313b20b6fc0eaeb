package fsm

import (
	"cmp"
	"slices"
	"strings"

	"todod/fsm/internal/rule"
	"todod/fsm/todo"
)

// A list that moves to another time zone takes its floating alarms along, and each of them still rings exactly once. Apply has
// no time zone data. So it notes the former zone in the watermarks, and the leader compares the times.

// noteNewListZones notes the former zone of each list whose zone the command changes. Call it before the lists are stored.
func (r *Replica) noteNewListZones() {
	tx := r.txn
	if !tx.ZoneChanged || !r.follows(rule.ZonesKeepAlarms) {
		return
	}
	for i := range tx.Lists {
		after := &tx.Lists[i]
		before := r.rows().list(r.nameBefore(after))
		if after.Num == noList || before.Num != after.Num {
			continue
		}
		ownerTZ := r.rows().ownerTZ(before.Name, r.meta.First)
		r.noteFormerZone(after.Num, cmp.Or(before.More.Get().TZ, ownerTZ), cmp.Or(after.More.Get().TZ, ownerTZ))
	}
}

// nameBefore returns the name that a list had before the command.
func (r *Replica) nameBefore(l *todo.List) string {
	for _, renamed := range r.txn.Renamed {
		if renamed.Num == l.Num {
			return renamed.From
		}
	}
	return l.Name
}

// noteNewOwnZone notes the former zone of the lists that go by their owner's, when that changes.
func (r *Replica) noteNewOwnZone(owner, from, to string) {
	if !r.follows(rule.ZonesKeepAlarms) {
		return
	}
	for _, name := range r.rows().ownedNames(owner, r.meta.First) {
		if l := r.rows().list(name); l.Num != noList && l.More.Get().TZ == "" {
			r.noteFormerZone(l.Num, from, to)
		}
	}
}

// noteFormerZone sets Watermark.Former of the entries of a list that moves from one zone to another, where "" is UTC.
// An entry that has moved before keeps the zone in which its watermark was set.
func (r *Replica) noteFormerZone(listNum uint64, from, to string) {
	from = cmp.Or(from, "UTC")
	if from == cmp.Or(to, "UTC") {
		return
	}

	var keys []string
	firstKey := numKey(tabWatermark, listNum, wholeList+1)
	r.rows().Scan(firstKey, prefixEnd(numKey(tabWatermark, listNum)), func(key string, _ []byte) bool {
		keys = append(keys, strings.Clone(key))
		return true
	})

	for _, key := range keys {
		if mark := r.watermark(listNum, lastNum(key)); mark.Former.Name == "" {
			mark.Former = todo.FormerZone{Name: from, At: mark.At}
			r.store.Put(key, appendWatermark(mark))
		}
	}
}

// rungWall returns Watermark.Wall for an entry whose alarms the command has changed. An alarm that has rung must not ring
// again after a move to the west. But whoever sets another time, or an earlier date, wants it to ring.
func (r *Replica) rungWall(e *todo.TxnEntry, moved map[string]todo.Watermark) int64 {
	if !r.follows(rule.ZonesKeepAlarms) {
		return 0
	}
	if !e.Existed {
		return moved[numKey(tabWatermark, e.Num, e.Entry.ID)].Wall
	}

	before := e.Old.More.Get()
	after := e.Entry.More.Get()
	if before.Time != after.Time || e.Entry.Date < e.Old.Date {
		return 0
	}

	old := r.watermark(e.Num, e.Entry.ID)
	// After a move to the west, Wall is ahead of the list's clock and would silence a new reminder.
	if old.Former.Name != "" && !slices.Equal(before.Remind, after.Remind) {
		return 0
	}
	return old.Wall
}
