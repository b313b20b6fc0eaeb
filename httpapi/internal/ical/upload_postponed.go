package ical

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"todod/fsm/todo"
	"todod/httpapi/internal/intake"
	"todod/server/calendar/recur"
)

// occurrence is a repeating to-do at one of its dates, as it is stored and as clients get it.
type occurrence struct {
	entry         *intake.Todo
	stored, shown *todoSet
	zones         map[string][]string
}

// occurrence returns the current occurrence of e, both as it is stored and as clients get it. It returns nil unless e
// is a series that todod can follow. e may be nil.
func (v ClientView) occurrence(e *intake.Todo) *occurrence {
	if e == nil || e.Repeat == "" {
		return nil
	}
	// open returns nil if the view has nothing to change, so the stored object serves as it is.
	o := v.open(e)
	if o == nil {
		o = objectOf(e)
	}
	if o == nil || o.todos.rule() == "" {
		return nil
	}
	p := &occurrence{entry: e, stored: o.todos, shown: o.todos, zones: o.zones}
	// A postponement is stored as a series with an override, but shown as one VTODO with the postponed dates.
	if o.todos.postponed() {
		p.shown = v.shown(e).todos
	}
	return p
}

// postponements yields the postponed states of the present occurrence, or else of the occurrence before it, newest first.
// A client that was offline may have any of them.
func (u *upload) postponements(yield func(*occurrence) bool) {
	var newest *occurrence
	if u.present.stored.postponed() {
		newest = u.present
	}
	if newest != nil && !yield(newest) {
		return
	}
	if u.Conditional && HasOverrides(string(u.Old.X)) { // the ETag shows that the client has the present state
		return
	}

	// Walk back through the earlier dates of the to-do, for as long as they postpone one and the same occurrence.
	date := u.Old.Date
	for change := range u.Changes {
		if change.Before.Date == date {
			continue
		}
		date = change.Before.Date
		past := u.view.occurrence(change.Before)
		if past == nil || !past.stored.postponed() {
			return
		}
		newest = cmp.Or(newest, past)
		// A postponement leaves the dates of the master VTODO alone, so these dates identify the occurrence.
		sameOccurrence := past.stored.masterSpan() == newest.stored.masterSpan()
		if !sameOccurrence || !sameRule(past.stored, newest.stored, compareCount) || !yield(past) {
			return
		}
	}
}

// restorePostponement reports whether the object has the dates of a postponement, or dates that ticks lead to from there.
// It then has the regular series again.
func (u *upload) restorePostponement() bool {
	for p := range u.postponements {
		if !u.present.stored.postponed() {
			if p.restoreLate(u) {
				return true
			}
		} else if p.restore(u) {
			return true
		}
	}
	return false
}

// sameMoment reports whether a client has returned a time. Clients convert times to the zone of the device, and give floating
// times that zone.
func sameMoment(shown, got moment) bool {
	return shown.hasTime == got.hasTime && shown.in(got.tz).wall.Truncate(time.Minute).Equal(got.wall.Truncate(time.Minute))
}

// The modes of sameRule. Clients count COUNT down with each tick.
const ignoreCount, compareCount = true, false

// sameRule reports whether two series have the same rule. anyCount is ignoreCount or compareCount.
func sameRule(shown, uploaded *todoSet, anyCount bool) bool {
	parts := func(s *todoSet) []string {
		rule := s.rule()
		if anyCount {
			rule = countOfRule.ReplaceAllString(rule, "COUNT")
		}
		return slices.Sorted(strings.SplitSeq(rule, ";"))
	}
	return slices.Equal(parts(shown), parts(uploaded))
}

func (p *occurrence) returnedBy(got *todoSet) bool {
	return sameRule(p.shown, got, compareCount) && sameMoment(p.shown.masterSpan().due, got.masterSpan().due)
}

// keepsClock reports whether a client has moved a time by whole days. from floats or is in the zone of to. A time that the clocks
// skip becomes a later one.
func keepsClock(from, to moment) bool {
	from.tz = to.tz
	return from.hasTime == to.hasTime &&
		from.addDays(daysBetween(from.date(), to.date())).instant(time.UTC).Sub(to.instant(time.UTC)).Abs() < time.Minute
}

// tickedBy reports whether a client has advanced the series from the dates that it got to the next ones, as Tasks.org does for a tick.
func (p *occurrence) tickedBy(got *todoSet, now time.Time) bool {
	return p.followedBy(got, now) && !p.movesOnlyDue(got)
}

