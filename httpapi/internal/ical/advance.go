package ical

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"todod/fsm/todo"
)

// maxComments and maxCommentBytes limit the texts of past occurrences that a series keeps.
const (
	maxComments     = 50
	maxCommentBytes = todo.MaxNotes
)

// foldFinished turns completed and cancelled overrides into EXDATEs, and advances the master to its first occurrence
// that is not excluded. For a CalDAV client it stops at a completed occurrence and returns its override, so that the
// list records the completion. ended is true if no occurrence is left. A series whose rule todod cannot follow stays.
func (s *todoSet) foldFinished() (completed *component, ended bool) {
	if s.rule() == "" {
		return nil, false
	}
	if dates := s.masterSpan(); !dates.start.isSet { // an RRULE needs a DTSTART
		s.master.set("DTSTART", "DTSTART"+s.master.get("DUE").raw[len("DUE"):])
	}
	hasExceptions := len(s.overrides) > 0 || s.master.get("EXDATE") != nil
	if !hasExceptions || s.master.cancelled() {
		return nil, false
	}

	regular := s.masterSpan()
	excluded := s.dueDates("EXDATE")
	finished := s.finishedOverrides()
	// stopsAt reports whether the occurrence on a date can be the current one.
	stopsAt := func(date string) bool {
		if excluded[date] {
			return false
		}
		if finished[date] == nil {
			return true
		}
		return s.fromCalDAV && !finished[date].cancelled()
	}
	date, rule := regular.due.date(), s.rule()
	for next, nextRule := range s.series().After("") {
		if stopsAt(date) {
			break
		}
		date, rule = next.Date, nextRule.String()
	}
	// With an RDATE the series may go on after its rule, but todod cannot advance to such a date.
	ended = !stopsAt(date)
	if ended && s.master.get("RDATE") != nil {
		return nil, false
	}

	exdates := s.master.rawLines("EXDATE")
	var removed []*component
	for _, day := range slices.Sorted(maps.Keys(finished)) {
		removed = append(removed, finished[day])
		// Only later days need an EXDATE, because the master advances past the earlier ones.
		if day > date && !excluded[day] {
			exdates = append(exdates, "EXDATE"+regular.movedTo(day).start.String())
		}
	}
	s.master.set("EXDATE", exdates...)
	s.removeOverrides(removed)

	if date != regular.due.date() {
		s.setRule(rule)
		s.advance(regular.movedTo(date), time.UTC)
	}

	if !ended {
		return finished[date], false
	}
	if !s.master.done() {
		s.master.setStatus("COMPLETED")
	}
	return nil, true
}

// finishedOverrides returns the completed and cancelled overrides by their regular due dates. If the series has RDATEs,
// it leaves out those dates. It then also leaves out the rule's last date if all dates up to it are finished, because
// todod cannot advance from there to an RDATE.
func (s *todoSet) finishedOverrides() map[string]*component {
	finished := map[string]*component{}
	regular := s.masterSpan()
	rdates := s.dueDates("RDATE")
	for _, override := range s.overrides {
		if date := regular.dueDate(s.recurrenceID(override)); override.done() && !rdates[date] {
			finished[date] = override
		}
	}
	if len(rdates) == 0 {
		return finished
	}
	// Stop at the first unfinished date, for which the delete does nothing, or else at the rule's last date.
	last := regular.due.date()
	for next := range s.series().After("") {
		if finished[last] == nil {
			break
		}
		last = next.Date
	}
	delete(finished, last)
	return finished
}

// pastComment begins a COMMENT that holds the text of a past occurrence.
const pastComment = "COMMENT;" + ownPrefix + "PAST=TRUE:"

// removeOverrides removes the given overrides from the set. Their texts that the master lacks become dated comments
// of the master, such as "2026-03-02: Bring keys". Only the newest of those comments are kept.
func (s *todoSet) removeOverrides(overrides []*component) {
	comments := s.master.rawLines("COMMENT")
	oldCount := len(comments)
	removed := map[*component]bool{}
	known := map[string]bool{}
	for _, p := range s.master.props {
		known[p.name+p.text()] = true
	}

	for _, c := range overrides {
		removed[c] = true
		for _, p := range c.props {
			text := s.recurrenceID(c).date() + ": " + p.text()
			isText := slices.Contains([]string{"SUMMARY", "DESCRIPTION", "LOCATION", "COMMENT"}, p.name)
			if !isText || p.value == "" {
				continue
			}
			masterHasIt := known[p.name+p.text()] || known["COMMENT"+text]
			if !masterHasIt && !strings.HasPrefix(p.raw, pastComment) {
				comments = append(comments, pastComment+escapeText(text))
			}
		}
	}

	s.overrides = slices.DeleteFunc(s.overrides, func(c *component) bool { return removed[c] })
	if len(comments) == oldCount {
		return
	}

	count, size := 0, 0
	for i, line := range slices.Backward(comments) {
		if strings.HasPrefix(line, pastComment) {
			count++
			size += len(line)
			tooLarge := count > 1 && size > maxCommentBytes // the newest stays, whatever its size
			if count > maxComments || tooLarge {
				comments[i] = "" // set skips empty lines
			}
		}
	}
	s.master.set("COMMENT", comments...)
}

