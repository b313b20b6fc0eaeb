package ical

import (
	"cmp"
	"iter"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"todod/fsm/todo"
	"todod/httpapi/internal/intake"
	"todod/server/calendar/recur"
)

// Clients report a tick of a series as a completed to-do, as a completed occurrence, or by uploading the next date. This file
// recognises all three, and leaves the object at the stored dates. The caller then completes the to-do as the API does.
// REPEATS.md has the rules.

// Target is the state that an upload meets.
type Target struct {
	Zone        *time.Location   // of the list
	Old         *intake.Todo     // nil for a new to-do
	Changes     iter.Seq[Change] // the recent ones of Old, newest first
	Conditional bool             // the client has named an ETag, so it knows Old
	Now         time.Time

	// IsNextDate reports whether a tick in todod leads a to-do to a date. If it is nil, only the dates of Tasks.org count.
	IsNextDate func(e *todo.Entry, date string) bool
}

// upload is a client's object that is being compared with its target.
type upload struct {
	Target
	view     ClientView
	object   *Object
	uploaded *todoSet    // of object
	present  *occurrence // of Old; nil unless that is a series
}

// recogniseTick sets Done in the object if it ticks the present occurrence, and folds the object.
func (u *upload) recogniseTick() {
	if u.present != nil {
		u.restoreDates()
	}

	at, completed := u.lastCompletedOccurrence()
	u.object.folded()
	if completed && !u.uploaded.master.done() {
		u.object.Done = true
		if at.After(u.object.At) {
			u.object.At = at
		}
	}
}

// restoreDates gives the uploaded object the stored dates of the series, unless the client has really moved it.
// Clients also change dates to tick (complete) an occurrence, and the list itself must advance the series for that.
func (u *upload) restoreDates() {
	if earlier := u.tickedBefore(); earlier != nil { // the tick was applied already
		u.dropTick(earlier)
		return
	}
	// restorePostponement handles an upload that keeps or ticks a postponed date. Any other upload of a postponed to-do
	// starts the series again from the uploaded dates.
	if u.restorePostponement() || u.present.stored.postponed() {
		return
	}

	switch shown := u.present.shown; {
	case u.uploaded.master.done(): // a tick by status; undo a mere conversion to the device's zone
		isRezoned := shown.masterSpan().due.tz != u.uploaded.masterSpan().due.tz
		if isRezoned && u.present.returnedBy(u.uploaded) && u.present.keepsTimes(u.uploaded) {
			u.present.rewind(u.object)
		}
	case u.Old.Done: // the client reopens the series, with dates of its own
	case !u.ticksByDate(u.present): // a plain edit or move
		u.postponeIfSeriesWouldDrift()
	case sameRule(shown, u.uploaded, ignoreCount): // a tick by moving to the next date
		u.present.rewind(u.object)
		u.noteTickByDate()
	default: // such a tick, together with a new rule
		u.object.Rescheduled = true
	}
}

// postponeIfSeriesWouldDrift turns two kinds of move into a postponement of one occurrence. It applies if the client
// has got a rule that was rewritten to name the start days in place of the due days.
//   - A start on a day of the stored rule would make that rule count from the start, and shift all later due dates.
//   - A new DUE alone would shift all later starts. But if it lies before the start, moveStart moves the whole series.
func (u *upload) postponeIfSeriesWouldDrift() {
	// Example: a to-do is due every Friday and starts on Wednesday, so the client has got "every Wednesday".
	keepsSeries := len(u.uploaded.overrides) == 0 && sameRule(u.present.shown, u.uploaded, compareCount)
	if !keepsSeries || u.Old.RepeatFrom != "" || !namesOtherDays(u.Old) {
		return
	}

	to := u.uploaded.masterSpan()
	moved := *u.Old
	moved.Date, moved.Start = to.dates().Date, to.dates().Start
	moved.X = nil // without the stored anchor
	isBeforeStart := to.due.date() < to.start.in(to.due.tz).date()
	shiftsStarts := u.present.movesOnlyDue(u.uploaded) && u.present.keepsTimes(u.uploaded) && !isBeforeStart
	// The anchor is the date from which the rule would count after the move. In both cases the upload gets the stored
	// series back, and the uploaded dates go into an override.
	if shiftsStarts || seriesOf(&moved).Anchor == recur.StartRule {
		u.present.copySeries(u.object, u.present.stored)
		u.uploaded.postpone(to)
	}
}

// noteTickByDate marks the object as ticked. A client that was offline has left the time of the tick in LAST-MODIFIED.
func (u *upload) noteTickByDate() {
	u.object.Done = true
	if at := u.modified(); at.After(u.Old.Updated) {
		u.object.At = at
	}
}

