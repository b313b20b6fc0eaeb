package ical

import (
	"cmp"
	"io"
	"strings"
	"time"

	"todod/fsm/todo"
	"todod/httpapi/internal/intake"
	"todod/server/calendar/due"
)

// A series and its overrides may stand anywhere in a file. They are matched if they are at most maxApart to-dos and
// maxApartBytes apart, because the to-dos between them wait in memory.
const (
	maxApart      = 2000
	maxApartBytes = 2 << 20
)

// icalImport groups the VTODOs of a file by UID, and passes them on in the order of the file.
type icalImport struct {
	yield   func(*intake.Todo, error) bool
	clock   due.Clock
	waiting []*todoSet
	byUID   map[string]*todoSet
	size    int
}

// Decode passes the to-dos of a file, and each *intake.Fault that is not fatal, to take until that returns false. It returns io.EOF
// unless it fails. zone is that in which the file was written, or nil for UTC.
func Decode(r *intake.Source, zone *time.Location, take func(*intake.Todo, error) bool) error {
	d := newICalDecoder(r)
	im := icalImport{yield: take, clock: defaultClock(), byUID: map[string]*todoSet{}}
	im.clock.Zone = cmp.Or(zone, im.clock.Zone)
	for more := true; more; {
		c, err := d.nextTodo()
		switch {
		case err != nil && isFatal(err):
			im.flush(true) // all, because nothing more can come
			return err
		case err != nil:
			more = take(nil, err)
		default:
			im.add(d, c)
			more = im.flush(false) // only the to-dos that are complete
		}
	}
	return io.EOF
}

// add puts a VTODO into the waiting set with its UID. A second master with that UID begins a new set.
func (im *icalImport) add(d *icalDecoder, c *component) {
	uid, isOverride := c.text("UID"), c.get("RECURRENCE-ID") != nil
	s := im.byUID[uid]
	if s == nil || uid == "" || !isOverride && s.master != nil {
		s = &todoSet{zoneNames: d.names, isOwnExport: strings.Contains(d.prodID, ownProduct)}
		im.waiting = append(im.waiting, s)
		im.byUID[uid] = s
	}
	im.size += c.size
	if isOverride {
		s.overrides = append(s.overrides, c)
	} else {
		s.master = c
	}
}

// flush emits the waiting to-dos in their order. Unless all is set, it stops at a series whose master or overrides may
// still come, as long as the queue is within its limits. It returns false to stop decoding.
func (im *icalImport) flush(all bool) bool {
	for len(im.waiting) > 0 {
		oldest := im.waiting[0]
		mayGrow := oldest.master == nil || cmp.Or(oldest.master.get("RRULE"), oldest.master.get("RDATE")) != nil
		if mayGrow && !all && len(im.waiting) <= maxApart && im.size <= maxApartBytes {
			break
		}
		im.waiting[0] = nil // let the set be collected
		im.waiting = im.waiting[1:]
		for _, c := range append(oldest.overrides, oldest.master) {
			if c != nil {
				im.size -= c.size
				delete(im.byUID, c.text("UID"))
			}
		}
		if !im.emit(oldest) {
			return false
		}
	}
	return true
}

// emit yields the to-do of a set, after a notice for each override that cannot be kept. It returns false to stop decoding.
// A set has the VTODOs of one UID: the master with the series, and overrides that change single occurrences.
func (im *icalImport) emit(s *todoSet) bool {
	for _, c := range s.overrides {
		c.cleanOverride()
	}
	// Only a series that todod can follow has a budget of bytes for overrides.
	skipReason := "its series is not in the file, or too far from it"
	budget := 0
	if s.master != nil {
		skipReason = "todod cannot follow its series"
		// Finished occurrences advance the series or become EXDATEs, and so need no budget.
		s.foldFinished()
		if s.rule() != "" {
			skipReason = "its series has too many"
			budget = intake.MaxKept - s.master.size
		}
	}
	overrides := s.overrides
	s.overrides = nil
	for _, c := range overrides {
		budget -= c.size
		if budget > 0 && s.recurrenceID(c).isSet {
			s.overrides = append(s.overrides, c)
		} else if !im.yield(nil, skippedFault(c.line, "a changed occurrence was left out: %s", skipReason)) {
			return false
		}
	}
	return s.master == nil || im.yield(s.imported(im.clock), nil)
}

// imported converts the VTODOs of a file to a to-do. An export of todod carries the to-do's X field in X-TODOD-X.
func (s *todoSet) imported(clock due.Clock) *intake.Todo {
	x := []byte(s.master.text(ownPrefix + "X"))
	exportedX := icalXOf(x)
	// In an export, an alarm at the due instant stays absolute, unless it stands for the relative reminder atDue.
	parsed := s.read(clock, func(string) bool { return s.isOwnExport && exportedX.Triggers[atDue] == nil })
	e := parsed.todo

	if len(x) > 0 {
		e.X = x
	}
	if s.master.get("RDATE") != nil {
		e.Remark("the extra dates of RDATE are kept for other programs: todod does not follow them")
	}

	// An export may have a rule that was rewritten for DTSTART, so the original comes back. From other programs, the
	// comments, the place and the link go into the notes, where people see them.
	if s.isOwnExport {
		parsed.series.Anchor = exportedX.Series.Anchor
		parsed.restoreOwnRule()
	} else {
		parsed.noteHiddenLines()
	}

	parsed.keepSeries()
	// The current occurrence was moved, so the to-do's fields lack the dates of the series. X keeps those lines.
	if parsed.series.Regular.Date != "" {
		e.KeepInX(asField, parsed.differingGroups(dateGroups))
	}
	// e.Keep is merged into X later. It must not replace the exported data of a CalDAV client, which is more complete.
	if exportedX.As != nil {
		delete(e.Keep, asField)
		delete(e.Keep, remindField)
		delete(e.Keep, triggersField)
	}
	return e
}

// noteHiddenLines copies the comments, the place and the link into the notes, because nobody sees them in x.
func (v *vtodo) noteHiddenLines() {
	labels := map[string]string{"COMMENT": "", "LOCATION": "Location: ", "URL": "Link: "}
	var lines []string
	for _, p := range v.master.props {
		if label, ok := labels[p.name]; ok && !strings.Contains(v.todo.Notes, strings.TrimSpace(p.text())) {
			lines = append(lines, label+strings.TrimSpace(p.text()))
		}
	}
	if lines != nil {
		v.todo.AddNote(strings.Join(lines, "\n"))
		v.todo.Reread |= todo.FieldNotes
	}
}

// restoreOwnRule restores the repeat of an export, unless another program has changed the RRULE that was derived from it.
func (v *vtodo) restoreOwnRule() {
	own := *v.todo
	if own.Repeat = v.master.text(ownPrefix + "REPEAT"); own.Repeat == "" {
		return
	}
	if rule, _ := ruleOfStart(&own); rule == v.todo.Repeat {
		v.todo.Repeat = own.Repeat
	}
}
