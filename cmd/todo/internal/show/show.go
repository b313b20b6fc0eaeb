// Package show formats to-dos for display: by day, as a tree, as search results, as a table, or in detail. Options supplies the
// current time and the terminal settings.
package show

import (
	"cmp"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"todod/cmd/internal/cli"
	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/server/calendar/due"
)

// The colours and their meanings. Colour is never the only cue.
const (
	headingSGR = "1"    // bold: a heading
	overdueSGR = "31"   // red: overdue
	soonSGR    = "33"   // yellow: today, and priorities 2 to 4
	faint      = "2"    // done to-dos and details
	tagSGR     = "36"   // cyan: tags
	urgentSGR  = "1;31" // priority 1
	matchSGR   = "1;4"  // bold and underlined: a search word
)

// Options controls the layout of to-dos.
type Options struct {
	Width int       // terminal width; 0 means no limit
	Now   time.Time // in the reader's time zone
	Paint func(sgr, text string) string
	Lists bool     // name the list of each to-do
	Words []string // search words to highlight, from fold.Words
	Key   bool     // Whole shows the key of the to-do
	Done  bool     // Days, Sections and Flat list done to-dos instead of counting them

	// ListName returns the name of a list as a row shows it. nil stands for the name itself.
	ListName func(list string) string

	// ListZone returns the time zone of a list, in which its times without a zone are meant. nil stands for the reader's.
	ListZone func(list string) *time.Location
}

// item is a to-do with its due day in the user's time zone. The day is computed once because zone lookups are slow.
type item struct {
	*api.Entry
	day      time.Time // zero: no date
	dueAt    time.Time
	dueGroup int // the section: overdue, today, ...
}

// The sections of Days, in order.
const (
	overdue = iota
	today
	tomorrow
	thisWeek
	later
	noDate
)

// listZone returns the zone of a to-do's list. It asks only if that decides when the to-do is due.
func (o Options) listZone(e *api.Entry) *time.Location {
	if o.ListZone == nil || e.Time == "" || e.TZ != "" {
		return o.Now.Location()
	}
	return cmp.Or(o.ListZone(e.List), o.Now.Location())
}

func (o Options) listName(list string) string {
	if o.ListName == nil {
		return list
	}
	return o.ListName(list)
}

// item returns a to-do with its due day in the reader's zone, its due time, and its group, such as overdue or today.
func (o Options) item(e *api.Entry) item {
	it := item{Entry: e, dueGroup: noDate}
	stored := &todo.Entry{Date: e.Date, More: &todo.More{Time: e.Time, TZ: e.TZ}}
	listZone := o.listZone(e)
	date, _ := due.Local(stored, listZone, o.Now.Location())
	var err error
	it.day, err = time.Parse(time.DateOnly, date)
	if err != nil { // it has no date
		it.day = time.Time{}
		return it
	}

	it.dueAt, _ = due.Of(stored, listZone, o.Now.Location())
	thisDay := o.today()
	daysSinceMonday := int(thisDay.Weekday()+6) % 7
	nextMonday := thisDay.AddDate(0, 0, 7-daysSinceMonday)
	switch {
	case it.day.Before(thisDay), it.dueAt.Before(o.Now):
		it.dueGroup = overdue
	case it.day.Equal(thisDay):
		it.dueGroup = today
	case it.day.Equal(thisDay.AddDate(0, 0, 1)):
		it.dueGroup = tomorrow
	case it.day.Before(nextMonday):
		it.dueGroup = thisWeek
	default:
		it.dueGroup = later
	}
	return it
}

