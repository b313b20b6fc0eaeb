package format

import (
	"bytes"
	"cmp"
	"encoding/json"
	"io"
	"slices"
	"strings"
	"time"
)

const (
	// maxComponents is the maximum nesting depth of components. An alarm in a to-do in a calendar has depth 3.
	maxComponents = 8
	// maxProps limits the lines that are read per to-do.
	maxProps = 2000
	// maxExcluded limits the excluded days that are kept per series. It covers a year.
	maxExcluded = 366
	// maxZones limits the time zones that are remembered per file.
	maxZones = 1024
)

type icalDecoder struct {
	r     lineReader
	open  []string          // stack of open components
	zones map[string]string // IANA names by TZID, from VTIMEZONEs
	own   bool              // todod wrote the file

	object *Object // collects extra data for a CalDAV client; nil for an import
}

func decodeICal(r *source, _ Options, take yieldFunc) error {
	d := &icalDecoder{r: lineReader{source: r}, zones: map[string]string{}}
	late := delay{take: take} // finished occurrences may follow a to-do
	for more := true; more; {
		e, err := d.component()
		switch {
		case err != nil && isFatal(err):
			late.next(nil)
			return err
		case err != nil:
			more = take(nil, err)
		case e == nil:
		case !e.finished:
			more = late.next(e)
		case late.held != nil && late.held.UID == e.UID:
			for day := range e.excluded {
				late.held.exclude(day)
			}
		default:
			more = take(nil, skippedFault(e.Line, "a finished occurrence was left out: it does not stand behind its to-do"))
		}
	}
	return io.EOF
}

const noCalendar = "the file must begin with BEGIN:VCALENDAR"

// next reads a property, and keeps track of the components that are open.
func (d *icalDecoder) next() (prop, error) {
	for {
		text, line, err := d.r.unfolded()
		if err == io.EOF && len(d.open) > 0 {
			return prop{}, fatalFault(line, "the file ends too early: %.64q is still open", d.open[len(d.open)-1])
		}
		if err == io.EOF && line == 1 {
			return prop{}, fatalFault(1, noCalendar)
		}
		if err != nil {
			return prop{}, err
		}
		if len(bytes.TrimSpace(text)) == 0 {
			continue
		}
		p, err := parseProp(string(text))
		p.line = line
		if len(d.open) == 0 && p.name != "BEGIN" && p.name != "END" {
			return p, fatalFault(line, noCalendar)
		}
		if err != nil {
			return p, fault(line, "%s", err)
		}
		err = d.nest(&p)
		return p, err
	}
}

// nest opens or closes a component.
func (d *icalDecoder) nest(p *prop) error {
	kind := strings.ToUpper(strings.TrimSpace(p.value))
	switch p.name {
	case "BEGIN":
		p.value = kind
		if len(d.open) == maxComponents {
			return fatalFault(p.line, "components are nested deeper than %d", maxComponents)
		}
		if len(d.open) == 0 && kind != "VCALENDAR" {
			return fatalFault(p.line, noCalendar)
		}
		d.open = append(d.open, kind)
	case "END":
		p.value = kind
		if len(d.open) == 0 || d.open[len(d.open)-1] != kind {
			return fatalFault(p.line, "%.64q ends nothing that is open", "END:"+kind)
		}
		d.open = d.open[:len(d.open)-1]
	}
	return nil
}

// component reads the next component or property of the calendar. It returns an Entry only for a VTODO.
func (d *icalDecoder) component() (*Entry, error) {
	p, err := d.next()
	if err != nil {
		return nil, err
	}
	if p.name != "BEGIN" || len(d.open) == 1 {
		d.own = d.own || p.name == "PRODID" && strings.Contains(p.value, "//todod//")
		if d.object != nil && p.name == "PRODID" {
			d.object.by = p.value
		}
		return nil, nil
	}
	switch p.value {
	case "VTODO":
		return d.todo(p.line)
	case "VTIMEZONE":
		return nil, d.timezone()
	}
	if err := d.each(func(*prop) {}, nil); err != nil {
		return nil, err
	}
	return nil, skippedFault(p.line, "the component %.64q is no to-do and was left out", p.value)
}

// each calls take for every remaining line of the current component. It passes non-fatal errors to odd.
func (d *icalDecoder) each(take func(p *prop), odd func(err error)) error {
	for depth := len(d.open); len(d.open) >= depth; {
		p, err := d.next()
		switch {
		case err == nil:
			take(&p)
		case isFatal(err):
			return err
		case odd != nil:
			odd(err)
		}
	}
	return nil
}

