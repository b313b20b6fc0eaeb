package ui

import (
	"strings"

	tea "charm.land/bubbletea/v2"

	"todod/cmd/todo/show"
	"todod/httpapi/api"
)

// keys are the keys and their help. The web page has the same ones.
var keys = []struct{ key, does string }{
	{"j k ↑ ↓", "choose"},
	{"tab ← →", "lists or to-dos"},
	{"Enter Esc", "open, close a to-do"},
	{"g t g u g l", "Today, Upcoming, lists"},
	{"a", "add: \"Dentist tomorrow 9am #health p1\""},
	{"s", "add a subtask"},
	{"space", "done, or not"},
	{"e", "edit the title"},
	{"t", "when: \"friday 9am\"; empty removes it"},
	{"1-9 0", "priority, none"},
	{"#", "tags"},
	{"n", "notes, in your editor"},
	{"] [", "make it a subtask of the one above, or not"},
	{"J K", "move down, up"},
	{"m", "move to another list"},
	{"x", "move to the trash"},
	{"u ctrl+r", "undo, redo"},
	{"/", "search"},
	{"f", "filter: due<today+7 & #home"},
	{"q", "quit"},
}

// question identifies the prompt on the bottom line.
type question int

const (
	nothing question = iota
	newTodo
	newSubtask
	title
	when
	tags
	moveTo
	searchFor
	filterBy
)

func (m *model) question() string {
	return map[question]string{
		newTodo:    "add to " + m.target() + ": ",
		newSubtask: "subtask: ",
		title:      "title: ",
		when:       "when: ",
		tags:       "tags: ",
		moveTo:     "move to list: ",
		searchFor:  "search: ",
		filterBy:   "filter: ",
	}[m.asks]
}

func (m *model) key(k tea.KeyPressMsg) tea.Cmd {
	name := k.String()
	if name == "ctrl+c" {
		return tea.Quit
	}
	if m.asks != nothing {
		return m.promptKey(k)
	}

	m.message, m.bad = "", false
	if m.help {
		m.help = false
		return nil
	}
	if m.prefix != "" {
		name, m.prefix = m.prefix+name, ""
	}

	switch name {
	case "q":
		return tea.Quit
	case "?":
		m.help = true
	case "g":
		m.prefix = "g"
	case "gt":
		return m.show(today)
	case "gu":
		return m.show(upcoming)
	case "gl", "left", "h":
		m.pane, m.open = placePane, nil
	case "tab":
		m.pane, m.open = todoPane-m.pane, nil
	case "right", "l":
		m.pane = todoPane
	case "enter":
		return m.enter()
	case "esc":
		return m.leave()
	case "a":
		m.ask(newTodo, "")
	case "/":
		m.ask(searchFor, m.search)
	case "f":
		m.ask(filterBy, m.filter)
	case "u", "ctrl+r":
		return m.undoOrRedo(name != "u")
	default:
		steps := map[string]int{
			"up": -1, "k": -1, "down": 1, "j": 1,
			"pgup": -m.height, "pgdown": m.height,
			"home": -1 << 20, "gg": -1 << 20, "end": 1 << 20, "G": 1 << 20,
		}
		if by, ok := steps[name]; ok {
			return m.step(by)
		}
		if e := m.selected(); e != nil && m.pane == todoPane {
			return m.todoKey(name, *e)
		}
	}
	return nil
}

// todoKey handles a key that changes the selected to-do.
func (m *model) todoKey(key string, e api.Entry) tea.Cmd {
	m.about = e
	switch key {
	case "e":
		m.ask(title, e.Title)
	case "t":
		m.ask(when, "")
	case "#":
		m.ask(tags, strings.Join(e.Tags, " "))
	case "s":
		m.ask(newSubtask, "")
	case "m":
		m.ask(moveTo, "")
	case "n":
		return m.editNotes(e)
	case "space", "d":
		return m.setDone(e)
	case "x", "delete":
		return m.remove(e)
	case "J":
		return m.shift(1)
	case "K":
		return m.shift(-1)
	case "]", "[":
		return m.nest(key == "]")
	case "0", "1", "2", "3", "4", "5", "6", "7", "8", "9":
		priority := key[0] - '0'
		return m.patch(e, api.EntryPatch{Priority: &priority})
	}
	return nil
}

