package show

import (
	"io"
	"strconv"
	"strings"
	"time"

	"todod/cmd/internal/cli"
	"todod/httpapi/api"
)

// printer collects lines, so that their columns can be aligned.
type printer struct {
	opt   Options
	lines []string // "" where a row goes
	rows  []row
}

// row is a to-do before the widths of the columns are known.
type row struct {
	lineIndex   int // index in printer.lines
	id          string
	when        string
	whenSGR     string
	entry       *api.Entry
	depth       int
	namesParent bool // name the parent, because no indent shows it
	list        string
	note        string // on the next line
}

// group adds to-dos under their heading. hideDay omits the day, for headings that already name it.
func (p *printer) group(g Group, hideDay bool) {
	if len(g.items) == 0 {
		return
	}
	p.gap()
	p.lines = append(p.lines, p.opt.paint(strings.TrimSuffix(headingSGR+";"+g.Colour, ";"), g.Title))
	for _, it := range g.items {
		p.add(it, 0, hideDay)
		p.rows[len(p.rows)-1].namesParent = it.Parent != 0 && p.opt.Width > 0 // only at a terminal
	}
}

// gap adds an empty line between blocks.
func (p *printer) gap() {
	if len(p.lines) > 0 {
		p.lines = append(p.lines, "")
	}
}

func (p *printer) add(it item, depth int, hideDay bool) {
	day, clock := p.opt.when(it)
	if hideDay {
		day = ""
	}
	r := row{lineIndex: len(p.lines), id: strconv.FormatUint(it.ID, 10), entry: it.Entry, depth: depth}
	r.when = strings.TrimSpace(day + " " + clock)
	if p.opt.Lists {
		r.list = cli.Safe(p.opt.listName(it.List))
	}
	r.whenSGR = it.sgr()
	p.rows = append(p.rows, r)
	p.lines = append(p.lines, "")
}

const (
	// maxList is the maximum width of the list column. A longer name shifts its row, because people type it.
	maxList = 16
	// minWideWidth is the minimum terminal width for a separate day column.
	minWideWidth = 60
	// minTagWidth is the minimum width of a truncated tag. With less room, the tag is omitted.
	minTagWidth = 4
)

// narrow reports whether the terminal has no room for a column of days.
func (p *printer) narrow() bool { return p.opt.Width > 0 && p.opt.Width < minWideWidth }

// flush measures the columns, lays out each row in the line that was reserved for it, and writes all lines.
// A row's note goes on the line below it.
func (p *printer) flush(w io.Writer) error {
	var widths columns
	for _, r := range p.rows {
		widths.list = max(widths.list, cli.Width(r.list))
		widths.id = max(widths.id, len(r.id))
		widths.when = max(widths.when, len(r.when))
	}
	widths.list = min(widths.list, maxList)
	if p.narrow() {
		widths.list = min(widths.list, max(p.opt.Width/5, 1))
	}
	for _, r := range p.rows {
		p.lines[r.lineIndex] = p.line(r, widths)
		if r.note != "" {
			indent := part{text: strings.Repeat(" ", p.noteIndent(widths))}
			p.lines[r.lineIndex+1] = p.fit([]part{indent, {sgr: faint, text: r.note, searchable: true}})
		}
	}
	for _, line := range p.lines {
		if _, err := io.WriteString(w, line+"\n"); err != nil {
			return err
		}
	}
	return nil
}

// columns holds the width of each column. A column of width 0 is omitted.
type columns struct{ list, id, when int }

// noteIndent returns the indent of the line under a title, excluding the space that fit adds.
func (p *printer) noteIndent(c columns) int {
	n := c.id + len(" [ ] p1")
	for _, width := range []int{c.list, c.when} {
		if width > 0 {
			n += width + 1
		}
	}
	if p.narrow() {
		return 3
	}
	return n
}

// part is a piece of a line, with its colour as SGR parameters. Search words are highlighted in a searchable part.
// An optional part is omitted if there is no room.
type part struct {
	sgr, text            string
	searchable, optional bool
}