// notePostponedCompletion marks the object as ticked if it completes the postponed occurrence. That occurrence keeps its dates,
// because it may be the last.
func (u *upload) notePostponedCompletion() {
	override, at := u.uploaded.currentOccurrence()
	if override == nil || !override.done() || override.cancelled() || u.uploaded.master.done() {
		return
	}
	u.object.Done, u.object.At = true, u.uploaded.stamp(override.get("COMPLETED"))
	u.uploaded.removeOverrides([]*component{override})
	u.uploaded.postpone(at)
}

func (u *upload) modified() time.Time {
	return u.uploaded.stamp(u.uploaded.master.get("LAST-MODIFIED"))
}

// madeAt returns when the user made the upload. An old LAST-MODIFIED may be todod's own, and one in the future is wrong.
func (u *upload) madeAt() time.Time {
	if at := u.modified(); at.After(u.Old.Updated) && at.Before(u.Now) {
		return at
	}
	return u.Now
}

// day returns the date of an instant in the zone of the list.
func (u *upload) day(at time.Time) string { return at.In(u.Zone).Format(time.DateOnly) }

// isBeforeToday reports whether a date or a time lies before the day on which the upload arrives.
func (u *upload) isBeforeToday(m moment) bool { return u.day(m.instant(u.Zone)) < u.day(u.Now) }

// lastCompletedOccurrence reports whether the object completes an occurrence whose day has come, and when the last one was completed.
// A client completes one occurrence with an override, a second VTODO beside the series.
func (u *upload) lastCompletedOccurrence() (at time.Time, found bool) {
	if len(u.uploaded.overrides) == 0 || u.uploaded.rule() == "" {
		return at, false
	}
	regular := u.uploaded.masterSpan()
	excluded := u.uploaded.dueDates("EXDATE")
	for date, c := range u.uploaded.finishedOverrides() {
		hasCome := u.isBeforeToday(u.uploaded.overrideSpan(c, regular).due.addDays(-1)) // due today or earlier
		// A cancelled occurrence was not done. One that is excluded or lies before the series is no longer part of it.
		if !hasCome || c.cancelled() || excluded[date] || date < regular.due.date() {
			continue
		}
		found = true
		if completed := u.uploaded.stamp(c.get("COMPLETED")); completed.After(at) {
			at = completed
		}
	}
	return at, found
}

// ticksByDate reports whether the upload ticks (completes) the occurrence p by moving it to its next date, as Tasks.org
// does. In doubt it is a plain move: a missed tick leaves a chore in sight, but an invented one hides undone work.
// A move of DUE alone is never a tick, because Tasks.org moves DTSTART too. The next date after a postponement always is
// one, and returns the series to its regular dates.
func (u *upload) ticksByDate(p *occurrence) bool {
	if !u.hasNextDate(p) || p.movesOnlyDue(u.uploaded) {
		return false
	}

	to := u.uploaded.masterSpan().due
	day, today := u.day(to.instant(u.Zone)), u.day(u.madeAt())
	switch {
	case p.stored.postponed():
		return true
	case day == today: // people often move an overdue to-do to today
		return false
	case len(p.entry.Rotation) > 0: // a plain move would not pass the turn on
		return true
	case !sameRule(p.shown, u.uploaded, ignoreCount):
		return false
	case day < today: // nobody postpones into the past
		return true
	}
	// With a rule that was rewritten to name the start days, a plain move would shift the series.
	return p.leadsTo(to) && namesOtherDays(p.entry)
}

// hasNextDate reports whether the upload is an open series on the date that follows the occurrence p, as Tasks.org or
// todod computes it.
func (u *upload) hasNextDate(p *occurrence) bool {
	// The client has counted from the postponed dates, which has more possible results.
	if p.stored.postponed() {
		return p.followedBy(u.uploaded, u.Now)
	}
	if len(u.uploaded.overrides) > 0 || u.uploaded.master.done() || u.uploaded.rule() == "" {
		return false
	}

	from, to := p.shown.masterSpan().due, u.uploaded.masterSpan().due
	// An upload on the day that the client was shown has not advanced.
	if from.in(to.tz).date() == to.date() {
		return false
	}
	isNextInTodod := u.IsNextDate != nil && u.IsNextDate(entryOf(p.entry), to.in(from.tz).date())
	// leadsTo computes the next date as Tasks.org does.
	return isNextInTodod || p.leadsTo(to)
}

// movesOnlyDue reports whether a client has moved DUE to another day and left DTSTART alone. Home Assistant postpones
// in that way, whereas a tick in Tasks.org moves both.
func (p *occurrence) movesOnlyDue(got *todoSet) bool {
	was, is := p.shown.masterSpan(), got.masterSpan()
	return was.start.isSet && sameMoment(was.start, is.start) && was.due.in(is.due.tz).date() != is.due.date()
}

