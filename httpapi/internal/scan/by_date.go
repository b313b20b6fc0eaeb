package scan

import (
	"container/heap"
	"slices"
	"time"

	"todod/fsm/todo"
	"todod/httpapi/text/filter"
)

// dateScan finds a page sorted by date without scanning the whole list. It walks the date index from the end of the previous page
// until this page is full. An indexed row costs about five times as much, and undated entries are not indexed. So it gives up if it
// exceeds its row budget or if the page may include undated entries.
type dateScan struct {
	finder     *finder
	budget     int    // remaining row budget; 0 after giving up
	lastDate   string // the last date of the page so far
	cutoffDate string // the first date that is too late for the page
}

func newDateScan(f *finder) dateScan {
	scan := dateScan{finder: f}
	_, dated := filter.KeyDate(f.After.Key)
	if f.Order.ByDate() && (f.After.Key == "" || dated) {
		scan.budget = dateScanRows * (f.Limit + 1)
	}
	return scan
}

// scanList collects the candidates of a list for a page that is sorted by date. It walks the date index within a budget of
// rows, and reports whether it found everything that belongs to the page.
// The budget exists because a row costs about five times as much through the index as in a plain scan.
func (s *dateScan) scanList(list string) bool {
	if s.budget == 0 { // the index does not fit this query, or an earlier list used up the budget
		return false
	}

	f := s.finder
	q := s.finder.Query
	// minDate and maxDate are the bounds of the filter expression, or "".
	q.From = max(q.From, f.minDate, "0001-01-01") // never "", so that the index is used
	if date, ok := filter.KeyDate(f.After.Key); ok {
		// Resume at the previous page's last date, less the days by which a time zone can shift a date.
		q.From = max(q.From, addDays(date, -filter.ZoneDays))
	}
	q.To = earlierBound(q.To, f.maxDate)

	if listInfo, ok := f.view.List(list); ok { // a larger list is worth a longer attempt
		s.budget += int(listInfo.Entries / dateScanShare)
	}

	scannedBefore := f.scanned
	f.view.Scan(list, &q, func(e *todo.Entry) bool {
		if s.isBeyondPage(e.Date) {
			return false
		}
		s.budget--
		return s.budget > 0 && f.visit(e)
	})
	if f.err != nil {
		return true // the query has failed, so a plain scan would be of no use
	}

	allowsUndated := q.Date == "" && f.From == "" && f.To == "" && f.minDate == "" && f.maxDate == ""
	if s.budget > 0 {
		if !allowsUndated || s.isFullOfDated() { // the index lacks entries without a date, but none belongs to the page
			return true
		}
	}

	// Give up, and forget what this list has contributed, because the caller will scan all of it.
	f.scanned = scannedBefore
	f.candidates = slices.DeleteFunc(f.candidates, func(c *candidate) bool { return c.list == list })
	heap.Init(&f.candidates)
	return false
}

// isFullOfDated reports whether the page is complete and has only entries with a date.
func (s *dateScan) isFullOfDated() bool {
	if len(s.finder.candidates) <= s.finder.Limit {
		return false
	}
	_, dated := filter.KeyDate(string(s.finder.candidates[0].key))
	return dated
}

// isBeyondPage reports whether entries of a date come after a full page in every time zone.
func (s *dateScan) isBeyondPage(date string) bool {
	if len(s.finder.candidates) <= s.finder.Limit {
		return false
	}
	lastDate, dated := filter.KeyDate(string(s.finder.candidates[0].key))
	if dated && lastDate != s.lastDate {
		s.lastDate = lastDate
		s.cutoffDate = addDays(lastDate, filter.ZoneDays+1)
	}
	return dated && date >= s.cutoffDate
}

// addDays returns a date n days later, at most the last possible date.
func addDays(date string, n int) string {
	t, err := time.Parse(time.DateOnly, date)
	t = t.AddDate(0, 0, n)
	if err != nil || t.Year() > 9999 {
		return "9999-12-31"
	}
	return t.Format(time.DateOnly)
}