// line lays out one to-do, as in "home 12 [ ] p1 today Pay rent #bills +notes". An SGR is a terminal colour.
func (p *printer) line(r row, widths columns) string {
	e := r.entry
	var titleSGR, prioritySGR string
	mark := " "
	if e.Done {
		mark = "x"
		titleSGR = faint
	}
	priority := "  "
	switch {
	case e.Priority == 1:
		prioritySGR = urgentSGR
	case e.Priority > 0 && e.Priority <= 4:
		prioritySGR = soonSGR
	}
	if e.Priority > 0 {
		priority = "p" + strconv.Itoa(int(e.Priority))
	}

	var parts []part
	if widths.list > 0 {
		parts = append(parts, part{sgr: faint, text: cli.Pad(r.list, widths.list)})
	}
	parts = append(parts,
		part{sgr: faint, text: strings.Repeat(" ", widths.id-len(r.id)) + r.id},
		part{sgr: faint, text: "[" + mark + "]"},
		part{sgr: prioritySGR, text: priority})
	switch {
	case p.narrow() && r.when != "": // no room to align the days
		parts = append(parts, part{sgr: r.whenSGR, text: r.when})
	case !p.narrow() && widths.when > 0:
		parts = append(parts, part{sgr: r.whenSGR, text: cli.Pad(r.when, widths.when)})
	}

	indent := strings.Repeat("  ", r.depth)
	parts = append(parts, part{sgr: titleSGR, text: indent + cli.Safe(e.Title), searchable: true})
	if r.namesParent {
		parts = append(parts, part{sgr: faint, text: "(below " + strconv.FormatUint(e.Parent, 10) + ")", optional: true})
	}

	if e.Assignee != "" {
		parts = append(parts, part{sgr: faint, text: "[" + cli.Safe(e.Assignee) + "]", optional: true})
	}
	for _, tag := range e.Tags {
		parts = append(parts, part{sgr: tagSGR, text: "#" + cli.Safe(tag), searchable: true, optional: true})
	}
	if e.Repeat != "" {
		parts = append(parts, part{sgr: faint, text: "(" + Repeat(e.Repeat, e.RepeatFrom) + ")", optional: true})
	}
	if e.Notes != "" {
		parts = append(parts, part{sgr: faint, text: "+notes", optional: true})
	}
	if n := e.CommentCount + e.AttachmentCount; n > 0 {
		parts = append(parts, part{sgr: faint, text: "+" + cli.Count(n, "comment", "comments"), optional: true})
	}

	return p.fit(parts)
}

// fit colours parts and joins them with spaces. It cuts the line to the terminal's width, unless that is 0.
func (p *printer) fit(parts []part) string {
	var b strings.Builder
	room := p.opt.Width
	for i, part := range parts {
		if i > 0 {
			b.WriteByte(' ')
			room--
		}
		text := part.text
		if p.opt.Width > 0 {
			// An optional part, such as a tag, is dropped if only a few of its letters would fit.
			notWorthCutting := part.optional && room < minTagWidth && cli.Width(text) > room
			if room < 1 || notWorthCutting {
				break
			}
			text = cli.Cut(text, room)
			room -= cli.Width(text)
		}
		if part.searchable {
			b.WriteString(p.opt.Mark(part.sgr, text))
		} else {
			b.WriteString(p.opt.paint(part.sgr, text))
		}
	}
	return strings.TrimRight(b.String(), " ")
}

// when formats the due date in full, as it is stored: Wed 19 Dec 2018 09:00 Europe/Berlin.
func when(e *api.Entry) string {
	date := cli.Safe(e.Date)
	if day, err := time.Parse(time.DateOnly, e.Date); err == nil {
		date = day.Format("Mon 2 Jan 2006")
	}
	return strings.TrimSpace(date + " " + cli.Safe(strings.TrimSpace(e.Time+" "+e.TZ)))
}

// When formats the due date in full, in the reader's zone. The time in another zone follows: Wed 19 Dec 2018 03:00, 09:00 in Europe/Berlin.
func (o Options) When(e *api.Entry) string {
	it := o.item(e)
	if e.Time == "" || it.day.IsZero() || o.ListZone == nil {
		return when(e)
	}
	local := it.dueAt.In(o.Now.Location())
	if local.Format("2006-01-02 15:04") == e.Date+" "+e.Time {
		return when(e)
	}
	return local.Format("Mon 2 Jan 2006 15:04") + cli.Safe(", "+e.Time+" in "+it.dueAt.Location().String())
}

// Due returns the due date in short form, and a colour if the to-do is due today or overdue.
func (o Options) Due(e *api.Entry) (text, sgr string) {
	it := o.item(e)
	day, clock := o.when(it)
	return strings.TrimSpace(day + " " + clock), it.sgr()
}

// sgr returns the colour of the due day.
func (it item) sgr() string {
	if it.Done {
		return ""
	}
	return map[int]string{overdue: overdueSGR, today: soonSGR}[it.dueGroup]
}

// when returns a to-do's due day, as short as possible, and its time: "tomorrow" and "09:00". Each is "" if not set.
func (o Options) when(it item) (day, clock string) {
	if it.day.IsZero() {
		return "", ""
	}
	if it.Time != "" {
		clock = it.dueAt.In(o.Now.Location()).Format("15:04")
	}
	today := o.today()
	switch days := int(it.day.Sub(today).Hours() / 24); {
	case days == 0:
		day = "today"
	case days == 1:
		day = "tomorrow"
	case days == -1:
		day = "yesterday"
	case days > 1 && days < 7:
		day = it.day.Format("Mon")
	case it.day.Year() == today.Year():
		day = it.day.Format("2 Jan")
	default:
		day = it.day.Format("2 Jan 2006")
	}
	return day, clock
}