// show switches to a view or a list.
func (m *model) show(place int) tea.Cmd {
	m.place, m.list, m.row, m.search, m.open, m.unfolded = place, "", 0, "", nil, false
	if place >= firstList {
		m.list = m.lists[place-firstList].Name
	}
	return m.load()
}

// enter opens the selected item.
func (m *model) enter() tea.Cmd {
	if m.pane == placePane {
		m.pane = todoPane
		return nil
	}
	if m.open != nil || m.row >= len(m.rows) {
		return nil
	}
	if m.rows[m.row].fold {
		m.unfolded = !m.unfolded
		m.buildRows()
		return nil
	}
	m.open, m.scroll = &show.Whole{Entry: *m.rows[m.row].Entry}, 0 // load fills in the subtasks and changes
	return m.load()
}

// leave closes the detail view. If none is open, it clears the search and the filter.
func (m *model) leave() tea.Cmd {
	if m.open != nil {
		m.open = nil
		return nil
	}
	m.search, m.filter = "", ""
	return m.load()
}

// step scrolls the detail view, or moves the selection in the focused pane.
func (m *model) step(by int) tea.Cmd {
	if m.open != nil {
		m.scroll = max(0, min(m.scroll+by, len(m.openLines())-m.height+headRows+footRows))
		return nil
	}
	if m.pane == placePane {
		to := max(0, min(m.place+by, firstList+len(m.lists)-1))
		if to == m.place && m.search == "" {
			return nil
		}
		return m.show(to)
	}
	m.selectRow(m.row+by, by)
	return nil
}

// selectRow selects a row, skipping headings in the direction of by.
func (m *model) selectRow(to, by int) {
	to = max(0, min(to, len(m.rows)-1))
	for to < len(m.rows) && m.rows[to].Entry == nil && !m.rows[to].fold {
		if to == 0 || by > 0 {
			by = 1
		} else {
			by = -1
		}
		to += by
	}
	m.row = to
}

func (m *model) ask(what question, text string) {
	m.asks = what
	m.input.set(text)
}

// promptKey handles a key while a prompt is active.
func (m *model) promptKey(k tea.KeyPressMsg) tea.Cmd {
	switch k.String() {
	case "esc":
		m.asks, m.failed = nothing, typedText{}
		m.reopenField()
		return nil
	case "enter":
		return m.submit(strings.TrimSpace(string(m.input.text)))
	}
	m.input.key(k)
	return nil
}

func (m *model) submitPrompt(typed typedText) tea.Cmd {
	what, text := typed.asks, typed.text
	switch {
	case what == searchFor:
		m.search, m.row, m.pane, m.open = text, 0, todoPane, nil
		return m.load()
	case what == filterBy:
		m.filter, m.row, m.search, m.open = text, 0, "", nil
		return m.load()
	case what == when:
		return m.setWhen(m.about, text)
	case what == tags:
		return m.setTags(m.about, text)
	case text == "":
		return nil
	case what == newTodo:
		return m.add(text, m.target(), 0, typed.key)
	case what == newSubtask:
		return m.add(text, m.about.List, m.about.ID, typed.key)
	case what == title:
		return m.patch(m.about, api.EntryPatch{Title: &text})
	}
	return m.move(m.about, text)
}

// mouse handles clicks and the scroll wheel.
func (m *model) mouse(msg tea.MouseMsg) tea.Cmd {
	if m.asks != nothing || m.help {
		return nil
	}

	e, in := msg.Mouse(), todoPane
	if e.X < m.placeWidth() {
		in = placePane
	}
	_, click := msg.(tea.MouseClickMsg)
	line := e.Y - headRows

	switch {
	case e.Button == tea.MouseWheelUp:
		m.pane = in
		return m.step(-1)
	case e.Button == tea.MouseWheelDown:
		m.pane = in
		return m.step(1)
	case e.Button != tea.MouseLeft || !click || line < 0 || line >= m.lines():
		return nil
	case in == placePane:
		if to := m.scrollOffset(m.place, firstList+len(m.lists)) + line; to < firstList+len(m.lists) {
			m.pane = in
			return m.show(to)
		}
	case m.open == nil:
		m.pane = in
		if to := m.scrollOffset(m.row, len(m.rows)) + line; to < len(m.rows) {
			m.selectRow(to, 1)
		}
	}
	return nil
}