// timezone reads a VTIMEZONE to find the IANA name for its TZID. If no name is recognised, it matches the UTC offsets.
func (d *icalDecoder) timezone() error {
	var tzid, name string
	offsets := [2]int{-1, -1} // of standard and daylight saving time, -1 where there is none
	from := time.January
	kind := 0
	lines := []string{"BEGIN:VTIMEZONE"}
	err := d.each(func(p *prop) {
		if d.object != nil {
			lines = append(lines, p.raw)
		}
		switch p.name {
		case "BEGIN":
			kind = 0
			if p.value == "DAYLIGHT" {
				kind = 1
			}
		case "TZID":
			if tzid == "" {
				tzid = strings.Clone(p.value)
			}
		case "X-LIC-LOCATION":
			name = strings.Clone(p.value)
		case "DTSTART":
			if at, ok := parseMoment(p.value); ok && kind == 1 {
				from = at.wall.Month()
			}
		case "TZOFFSETTO":
			if at, err := time.Parse("-0700", p.value); err == nil {
				_, offsets[kind] = at.Zone()
			}
		}
	}, nil)
	if d.object != nil && len(lines) <= maxProps {
		d.object.zones[tzid] = lines
	}
	if len(d.zones) == maxZones || len(tzid) > 255 || zoneName(tzid) != "" {
		return err
	}
	if offsets[1] == -1 {
		offsets[1] = offsets[0]
	}
	if from > time.July { // southern hemisphere
		offsets[0], offsets[1] = offsets[1], offsets[0]
	}
	if name = zoneName(name); name == "" && offsets[0] != -1 {
		name = zoneByOffsets(offsets[0], offsets[1])
	}
	d.zones[tzid] = name
	return err
}

// when reads a value of type DATE or DATE-TIME with its zone.
func (d *icalDecoder) when(e *Entry, p *prop) (moment, bool) {
	m, ok := parseMoment(p.value)
	if !ok { // some programs write 2030-01-07
		if w, can, fits := parseWall(p.value, 0); fits && can == 0 {
			m, ok = parseMoment(strings.NewReplacer("-", "", ":", "").Replace(w.date + "T" + cmp.Or(w.time, "00:00") + "00"))
			m.timed, m.tz = w.time != "", w.tz
		}
	}
	if p.params["VALUE"] == "DATE" {
		m.timed = false
	}
	if !ok || !m.timed || m.tz != "" || p.params["TZID"] == "" {
		return m, ok
	}
	tzid := p.params["TZID"]
	if m.tz = zoneName(tzid); m.tz == "" {
		m.tz = d.zones[tzid]
	}
	if m.tz == "" {
		e.remark("the time zone %.64q is not known: the time was kept without it", tzid)
	}
	return m, true
}

// todo reads the rest of a VTODO.
func (d *icalDecoder) todo(line int) (*Entry, error) {
	v := vtodo{d: d, e: &Entry{Line: line}, props: map[string]*prop{}, groups: map[string][]string{}, lines: []string{"BEGIN:VTODO"}}
	depth, n := len(d.open), 0
	err := d.each(func(p *prop) {
		if d.object != nil && n < maxProps && clean(p.raw) {
			v.lines = append(v.lines, p.raw)
		}
		switch n++; {
		case n == maxProps:
			v.e.remark("only the first %d lines were read", maxProps)
		case n > maxProps:
		case p.name == "BEGIN" && p.value == "VALARM":
			v.alarms = append(v.alarms, nil)
		case len(d.open) > depth:
			if d.open[len(d.open)-1] == "VALARM" && len(d.open) == depth+1 {
				v.alarms[len(v.alarms)-1] = append(v.alarms[len(v.alarms)-1], p)
			}
		case p.name != "END" && p.name != "BEGIN":
			v.take(p)
		}
	}, func(err error) { v.e.remark("%s", err) })
	if err != nil {
		return nil, err
	}
	return v.finish()
}

// exclude removes the occurrence that starts on day from the series.
func (e *Entry) exclude(day string) {
	day = moved(day, e.Start, e.Date)
	if e.excluded == nil {
		e.excluded = map[string]bool{}
	}
	e.excluded[day] = true
}

// skipExcluded advances a repeating to-do to its first occurrence that is neither excluded nor completed. Later exclusions are
// stored in x as an EXDATE of dates.
func (e *Entry) skipExcluded() *Entry {
	if len(e.excluded) == 0 || e.Repeat == "" {
		return e
	}
	e.repairRepeat()
	for range maxExcluded {
		if !e.excluded[e.Date] {
			break
		}
		if !e.advance() {
			e.Done = true
			return e
		}
	}
	var later []string
	for day := range e.excluded {
		if day > e.Date {
			later = append(later, strings.ReplaceAll(day, "-", ""))
		}
	}
	if slices.Sort(later); len(later) > 0 {
		lines, _ := e.keep[icalField].([]string)
		e.keepInX(icalField, append(lines, excludedDays+strings.Join(later[:min(len(later), maxExcluded)], ",")))
	}
	return e
}

// keepLines puts lines of other programs into x.
func (v *vtodo) keepLines() {
	if len(v.foreign) > 0 {
		v.e.keepInX(icalField, v.foreign)
	}
	if len(v.places) > 0 {
		v.e.keepInX(alarmsField, v.places)
	}
	if p := v.props[ownPrefix+"X"]; p != nil {
		v.e.X = json.RawMessage(p.text())
	}
}