// followedBy reports whether an uploaded series has the next due date after the postponed occurrence p. Clients compute
// that date in different ways, so it tries each of them.
func (p *occurrence) followedBy(uploaded *todoSet, now time.Time) bool {
	if len(uploaded.overrides) > 0 || uploaded.master.done() || !sameRule(p.shown, uploaded, ignoreCount) {
		return false
	}
	to, shown := uploaded.masterSpan().due, p.shown.masterSpan()
	from := shown.due.in(to.tz)
	if !keepsClock(from, to) {
		return false
	}
	rule := p.shown.rule()
	// This is the way of Tasks.org.
	if p.leadsTo(to) {
		return true
	}
	startLead := daysBetween(shown.start.in(shown.due.tz).date(), shown.due.date())
	for _, leadDays := range []int{0, startLead} { // the rule counts from the due date, or from the start
		e := todo.Entry{Date: from.addDays(-leadDays).date(), More: &todo.More{Repeat: rule}}
		// The next date follows the due date, or the time of the upload.
		for _, completedAt := range []time.Time{from.wall, now} {
			if next, _, ok, _ := recur.Next(&e, completedAt.AddDate(0, 0, -leadDays)); ok && next == to.addDays(-leadDays).date() {
				return true
			}
		}
	}
	return false
}

// maxOfflineTicks limits the ticks that one upload can stand for.
const maxOfflineTicks = 31

// countTicks returns how many ticks (completions) in Tasks.org lead from p to the uploaded due date, or 0 if ticks do not
// explain the upload.
// Each tick moves the start and the due date to the rule's next date, and an offline client uploads only the result.
func (p *occurrence) countTicks(uploaded *todoSet) int {
	to := uploaded.masterSpan().due
	rule := p.shown.rule()
	from := p.shown.masterSpan().due.in(to.tz)
	countUnchanged := countOfRule.MatchString(rule) && sameRule(p.shown, uploaded, compareCount) // ticks count down
	if countUnchanged || len(uploaded.overrides) > 0 || uploaded.master.cancelled() {
		return 0
	}
	// A new rule, a new time of day or a move of DUE alone is an edit by the user.
	if !sameRule(p.shown, uploaded, ignoreCount) || !keepsClock(from, to) || p.movesOnlyDue(uploaded) {
		return 0
	}

	day := momentAt(from.date(), "", "")
	for n := 1; n <= maxOfflineTicks && day.isSet && day.date() < to.date(); n++ {
		day = momentAt(tasksOrgNext(rule, day), "", "")
		if day.date() == to.date() {
			return n
		}
	}
	return 0
}

// catchUp handles a client that has ticked (completed) the postponed occurrence p and maybe later ones. It gives o the
// regular series, advanced once for each tick, counting from today or the postponed day, whichever is earlier. If the
// client's date is a regular one and the rule has no COUNT, that date stays, because the user may have chosen it.
func (p *occurrence) catchUp(o *Object, ticks int, now time.Time) {
	uploaded, regular := o.todos, p.stored.masterSpan()
	after := min(now.UTC().Format(time.DateOnly), p.shown.masterSpan().due.date())
	day := uploaded.masterSpan().due.in(regular.due.tz)
	if !countOfRule.MatchString(uploaded.rule()) && p.stored.occurrenceTest()(day.date()) {
		// One step from the day before leads exactly to the client's date.
		after = day.addDays(-1).date()
		ticks = 1
	}
	p.unflatten(o, afterTick)
	// The postponement is over, so its override goes.
	uploaded.overrides = nil
	for next, rule := range seriesOf(p.entry).After(after) {
		// COUNT falls with each step. The rest of the RRULE keeps its spelling.
		newCount := countOfRule.FindString(rule.String())
		uploaded.master.set("RRULE", countOfRule.ReplaceAllString(uploaded.master.get("RRULE").raw, newCount))
		uploaded.advance(regular.movedTo(next.Date), time.UTC)
		ticks--
		if ticks == 0 {
			return
		}
	}
	uploaded.master.setStatus("COMPLETED") // the series has ended
}

