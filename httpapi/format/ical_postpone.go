package format

import (
	"cmp"
	"slices"

	"todod/fsm/todo/due"
	"todod/fsm/todo/recur"
)

// Scope says what new dates of a repeating to-do move. The zero Scope moves the series, unless its current occurrence
// was moved before.
type Scope string

// The scopes.
const (
	Occurrence Scope = "occurrence" // only the current one; the later ones keep their dates
	Series     Scope = "series"     // the series, which goes on from the new dates
)

// maxCopiedLine limits the lines that a postponed occurrence repeats, so that long notes do not fill x.
const maxCopiedLine = 4 << 10

// EditInScope is EditObject for a change that does not complete the to-do.
func EditInScope(before, after *Entry, scope Scope, clock due.Clock) *Entry {
	if before.Repeat == "" || after.Repeat != before.Repeat || after.Date == "" || after.RepeatFrom == "done" || after.Done {
		scope = ""
	}
	ed := edit{before: before, after: after, scope: scope, clock: cmp.Or(clock, defaultClock())}
	return ed.apply(false)
}

// addOverride adds an override for the current occurrence (RFC 5545, section 3.8.4.4), with the texts and alarms of the series.
func (ed *edit) addOverride() *component {
	c := componentOf([]string{"RECURRENCE-ID" + cmp.Or(ed.regular().start, ed.regular().due).String()})
	c.kind, c.parts = ed.master.kind, ed.master.alarms()
	for _, p := range ed.master.props {
		if !slices.Contains([]string{"RRULE", "RDATE", "EXDATE", "COMMENT"}, p.name) && len(p.raw) <= maxCopiedLine {
			c.props = append(c.props, p)
		}
	}
	ed.overrides = append(ed.overrides, c)
	return c
}

// scopeMatters reports whether the scope changes the object, whatever x holds.
func (ed *edit) scopeMatters() bool {
	s := seriesOf(ed.before)
	return ed.scope == Occurrence && !sameDates(ed.before, ed.after) || ed.scope == Series && s.Moved[s.Regular.Date] != recur.Dates{}
}
