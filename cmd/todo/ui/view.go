package ui

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	tea "charm.land/bubbletea/v2"

	"todod/cmd/internal/cli"
	"todod/cmd/todo/show"
	"todod/fsm/todo/fold"
	"todod/httpapi/api"
)

const (
	headRows = 2 // the title and a line
	footRows = 2 // a line, and the question or message
)

// Only the terminal's 16-colour palette is used, because it suits the user's light or dark theme.
const (
	bold    = "1"
	faint   = "2"
	reverse = "7"
	red     = "31"
	green   = "32"
	cyan    = "36"
)

// paint colours text. Reverse video for the selection applies even when colours are off.
func (m *model) paint(sgr, text string) string {
	if sgr == "" || !m.Color && sgr != reverse {
		return text
	}
	return "\x1b[" + sgr + "m" + text + "\x1b[0m"
}

// lines returns how many rows the screen has room for.
func (m *model) lines() int { return max(1, m.height-headRows-footRows) }

func (m *model) placeWidth() int { return max(10, min(28, m.width/4)) }

func (m *model) todoWidth() int { return max(10, m.width-m.placeWidth()-3) }

// scrollOffset returns the scroll offset that keeps the given row, out of n, visible.
func (m *model) scrollOffset(at, n int) int { return max(0, min(at-m.lines()/2, n-m.lines())) }

// View draws the screen.
func (m *model) View() tea.View {
	v := tea.NewView(m.screen())
	v.AltScreen, v.MouseMode = true, tea.MouseModeCellMotion
	return v
}

func (m *model) screen() string {
	if m.help {
		return m.helpPage()
	}

	left, right := m.placeWidth(), m.todoWidth()
	var b strings.Builder
	b.WriteString(m.paint(bold, cli.Pad("todo", left)) + " │ " + m.paint(bold, cli.Cut(m.heading(), right)) + "\n")
	b.WriteString(strings.Repeat("─", left) + "─┼─" + strings.Repeat("─", right) + "\n")

	line := m.rowLine
	at := m.scrollOffset(m.row, len(m.rows))
	if m.open != nil {
		text := m.openLines()
		at = max(0, min(m.scroll, len(text)-m.lines()))
		line = func(i, _ int) string {
			if i < len(text) {
				return text[i]
			}
			return ""
		}
	}

	places := m.scrollOffset(m.place, firstList+len(m.lists))
	for i := range m.lines() {
		b.WriteString(m.placeLine(places+i, left) + " │ " + line(at+i, right) + "\n")
	}

	if m.failed.why != "" { // the field needs the bottom line
		b.WriteString(m.paint(red, cli.Cut(cli.Safe(m.failed.why), m.width)) + "\n")
	} else {
		b.WriteString(strings.Repeat("─", left) + "─┴─" + strings.Repeat("─", right) + "\n")
	}
	b.WriteString(m.footer())
	return b.String()
}

func (m *model) openLines() []string {
	opt := m.clock()
	opt.Width, opt.Paint = m.todoWidth(), m.paint
	return m.open.Lines(opt)
}

func (m *model) heading() string {
	name := map[int]string{today: "Today", upcoming: "Upcoming"}[m.place]
	if m.list != "" {
		name = cli.Safe(m.list)
	}
	switch {
	case m.search != "":
		return "Search: " + cli.Safe(m.search)
	case m.filter != "":
		return name + " · filter: " + cli.Safe(m.filter)
	}
	return name
}

func (m *model) placeLine(i, width int) string {
	if i >= firstList+len(m.lists) {
		return strings.Repeat(" ", width)
	}
	name, open := map[int]string{today: "Today", upcoming: "Upcoming"}[i], ""
	if i >= firstList {
		l := &m.lists[i-firstList]
		name, open = l.Name, strconv.FormatUint(l.Open, 10)
		if l.Title != "" {
			name = l.Title
		}
	}
	text := cli.Pad(cli.Cut(cli.Safe(name), width-len(open)-1), width-len(open)) + open
	switch {
	case i == m.place && m.pane == placePane:
		return m.paint(reverse, text)
	case i == m.place:
		return m.paint(bold, text)
	}
	return text
}

