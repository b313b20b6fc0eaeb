package show

import (
	"cmp"
	"fmt"
	"io"
	"slices"

	"todod/httpapi/api"
)

// Group is a heading with open to-dos, sorted by due time.
type Group struct {
	Title, Colour string
	items         []item
}

// Entries returns the to-dos of the group.
func (g Group) Entries() []*api.Entry {
	entries := make([]*api.Entry, len(g.items))
	for i, it := range g.items {
		entries[i] = it.Entry
	}
	return entries
}

// Groups groups open to-dos by due day, and counts those that are done. Each group is sorted by due time and priority.
func Groups(entries []api.Entry, opt Options) (groups []Group, done int) {
	groups = []Group{
		{Title: "Overdue", Colour: overdueSGR},
		{Title: "Today", Colour: soonSGR},
		{Title: "Tomorrow"},
		{Title: "This week"},
		{Title: "Later"},
		{Title: "No date"},
	}
	for i := range entries {
		if entries[i].Done {
			done++
			continue
		}
		it := opt.item(&entries[i])
		groups[it.dueGroup].items = append(groups[it.dueGroup].items, it)
	}
	for _, g := range groups {
		slices.SortStableFunc(g.items, func(a, b item) int {
			return cmp.Or(a.dueAt.Compare(b.dueAt), cmp.Compare(priorityRank(a), priorityRank(b)))
		})
	}
	return groups, done
}

// Days writes open to-dos grouped by due day, and then the done ones or their number.
func Days(w io.Writer, entries []api.Entry, opt Options) error {
	groups, done := Groups(entries, opt)
	p := printer{opt: opt}
	for place, g := range groups {
		p.group(g, place == today || place == tomorrow)
	}
	if opt.Done {
		p.group(doneGroup(entries, opt), false)
	} else {
		p.countDone(done)
	}
	return p.flush(w)
}

// countDone adds the number of done to-dos, if there are any.
func (p *printer) countDone(n int) {
	if n > 0 {
		p.gap()
		p.lines = append(p.lines, p.opt.paint(faint, fmt.Sprintf("%d done", n)))
	}
}

// doneGroup returns the done to-dos in their order.
func doneGroup(entries []api.Entry, opt Options) Group {
	g := Group{Title: "Done"}
	for i := range entries {
		if entries[i].Done {
			g.items = append(g.items, opt.item(&entries[i]))
		}
	}
	return g
}
