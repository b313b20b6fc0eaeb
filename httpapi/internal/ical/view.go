package ical

import (
	"bytes"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"todod/httpapi/internal/intake"
	"todod/server/calendar/due"
)

// ClientView converts between a stored object and the form that phones read rightly. A postponed to-do is one VTODO with the
// postponed dates, because Tasks.org stops syncing a list at an object with two. A floating time gets the zone of its list.
type ClientView struct {
	Zone string // IANA name for floating times; "" leaves them floating
}

// HasOverrides reports whether the x of a to-do may hold changed occurrences. It does not parse x.
func HasOverrides(x string) bool { return strings.Contains(x, `"`+otherField+`"`) }

func (v ClientView) addsZone(e *intake.Todo) bool { return v.Zone != "" && e.Time != "" && e.TZ == "" }

// open parses the stored object of a to-do, gives its floating times the zone of the view, and repairs a DTSTART of
// the wrong type. It returns nil if clients get the stored object unchanged. e may be nil.
func (v ClientView) open(e *intake.Todo) *Object {
	if e == nil {
		return nil
	}
	// These cheap tests spare most to-dos the parsing. The exact tests follow it.
	if !v.addsZone(e) && !HasOverrides(string(e.X)) && !mayHaveStrayStart(e) {
		return nil
	}
	o, err := parseObject(WriteObject(e))
	if err != nil {
		return nil
	}
	aligned := mayHaveStrayStart(e) && o.todos.alignStart()
	// A postponed to-do is returned even if nothing changes here, because clients get its two VTODOs as one.
	if !aligned && !v.addsZone(e) && !o.todos.postponed() {
		return nil
	}
	if zone, err := due.Zone(v.Zone); err == nil && v.addsZone(e) {
		o.todos.rezone("", v.Zone)
		// A TZID needs its VTIMEZONE, which o.zones holds as unfolded lines.
		if o.zones[v.Zone] == nil && v.Zone != "UTC" {
			unfolded := strings.ReplaceAll(string(appendZone(nil, v.Zone, zone)), crlf+" ", "")
			o.zones[v.Zone] = strings.Split(strings.TrimSpace(unfolded), crlf)
		}
	}
	return o
}

// mayHaveStrayStart reports whether a client may have changed the type of DUE beside a DTSTART that todod wrote. Home Assistant
// does that, and its library python-caldav then fails on the pair. A to-do that another client created keeps that client's lines.
func mayHaveStrayStart(e *intake.Todo) bool {
	if !bytes.Contains(e.X, []byte(`"DTSTART"`)) {
		return false
	}
	x := icalXOf(e.X)
	return x.As["CREATED"] == nil || strings.Contains(x.By, "python-caldav")
}

// alignStart gives DTSTART the type of DUE (RFC 5545, section 3.8.2.3). It reports whether it had another.
func (s *todoSet) alignStart() bool {
	at := s.span(s.master)
	if !at.start.isSet || !at.due.isSet || at.start.hasTime == at.due.hasTime && (at.start.tz == "") == (at.due.tz == "") {
		return false
	}
	if at.start.hasTime && at.due.tz != "" {
		s.rezone("", at.due.tz)
	}
	s.master.set("DTSTART", "DTSTART"+at.normalized().start.String())
	return true
}

// shown returns the object that clients get for a to-do, or nil if that is the stored one.
func (v ClientView) shown(e *intake.Todo) *Object {
	o := v.open(e)
	if o != nil && o.todos.postponed() {
		o.todos.flatten(e)
	}
	return o
}

// Write is WriteObject in the form of the view.
func (v ClientView) Write(e *intake.Todo) (text []byte) {
	o := v.shown(e)
	if o == nil {
		return WriteObject(e)
	}
	lines := []string{"BEGIN:VCALENDAR", "VERSION:2.0", "PRODID:" + o.prodID}
	for _, tzid := range slices.Sorted(maps.Keys(o.zones)) {
		lines = append(lines, o.zones[tzid]...)
	}
	for _, line := range slices.Concat(lines, o.todos.lines(), []string{"END:VCALENDAR"}) {
		text = appendLine(text, line)
	}
	return text
}

