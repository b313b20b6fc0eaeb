// Package ui is the full-screen terminal interface. It shows lists and to-dos and keeps them up to date.
package ui

import (
	"cmp"
	"context"
	"os/exec"
	"strconv"
	"strings"
	"time"

	tea "charm.land/bubbletea/v2"

	"todod/cmd/todo/internal/zones"
	"todod/cmd/todo/journal"
	"todod/cmd/todo/show"
	"todod/fsm/todo/quick"
	"todod/httpapi/api"
)

// Config sets up the interface.
type Config struct {
	// Dial returns a client that calls moved when a node could not answer, before the next one is tried.
	Dial    func(moved func(node string, err error)) (*api.Client, error)
	List    string // shown first, instead of Today
	Default string // the list for to-dos added in Today and Upcoming
	Typed   func() quick.Options
	TZ      string                      // IANA name of the user's time zone
	Editor  func(file string) *exec.Cmd // edits notes
	Journal journal.Journal             // records changes for undo
	Color   bool
}

// pane identifies the half of the screen that has the keyboard focus.
type pane int

const (
	placePane pane = iota
	todoPane
)

// The left half has two views over all lists, then the lists.
const (
	today = iota
	upcoming
	firstList
)

// row is a line of the right half: a to-do, a heading, or the line that folds done to-dos.
type row struct {
	*api.Entry
	depth   int
	heading string
	colour  string
	fold    bool
}

// model is the state of the screen. Only Update changes it, in one goroutine.
type model struct {
	Config
	ctx    context.Context
	client *api.Client

	width, height int
	pane          pane
	lists         []api.List
	byName        map[string]*api.List // archived lists too; replaced, never changed
	place         int                  // today, upcoming, or firstList and up
	list          string               // the name of the list at place, "" for a view
	entries       []api.Entry
	rows          []row // built from entries
	row           int   // index of the selected row
	unfolded      bool  // done to-dos are shown
	more          bool  // entries was truncated
	later         int   // number of to-dos hidden because they start after today
	search        string
	filter        string

	open   *show.Whole // the to-do in the detail view; nil while rows are shown
	scroll int         // first visible line of the detail view

	prefix  string // "g" while a two-key shortcut is pending
	asks    question
	about   api.Entry // the to-do that the prompt applies to
	input   input
	help    bool
	message string // shown on the bottom line until the next key
	bad     bool   // message is an error
	stale   string // why the screen may be out of date; "" if it is not
	live    bool   // the change stream is connected

	failed  typedText   // the text that the open field shows again; zero for a new field
	unsent  []typedText // texts that were not stored, and wait until the open field closes
	readFor *scope      // what entries was read for; nil before the first answer

	loads        int              // counts loads, so that late answers are dropped
	writing      int              // number of pending writes
	pendingUndos []func() tea.Cmd // undo and redo requests that wait for the pending writes
}

// Run shows the interface until the user quits.
func Run(ctx context.Context, cfg Config) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	m := newModel(ctx, cfg)
	p := tea.NewProgram(m, tea.WithContext(ctx))
	var err error
	if m.client, err = cfg.Dial(func(_ string, err error) { p.Send(unreachableMsg{err}) }); err != nil {
		return err
	}
	defer m.client.Close()
	go m.follow(p.Send)
	_, err = p.Run()
	return err
}

func newModel(ctx context.Context, cfg Config) *model {
	return &model{Config: cfg, ctx: ctx, pane: todoPane, width: 80, height: 24, list: cfg.List}
}

// Init starts the first load.
func (m *model) Init() tea.Cmd { return m.load() }

// selected returns the selected to-do, or nil.
func (m *model) selected() *api.Entry {
	switch {
	case m.open != nil:
		return &m.open.Entry
	case m.row < len(m.rows):
		return m.rows[m.row].Entry
	}
	return nil
}

// Update handles an event.
func (m *model) Update(msg tea.Msg) (tea.Model, tea.Cmd) {
	switch msg := msg.(type) {
	case tea.WindowSizeMsg:
		m.width, m.height = msg.Width, msg.Height
	case tea.KeyPressMsg:
		return m, m.key(msg)
	case tea.PasteMsg: // pasted text never triggers shortcuts
		if m.asks != nothing {
			m.input.insert(msg.Content)
		}
	case tea.MouseMsg:
		return m, m.mouse(msg)
	case loadResult:
		return m, m.applyLoad(msg)
	case unreachableMsg:
		if m.stale == "" { // this load completes as soon as a node is back
			m.stale = msg.err.Error()
			return m, m.load()
		}
	case retryMsg:
		if msg.number == m.loads {
			return m, m.load()
		}
	case changedMsg:
		m.live = msg.live
		return m, m.load()
	case writeResult:
		return m, m.applyWrite(msg)
	case editorResult:
		return m, m.storeNotes(msg)
	}
	return m, nil
}

