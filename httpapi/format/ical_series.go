package format

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"todod/fsm/todo"
	"todod/fsm/todo/recur"
)

const (
	// maxExcluded limits the excluded days that todod follows per series. It covers a year.
	maxExcluded = 366
	// maxOccurrences limits how far a series is searched for a changed occurrence. It covers ten years of a daily repeat.
	maxOccurrences = 3660
	// maxComments and maxCommentBytes limit the texts of past occurrences that a series keeps.
	maxComments     = 50
	maxCommentBytes = todo.MaxNotes
)

// todoSet holds the VTODOs of one UID: a to-do, and the overrides that change single occurrences of it.
type todoSet struct {
	zoneNames
	master    *component
	overrides []*component // with a RECURRENCE-ID
	anchor    recur.Anchor // of the RRULE, if it fits both dates or neither

	dav bool // it comes from a CalDAV client, not from a file
	own bool // todod wrote the file
}

// regular returns the dates of the master. Some programs write DTSTART instead of DUE.
func (s *todoSet) regular() span {
	at := s.span(s.master)
	if !at.due.set && (s.master.get("RRULE") != nil || !s.dav && !s.own) {
		at.due = at.start
	}
	return at
}

// rule returns the RRULE as the repeat of a to-do. It is "" if todod cannot follow the series.
func (s *todoSet) rule() string {
	if s.master.get("RRULE") == nil || s.dav && len(s.master.all("RRULE")) > 1 || !s.regular().due.set {
		return ""
	}
	var e Entry
	e.Repeat = s.master.word("RRULE")
	e.repairRepeat()
	return e.Repeat
}

// series returns the series that the rule alone describes.
func (s *todoSet) series() *recur.Series {
	d := s.regular().dates()
	x, _ := marshal(map[string]any{startField: d.StartTime, seriesField: recur.Series{Anchor: cmp.Or(s.anchor, recur.StartRule)}})
	series, _ := recur.SeriesOf(&todo.Entry{Date: d.Date, More: &todo.More{Time: d.Time, TZ: d.TZ, Start: d.Start, Repeat: s.rule(), X: string(x)}})
	return series
}

// occurrences returns a function that reports whether the rule gives a due date. The master's own date counts.
func (s *todoSet) occurrences() func(date string) bool {
	last, ended := s.regular().due.date(), false
	known := map[string]bool{last: true}
	var series *recur.Series
	return func(date string) bool {
		if date <= last || ended {
			return known[date]
		}
		if series == nil {
			series = s.series()
		}
		ended = true
		enough := 2 * len(known) // each search starts again, so it goes at least twice as far
		for d := range series.After(last) {
			if last, known[d.Date] = d.Date, true; len(known) > maxOccurrences || last >= date && len(known) >= enough {
				ended = len(known) > maxOccurrences
				break
			}
		}
		return known[date]
	}
}

// dueDate returns the regular due date of the occurrence that an EXDATE or a RECURRENCE-ID names by its start.
func (s span) dueDate(id moment) string {
	start := cmp.Or(s.start, s.due)
	return id.in(start.tz).addDays(daysBetween(start.date(), s.due.date())).date()
}

func (s *todoSet) id(override *component) moment { return s.moment(override.get("RECURRENCE-ID")) }

// values returns one property for each value of the master's EXDATEs or RDATEs.
func (s *todoSet) values(name string) (all []*prop) {
	for _, p := range s.master.props {
		if p.name != name {
			continue
		}
		head := p.name
		for _, param := range []string{"VALUE", "TZID"} {
			if value := p.params[param]; value != "" && len(value) <= maxTZID {
				head += ";" + param + "=" + quoted(value)
			}
		}
		for value := range strings.SplitSeq(p.value, ",") {
			all = append(all, &prop{line: p.line, name: name, params: p.params, value: value, raw: head + ":" + value})
		}
	}
	return all
}

func quoted(param string) string {
	if strings.ContainsAny(param, ",;:") {
		return `"` + param + `"`
	}
	return param
}

// dueDates returns the due dates that the EXDATEs or RDATEs name.
func (s *todoSet) dueDates(name string) map[string]bool {
	dates, regular := map[string]bool{}, s.regular()
	for _, p := range s.values(name) {
		dates[regular.dueDate(s.moment(p))] = true
	}
	return dates
}

// spanOf returns the dates of an override, given those of the master.
func (s *todoSet) spanOf(override *component, regular span) span {
	at := s.span(override)
	switch {
	case at.due.set:
		return at
	case at.start.set:
		return span{at.start, at.start.add(length{exact: regular.due.wall.Sub(regular.start.in(regular.due.tz).wall)})}
	}
	return regular.on(regular.dueDate(s.id(override)))
}

// current returns the override of the first occurrence, or nil, and the dates of that occurrence.
func (s *todoSet) current() (*component, span) {
	regular := s.regular()
	if len(s.overrides) > 0 && s.rule() != "" {
		for _, c := range s.overrides {
			if regular.dueDate(s.id(c)) == regular.due.date() {
				return c, s.spanOf(c, regular)
			}
		}
	}
	return nil, regular
}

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
		if gone = append(gone, finished[day]); day > date && !excluded[day] {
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

// advance makes a later occurrence the first. Alarms at an instant move along. zone is that of floating times.
func (s *todoSet) advance(to span, zone *time.Location) {
	from, extra := s.regular(), s.dueDates("RDATE")
	for _, alarm := range s.master.alarms() {
		if at := s.moment(triggerOf(alarm)); at.set {
			alarm.set("TRIGGER", triggerAt(at.instant(time.UTC).Add(to.due.instant(zone).Sub(from.due.instant(zone)))))
		}
	}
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
		if changed = changed || to != id.in(to.tz); to.set {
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
		if to != id.in(to.tz) {
			c.set("RECURRENCE-ID", s.line("RECURRENCE-ID", c.get("RECURRENCE-ID"), to))
		}
	}
	s.retire(gone)
}

// keepOccurrences stores the overrides and the excluded days in x, and fills in the moved occurrences of series.
func (s *todoSet) keepOccurrences(e *Entry, series *recur.Series) {
	regular, excluded, occurs := s.regular(), s.dueDates("EXDATE"), s.occurrences()
	other := map[string][]string{}
	series.Moved = map[string]recur.Dates{}
	for _, c := range s.overrides {
		date := regular.dueDate(s.id(c))
		key := max(date, e.Date) // earlier keys are not written
		if other[key] != nil {
			key += " " + s.id(c).wall.Format(icalTime)
		}
		other[key] = c.lines()
		if at := s.spanOf(c, regular).dates(); e.Repeat != "" && at != regular.on(date).dates() && occurs(date) && !excluded[date] {
			series.Moved[date] = cmp.Or(series.Moved[date], at)
		}
	}
	if len(other) > 0 {
		e.keepInX(otherField, other)
	}
	if _, moved := series.Moved[regular.due.date()]; moved {
		series.Regular = regular.dates()
	}
	later := slices.DeleteFunc(slices.Sorted(maps.Keys(excluded)), func(date string) bool { return date <= regular.due.date() })
	if len(later) > 0 && e.Repeat != "" {
		lines, _ := e.keep[icalField].([]string)
		e.keepInX(icalField, append(lines, excludedDays+strings.ReplaceAll(strings.Join(later[:min(len(later), maxExcluded)], ","), "-", "")))
	}
}
