package ical

import (
	"bytes"
	"cmp"
	"reflect"
	"slices"
	"time"

	"todod/fsm/todo/due"
	"todod/fsm/todo/recur"
	"todod/httpapi/internal/intake"
)

// EditObject applies a change of a to-do to its calendar object, and returns the to-do that the changed object describes. It
// may differ from after in its dates, its reminders and x. If next is true, before was completed and after has the next date
// and rule of its series. clock is that of the list. The result is nil if the change needs nothing more.
func EditObject(before, after *intake.Todo, next bool, clock due.Clock) *intake.Todo {
	ed := edit{before: before, after: after, clock: cmp.Or(clock, defaultClock())}
	return ed.apply(next)
}

func (ed *edit) apply(next bool) *intake.Todo {
	before, after := ed.before, ed.after
	if !ed.needed(next) {
		return nil
	}

	was := *after // only the dates and the status are those of before, because WriteObject follows the other fields
	was.Date, was.Time, was.TZ, was.Start, was.Repeat = before.Date, before.Time, before.TZ, before.Start, before.Repeat
	was.Done, was.Completed = before.Done, before.Completed
	o := objectOf(&was)
	if o == nil {
		return nil
	}

	ed.todoSet, ed.anchor = o.todos, seriesOf(&was).Anchor
	if after.Repeat != before.Repeat && !next {
		ed.anchor = recur.OwnRule
	}
	if ed.anchor == recur.DueRule {
		ed.todoSet.anchor = ed.anchor
	}

	if after.Done != before.Done {
		ed.status(next)
	}
	if next {
		ed.next()
	} else {
		ed.texts()
		ed.dates()
		ed.mark()
	}
	return ed.result(o, next)
}

// edit is a change of a to-do that is being applied to its VTODOs.
type edit struct {
	*todoSet
	before, after *intake.Todo
	anchor        recur.Anchor // of the repeat of after
	scope         Scope
	marks         bool // a postponement gets postponedMark
	clock         due.Clock
}

func sameDates(a, b *intake.Todo) bool {
	return a.Date == b.Date && a.Time == b.Time && a.TZ == b.TZ && a.Start == b.Start
}

// needed reports whether x may have to follow the change.
func (ed *edit) needed(next bool) bool {
	a, b := ed.before, ed.after
	if b.Date == "" && b.Time+b.Repeat != "" || b.Time == "" && b.TZ != "" { // the list refuses these
		return false
	}
	if sameDates(a, b) && a.Repeat == b.Repeat && a.Done == b.Done && slices.Equal(a.Remind, b.Remind) &&
		!bytes.Contains(b.X, []byte(otherField)) {
		return false
	}
	was, is := icalXOf(a.X), icalXOf(b.X)
	was.rest, is.rest = "", ""
	if reflect.DeepEqual(is, icalX{}) {
		return next && seriesOf(a).Anchor != seriesOf(b).Anchor || ed.scopeMatters()
	}
	return reflect.DeepEqual(was, is) // otherwise the change brings its own object
}

// status completes the to-do, or opens it at its current occurrence, even if that was finished or excluded.
func (ed *edit) status(next bool) {
	if ed.after.Done {
		ed.master.setStatus("COMPLETED")
		return
	}
	ed.master.setStatus("NEEDS-ACTION")
	if next || ed.rule() == "" {
		return
	}
	if override, _ := ed.current(); override != nil {
		override.setStatus("NEEDS-ACTION")
	}
	at := ed.regular()
	ed.retarget(at, func(id moment, override bool) moment {
		if !override && at.dueDate(id) == at.due.date() {
			return moment{}
		}
		return id
	})
	ed.fold()
}

// texts passes changed fields on to the overrides that had the same value as the series.
func (ed *edit) texts() {
	if len(ed.overrides) == 0 {
		return
	}
	old := objectOf(ed.before)
	if old == nil {
		return
	}
	for _, name := range []string{"SUMMARY", "DESCRIPTION", "PRIORITY", "CATEGORIES", "RELATED-TO"} {
		was, is := old.todos.master.all(name), ed.master.all(name)
		for _, c := range ed.overrides {
			if !slices.Equal(was, is) && slices.Equal(c.all(name), was) {
				c.set(name, is...)
			}
		}
	}
}

