package todo

import (
	"slices"
	"strings"

	"todod/fsm/internal/rule"
)

// A plan is what the receiving node computes for an edit from the stored to-do: the next date of a repeat, and the
// changes to its calendar data. See package plan.

// MayNeedPlan reports whether anything can follow from the stored to-do for this operation. A put without a repeat and without x
// does not count: see ReplacesCalendarData.
func (op *Op) MayNeedPlan() bool {
	if op.Kind == Put {
		m := op.Fields.More.Get()
		return m.Repeat != "" || m.X != ""
	}
	return op.Kind == Patch && op.Action != Reopen
}

// InvolvesCalendarData reports whether the operation, which changes a to-do from before to after, must keep calendar data in
// agreement with that change. Apply asks it, so a change of its answers needs a new cluster version.
func (op *Op) InvolvesCalendarData(before, after *Entry) bool {
	if !op.MayNeedPlan() || !before.HasCalendarData() && !after.HasCalendarData() {
		return false
	}
	was, is := before.More.Get(), after.More.Get()
	hasOccurrences := strings.Contains(is.X, `ical_other`) // each has its own copy of the texts
	return hasOccurrences || was.X != is.X || !sameSchedule(before, after)
}

// ReplacesCalendarData reports whether the operation is a put over calendar data, which only a plan can keep.
func (op *Op) ReplacesCalendarData(before *Entry) bool {
	return op.Kind == Put && before.HasCalendarData()
}

// needsPlan reports whether an operation, which changes a to-do from before to after, is refused in an Unplanned command.
func (tx *Txn) needsPlan(op *Op, before, after *Entry) bool {
	if tx.follows(rule.PutKeepsOwnKeys) && op.ReplacesCalendarData(before) {
		return true
	}
	return op.InvolvesCalendarData(before, after)
}

// sameSchedule reports whether two to-dos have the same dates, repeat and reminders, and are both open or both done.
func sameSchedule(a, b *Entry) bool {
	m, n := a.More.Get(), b.More.Get()
	sameDates := a.Date == b.Date && m.Time == n.Time && m.TZ == n.TZ && m.Start == n.Start
	return sameDates && a.Done == b.Done && m.Repeat == n.Repeat && slices.Equal(m.Remind, n.Remind)
}

// HasCalendarData reports whether x may hold parts of a calendar object, such as a postponed occurrence.
func (e *Entry) HasCalendarData() bool {
	x := e.More.Get().X
	return strings.Contains(x, `"ical`) || strings.Contains(x, `"dtstart"`)
}
