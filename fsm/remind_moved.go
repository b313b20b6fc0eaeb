package fsm

import "todod/fsm/internal/rule"

// A waiting reminder follows its to-do to another list, by the copies that moves leave in the trash.

// maxFollowed limits the waiting and failed reminders that one sweep reads.
const maxFollowed = 10_000

// followMove changes a reminder to the place to which its to-do has moved, if the actor can read it there.
func (a *actor) followMove(reminder *Reminder) (changed bool) {
	// It only holds the place, since snoozes follow moves in the same way.
	location := snooze{listNum: reminder.listNum, entryID: reminder.ID}
	if _, moved := a.rows.movedTo(&location); !moved {
		return false
	}
	l, e, ok := a.snoozedEntry(&location)
	if !ok {
		return false
	}
	reminder.listNum = l.Num
	reminder.ID = e.ID
	reminder.List = a.displayName(l.Name)
	if m := e.More.Get(); reminder.TZ == "" && reminder.Time == m.Time {
		reminder.TZ = m.TZ // a move keeps the instant, so it may have added the zone of the old list
	}
	return true
}

// storeMovedReminders points waiting and failed reminders at the present places of to-dos that were moved. It runs before a
// sweep, which may delete the copies in the trash that lead to these places.
func (r *Replica) storeMovedReminders() {
	// Before version 4 messages hold their titles, and need not find their to-dos. Without garbage, no copy is swept.
	if !r.meta.has(rule.UntitledMessages) || r.meta.Garbage == 0 {
		return
	}
	budget := maxFollowed
	for _, table := range []byte{tabOutbox, tabFailed} {
		for _, key := range r.rows().Keys(string(rune(table)), prefixEnd(string(rune(table))), budget) {
			m := decodeMessage(r.rows().Get(key))
			changed := false
			recipient, _ := r.rows().recipient(m.Owner, r.meta.First)
			recipient.version = r.meta.Version
			for i := range m.Reminders {
				changed = recipient.followMove(&m.Reminders[i]) || changed
			}
			if changed {
				r.store.Put(key, r.messageRow(&m))
			}
			budget -= max(1, len(m.Reminders))
			if budget <= 0 {
				return
			}
		}
	}
}