// next advances the series.
func (ed *edit) next() {
	to := ed.regular().on(ed.after.Date).valid()
	if start := seriesOf(ed.before).Regular; start.Start != "" && to.dates().Start == "" { // the start was not written
		to.start = to.start.addDays(daysBetween(start.Date, start.Start))
	}
	ed.advance(ed.fitRule(to), ed.clock.Zone)
}

// fitRule sets the RRULE for new dates of the master, and returns the dates that go with it.
func (ed *edit) fitRule(to span) span {
	d := to.dates()
	e := *ed.after
	e.Date, e.Time, e.TZ, e.Start = d.Date, d.Time, d.TZ, d.Start
	e.X, _ = intake.Marshal(map[string]any{SeriesField: recur.Series{Anchor: ed.anchor}})
	if ed.anchor == recur.StartRule && seriesOf(&e).Anchor == recur.DueRule && e.RepeatFrom == "" { // it no longer fits the start
		ed.anchor = recur.OwnRule
		return ed.fitRule(to)
	}
	rule, withStart := ruleOfStart(&e)
	ed.setRule(rule)
	if !withStart {
		to.start = to.due
	}
	return to
}

// dates applies a change of the dates or the rule. If the current occurrence was moved, new dates move it again, unless the
// scope is the series.
func (ed *edit) dates() {
	a, b := ed.before, ed.after
	if sameDates(a, b) && a.Repeat == b.Repeat && !ed.scopeMatters() {
		return
	}

	from, followed := ed.regular(), ed.rule() != ""
	override, current := ed.current()
	to := ed.edited(current)
	if ed.scope == Occurrence && followed || ed.scope == "" && current.dates() != from.dates() && a.Repeat == b.Repeat {
		if override == nil {
			override = ed.addOverride()
		}
		ed.setSpan(override, to)
		return
	}

	postponed := override != nil && ed.onlyPostpones(override)
	ends := b.Repeat == "" && (a.Repeat != "" || a.Date != "" && b.Date == "")
	if ends || b.Repeat != "" && (a.Time != b.Time || a.Repeat == "") { // a rule may have the time of day
		ed.master.set("RRULE")
		ed.master.set("RECURRENCE-ID")
	}

	if b.Repeat != "" {
		to.start = cmp.Or(to.start, to.due)
		to = ed.fitRule(to)
	}

	ed.moveAlarms(from, current, to)
	ed.setSpan(ed.master, to)
	switch {
	case ends:
		ed.master.set("RDATE")
		ed.retarget(from, func(moment, bool) moment { return moment{} })
	case b.Repeat != "":
		if postponed { // the series now has these dates
			ed.overrides = slices.DeleteFunc(ed.overrides, func(c *component) bool { return c == override })
		}
		ed.retarget(from, ed.byRule(from, to, followed))
		if override, _ := ed.current(); override != nil {
			ed.setSpan(override, to)
		}
	default:
		ed.retarget(from, ed.byDistance(from, to))
	}
}

// edited returns the dates of the current occurrence after the change. A start keeps its time of day.
func (ed *edit) edited(old span) span {
	a, b := ed.before, ed.after
	to := old
	if at := momentAt(b.Date, b.Time, b.TZ); at != momentAt(old.due.date(), old.due.clock(), old.due.tz) {
		to.due = at
	}

	day := b.Start
	if day == "" && old.start.set && (a.Start == "" || ed.master.get("RRULE") != nil) {
		day = b.Date
	}
	switch start := old.start.in(old.due.tz); {
	case day == "":
		to.start = moment{}
	case day == b.Date && (start == old.due || b.Start == "" && a.Start != ""):
		to.start = to.due
	case !start.set:
		to.start = momentAt(day, "", "")
	case old.due.tz == to.due.tz:
		to.start = old.start.addDays(daysBetween(start.date(), day))
	default:
		to.start = start.addDays(daysBetween(start.date(), day))
		if to.start.timed && to.due.set && (old.due.timed || to.start.in(to.due.tz).date() != day) {
			to.start.tz = to.due.tz
		}
	}
	return to.valid()
}