// restore gives an upload the regular series back, if the client has returned the dates of the postponement p, or has
// ticked (completed) it. It returns false for other dates or another rule, which start a new series.
// Clients see a postponed series as one VTODO with the postponed dates. unflatten brings back the stored form.
func (p *occurrence) restore(u *upload) bool {
	o, uploaded, now := u.object, u.uploaded, u.Now
	switch {
	case p.returnedBy(uploaded):
		p.unflatten(o, withoutTick)
		u.notePostponedCompletion()
	// A move of DUE alone is never a tick. It is judged by the present dates, because p may be an earlier postponement.
	case u.present.movesOnlyDue(uploaded):
		return false
	case p.tickedBy(uploaded, now):
		p.unflatten(o, afterTick)
		u.noteTickByDate()
	case p.countTicks(uploaded) > 0 && p.entry.RepeatFrom == "": // several ticks, made offline
		p.catchUp(o, p.countTicks(uploaded), now)
	default:
		return false
	}
	return true
}

// restoreLate gives an upload the regular series back, if it is based on a postponement p that the series has passed.
// That happens if the client takes its tick (completion) back, or somebody else was faster. It returns false if the
// uploaded dates are regular ones, or have nothing to do with the postponement.
func (p *occurrence) restoreLate(u *upload) bool {
	o, uploaded, now := u.object, u.uploaded, u.Now
	current := u.present.stored
	hasPassed := len(current.overrides) == 0 && current.masterSpan().due.date() > p.stored.masterSpan().due.date()
	if !hasPassed || !sameRule(p.stored, current, ignoreCount) {
		return false
	}

	uploadedSpan, regular := uploaded.masterSpan(), current.masterSpan()
	day := uploadedSpan.due.in(regular.due.tz).date()
	isRegularDate := current.occurrenceTest()(day) && keepsClock(regular.due.in(uploadedSpan.due.tz), uploadedSpan.due)
	switch {
	// The client knows the current occurrence: the upload has its date, or ticks it.
	case sameMoment(regular.due, uploadedSpan.due), u.ticksByDate(u.present) && !p.returnedBy(uploaded):
		return false
	// The next regular date ticks the current occurrence too.
	case isRegularDate && !uploaded.master.done() && !countOfRule.MatchString(uploaded.rule()) && day == current.nextDate():
		return false
	case p.returnedBy(uploaded): // the client still has the postponed dates
		p.unflatten(o, withoutTick)
	// A date of the rule leaves the series on its regular days, so nothing needs to be restored.
	case isRegularDate:
		return false
	// A tick by date cannot be told from a move to that date, so it postpones the present occurrence.
	case p.tickedBy(uploaded, now), p.countTicks(uploaded) > 0 && !uploaded.master.done():
		p.copySeries(o, current)
		uploaded.master.set("EXDATE", current.master.rawLines("EXDATE")...)
		// An alarm at the due time is stored with the regular due time of the series.
		for _, alarm := range uploaded.master.alarms() {
			if m := uploaded.moment(triggerOf(alarm)); m.isSet && uploadedSpan.due.tz != "" && sameMoment(m, uploadedSpan.due) {
				alarm.set("TRIGGER", triggerAt(regular.due.instant(time.UTC)))
			}
		}
		uploaded.postpone(uploadedSpan)
	default:
		return false
	}
	return true
}

// nextDate returns the due date that the rule gives after the master's own, or "".
func (s *todoSet) nextDate() string {
	for next := range s.series().After("") {
		return next.Date
	}
	return ""
}

// copySeries gives the client's master the dates and the rule of a stored series.
func (p *occurrence) copySeries(o *Object, from *todoSet) {
	maps.Copy(o.todos.zoneNames, p.stored.zoneNames)
	maps.Copy(o.zones, p.zones)
	for _, name := range []string{"DTSTART", "DUE", "DURATION", "RRULE"} {
		o.todos.master.set(name, from.master.rawLines(name)...)
	}
}

func (s *todoSet) postpone(to span) {
	override := s.addOverride()
	if override.done() { // foldFinished would remove it, and the last occurrence would lose its dates
		override.setStatus("NEEDS-ACTION")
	}
	override.set(postponedMark, postponedMark+":TRUE")
	s.setSpan(override, to)
}

// The modes of unflatten.
const afterTick, withoutTick = true, false