func (m *model) rowLine(i, width int) string {
	if i >= len(m.rows) {
		if i == 0 && m.loads > 0 {
			return m.paint(faint, cli.Cut(m.emptyMessage(), width))
		}
		return ""
	}

	r := m.rows[i]
	here := i == m.row && m.pane == todoPane
	if r.Entry == nil {
		text := cli.Cut(r.heading, width)
		switch {
		case here:
			return m.paint(reverse, cli.Pad(text, width))
		case r.fold:
			return m.paint(faint, text)
		}
		return m.paint(strings.TrimSuffix(bold+";"+r.colour, ";"), text)
	}

	box := "☐ "
	if r.Done {
		box = "☑ "
	}
	text := strings.Repeat("  ", r.depth) + box + cli.Safe(r.Title)
	after := m.details(r.Entry, width/2)
	room := width
	if after != "" {
		room -= cli.Width(after) + 1
	}
	text = cli.Pad(cli.Cut(text, room), room)

	if here {
		return m.paint(reverse, cli.Pad(text+" "+after, width))
	}
	look := show.Options{Paint: m.paint, Words: fold.Words(m.search)}
	return look.Mark(m.titleColour(r.Entry), text) + " " + m.paint(cyan, after)
}

// emptyMessage returns the message for a screen without rows.
func (m *model) emptyMessage() string {
	switch {
	case m.stale != "":
		return "the to-dos could not be read"
	case !m.hasRead():
		return "reading ..."
	case m.search != "" || m.filter != "":
		return "no match; Esc shows everything again"
	case m.list == "" && m.place == today:
		return "nothing is due today; a adds a to-do, ? helps"
	}
	return "nothing here; a adds a to-do, ? helps"
}

// marks returns priority and tags.
func (m *model) marks(e *api.Entry) string { return m.join(e, e.Tags) }

func (m *model) join(e *api.Entry, tags []string) string {
	var parts []string
	if e.Priority != 0 {
		parts = append(parts, fmt.Sprint("p", e.Priority))
	}
	for _, tag := range tags {
		parts = append(parts, "#"+cli.Safe(tag))
	}
	return strings.Join(parts, " ")
}

// details returns the text after the title. If it is too wide, tags are dropped first.
func (m *model) details(e *api.Entry, width int) string {
	list, repeat := "", ""
	if m.list == "" || m.search != "" {
		list = cli.Safe(e.List)
	}
	if e.Repeat != "" {
		repeat = "↻"
	}
	due, _ := m.due(e)
	var text string
	for n := len(e.Tags); n >= 0; n-- {
		parts := []string{m.join(e, e.Tags[:n]), repeat, due, list}
		text = strings.Join(slices.DeleteFunc(parts, func(s string) bool { return s == "" }), " ")
		if cli.Width(text) <= width {
			return text
		}
	}
	return cli.Cut(text, width)
}

// due returns the short due date, and a colour if the to-do is due today or overdue.
func (m *model) due(e *api.Entry) (text, sgr string) {
	return m.clock().Due(e)
}

// titleColour returns the colour of a title: done, overdue or due today.
func (m *model) titleColour(e *api.Entry) string {
	if e.Done {
		return faint
	}
	_, sgr := m.due(e)
	return sgr
}

func (m *model) footer() string {
	switch {
	case m.asks != nothing:
		return m.question() + m.input.view(max(10, m.width-cli.Width(m.question())))
	case m.bad:
		return m.paint(red, cli.Cut(cli.Safe(m.message), m.width))
	case m.stale != "":
		return m.paint(red, cli.Cut(cli.Safe(m.stale), m.width))
	case m.message != "":
		return m.paint(green, cli.Cut(cli.Safe(m.message), m.width))
	}

	state := "a add · space done · Enter open · ? help"
	if m.open != nil {
		state = "Esc back · e title · t when · 1-9 priority · # tags · n notes · s subtask"
	}
	if !m.live {
		state += " · not live: changes of others are missing"
	}
	if m.later > 0 {
		state = show.StartLater(m.later) + " · " + state
	}
	if m.more {
		state += fmt.Sprintf(" · the first %d", len(m.entries))
	}
	return m.paint(faint, cli.Cut(state, m.width))
}

func (m *model) helpPage() string {
	lines := []string{"todo ui", ""}
	for _, k := range keys {
		lines = append(lines, "  "+cli.Pad(k.key, 12)+k.does)
	}
	lines = append(lines, "", "Any key goes back.")
	if len(lines) > m.height { // drop the heading and the footer
		lines = lines[2 : len(lines)-2]
	}
	lines = lines[:min(len(lines), m.height)]
	for i := range lines {
		lines[i] = cli.Cut(lines[i], m.width)
	}
	if lines[0] == "todo ui" {
		lines[0] = m.paint(bold, lines[0])
	}
	return strings.Join(lines, "\n")
}
