package fsm

import (
	"fmt"
	"strings"

	"todod/fsm/todo"
)

// view returns a view of the applied state. The caller closes it.
func (n *node) view() *View {
	n.tb.Helper()
	v, err := n.r.View()
	if err != nil {
		n.tb.Fatal(err)
	}
	return v
}

// titles returns the titles of a list, in order.
func (n *node) titles(list string) string {
	n.tb.Helper()
	v := n.view()
	defer v.Close()
	page, _ := v.Entries(list, Query{Limit: todo.MaxPage})
	var titles []string
	for _, e := range page {
		titles = append(titles, e.Title)
	}
	return strings.Join(titles, " ")
}

// setting returns the value of a cluster setting.
func (n *node) setting(name string) string {
	v := n.view()
	defer v.Close()
	return v.Setting(name)
}

// trashOf returns the IDs in the trash of a list, read in pages of two.
func trashOf(n *node, list string) string {
	n.tb.Helper()
	v := n.view()
	defer v.Close()
	var ids []string
	for from := uint64(0); ; {
		page, more := v.Trash(list, from, 2)
		for i := range page {
			from = page[i].Entry.ID
			ids = append(ids, fmt.Sprint(from))
		}
		if !more {
			return strings.Join(ids, " ")
		}
	}
}

// historyOf describes the changes of an entry after it was added, the newest first. Each is "REV:KIND OLD>NEW", with
// the titles if they changed. It returns "none" if the entry does not exist. It reads pages of two, to test the cursor.
func historyOf(n *node, list string, id uint64) string {
	n.tb.Helper()
	v := n.view()
	defer v.Close()
	var all []string
	for below := uint64(0); ; {
		page, more, ok := v.History(list, id, below, 2)
		if !ok {
			return "none"
		}
		for _, change := range page {
			below = change.Count   // the cursor for the next page
			if change.Count == 0 { // the creation of the entry
				break
			}
			all = append(all, fmt.Sprintf("%d:%d %s>%s", change.Rev, change.Kind, change.From.Title, change.To.Title))
		}
		if !more {
			return strings.Join(all, " ")
		}
	}
}

// entryText formats all fields of an entry.
func entryText(e todo.Entry) string {
	more := *e.More.Get()
	e.More = nil
	return fmt.Sprint(e, more)
}

// first returns the first of a call's two results.
func first[A, B any](a A, _ B) A { return a }