// unflatten turns a client's single VTODO back into the regular series with an override for the postponement p.
// ticked means that the client has completed it, and so has moved the dates and alarms to the next occurrence.
func (p *occurrence) unflatten(o *Object, ticked bool) {
	uploaded := o.todos
	uploadedSpan, shown := uploaded.masterSpan(), p.shown.masterSpan()
	_, postponed := p.stored.currentOccurrence()
	// tickShift is how far the tick has moved the due time. The alarms must move back as far.
	var tickShift time.Duration
	if ticked {
		tickShift = uploadedSpan.due.instant(time.UTC).Sub(shown.due.in(uploadedSpan.due.tz).instant(time.UTC))
		if shown.due.tz == "" { // a floating time moves by the wall clock
			tickShift = uploadedSpan.due.wall.Sub(shown.due.wall)
		}
	} else if uploadedSpan.start.isSet && !sameMoment(shown.start, uploadedSpan.start) { // the client has edited the start
		postponed = span{uploadedSpan.start, postponed.due}.normalized()
	}
	p.copySeries(o, p.stored)
	p.restoreAlarms(uploaded, tickShift)
	p.restoreExceptions(uploaded)
	// The client may have sent its own override of this occurrence. That gets the postponed dates only if it has none.
	if override, _ := uploaded.currentOccurrence(); override == nil {
		uploaded.postpone(postponed)
	} else if own := uploaded.span(override); !own.start.isSet && !own.due.isSet {
		uploaded.setSpan(override, postponed)
	}
}

// restoreAlarms gives the uploaded alarms with an absolute time their stored triggers. shift is how far the client has
// moved the to-do to complete it. It may have moved the alarms along.
func (p *occurrence) restoreAlarms(uploaded *todoSet, shift time.Duration) {
	stored := map[time.Time]string{} // the TRIGGER lines, by the time that the client was shown
	alarms := p.stored.master.alarms()
	for i, alarm := range p.shown.master.alarms() {
		if at := p.shown.stamp(triggerOf(alarm)); !at.IsZero() {
			stored[at] = triggerOf(alarms[i]).raw
		}
	}
	// A due date without a zone moves by the client's wall clock. If daylight saving time began or ended between the two
	// dates, the alarms have moved an hour more or less than shift.
	var clockChange time.Duration
	if shift != 0 && p.shown.masterSpan().due.tz == "" {
		clockChange = time.Hour
	}
	for _, alarm := range uploaded.master.alarms() {
		at := uploaded.stamp(triggerOf(alarm))
		unshifted := at.Add(-shift)
		line := cmp.Or(stored[unshifted], stored[at], stored[unshifted.Add(clockChange)], stored[unshifted.Add(-clockChange)])
		if line != "" {
			alarm.set("TRIGGER", line)
		} else if !at.IsZero() && shift != 0 {
			// The alarm is new or edited, so only the shift is taken back.
			alarm.set("TRIGGER", triggerAt(unshifted))
		}
	}
}

// restoreExceptions rewrites the uploaded EXDATEs and RECURRENCE-IDs. They refer to the postponed series that the client
// was shown, and must name occurrences of the regular series.
func (p *occurrence) restoreExceptions(uploaded *todoSet) {
	regular, shown := p.stored.masterSpan(), p.shown.masterSpan()
	occurs := p.stored.occurrenceTest()
	// A day on which the regular series occurs stays. The postponed day and all other days move back by the length of the
	// postponement: if Monday was postponed to Wednesday, next Wednesday means next Monday.
	toRegular := func(id moment) moment {
		day := id.in(shown.start.tz).date()
		sameDay := regular.start.addDays(daysBetween(regular.start.date(), day))
		if day != shown.start.date() && occurs(regular.dueDate(sameDay)) {
			return sameDay
		}
		return regular.start.addDays(daysBetween(shown.start.date(), day))
	}

	// served has the exclusions that the client was shown, and returned those of them that it has kept. An exclusion of
	// the postponed day itself is never shown, and so counts as kept.
	returned := map[moment]bool{shown.start: true}
	served := map[moment]bool{}
	for _, v := range p.shown.values("EXDATE") {
		served[p.shown.moment(v)] = true
	}

	var exdates []string
	for _, v := range uploaded.values("EXDATE") {
		id := uploaded.moment(v)
		// shownID gives a day the time at which the postponed series starts, so that the exclusions can be compared.
		if servedID := shownID(shown, shown, id); served[servedID] {
			returned[servedID] = true
		} else if id.isSet {
			exdates = append(exdates, "EXDATE"+toRegular(id).String())
		}
	}

	// The exclusions that the client has returned keep their stored lines.
	for _, v := range p.stored.values("EXDATE") {
		if returned[shownID(regular, shown, p.stored.moment(v))] {
			exdates = append(exdates, v.raw)
		}
	}
	uploaded.master.set("EXDATE", exdates...)

	for _, c := range uploaded.overrides {
		c.set("RECURRENCE-ID", "RECURRENCE-ID"+toRegular(uploaded.recurrenceID(c)).String())
	}
}
