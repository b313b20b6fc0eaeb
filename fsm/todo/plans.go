package todo

import "strings"

// A plan is what the proposer computes for an edit from the stored to-do: the next date of a repeat, and the changes to its
// calendar data. See package propose.

// MayNeedPlan reports whether anything can follow from the stored to-do for this operation. A put without a repeat and without x
// replaces both, so nothing can.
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
	return op.MayNeedPlan() && (before.hasCalendarData() || after.hasCalendarData())
}

// hasCalendarData reports whether x may hold parts of a calendar object, such as a postponed occurrence.
func (e *Entry) hasCalendarData() bool {
	x := e.More.Get().X
	return strings.Contains(x, `"ical`) || strings.Contains(x, `"dtstart"`)
}