// Table writes one to-do per line, with times in the reader's zone. The columns stay the same in later versions.
func Table(w io.Writer, entries []api.Entry, opt Options) error {
	header := []string{"ID", "DONE", "PRI", "DATE", "TITLE"}
	if opt.Lists {
		header = append([]string{"LIST"}, header...)
	}
	rows := [][]string{header}

	for i := range entries {
		e := &entries[i]
		done := "-"
		if e.Done {
			done = "x"
		}
		priority := "-"
		if e.Priority > 0 {
			priority = strconv.Itoa(int(e.Priority))
		}
		stored := &todo.Entry{Date: e.Date, More: &todo.More{Time: e.Time, TZ: e.TZ}}
		day, clock := due.Local(stored, opt.listZone(e), opt.Now.Location())
		date := cmp.Or(strings.TrimSpace(day+" "+clock), "-")
		title := e.Title
		for _, tag := range e.Tags {
			title += " #" + tag
		}

		row := []string{strconv.FormatUint(e.ID, 10), done, priority, date, title}
		if opt.Lists {
			row = append([]string{opt.listName(e.List)}, row...)
		}

		rows = append(rows, row)
	}
	return cli.Table(w, rows)
}

// priorityRank returns the sort key for a priority. To-dos without a priority come last.
func priorityRank(it item) int { return int(it.Priority+9) % 10 }

func (o Options) today() time.Time {
	y, m, d := o.Now.Date()
	return time.Date(y, m, d, 0, 0, 0, 0, time.UTC)
}

func (o Options) paint(sgr, text string) string {
	if o.Paint == nil || sgr == "" || text == "" {
		return text
	}
	return o.Paint(sgr, text)
}

// Node is a to-do at its depth in a tree.
type Node struct {
	*api.Entry
	Depth int
}

// Nest puts subtasks after their to-do and keeps the order otherwise.
func Nest(entries []api.Entry) []Node {
	type key struct {
		list string
		id   uint64
	}
	unplaced := map[key]bool{}
	for _, e := range entries {
		unplaced[key{e.List, e.ID}] = true
	}

	children := map[key][]*api.Entry{}
	var roots []*api.Entry
	for i := range entries {
		e := &entries[i]
		if parent := (key{e.List, e.Parent}); unplaced[parent] && e.Parent != e.ID {
			children[parent] = append(children[parent], e)
		} else {
			roots = append(roots, e)
		}
	}

	var nodes []Node
	var add func(siblings []*api.Entry, depth int)
	add = func(siblings []*api.Entry, depth int) {
		for _, e := range siblings {
			self := key{e.List, e.ID}
			if !unplaced[self] { // it has been placed already
				continue
			}
			delete(unplaced, self)
			nodes = append(nodes, Node{e, depth})
			add(children[self], depth+1)
		}
	}

	add(roots, 0)
	for i := range entries { // to-dos in a cycle of parents, which no server sends
		add([]*api.Entry{&entries[i]}, 0)
	}
	return nodes
}

// Started leaves out open to-dos that start after today, with their subtasks, and counts them.
func Started(entries []api.Entry, now time.Time) (started []api.Entry, later int) {
	today := now.Format(time.DateOnly)
	hidden := map[api.EntryRef]bool{}
	for _, n := range Nest(entries) { // parents come before their subtasks
		if n.Start > today && !n.Done {
			later++
			hidden[api.EntryRef{List: n.List, ID: n.ID}] = true
		} else if n.Parent != 0 && hidden[api.EntryRef{List: n.List, ID: n.Parent}] {
			hidden[api.EntryRef{List: n.List, ID: n.ID}] = true
		}
	}
	for _, e := range entries {
		if !hidden[api.EntryRef{List: e.List, ID: e.ID}] {
			started = append(started, e)
		}
	}
	return started, later
}

// StartLater returns the message that n to-dos start later, or "" if n is 0.
func StartLater(n int) string {
	if n == 0 {
		return ""
	}
	if n == 1 {
		return "1 starts later"
	}
	return fmt.Sprint(n, " start later")
}

// Flat writes to-dos in their order, without groups or nesting.
func Flat(w io.Writer, entries []api.Entry, opt Options) error {
	p := printer{opt: opt}
	done := 0
	for i := range entries {
		if entries[i].Done && !opt.Done {
			done++
			continue
		}
		p.add(opt.item(&entries[i]), 0, false)
	}
	p.countDone(done)
	return p.flush(w)
}

// Tree writes to-dos in their order, each with its subtasks.
func Tree(w io.Writer, entries []api.Entry, opt Options) error {
	p := printer{opt: opt}
	for _, n := range Nest(entries) {
		p.add(opt.item(n.Entry), n.Depth, false)
	}
	return p.flush(w)
}
