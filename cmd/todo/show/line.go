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
	at      int // index in printer.lines
	id      string
	when    string
	whenSGR string
	entry   *api.Entry
	depth   int
	below   bool // name the parent, because no indent shows it
	list    string
	note    string // on the next line
}

// group adds to-dos under their heading. hideDay omits the day, for headings that already name it.
func (p *printer) group(g Group, hideDay bool) {
	if len(g.items) == 0 {
		return
	}
	p.gap()
	p.lines = append(p.lines, p.opt.paint(strings.TrimSuffix(head+";"+g.Colour, ";"), g.Title))
	for _, it := range g.items {
		p.add(it, 0, hideDay)
		p.rows[len(p.rows)-1].below = it.Parent != 0 && p.opt.Width > 0 // only at a terminal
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
	r := row{at: len(p.lines), id: strconv.FormatUint(it.ID, 10), entry: it.Entry, depth: depth, when: strings.TrimSpace(day + " " + clock)}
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

func (p *printer) flush(w io.Writer) error {
	var c columns
	for _, r := range p.rows {
		c.list, c.id, c.when = max(c.list, cli.Width(r.list)), max(c.id, len(r.id)), max(c.when, len(r.when))
	}
	c.list = min(c.list, maxList)
	if p.narrow() {
		c.list = min(c.list, max(p.opt.Width/5, 1))
	}
	for _, r := range p.rows {
		p.lines[r.at] = p.line(r, c)
		if r.note != "" {
			p.lines[r.at+1] = p.fit([]part{{text: strings.Repeat(" ", p.noteIndent(c))}, {sgr: faint, text: r.note, isText: true}})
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

// part is a piece of a line. isText enables search highlighting. more marks a part that is omitted if there is no room.
type part struct {
	sgr, text    string
	isText, more bool
}

// line lays out one to-do: list, id, done, priority, day, title, and the rest.
func (p *printer) line(r row, c columns) string {
	e := r.entry
	mark, sgr, priority, prioritySGR := " ", "", "  ", ""
	if e.Done {
		mark, sgr = "x", faint
	}
	switch {
	case e.Priority == 1:
		prioritySGR = urgent
	case e.Priority > 0 && e.Priority <= 4:
		prioritySGR = soon
	}
	if e.Priority > 0 {
		priority = "p" + strconv.Itoa(int(e.Priority))
	}

	var parts []part
	if c.list > 0 {
		parts = append(parts, part{sgr: faint, text: cli.Pad(r.list, c.list)})
	}
	parts = append(parts, part{sgr: faint, text: strings.Repeat(" ", c.id-len(r.id)) + r.id}, part{sgr: faint, text: "[" + mark + "]"},
		part{sgr: prioritySGR, text: priority})
	switch {
	case p.narrow() && r.when != "":
		parts = append(parts, part{sgr: r.whenSGR, text: r.when})
	case !p.narrow() && c.when > 0:
		parts = append(parts, part{sgr: r.whenSGR, text: cli.Pad(r.when, c.when)})
	}

	indent := strings.Repeat("  ", r.depth)
	parts = append(parts, part{sgr, indent + cli.Safe(e.Title), true, false})
	if r.below {
		parts = append(parts, part{sgr: faint, text: "(below " + strconv.FormatUint(e.Parent, 10) + ")", more: true})
	}

	if e.Assignee != "" {
		parts = append(parts, part{sgr: faint, text: "[" + cli.Safe(e.Assignee) + "]", more: true})
	}
	for _, tag := range e.Tags {
		parts = append(parts, part{tagged, "#" + cli.Safe(tag), true, true})
	}
	if e.Repeat != "" {
		parts = append(parts, part{sgr: faint, text: "(" + Repeat(e.Repeat, e.RepeatFrom) + ")", more: true})
	}
	if e.Notes != "" {
		parts = append(parts, part{sgr: faint, text: "+notes", more: true})
	}
	if n := e.CommentCount + e.AttachmentCount; n > 0 {
		parts = append(parts, part{sgr: faint, text: "+" + cli.Count(n, "comment", "comments"), more: true})
	}

	return p.fit(parts)
}

// fit joins parts into a line no wider than the terminal.
func (p *printer) fit(parts []part) string {
	var b strings.Builder
	left := p.opt.Width
	for i, part := range parts {
		if i > 0 {
			b.WriteByte(' ')
			left--
		}
		text := part.text
		if p.opt.Width > 0 {
			if left < 1 || part.more && left < minTagWidth && cli.Width(text) > left {
				break
			}
			text = cli.Cut(text, left)
			left -= cli.Width(text)
		}
		if part.isText {
			b.WriteString(p.opt.Mark(part.sgr, text))
		} else {
			b.WriteString(p.opt.paint(part.sgr, text))
		}
	}
	return strings.TrimRight(b.String(), " ")
}

// When formats the due date in full, as it is stored: Wed 19 Dec 2018 09:00 Europe/Berlin.
func When(e *api.Entry) string {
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
		return When(e)
	}
	local := it.at.In(o.Now.Location())
	if local.Format("2006-01-02 15:04") == e.Date+" "+e.Time {
		return When(e)
	}
	return local.Format("Mon 2 Jan 2006 15:04") + cli.Safe(", "+e.Time+" in "+it.at.Location().String())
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
	return map[int]string{overdue: late, today: soon}[it.place]
}

// when returns the day and time, as short as possible.
func (o Options) when(it item) (day, clock string) {
	if it.day.IsZero() {
		return "", ""
	}
	if it.Time != "" {
		clock = it.at.In(o.Now.Location()).Format("15:04")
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