var countOfRule = regexp.MustCompile(`(?i)COUNT=[0-9]+`)

// setRule sets the RRULE. It keeps the client's spelling if at most the COUNT differs.
func (s *todoSet) setRule(rule string) {
	if p := s.master.get("RRULE"); p != nil {
		s.master.set("RRULE", countOfRule.ReplaceAllString(p.raw, countOfRule.FindString(rule)))
	}
	if s.rule() != rule {
		s.master.set("RRULE", "RRULE:"+rule)
	}
}

// shiftAlarms moves the alarms at an instant.
func (s *todoSet) shiftAlarms(by time.Duration) {
	for _, alarm := range s.master.alarms() {
		if at := s.moment(triggerOf(alarm)); at.isSet {
			alarm.set("TRIGGER", triggerAt(at.instant(time.UTC).Add(by)))
		}
	}
}

// advance moves the master to the dates of a later occurrence, and drops the exceptions that it has passed.
// Alarms with an absolute time move along. zone is that of floating times.
func (s *todoSet) advance(to span, zone *time.Location) {
	from := s.masterSpan()
	rdates := s.dueDates("RDATE")
	s.shiftAlarms(to.due.instant(zone).Sub(from.due.instant(zone)))
	s.setSpan(s.master, to)
	occurs := s.occurrenceTest()
	// id is the start of the occurrence that an EXDATE or an override names. The zero moment drops that exception.
	s.remapExceptions(from, func(id moment, isOverride bool) moment {
		switch date := from.dueDate(id); {
		// An extra date from an RDATE does not depend on the rule.
		case rdates[date]:
			return id
		case date < to.due.date():
			return moment{}
		case isOverride && (date == from.due.date() || !occurs(date)): // its occurrence is over, or does not exist
			return moment{}
		default:
			// The exception keeps its due date, and names it by the start that the master now gives.
			return to.movedTo(date).start
		}
	})
}

// remapExceptions replaces each EXDATE and RECURRENCE-ID by the result of mapID, after the master's dates have changed.
// The zero moment removes the EXDATE or the override. from holds the dates that the master had before.
func (s *todoSet) remapExceptions(from span, mapID func(id moment, override bool) moment) {
	var exdates []string
	changed := false
	for _, p := range s.values("EXDATE") {
		id := s.moment(p)
		to := mapID(id, false)
		changed = changed || to != id.in(to.tz)
		if to.isSet {
			exdates = append(exdates, s.line("EXDATE", p, to))
		}
	}
	// If no exclusion has moved, the client's lines keep their spelling.
	if changed {
		s.master.set("EXDATE", exdates...)
	}

	var removed []*component
	regular := s.masterSpan()
	taken := map[moment]bool{}
	for _, override := range s.overrides {
		id := s.recurrenceID(override)
		to := mapID(id, true)
		// An occurrence can have only one override, so the first wins.
		if !to.isSet || taken[to] {
			removed = append(removed, override)
			continue
		}

		taken[to] = true
		// An override that was not moved gets the new dates of its occurrence. One that only has
		// another due time keeps its length.
		if newSpan := regular.movedTo(regular.dueDate(to)); s.span(override) == from.movedTo(from.dueDate(id)) && newSpan.start == to {
			s.setSpan(override, newSpan)
		} else if own := s.span(override); own.start == id && to != id {
			own.due = own.due.add(length{exact: to.wall.Sub(id.wall)})
			s.setSpan(override, span{to, own.due}.normalized())
		}

		// If the series is no longer due at its start, an override with only a start gets a DUE at the same distance.
		seriesGotDue := from.start == from.due && regular.start != regular.due
		if own := s.span(override); seriesGotDue && own.start.isSet && !own.due.isSet {
			s.setSpan(override, s.overrideSpan(override, regular))
		}
		if to != id.in(to.tz) {
			override.set("RECURRENCE-ID", s.line("RECURRENCE-ID", override.get("RECURRENCE-ID"), to))
		}
	}

	s.removeOverrides(removed)
}
