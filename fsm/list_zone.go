package fsm

import (
	"cmp"
	"runtime/debug"
	"strings"

	"todod/fsm/internal/rule"
	"todod/fsm/todo"
)

// This file connects the time zones of lists with shares and preferences. The rules are in todo/list_zone.go.

// maxZonesAtRise limits the shared lists that the rise to version 3 visits. The zone of a further list is stored as soon as it
// would change: by the owner's next write from another zone, or by a new preference.
const maxZonesAtRise = 10_000

func (r rows) isShared(num uint64) bool { return r.firstKey(numKey(tabShare, num)) != "" }

// ownerTZ returns the preference TimeZone of the owner of a stored list.
func (r rows) ownerTZ(stored, firstPerson string) string {
	owner, _ := (&actor{firstPerson: firstPerson}).owner(stored)
	return r.preference(owner, firstPerson, TimeZone)
}

func (v *applyView) IsShared(num uint64) bool   { return v.rows.isShared(num) }
func (v *applyView) OwnerTZ(list string) string { return v.rows.ownerTZ(list, v.meta.First) }

// addOwnersZone sets OwnerTZ of a list that has no time zone.
func (v *View) addOwnersZone(l *todo.List) {
	if l.More.Get().TZ == "" && (l.Num != noList || v.May(l.Name) != todo.NoRight) {
		l.OwnerTZ = v.ownersPreference(l.Name, TimeZone)
	}
}

// FollowsCaller reports whether a list moves along when the view's principal moves to another time zone.
func (v *View) FollowsCaller(list string) bool {
	defer v.guard(debug.SetPanicOnFault(true))
	l := v.list(list)
	return v.takesZoneOf(&v.viewer, v.Stored(list), &l)
}

func (v *View) takesZoneOf(a *actor, stored string, l *todo.List) bool {
	owner, _ := a.owner(stored)
	return owner == a.personID() && (!v.meta.has(rule.StoredZones) || !l.KeepsZone(v.rows.isShared(l.Num)))
}

// ZoneAfter returns the time zone of a list after the view's principal has changed it from the zone sent. It is "" for none.
func (v *View) ZoneAfter(list, sent string) string {
	defer v.guard(debug.SetPanicOnFault(true))
	l, isOwn := v.listWithOwnersZone(list)
	switch {
	case isOwn && v.viewer.follows(rule.ListsKeepZone):
		return l.ZoneAfter(sent)
	case v.FollowsCaller(list):
		return cmp.Or(sent, l.Zone())
	}
	return l.Zone()
}

// SentZone returns the zone that Apply gives a time without one, if the view's principal sends it from the zone sent.
func (v *View) SentZone(list, sent string) string {
	defer v.guard(debug.SetPanicOnFault(true))
	l, isOwn := v.listWithOwnersZone(list)
	if !isOwn || !v.viewer.follows(rule.ListsKeepZone) {
		return ""
	}
	return l.SentZone(sent, v.rows.isShared(l.Num))
}

// listWithOwnersZone returns a list, and whether the view's principal owns it. If so, OwnerTZ is set even if the list has a zone.
func (v *View) listWithOwnersZone(name string) (l todo.List, isOwn bool) {
	l = v.list(name)
	stored := v.Stored(name)
	if owner, _ := v.viewer.owner(stored); owner != v.viewer.personID() {
		return l, false
	}
	l.OwnerTZ = v.rows.ownerTZ(stored, v.meta.First)
	return l, true
}

// ownedNames returns the stored names of a person's lists, without those in the trash.
func (r rows) ownedNames(owner, firstPerson string) (names []string) {
	from := textKey(tabList, (&actor{firstPerson: firstPerson}).storedName(owner, ""))
	to := prefixEnd(from)
	if owner == firstPerson || owner == "" { // plain names sort after those of the trash and of other people
		from = prefixEnd(textKey(tabList, ownedPrefix))
		to = prefixEnd(string(tabList))
	}
	r.Scan(from, to, func(key string, _ []byte) bool {
		names = append(names, strings.Clone(trimTable(key)))
		return true
	})
	return names
}

