package fsm

import (
	"runtime/debug"
	"slices"
	"time"

	"todod/fsm/boltstore"
	"todod/fsm/todo"
)

// A target that a token made ends with that token. A browser's push subscription ends with its session. Other targets belong to
// the person, and so do all targets from version 1.

func makerKey(owner, id string) string { return textKey(tabMaker, owner) + "/" + id }

// storeMaker records the credential with which a target ends, if any.
func (r *Replica) storeMaker(t *Target, by *actor) {
	switch key := makerKey(t.Owner, t.ID); {
	case r.meta.Group < 2:
	case by.cred.Token || by.cred.Hash != "" && t.Kind == "push":
		r.store.Put(key, append(boltstore.NewRow(len(by.cred.Hash)), by.cred.Hash...))
	default:
		r.store.Delete(key)
	}
}

// makerEnded reports whether the credential that made a target was revoked, or has expired at now (Unix ms). Pass
// meta.ageTime, or a wrong clock would end targets.
func (r rows) makerEnded(t *Target, now int64) bool {
	hash := r.Get(makerKey(t.Owner, t.ID))
	if hash == nil {
		return false
	}
	c, ok := r.credential(string(hash))
	return !ok || c.expired(now)
}

// dropEndedTargets deletes the targets of an owner whose makers have ended. No command marks an expiry, so views hide such
// targets until then.
func (r *Replica) dropEndedTargets(owner string) {
	for _, t := range r.rows().targets(owner) {
		if r.rows().makerEnded(&t, r.meta.ageTime(r.meta.Time)) {
			r.dropTarget(&t)
		}
	}
}

func (r *Replica) dropTarget(t *Target) {
	r.store.Delete(targetKey(t.Owner, t.ID))
	r.store.Delete(makerKey(t.Owner, t.ID))
}

// Deliverable returns the target of a message, and the message without the reminders that its recipient may no longer read. The
// target has no Kind if nothing may be sent at now.
func (v *View) Deliverable(m *Message, now time.Time) (Target, Message) {
	defer v.guard(debug.SetPanicOnFault(true))
	t, _ := v.rows.target(m.Owner, m.Target)
	send, ok := v.readable(m)
	if !ok || v.rows.makerEnded(&t, v.meta.ageTime(now.UnixMilli())) || v.withdrawn(m, &t) || m.Notices != nil && !t.Notices {
		return Target{}, send
	}
	v.addZones(&send)
	return t, send
}

// readable returns a message without the reminders and notices that its recipient may no longer read. ok is false if that leaves
// nothing.
func (v *View) readable(m *Message) (left Message, ok bool) {
	to, active := v.rows.recipient(m.Owner, v.meta.First)
	if !active {
		return left, false
	}
	left = *m
	left.Reminders = slices.DeleteFunc(slices.Clone(m.Reminders), func(x Reminder) bool { return !to.readsReminder(&x) })
	left.Notices = slices.DeleteFunc(slices.Clone(m.Notices), func(x Notice) bool { return !to.getsNotice(&x) })
	return left, len(left.Reminders)+len(left.Notices) > 0 || len(m.Reminders)+len(m.Notices) == 0
}

func (a *actor) readsReminder(x *Reminder) bool {
	owner, _ := todo.CutOwner(x.List)
	if owner == "" {
		return true
	}
	if x.num != 0 {
		return a.rows.shared(x.num, a.id) != todo.NoRight || a.inheritsList(x.num, x.List)
	}
	// Version 1 stored only the name. Entry IDs are not reused under a name, so the ID tells whether it is the same list.
	stored, may := a.list(x.List)
	num := a.rows.listNum(stored)
	_, live := a.rows.entry(num, x.ID)
	_, trashed := a.rows.trashed(num, x.ID)
	return may != todo.NoRight && (live || trashed)
}
