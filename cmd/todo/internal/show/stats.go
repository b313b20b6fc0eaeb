package show

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"todod/httpapi/api"
)

// Stats holds counts of to-dos. The counts by day include only open to-dos.
type Stats struct {
	Entries  int            `json:"entries"`
	Open     int            `json:"open"`
	Overdue  int            `json:"overdue"`
	Today    int            `json:"today"`
	Tomorrow int            `json:"tomorrow"`
	ThisWeek int            `json:"this_week"`
	Later    int            `json:"later"`
	NoDate   int            `json:"no_date"`
	Done     int            `json:"done"`
	Week     int            `json:"done_in_7_days"`
	Priority map[string]int `json:"open_by_priority"` // p1 to p9
	Tags     map[string]int `json:"open_by_tag"`
}

// Count counts to-dos as of opt.Now.
func Count(entries []api.Entry, opt Options) Stats {
	s := Stats{Entries: len(entries), Priority: map[string]int{}, Tags: map[string]int{}}
	counters := [...]*int{
		overdue:  &s.Overdue,
		today:    &s.Today,
		tomorrow: &s.Tomorrow,
		thisWeek: &s.ThisWeek,
		later:    &s.Later,
		noDate:   &s.NoDate,
	}

	for i := range entries {
		e := &entries[i]
		if e.Done {
			s.Done++
			if e.Completed != nil && opt.Now.Sub(*e.Completed) < 7*24*time.Hour {
				s.Week++
			}
			continue
		}

		s.Open++
		*counters[opt.item(e).dueGroup]++
		if e.Priority > 0 {
			s.Priority["p"+strconv.Itoa(int(e.Priority))]++
		}
		for _, tag := range e.Tags {
			s.Tags[tag]++
		}
	}
	return s
}

// Rest summarises the open to-dos that are due after today or have no date. It returns "" if there are none.
func (s Stats) Rest() string {
	var parts []string
	for _, p := range []struct {
		n    int
		when string
	}{{s.Tomorrow, "tomorrow"}, {s.ThisWeek, "this week"}, {s.Later, "later"}, {s.NoDate, "without a date"}} {
		if p.n > 0 {
			parts = append(parts, strconv.Itoa(p.n)+" "+p.when)
		}
	}
	return strings.Join(parts, ", ")
}

// Rows returns the counts as rows of a table; tags come last, the most frequent first.
func (s Stats) Rows() [][]string {
	var rows [][]string
	add := func(name string, n int) { rows = append(rows, []string{name, strconv.Itoa(n)}) }
	add("open", s.Open)
	add("overdue", s.Overdue)
	add("today", s.Today)
	add("tomorrow", s.Tomorrow)
	add("this week", s.ThisWeek)
	add("later", s.Later)
	add("no date", s.NoDate)
	add("done", s.Done)
	add("done in 7 days", s.Week)
	for _, p := range slices.Sorted(maps.Keys(s.Priority)) {
		add(p, s.Priority[p])
	}
	tags := slices.SortedFunc(maps.Keys(s.Tags), func(a, b string) int {
		return cmp.Or(cmp.Compare(s.Tags[b], s.Tags[a]), cmp.Compare(a, b))
	})
	for _, tag := range tags {
		add("#"+tag, s.Tags[tag])
	}
	return rows
}
