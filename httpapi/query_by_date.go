package httpapi

import (
	"container/heap"
	"slices"
	"time"

	"todod/fsm/todo"
	"todod/fsm/todo/filter"
)

// dateScan finds a page sorted by date without scanning the whole list. It walks the date index from the end of the previous page
// until this page is full. An indexed row costs about five times as much, and undated entries are not indexed. So it gives up if it
// exceeds its row budget or if the page may include undated entries.
type dateScan struct {
	f     *finder
	rows  int    // remaining row budget; 0 after giving up
	top   string // the last date of the page so far
	after string // the first date that is too late for the page
}

func newDateScan(f *finder) dateScan {
	a := dateScan{f: f}
	_, dated := filter.KeyDate(f.after.key)
	if f.order.ByDate() && (f.after.key == "" || dated) {
		a.rows = dateScanRows * (f.Limit + 1)
	}
	return a
}

// scanList scans a list by date, and reports whether it found everything that belongs to the page.
func (a *dateScan) scanList(list string) bool {
	if a.rows == 0 {
		return false
	}

	f := a.f
	q := a.f.Query
	q.From = max(q.From, f.first, "0001-01-01") // never "", so that the index is used
	if date, ok := filter.KeyDate(f.after.key); ok {
		q.From = max(q.From, days(date, -filter.ZoneDays))
	}
	q.To = earlierBound(q.To, f.final)

	if l, ok := f.view.List(list); ok {
		a.rows += int(l.Entries / dateScanShare)
	}

	scanned := f.scanned
	f.view.Scan(list, &q, func(e *todo.Entry) bool {
		if a.beyond(e.Date) {
			return false
		}
		a.rows--
		return a.rows > 0 && f.visit(e)
	})
	if f.err != nil {
		return true // the page has failed
	}

	undated := q.Date == "" && f.From == "" && f.To == "" && f.first == "" && f.final == ""
	if a.rows > 0 {
		if !undated || a.full() { // the index lacks entries without a date, but none belongs to the page
			return true
		}
	}

	f.scanned = scanned
	f.heads = slices.DeleteFunc(f.heads, func(h *head) bool { return h.list == list })
	heap.Init(&f.heads)
	return false
}

// full reports whether the page is complete and has only entries with a date.
func (a *dateScan) full() bool {
	if len(a.f.heads) <= a.f.Limit {
		return false
	}
	_, dated := filter.KeyDate(string(a.f.heads[0].key))
	return dated
}

// beyond reports whether entries of a date come after a full page in every time zone.
func (a *dateScan) beyond(date string) bool {
	if len(a.f.heads) <= a.f.Limit {
		return false
	}
	top, dated := filter.KeyDate(string(a.f.heads[0].key))
	if dated && top != a.top {
		a.top = top
		a.after = days(top, filter.ZoneDays+1)
	}
	return dated && date >= a.after
}

// days returns a date n days later, at most the last possible date.
func days(date string, n int) string {
	t, err := time.Parse(time.DateOnly, date)
	t = t.AddDate(0, 0, n)
	if err != nil || t.Year() > 9999 {
		return "9999-12-31"
	}
	return t.Format(time.DateOnly)
}