// leadsTo reports whether one tick in Tasks.org takes the occurrence to the day of a due time.
func (p *occurrence) leadsTo(to moment) bool {
	return to.date() == tasksOrgNext(p.shown.rule(), p.shown.masterSpan().due.in(to.tz))
}

var (
	byDayOfRule    = regexp.MustCompile(`;BYDAY=[^;]*`)
	untilOfRule    = regexp.MustCompile(`;UNTIL=[^;]*`)
	intervalOfRule = regexp.MustCompile(`INTERVAL=([0-9]+)`)
)

// tasksOrgNext returns the date to which a tick in Tasks.org moves a due time, or "" (RepeatTaskHelper.kt). That is the rule's first
// date after it. But the last day of a month stays the last, and daily and yearly rules ignore BYDAY.
func tasksOrgNext(rule string, from moment) string {
	isMonthly := strings.Contains(rule, "FREQ=MONTHLY")
	if !isMonthly && !strings.Contains(rule, "FREQ=WEEKLY") {
		rule = byDayOfRule.ReplaceAllString(rule, "")
	}

	if tomorrow := from.wall.AddDate(0, 0, 1); isMonthly && tomorrow.Day() == 1 && !byDayOfRule.MatchString(rule) {
		months := 1
		if interval := intervalOfRule.FindStringSubmatch(rule); interval != nil {
			months, _ = strconv.Atoi(interval[1])
		}
		return tomorrow.AddDate(0, months, -1).Format(time.DateOnly)
	}
	next, _, _, _ := recur.Next(&todo.Entry{Date: from.date(), More: &todo.More{Repeat: rule}}, from.wall)
	return next
}

// isRewritten reports whether clients get another rule than the stored one, because the to-do has a start.
func isRewritten(e *intake.Todo) bool {
	rule, _ := ruleOfStart(e)
	return rule != fitUntil(e)
}

// namesOtherDays is isRewritten, but ignores the end of the rule.
func namesOtherDays(e *intake.Todo) bool {
	rule, _ := ruleOfStart(e)
	return untilOfRule.ReplaceAllString(rule, "") != untilOfRule.ReplaceAllString(e.Repeat, "")
}

// keepsTimes reports whether a client has moved the occurrence only by whole days. It may have left the start alone, and a change
// of clocks may have moved the start by an hour.
func (p *occurrence) keepsTimes(got *todoSet) bool {
	was, is := p.shown.masterSpan(), got.masterSpan()
	if !keepsClock(was.due.in(is.due.tz), is.due) && !keepsClock(was.due, is.due.in(was.due.tz)) {
		return false
	}
	lead := func(s span) time.Duration {
		return s.due.instant(time.UTC).Sub(cmp.Or(s.start, s.due).instant(time.UTC))
	}
	return sameMoment(was.start, is.start) || (lead(is)-lead(was)).Abs() <= time.Hour
}

// rewind moves a client's object back to the dates of p, which is not postponed, so that the list can advance the series
// itself. A new time of day or a new start is the user's edit, and stays.
func (p *occurrence) rewind(o *Object) {
	uploaded := o.todos
	uploadedSpan, shown := uploaded.masterSpan(), p.shown.masterSpan()
	rewound := uploadedSpan.movedTo(shown.due.in(uploadedSpan.due.tz).date())
	// A start that the client has not moved forward must not move back.
	if sameMoment(shown.start, uploadedSpan.start) {
		rewound.start = uploadedSpan.start
	}
	isEdited := !p.keepsTimes(uploaded)

	p.copySeries(o, p.stored)
	if isEdited {
		uploaded.setSpan(uploaded.master, rewound.normalized())
	}
	// The client may have moved the alarms with an absolute time as far as the due time.
	p.restoreAlarms(uploaded, uploadedSpan.due.instant(time.UTC).Sub(rewound.due.instant(time.UTC)))
}

// dropIdleOverrides removes the overrides in which Thunderbird has written nothing but PERCENT-COMPLETE:0. An override of the
// current occurrence stays, because clients do not see it.
func (s *todoSet) dropIdleOverrides() {
	if len(s.overrides) == 0 || s.rule() == "" {
		return
	}
	regular := s.masterSpan()
	s.overrides = slices.DeleteFunc(s.overrides, func(c *component) bool {
		date := regular.dueDate(s.recurrenceID(c))
		isUnmoved := s.overrideSpan(c, regular).dates() == regular.movedTo(date).dates()
		return date != regular.due.date() && c.upperValue("PERCENT-COMPLETE") == "0" && isUnmoved && s.onlyPostpones(c)
	})
}