// moveAlarms lets alarms at the due time follow it. Alarms that lose the start to which they refer keep their time.
func (ed *edit) moveAlarms(from, current, to span) {
	r := alarmReader{ed.zoneNames, from, current, ed.clock, func(instant string) bool {
		return slices.Contains(ed.after.Remind, instant) && !slices.Contains(ed.before.Remind, instant)
	}}
	for _, alarm := range ed.master.alarms() {
		trigger := triggerOf(alarm)
		switch remind := r.reminder(trigger); {
		case remind == "":
		case remind == atDue && ed.moment(trigger).set && to.due.tz != "":
			alarm.set("TRIGGER", triggerAt(to.due.instant(time.UTC)))
		case remind == atDue && ed.moment(trigger).set && to.due.set, fromStart(trigger) && ed.before.Start != "" && ed.after.Start == "":
			alarm.set("TRIGGER", plainTrigger(remind))
		}
	}
}

// byRule finds the occurrences of the changed series. A date that the rule still gives stays. Other dates move along, if the
// series moved by less than a week. followed is false if the series had a rule that todod cannot follow.
func (ed *edit) byRule(from, to span, followed bool) func(moment, bool) moment {
	occurs, extra := ed.occurrences(), ed.dueDates("RDATE")
	startMoved, dueMoved := daysBetween(from.start.date(), to.start.date()), daysBetween(from.due.date(), to.due.date())

	return func(id moment, override bool) moment {
		was := from.dueDate(id)
		if extra[to.dueDate(id)] {
			return id
		}
		if !followed || was < from.due.date() || was == from.due.date() && !override {
			return moment{}
		}
		if was == from.due.date() {
			return to.start
		}

		dates := []string{to.dueDate(momentAt(from.on(was).start.date(), "", "")), was}
		if dueMoved == 0 && ed.anchor != recur.StartRule {
			slices.Reverse(dates)
		}
		if -7 < startMoved && startMoved < 7 {
			dates = append(dates, intake.Moved(was, from.due.date(), to.due.date()))
		}
		i := slices.IndexFunc(dates, occurs)
		if date := dates[max(i, 0)]; override && i >= 0 || !override && date > to.due.date() {
			return to.on(date).start
		}
		return moment{}
	}
}

// byDistance moves the occurrences of a series that todod cannot follow as far as its start moved. Those of RDATEs stay.
func (ed *edit) byDistance(from, to span) func(moment, bool) moment {
	old, now, hasRule := cmp.Or(from.start, from.due), cmp.Or(to.start, to.due), ed.master.get("RRULE") != nil
	extra := map[moment]bool{}
	for _, p := range ed.values("RDATE") {
		extra[ed.moment(p).in(old.tz)] = true
	}
	return func(id moment, _ bool) moment {
		at := id.in(old.tz)
		if !old.set || !id.set || extra[at] || !hasRule && at != old {
			return id
		}
		at.wall, at.timed, at.tz = now.wall.Add(at.wall.Sub(old.wall)), now.timed, now.tz
		if !at.timed {
			return momentAt(at.date(), "", "")
		}
		return at
	}
}

// result reads the changed object.
func (ed *edit) result(o *Object, next bool) *intake.Todo {
	b := ed.after
	if len(b.Remind) == 0 && len(ed.before.Remind) > 0 { // also remove the alarms beyond the limit of reminders
		ed.master.parts = slices.DeleteFunc(ed.master.parts, func(c *component) bool { return triggerOf(c) != nil })
	}

	o.Clock = ed.clock
	v := o.read(b)
	if v.e.Date == "" && len(v.e.Remind) < len(b.Remind) {
		return nil // the list refuses a reminder that needs a date
	}

	e := *b
	e.Date, e.Time, e.TZ, e.Remind, e.Keep = v.e.Date, v.e.Time, v.e.TZ, v.e.Remind, v.e.Keep
	was := seriesOf(ed.before)
	leavesMoved := next && was.Moved != nil
	if v.e.Start != "" || leavesMoved {
		e.Start = v.e.Start
	}
	if leavesMoved && e.Start == "" && hidesStart(ed.before) {
		e.Start = intake.Moved(was.Regular.Start, was.Regular.Date, e.Date)
	}

	v.e, v.series.Anchor = &e, ed.anchor
	v.keepRegularStart(ed.before)

	as := o.clientGroups(v, b)
	for _, group := range []string{"UID", "SUMMARY", "DESCRIPTION", "CATEGORIES", "COMPLETED"} {
		delete(as, group)
		if group != "COMPLETED" || b.Done == ed.before.Done {
			if kept := v.was.As[group]; kept != nil {
				as[group] = kept
			}
		}
	}
	o.store(&e, as, b)
	return &e
}