// applyWrite shows the result of a change.
func (m *model) applyWrite(w writeResult) tea.Cmd {
	m.writing--
	m.message, m.bad = w.message, w.err != nil
	if w.err != nil {
		m.message = w.err.Error()
	}
	if w.err != nil && w.typed != nil {
		m.keepText(*w.typed, w.err)
	}
	if m.writing == 0 && len(m.pendingUndos) > 0 {
		turn := m.pendingUndos[0]
		m.pendingUndos = m.pendingUndos[1:]
		return turn()
	}
	return m.load()
}

// applyLoad shows the result of a load. The selected list and to-do stay selected if they still exist.
func (m *model) applyLoad(l loadResult) tea.Cmd {
	if l.number != m.loads {
		return nil
	}

	m.stale = ""
	if l.err != nil {
		m.stale = l.err.Error()
		m.dropOtherRows()
		if e := api.AsError(l.err); e != nil && !e.Retryable() {
			return nil
		}
		return tea.Tick(pause, func(time.Time) tea.Msg { return retryMsg{l.number} })
	}

	m.byName = l.byName
	m.lists, m.entries, m.more, m.list = l.lists, l.entries, l.more, l.list
	if m.open != nil && l.of != nil && m.open.ID == l.of.ID && m.open.List == l.of.List { // it may have been closed since
		m.open = l.open
	}

	if m.list != "" || m.place >= firstList {
		m.place = today
		for i := range m.lists {
			if m.lists[i].Name == m.list {
				m.place = firstList + i
			}
		}
	}

	m.later = 0
	if m.search == "" && m.filter == "" {
		m.entries, m.later = show.Started(m.entries, m.now())
	}

	m.readFor = new(m.scope())
	m.buildRows()
	return nil
}

// scope says which to-dos the screen is to show.
type scope struct {
	place                int
	list, search, filter string
}

func (m *model) scope() scope { return scope{m.place, m.list, m.search, m.filter} }

// hasRead reports whether the entries belong to the heading of the screen.
func (m *model) hasRead() bool { return m.readFor != nil && *m.readFor == m.scope() }

// dropOtherRows empties the screen if reads fail and its rows are those of another list or view.
func (m *model) dropOtherRows() {
	if m.stale != "" && !m.hasRead() {
		m.entries, m.rows, m.row, m.readFor = nil, nil, 0, nil
	}
}

// buildRows builds the rows from the loaded entries.
func (m *model) buildRows() {
	was, at := m.rows, m.row
	m.rows = nil
	switch {
	case m.search != "":
		for i := range m.entries {
			m.rows = append(m.rows, row{Entry: &m.entries[i]})
		}
	case m.list == "":
		groups, _ := show.Groups(m.entries, m.clock())
		for _, g := range groups {
			for i, e := range g.Entries() {
				if i == 0 {
					m.rows = append(m.rows, row{heading: g.Title, colour: g.Colour})
				}
				m.rows = append(m.rows, row{Entry: e})
			}
		}
	default:
		m.fold()
	}

	if at < len(was) && was[at].Entry != nil {
		for i, r := range m.rows {
			if r.Entry != nil && r.ID == was[at].ID && r.List == was[at].List {
				m.row = i
			}
		}
	}
	m.selectRow(m.row, 1)
}

// fold builds the rows of a list: a tree of open to-dos, then a collapsible section of done to-dos.
func (m *model) fold() {
	var done []row
	for _, n := range show.Nest(m.entries) {
		if r := (row{Entry: n.Entry, depth: n.Depth}); n.Done && m.filter == "" {
			done = append(done, r)
		} else {
			m.rows = append(m.rows, r)
		}
	}
	if len(done) > 0 {
		arrow := "▸ "
		if m.unfolded {
			arrow = "▾ "
		}
		m.rows = append(m.rows, row{fold: true, heading: strings.TrimSpace(arrow + strconv.Itoa(len(done)) + " done")})
	}
	if m.unfolded {
		m.rows = append(m.rows, done...)
	}
}

func (m *model) now() time.Time { return m.Typed().At }

// listNamed returns a list as it was last read. A missing one is the zero List.
func (m *model) listNamed(name string) *api.List { return cmp.Or(m.byName[name], &api.List{}) }

// clock returns the options that show times in the user's zone. A machine without a zone shows them as they are stored.
func (m *model) clock() show.Options {
	opt := show.Options{Now: m.now()}
	if m.TZ != "" {
		opt.ListZone = func(list string) *time.Location { return zones.Of(m.listNamed(list)) }
	}
	return opt
}

// when returns a function that formats the due date of a to-do that was just changed in a list. Any goroutine may call it.
func (m *model) when(list string) func(*api.Entry) string {
	opt, l := m.clock(), m.listNamed(list)
	if opt.ListZone != nil {
		opt.ListZone = func(string) *time.Location {
			if zones.Follows(l) {
				return nil // the change gave it the user's zone
			}
			return zones.Of(l)
		}
	}
	return opt.When
}
