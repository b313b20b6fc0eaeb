package fsm

import "todod/fsm/internal/rule"

// A waiting reminder follows its to-do to another list, by the copies that moves leave in the trash.

// maxFollowed limits the waiting and failed reminders that one sweep reads.
const maxFollowed = 10_000

// followMove changes a reminder to the place to which its to-do has moved, if the actor can read it there.
func (a *actor) followMove(x *Reminder) (changed bool) {
	at := snooze{num: x.num, id: x.ID} // it only holds the place, since snoozes follow moves in the same way
	if _, moved := a.rows.movedTo(&at); !moved {
		return false
	}
	l, e, ok := a.snoozed(&at)
	if !ok {
		return false
	}
	x.num = l.Num
	x.ID = e.ID
	x.List = a.displayName(l.Name)
	if m := e.More.Get(); x.TZ == "" && x.Time == m.Time {
		x.TZ = m.TZ // a move keeps the instant, so it may have added the zone of the old list
	}
	return true
}

// storeMovedReminders writes the new places into the messages, before a sweep deletes the copies that lead there.
func (r *Replica) storeMovedReminders() {
	if !r.meta.has(rule.UntitledMessages) || r.meta.Garbage == 0 {
		return
	}
	left := maxFollowed
	for _, table := range []byte{tabOutbox, tabFailed} {
		for _, key := range r.rows().Keys(string(rune(table)), after(string(rune(table))), left) {
			m := decodeMessage(r.rows().Get(key))
			changed := false
			to, _ := r.rows().recipient(m.Owner, r.meta.First)
			to.rules = r.meta.Version
			for i := range m.Reminders {
				changed = to.followMove(&m.Reminders[i]) || changed
			}
			if changed {
				r.store.Put(key, r.messageRow(&m))
			}
			left -= max(1, len(m.Reminders))
			if left <= 0 {
				return
			}
		}
	}
}