// storeZone stores a time zone in a list that has none. It takes no rev: that zone applies to the list already.
func (r *Replica) storeZone(l todo.List, zone string) {
	if more := l.More.Get(); more.TZ == "" && zone != "" {
		more.TZ = zone
		l.More = &more
		r.storeList(&l)
	}
}

// storeSharedZonesOf stores a time zone in the shared lists of a person that have none, before the person's preference changes.
func (r *Replica) storeSharedZonesOf(owner, zone string) {
	for _, name := range r.rows().ownedNames(owner, r.meta.First) {
		if l := r.rows().list(name); r.rows().isShared(l.Num) {
			r.storeSharedZone(l, zone)
		}
	}
}

// storeSharedZone stores the zone that the owner has had so far in a shared list that goes by it. If that is UTC, it counts as
// chosen. Otherwise the list would take the owner's new zone with the next write.
func (r *Replica) storeSharedZone(l todo.List, zone string) {
	more := l.More.Get()
	if !r.follows(rule.ListsKeepZone) || !todo.IsUTC(zone) || more.HasZone() {
		r.storeZone(l, zone)
		return
	}
	more.TZ = cmp.Or(more.TZ, zone)
	more.TZChosen = true
	l.More = &more
	r.storeList(&l)
}

// storeSharedZones stores the owner's time zone in shared lists that have none. No alarm moves.
func (r *Replica) storeSharedZones() {
	from := string(tabShare)
	for range maxZonesAtRise {
		keys := r.rows().Keys(from, prefixEnd(string(tabShare)), 1)
		if len(keys) == 0 {
			return
		}
		listNum := firstNum(keys[0])
		if l := r.rows().list(r.rows().nameHistory(listNum).current); l.Num == listNum { // else it is in the trash
			r.storeZone(l, r.rows().ownerTZ(l.Name, r.meta.First))
		}
		from = numKey(tabShare, listNum+1)
	}
}

// authorizeGuestsZone refuses a PatchList of a guest that changes the time zone. Naming the present zone does not choose it.
func (a *actor) authorizeGuestsZone(op *todo.Op) todo.Code {
	f, was := *op.ListFields, a.rows.list(op.List).More.Get()
	if f.Set&todo.ListTZ != 0 && f.TZ != was.TZ || f.Set2&todo.ListTZChosen != 0 && f.TZChosen != was.TZChosen {
		return NotOwnersZone
	}
	f.Set, f.Set2 = f.Set&^todo.ListTZ, f.Set2&^todo.ListTZChosen
	op.ListFields = &f
	return todo.OK
}

// addZones sets the time zones in which the recipient of a message reads its reminders and assignments.
func (v *View) addZones(m *Message) {
	recipient, _ := v.rows.recipient(m.Owner, v.meta.First)
	var reminders []*Reminder
	for i := range m.Reminders {
		reminders = append(reminders, &m.Reminders[i])
	}
	for i := range m.Notices {
		reminders = append(reminders, &m.Notices[i].Due)
	}
	for _, reminder := range reminders {
		if reminder.Time == "" { // a date without a time of day needs no zone
			continue
		}
		storedName, _ := recipient.resolveList(reminder.List)
		storedName = cmp.Or(v.rows.nameHistory(reminder.listNum).current, storedName) // the list may have been renamed
		l := v.rows.list(storedName)
		l.OwnerTZ = v.rows.ownerTZ(storedName, v.meta.First)
		reminder.ListTZ = strings.Clone(l.Zone())
		reminder.ReaderTZ = v.preference(recipient.id, TimeZone)
		// The recipient reads a private list by the clock in which it rings. So does an owner without a preference.
		owner, _ := recipient.owner(storedName)
		ownerWithoutZone := owner == recipient.id && reminder.ReaderTZ == ""
		if v.takesZoneOf(&recipient, storedName, &l) || ownerWithoutZone {
			reminder.ReaderTZ = reminder.ListTZ
		}
	}
}
