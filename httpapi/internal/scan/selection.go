package scan

import (
	"time"

	"todod/fsm"
	"todod/httpapi/text/filter"
)

// FilterPeople returns what a filter needs to know about people. list points to the name of the list that is being scanned.
func FilterPeople(view *fsm.View, list *string) filter.People {
	type inList struct{ list, name string }
	known := map[inList]bool{}
	return filter.People{Me: view.Me(), MayBeAssigned: func(name string) bool {
		may, ok := known[inList{*list, name}]
		if !ok {
			may = view.MayBeAssigned(*list, name)
			known[inList{*list, name}] = may
		}
		return may
	}}
}

// Selection is a query for entries: filter, order and fields.
type Selection struct {
	fsm.Query                 // date, from, to, done and limit; After is where the page begins
	Expr       *filter.Expr   // nil for all
	Order      filter.Order   // nil for the order of the replica
	ByKey      bool           // in the order of the keys, and only entries that have one
	WithValues bool           // a scan of several lists includes the lists of values
	Fields     []string       // nil for all
	Zone       *time.Location // nil means the zone of each list
	Now        time.Time      // of the first page, so that today is the same day on all pages
	Hash       uint64
	PrevCursor Cursor       // the cursor from the previous page; zero on the first page
	After      PagePosition // where the previous page ended
}

// PagePosition is where a page ends: at an entry in the order of the replica, at a sort key, or at a key of a to-do.
type PagePosition struct {
	List string
	At   fsm.Position
	Key  string
}
