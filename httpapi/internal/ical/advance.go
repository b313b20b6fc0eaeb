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

// fold turns finished occurrences into excluded ones, and advances the master to its first occurrence that is not excluded.
// For a CalDAV client it stops at a completed occurrence and returns it, so that the list records the completion. ended is
// true if no occurrence is left. A series that todod cannot follow stays as it is.
func (s *todoSet) fold() (completed *component, ended bool) {
	if s.rule() == "" {
		return nil, false
	}
	if at := s.regular(); !at.start.set { // an RRULE needs a DTSTART
		s.master.set("DTSTART", "DTSTART"+s.master.get("DUE").raw[len("DUE"):])
	}
	if len(s.overrides) == 0 && s.master.get("EXDATE") == nil || s.master.cancelled() {
		return nil, false
	}

	regular, excluded, finished := s.regular(), s.dueDates("EXDATE"), s.finished()
	stops := func(date string) bool {
		return !excluded[date] && (finished[date] == nil || s.dav && !finished[date].cancelled())
	}
	date, rule := regular.due.date(), s.rule()
	for d, r := range s.series().After("") {
		if stops(date) {
			break
		}
		date, rule = d.Date, r.String()
	}
	if ended = !stops(date); ended && s.master.get("RDATE") != nil {
		return nil, false
	}

	exdates := s.master.all("EXDATE")
	var gone []*component
	for _, day := range slices.Sorted(maps.Keys(finished)) {
		gone = append(gone, finished[day])
		if day > date && !excluded[day] {
			exdates = append(exdates, "EXDATE"+regular.on(day).start.String())
		}
	}
	s.master.set("EXDATE", exdates...)
	s.retire(gone)

	if date != regular.due.date() {
		s.setRule(rule)
		s.advance(regular.on(date), time.UTC)
	}

	if !ended {
		return finished[date], false
	}
	if !s.master.done() {
		s.master.setStatus("COMPLETED")
	}
	return nil, true
}

// finished returns the completed and cancelled overrides by their due dates. With an RDATE it leaves out the extra dates
// and the last date of the rule, because todod cannot advance from that one.
func (s *todoSet) finished() map[string]*component {
	finished, regular, extra := map[string]*component{}, s.regular(), s.dueDates("RDATE")
	for _, c := range s.overrides {
		if date := regular.dueDate(s.id(c)); c.done() && !extra[date] {
			finished[date] = c
		}
	}
	if len(extra) == 0 {
		return finished
	}
	last := regular.due.date()
	for d := range s.series().After("") {
		if finished[last] == nil {
			break
		}
		last = d.Date
	}
	delete(finished, last)
	return finished
}

// pastComment begins a COMMENT that holds the text of a past occurrence.
const pastComment = "COMMENT;" + ownPrefix + "PAST=TRUE:"

// retire removes overrides. Their own texts become comments of the master, of which the newest are kept.
func (s *todoSet) retire(overrides []*component) {
	comments, gone := s.master.all("COMMENT"), map[*component]bool{}
	known, had := map[string]bool{}, len(comments)
	for _, p := range s.master.props {
		known[p.name+p.text()] = true
	}

	for _, c := range overrides {
		gone[c] = true
		for _, p := range c.props {
			text := s.id(c).date() + ": " + p.text()
			if slices.Contains([]string{"SUMMARY", "DESCRIPTION", "LOCATION", "COMMENT"}, p.name) && p.value != "" &&
				!known[p.name+p.text()] && !known["COMMENT"+text] && !strings.HasPrefix(p.raw, pastComment) {
				comments = append(comments, pastComment+escapeText(text))
			}
		}
	}

	s.overrides = slices.DeleteFunc(s.overrides, func(c *component) bool { return gone[c] })
	if len(comments) == had {
		return
	}

	n, size := 0, 0
	for i, line := range slices.Backward(comments) {
		if strings.HasPrefix(line, pastComment) {
			if n, size = n+1, size+len(line); n > maxComments || n > 1 && size > maxCommentBytes {
				comments[i] = ""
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
		if at := s.moment(triggerOf(alarm)); at.set {
			alarm.set("TRIGGER", triggerAt(at.instant(time.UTC).Add(by)))
		}
	}
}

// advance makes a later occurrence the first. Alarms at an instant move along. zone is that of floating times.
func (s *todoSet) advance(to span, zone *time.Location) {
	from, extra := s.regular(), s.dueDates("RDATE")
	s.shiftAlarms(to.due.instant(zone).Sub(from.due.instant(zone)))
	s.setSpan(s.master, to)
	occurs := s.occurrences()
	s.retarget(from, func(id moment, override bool) moment {
		switch date := from.dueDate(id); {
		case extra[date]:
			return id
		case date < to.due.date() || override && (date == from.due.date() || !occurs(date)):
			return moment{}
		default:
			return to.on(date).start
		}
	})
}

// retarget replaces each EXDATE and RECURRENCE-ID by the result of target, and removes those without a result. from holds the
// dates that the master had before. An override that was not moved gets the new dates of its occurrence.
func (s *todoSet) retarget(from span, target func(id moment, override bool) moment) {
	var exdates []string
	changed := false
	for _, p := range s.values("EXDATE") {
		id := s.moment(p)
		to := target(id, false)
		changed = changed || to != id.in(to.tz)
		if to.set {
			exdates = append(exdates, s.line("EXDATE", p, to))
		}
	}
	if changed {
		s.master.set("EXDATE", exdates...)
	}

	var gone []*component
	regular, taken := s.regular(), map[moment]bool{}
	for _, c := range s.overrides {
		id := s.id(c)
		to := target(id, true)
		if !to.set || taken[to] {
			gone = append(gone, c)
			continue
		}

		taken[to] = true
		if at := regular.on(regular.dueDate(to)); s.span(c) == from.on(from.dueDate(id)) && at.start == to {
			s.setSpan(c, at)
		} else if own := s.span(c); own.start == id && to != id {
			own.due = own.due.add(length{exact: to.wall.Sub(id.wall)})
			s.setSpan(c, span{to, own.due}.valid())
		}

		if own := s.span(c); own.start.set && !own.due.set && from.start == from.due && regular.start != regular.due {
			// the series got a DUE
			s.setSpan(c, s.spanOf(c, regular))
		}
		if to != id.in(to.tz) {
			c.set("RECURRENCE-ID", s.line("RECURRENCE-ID", c.get("RECURRENCE-ID"), to))
		}
	}

	s.retire(gone)
}