// Read parses a client's upload, which ReadObject has accepted, as an update of to.Old. It undoes what Write did for the
// client, such as adding a zone, and recognises a tick: the completion of one occurrence of a series.
func (v ClientView) Read(text []byte, to Target) (*Object, error) {
	o, err := parseObject(text)
	if err != nil {
		return nil, err
	}
	// shown is nil if the client has got the stored object unchanged.
	shown := v.shown(to.Old)
	if shown != nil && slices.Equal(shown.todos.content(), o.todos.content()) { // the client has changed nothing
		return ReadObject(WriteObject(to.Old))
	}

	u := upload{Target: to, view: v, object: o, uploaded: o.todos, present: v.occurrence(to.Old)}
	o.todos.dropIdleOverrides()
	u.recogniseTick()
	// Clients may get a rule that names the start days. If that rule comes back, the stored one for the due days stays.
	o.todos.keepsRule = u.present != nil && isRewritten(to.Old) && u.returnsRule()
	if to.Old != nil && v.addsZone(to.Old) && o.todos.masterSpan().due.tz == v.Zone {
		o.todos.rezone(v.Zone, "") // the zone came from the view, so the times float again
	}
	return o, nil
}

// returnsRule reports whether the object has the rule that clients get, apart from its COUNT.
func (u *upload) returnsRule() bool {
	return sameRule(u.present.shown, u.uploaded, ignoreCount) || sameRule(u.present.stored, u.uploaded, ignoreCount)
}

func (s *todoSet) lines() []string {
	lines := s.master.lines()
	for _, c := range s.overrides {
		lines = append(lines, c.lines()...)
	}
	return lines
}

// content returns the lines without the time stamps that every client sets anew.
func (s *todoSet) content() []string {
	return slices.DeleteFunc(s.lines(), func(line string) bool {
		return strings.HasPrefix(line, "DTSTAMP:") || strings.HasPrefix(line, "LAST-MODIFIED:")
	})
}

var untilTime = regexp.MustCompile(`UNTIL=[0-9]{8}T[0-9]{6}Z?`)

// rezone gives the times of one zone another, with the same wall-clock time. One of the two is "", for floating times.
func (s *todoSet) rezone(from, to string) {
	for _, c := range append([]*component{s.master}, s.overrides...) {
		for _, name := range []string{"DTSTART", "DUE", "RECURRENCE-ID", "EXDATE", "RDATE"} {
			var lines []string
			for _, p := range c.props {
				if p.name == name {
					lines = append(lines, s.rezoned(p, from, to)...)
				}
			}
			c.set(name, lines...)
		}
	}

	if p := s.master.get("RRULE"); p != nil { // UNTIL floats with DTSTART, and is otherwise in UTC (RFC 5545, section 3.3.10)
		s.master.set("RRULE", untilTime.ReplaceAllStringFunc(p.raw, func(part string) string {
			m, ok := parseMoment(part[len("UNTIL="):])
			switch {
			case ok && to == "":
				return "UNTIL=" + m.in(from).wall.Format(icalTime)
			case ok && m.tz == "":
				m.tz = to
				return "UNTIL=" + Stamp(m.instant(time.UTC))
			}
			return part
		}))
	}
}

// rezoned returns the lines for one property of rezone. A property that it cannot convert whole stays.
func (s *todoSet) rezoned(p *prop, from, to string) (lines []string) {
	for value := range strings.SplitSeq(p.value, ",") {
		m := s.moment(&prop{params: p.params, value: value})
		if !m.hasTime || m.tz != from || p.params["RANGE"] != "" || from == "" && p.params["TZID"] != "" {
			return []string{p.raw}
		}
		m.tz = to
		lines = append(lines, p.name+m.String())
	}
	return lines
}
