package ical

import (
	"cmp"
	"io"
	"strings"
	"time"

	"todod/fsm/todo"
	"todod/fsm/todo/due"
	"todod/httpapi/internal/intake"
)

// A series and its overrides may stand anywhere in a file. They are matched if they are at most maxApart to-dos and
// maxApartBytes apart, because the to-dos between them wait in memory.
const (
	maxApart      = 2000
	maxApartBytes = 2 << 20
)

// icalImport groups the VTODOs of a file by UID, and passes them on in the order of the file.
type icalImport struct {
	take    func(*intake.Todo, error) bool
	clock   due.Clock
	waiting []*todoSet
	byUID   map[string]*todoSet
	size    int
}

// Decode passes the to-dos of a file, and each *intake.Fault that is not fatal, to take until that returns false. It returns io.EOF
// unless it fails. zone is that in which the file was written, or nil for UTC.
func Decode(r *intake.Source, zone *time.Location, take func(*intake.Todo, error) bool) error {
	d := newICalDecoder(r)
	im := icalImport{take: take, clock: defaultClock(), byUID: map[string]*todoSet{}}
	im.clock.Zone = cmp.Or(zone, im.clock.Zone)
	for more := true; more; {
		c, err := d.todo()
		switch {
		case err != nil && isFatal(err):
			im.flush(true)
			return err
		case err != nil:
			more = take(nil, err)
		default:
			im.add(d, c)
			more = im.flush(false)
		}
	}
	return io.EOF
}

func (im *icalImport) add(d *icalDecoder, c *component) {
	uid, override := c.text("UID"), c.get("RECURRENCE-ID") != nil
	s := im.byUID[uid]
	if s == nil || uid == "" || !override && s.master != nil {
		s = &todoSet{zoneNames: d.names, own: strings.Contains(d.by, ownProduct)}
		im.waiting, im.byUID[uid] = append(im.waiting, s), s
	}
	im.size += c.size
	if override {
		s.overrides = append(s.overrides, c)
	} else {
		s.master = c
	}
}

// flush passes on the to-dos that need not wait, or all of them. It returns false to stop decoding.
func (im *icalImport) flush(all bool) bool {
	for len(im.waiting) > 0 {
		s := im.waiting[0]
		open := s.master == nil || cmp.Or(s.master.get("RRULE"), s.master.get("RDATE")) != nil
		if open && !all && len(im.waiting) <= maxApart && im.size <= maxApartBytes {
			break
		}
		im.waiting[0], im.waiting = nil, im.waiting[1:]
		for _, c := range append(s.overrides, s.master) {
			if c != nil {
				im.size -= c.size
				delete(im.byUID, c.text("UID"))
			}
		}
		if !im.pass(s) {
			return false
		}
	}
	return true
}

func (im *icalImport) pass(s *todoSet) bool {
	for _, c := range s.overrides {
		c.cleanOverride()
	}
	why, room := "its series is not in the file, or too far from it", 0
	if s.master != nil {
		why = "todod cannot follow its series"
		s.fold()
		if s.rule() != "" {
			why, room = "its series has too many", intake.MaxKept-s.master.size
		}
	}
	all := s.overrides
	s.overrides = nil
	for _, c := range all {
		if room -= c.size; room > 0 && s.id(c).set {
			s.overrides = append(s.overrides, c)
		} else if !im.take(nil, skippedFault(c.line, "a changed occurrence was left out: %s", why)) {
			return false
		}
	}
	return s.master == nil || im.take(s.imported(im.clock), nil)
}

// imported returns the to-do for an import.
func (s *todoSet) imported(clock due.Clock) *intake.Todo {
	x := []byte(s.master.text(ownPrefix + "X"))
	was := icalXOf(x)
	v := s.read(clock, func(string) bool { return s.own && was.Triggers[atDue] == nil })
	e := v.e

	if len(x) > 0 {
		e.X = x
	}
	if s.master.get("RDATE") != nil {
		e.Remark("the extra dates of RDATE are kept for other programs: todod does not follow them")
	}

	if s.own {
		v.series.Anchor = was.Series.Anchor
		v.ownRule()
	} else {
		v.noteHiddenLines()
	}

	v.keepSeries()
	if v.series.Regular.Date != "" { // the master has other dates than the to-do
		e.KeepInX(asField, v.differing(dateGroups))
	}
	if was.As != nil { // the export holds more of a CalDAV client's data than an import keeps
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
		if label, ok := labels[p.name]; ok && !strings.Contains(v.e.Notes, strings.TrimSpace(p.text())) {
			lines = append(lines, label+strings.TrimSpace(p.text()))
		}
	}
	if lines != nil {
		v.e.AddNote(strings.Join(lines, "\n"))
		v.e.Reread |= todo.FieldNotes
	}
}

// ownRule restores the repeat of an export, unless another program has changed the RRULE that was derived from it.
func (v *vtodo) ownRule() {
	own := *v.e
	if own.Repeat = v.master.text(ownPrefix + "REPEAT"); own.Repeat == "" {
		return
	}
	if rule, _ := ruleOfStart(&own); rule == v.e.Repeat {
		v.e.Repeat = own.Repeat
	}
}
