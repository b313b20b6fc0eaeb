package ical

import (
	"bytes"
	"cmp"
	"reflect"
	"slices"
	"time"

	"todod/httpapi/internal/intake"
	"todod/server/calendar/due"
	"todod/server/calendar/recur"
)

// EditObject applies a change of a to-do to its calendar object, and returns the to-do that the changed object describes. It
// may differ from after in its dates, its reminders and x. If next is true, before was completed and after has the next date
// and rule of its series. clock is that of the list. The result is nil if the change needs nothing more.
func EditObject(before, after *intake.Todo, next bool, clock due.Clock) *intake.Todo {
	ed := edit{before: before, after: after, clock: cmp.Or(clock, defaultClock())}
	return ed.apply(next)
}

// apply builds the calendar object of the to-do, edits it, and returns the to-do that the result describes. next means
// that the series advances to its next occurrence. The result is nil if the object needs no edit or is invalid.
func (ed *edit) apply(next bool) *intake.Todo {
	before, after := ed.before, ed.after
	if !ed.needed(next) {
		return nil
	}

	// Build the object with the old schedule and status, which the steps below change. The other fields can have their
	// new values at once, because writing the object applies them.
	base := *after
	base.Date, base.Time, base.TZ = before.Date, before.Time, before.TZ
	base.Start, base.Repeat = before.Start, before.Repeat
	base.Done, base.Completed = before.Done, before.Completed
	object := objectOf(&base)
	if object == nil {
		return nil
	}

	// The anchor says whether the rule counts from the start or from the due date. A new rule comes from the API
	// (OwnRule), and does not inherit the anchor.
	ed.todoSet = object.todos
	ed.anchor = seriesOf(&base).Anchor
	if after.Repeat != before.Repeat && !next {
		ed.anchor = recur.OwnRule
	}
	// Unless told otherwise, the VTODOs count their rule from the start.
	if ed.anchor == recur.DueRule {
		ed.todoSet.anchor = ed.anchor
	}

	if after.Done != before.Done {
		ed.applyStatus(next)
	}
	if next {
		ed.advanceSeries()
	} else {
		ed.applyTexts()
		ed.applyDates()
		ed.markPostponement()
	}
	return ed.result(object, next)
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

// needed reports whether the edit may affect the iCalendar data in the to-do's X field. next means that the series
// advances to its next occurrence.
func (ed *edit) needed(next bool) bool {
	before, after := ed.before, ed.after
	lacksDate := after.Date == "" && after.Time+after.Repeat != ""
	lacksTime := after.Time == "" && after.TZ != ""
	if lacksDate || lacksTime { // the list refuses these
		return false
	}
	sameSchedule := sameDates(before, after) && before.Repeat == after.Repeat && slices.Equal(before.Remind, after.Remind)
	// Other fields matter only to overrides, which X stores under otherField.
	if sameSchedule && before.Done == after.Done && !bytes.Contains(after.X, []byte(otherField)) {
		return false
	}
	oldData, newData := icalXOf(before.X), icalXOf(after.X)
	// rest is the JSON of X with the keys of other programs, which must not affect the comparison.
	oldData.rest, newData.rest = "", ""
	if reflect.DeepEqual(newData, icalX{}) { // there is no such data yet, but the edit may have to create it
		// The anchor says whether the rule counts from the start or the due date. X must record it if the next dates
		// suggest another one. X must also record the move of a single occurrence (scopeMatters).
		anchorChanges := next && seriesOf(before).Anchor != seriesOf(after).Anchor
		return anchorChanges || ed.scopeMatters()
	}
	return reflect.DeepEqual(oldData, newData) // otherwise the change brings its own object
}

// applyStatus completes or reopens the VTODO. A series reopens at its current occurrence, even if that was finished or
// excluded, unless next says that it is about to advance.
func (ed *edit) applyStatus(next bool) {
	if ed.after.Done {
		ed.master.setStatus("COMPLETED")
		return
	}
	ed.master.setStatus("NEEDS-ACTION")
	if next || ed.rule() == "" {
		return
	}
	if override, _ := ed.currentOccurrence(); override != nil {
		override.setStatus("NEEDS-ACTION")
	}
	regular := ed.masterSpan()
	// Drop the EXDATE of the current occurrence.
	ed.remapExceptions(regular, func(id moment, override bool) moment {
		if !override && regular.dueDate(id) == regular.due.date() {
			return moment{}
		}
		return id
	})
	// Overrides of other occurrences that are finished become EXDATEs.
	ed.foldFinished()
}

// applyTexts passes changed fields on to the overrides that had the same value as the series.
func (ed *edit) applyTexts() {
	if len(ed.overrides) == 0 {
		return
	}
	old := objectOf(ed.before)
	if old == nil {
		return
	}
	for _, name := range []string{"SUMMARY", "DESCRIPTION", "PRIORITY", "CATEGORIES", "RELATED-TO"} {
		oldLines, newLines := old.todos.master.rawLines(name), ed.master.rawLines(name)
		for _, override := range ed.overrides {
			if !slices.Equal(oldLines, newLines) && slices.Equal(override.rawLines(name), oldLines) {
				override.set(name, newLines...)
			}
		}
	}
}

// advanceSeries advances the series.
func (ed *edit) advanceSeries() {
	to := ed.masterSpan().movedTo(ed.after.Date).normalized()
	if start := seriesOf(ed.before).Regular; start.Start != "" && to.dates().Start == "" { // the start was not written
		to.start = to.start.addDays(daysBetween(start.Date, start.Start))
	}
	ed.advance(ed.fitRule(to), ed.clock.Zone)
}

// fitRule sets the RRULE for new dates of the master, and returns the dates to write with it. Clients apply a rule to
// DTSTART, so the start becomes the due time if no rule gives the right starts.
func (ed *edit) fitRule(to span) span {
	// Build the to-do as it will be. Its anchor says whether the rule counts from the start or from the due date.
	dates := to.dates()
	moved := *ed.after
	moved.Date, moved.Time, moved.TZ, moved.Start = dates.Date, dates.Time, dates.TZ, dates.Start
	moved.X, _ = intake.Marshal(map[string]any{SeriesField: recur.Series{Anchor: ed.anchor}})
	// A client's rule for the starts may now fit only the due date. Treat it like a rule from the API (OwnRule), which
	// ruleOfStart rewrites to give the starts.
	if ed.anchor == recur.StartRule && seriesOf(&moved).Anchor == recur.DueRule && moved.RepeatFrom == "" {
		ed.anchor = recur.OwnRule
		return ed.fitRule(to)
	}
	rule, withStart := ruleOfStart(&moved)
	ed.setRule(rule)
	if !withStart {
		to.start = to.due
	}
	return to
}

// applyDates applies a change of the dates or the rule, to the current occurrence or to the whole series, as ed.scope
// says. Without a scope, an occurrence that was moved before is moved again.
func (ed *edit) applyDates() {
	before, after := ed.before, ed.after
	if sameDates(before, after) && before.Repeat == after.Repeat && !ed.scopeMatters() {
		return
	}

	// The master VTODO has the regular dates. A moved occurrence has its own dates in an override, a second VTODO.
	from := ed.masterSpan()
	hadRule := ed.rule() != ""
	override, current := ed.currentOccurrence()
	to := ed.editedSpan(current)
	movesOccurrence := ed.scope == Occurrence && hadRule
	movesAgain := ed.scope == "" && current.dates() != from.dates() && before.Repeat == after.Repeat
	if movesOccurrence || movesAgain {
		if override == nil {
			override = ed.addOverride()
		}
		ed.setSpan(override, to)
		return
	}

	// From here on, the whole series changes.
	postponed := override != nil && ed.onlyPostpones(override)
	losesDate := before.Date != "" && after.Date == ""
	endsSeries := after.Repeat == "" && (before.Repeat != "" || losesDate)
	needsNewRule := after.Repeat != "" && (before.Time != after.Time || before.Repeat == "") // a rule may have the time
	// set without lines removes a property. If the to-do still repeats, fitRule writes a new RRULE.
	if endsSeries || needsNewRule {
		ed.master.set("RRULE")
		ed.master.set("RECURRENCE-ID")
	}

	if after.Repeat != "" {
		// An RRULE needs a DTSTART.
		to.start = cmp.Or(to.start, to.due)
		to = ed.fitRule(to)
	}

	ed.moveAlarms(from, current, to)
	ed.setSpan(ed.master, to)
	// The EXDATEs and overrides name the old dates. They are dropped with the series, or else follow it.
	switch {
	case endsSeries:
		ed.master.set("RDATE")
		ed.remapExceptions(from, func(moment, bool) moment { return moment{} })
	case after.Repeat != "":
		if postponed { // the series now has these dates
			ed.overrides = slices.DeleteFunc(ed.overrides, func(c *component) bool { return c == override })
		}
		ed.remapExceptions(from, ed.mapByRule(from, to, hadRule))
		if override, _ := ed.currentOccurrence(); override != nil {
			ed.setSpan(override, to)
		}
	default: // there is no rule that todod follows
		ed.remapExceptions(from, ed.mapByDistance(from, to))
	}
}

// editedSpan returns the dates of the current occurrence after the edit, given those before. A start keeps its time of
// day, for which a to-do has no field.
func (ed *edit) editedSpan(old span) span {
	before, after := ed.before, ed.after
	to := old
	// Compare to the minute, so that an unedited due time keeps the seconds that a client gave it.
	if newDue := momentAt(after.Date, after.Time, after.TZ); newDue != momentAt(old.due.date(), old.due.clock(), old.due.tz) {
		to.due = newDue
	}

	startDay := after.Start
	// Without a start date, DTSTART stays on the due day if it was there already, or if the RRULE needs it.
	if startDay == "" && old.start.isSet && (before.Start == "" || ed.master.get("RRULE") != nil) {
		startDay = after.Date
	}
	startRemoved := after.Start == "" && before.Start != ""
	switch start := old.start.in(old.due.tz); {
	case startDay == "":
		to.start = moment{}
	// A start that equalled the due time follows it. So does the DTSTART that remains of a removed start date.
	case startDay == after.Date && (start == old.due || startRemoved):
		to.start = to.due
	case !start.isSet:
		to.start = momentAt(startDay, "", "")
	case old.due.tz == to.due.tz:
		to.start = old.start.addDays(daysBetween(start.date(), startDay))
	default: // the due time has a new zone, which the start may have to follow
		to.start = start.addDays(daysBetween(start.date(), startDay))
		// The start keeps its own zone only if the to-do had no due time, and the start stays on startDay in the new
		// zone.
		if to.start.hasTime && to.due.isSet && (old.due.hasTime || to.start.in(to.due.tz).date() != startDay) {
			to.start.tz = to.due.tz
		}
	}
	return to.normalized()
}

// moveAlarms updates the triggers for the new dates to. An absolute alarm at the due time follows the due time. An alarm
// whose start was removed counts from the due time. from and current are the old dates of the master and the occurrence.
func (ed *edit) moveAlarms(from, current, to span) {
	// An instant that this edit has set as a reminder is meant literally, even if it equals the old due time.
	isNewInstant := func(instant string) bool {
		return slices.Contains(ed.after.Remind, instant) && !slices.Contains(ed.before.Remind, instant)
	}
	reader := alarmReader{zoneNames: ed.zoneNames, regular: from, current: current, clock: ed.clock, isFixed: isNewInstant}
	startRemoved := ed.before.Start != "" && ed.after.Start == ""
	for _, alarm := range ed.master.alarms() {
		trigger := triggerOf(alarm)
		remind := reader.reminder(trigger)
		absoluteAtDue := remind == atDue && ed.moment(trigger).isSet
		switch {
		case remind == "": // the alarm is no reminder
		case absoluteAtDue && to.due.tz != "":
			alarm.set("TRIGGER", triggerAt(to.due.instant(time.UTC)))
		// A due time without a zone is no instant, so the trigger becomes relative to it.
		case absoluteAtDue && to.due.isSet, fromStart(trigger) && startRemoved:
			alarm.set("TRIGGER", plainTrigger(remind))
		}
	}
}

// mapByRule returns a function that maps an EXDATE or a RECURRENCE-ID to the edited series, or to the zero moment to
// drop it. A date that the rule still gives stays. Other dates move along, if the series moved by less than a week.
// from and to are the master's old and new dates. followed is false if todod could not follow the old rule.
func (ed *edit) mapByRule(from, to span, followed bool) func(moment, bool) moment {
	occurs := ed.occurrenceTest()
	rdates := ed.dueDates("RDATE")
	startMoved := daysBetween(from.start.date(), to.start.date())
	dueMoved := daysBetween(from.due.date(), to.due.date())

	return func(id moment, isOverride bool) moment {
		oldDate := from.dueDate(id)
		// An extra date from an RDATE does not depend on the rule.
		if rdates[to.dueDate(id)] {
			return id
		}
		// Past exceptions are dropped, and so is an EXDATE that would hide the occurrence that was just edited.
		excludesCurrent := !isOverride && oldDate == from.due.date()
		if !followed || oldDate < from.due.date() || excludesCurrent {
			return moment{}
		}
		// The override of the current occurrence stays with that occurrence.
		if oldDate == from.due.date() {
			return to.start
		}

		// The occurrence can keep its start day or its due day. The first candidate that the rule gives wins.
		oldStartDay := momentAt(from.movedTo(oldDate).start.date(), "", "")
		candidates := []string{to.dueDate(oldStartDay), oldDate}
		// Prefer the due day if it has not moved and the rule counts from it.
		if dueMoved == 0 && ed.anchor != recur.StartRule {
			slices.Reverse(candidates)
		}
		if -7 < startMoved && startMoved < 7 {
			candidates = append(candidates, intake.Moved(oldDate, from.due.date(), to.due.date()))
		}
		i := slices.IndexFunc(candidates, occurs)
		date := candidates[max(i, 0)]
		// An override needs an occurrence to change. An exclusion only has to lie ahead.
		keepsOverride := isOverride && i >= 0
		keepsExclusion := !isOverride && date > to.due.date()
		if keepsOverride || keepsExclusion {
			return to.movedTo(date).start
		}
		return moment{}
	}
}

// mapByDistance returns a function that shifts an EXDATE or a RECURRENCE-ID as far as the start of the series has moved.
// It serves series whose rule todod cannot follow. Occurrences that come from RDATEs stay.
func (ed *edit) mapByDistance(from, to span) func(moment, bool) moment {
	oldStart := cmp.Or(from.start, from.due)
	newStart := cmp.Or(to.start, to.due)
	hasRule := ed.master.get("RRULE") != nil
	rdates := map[moment]bool{}
	for _, p := range ed.values("RDATE") {
		rdates[ed.moment(p).in(oldStart.tz)] = true
	}
	return func(id moment, _ bool) moment {
		at := id.in(oldStart.tz)
		// Without an RRULE, only the first occurrence depends on the start.
		followsStart := hasRule || at == oldStart
		if !oldStart.isSet || !id.isSet || rdates[at] || !followsStart {
			return id
		}
		at.wall = newStart.wall.Add(at.wall.Sub(oldStart.wall))
		at.hasTime, at.tz = newStart.hasTime, newStart.tz
		// An all-day series names its occurrences by plain dates.
		if !at.hasTime {
			return momentAt(at.date(), "", "")
		}
		return at
	}
}

// result returns ed.after with the dates, the reminders and the X field of the edited object o, or nil if the list would
// refuse it. next means that the series has advanced to its next occurrence.
func (ed *edit) result(o *Object, next bool) *intake.Todo {
	after := ed.after
	if len(after.Remind) == 0 && len(ed.before.Remind) > 0 { // also remove the alarms beyond the limit of reminders
		ed.master.parts = slices.DeleteFunc(ed.master.parts, func(c *component) bool { return triggerOf(c) != nil })
	}

	o.Clock = ed.clock
	// Read the fields back from the edited object, so that the two agree.
	parsed := o.read(after)
	if parsed.todo.Date == "" && len(parsed.todo.Remind) < len(after.Remind) {
		return nil // the list refuses a reminder that needs a date
	}

	result := *after
	result.Date, result.Time, result.TZ = parsed.todo.Date, parsed.todo.Time, parsed.todo.TZ
	result.Remind = parsed.todo.Remind
	result.Keep = parsed.todo.Keep
	oldSeries := seriesOf(ed.before)
	leavesMoved := next && oldSeries.Moved != nil // the series leaves an occurrence that may have been moved
	if parsed.todo.Start != "" || leavesMoved {
		result.Start = parsed.todo.Start
	}
	// The object has no start if no RRULE can give the starts. Keep the regular distance to the due date then.
	if leavesMoved && result.Start == "" && hidesStart(ed.before) {
		result.Start = intake.Moved(oldSeries.Regular.Start, oldSeries.Regular.Date, result.Date)
	}

	parsed.todo = &result
	parsed.series.Anchor = ed.anchor
	parsed.keepRegularStart(ed.before)

	// X keeps a CalDAV client's own lines where todod would write others. The stored ones stay for the texts, and for
	// COMPLETED unless the status has changed.
	clientLines := o.clientGroups(parsed, after)
	for _, group := range []string{"UID", "SUMMARY", "DESCRIPTION", "CATEGORIES", "COMPLETED"} {
		delete(clientLines, group)
		if group != "COMPLETED" || after.Done == ed.before.Done {
			if kept := parsed.storedX.As[group]; kept != nil {
				clientLines[group] = kept
			}
		}
	}
	o.store(&result, clientLines, after)
	return &result
}
