package filter

import (
	"testing"
	"time"

	"todod/fsm/todo"
	"todod/server/calendar/due"
)

// zone loads a time zone, or ends the test.
func zone(tb testing.TB, name string) *time.Location {
	tb.Helper()
	z, err := due.Zone(name)
	if err != nil {
		tb.Fatal(err)
	}
	return z
}

// parseTime parses a time in RFC 3339, or ends the test.
func parseTime(tb testing.TB, text string) time.Time {
	tb.Helper()
	t, err := time.Parse(time.RFC3339, text)
	if err != nil {
		tb.Fatal(err)
	}
	return t
}

// unixMilli is parseTime in Unix ms.
func unixMilli(tb testing.TB, text string) int64 { return parseTime(tb, text).UnixMilli() }

// sampleList returns nine varied entries, and the context of a reader in Berlin on Saturday, 2026-11-28, at 15:30.
func sampleList(tb testing.TB) ([]todo.Entry, Context) {
	old := unixMilli(tb, "2026-10-01T08:00:00Z")
	list := []todo.Entry{
		{ID: 1, Title: "Buy milk", Created: old, Updated: old},
		{ID: 2, Title: "Dentist", Date: "2026-11-27", More: &todo.More{Priority: 1, Tags: []string{"health"}}},
		{ID: 3, Title: "Pay the rent", Date: "2026-11-27", Done: true,
			More: &todo.More{Completed: unixMilli(tb, "2026-11-27T23:30:00Z")}}, // 28th in Berlin
		{ID: 4, Title: "Call José", Date: "2026-11-28", More: &todo.More{Time: "15:00", Notes: "about the CAFÉ"}},
		{ID: 5, Title: "Tea", Date: "2026-11-28",
			More: &todo.More{Time: "16:00", Tags: []string{"home", "next week"}, Priority: 9}},
		{ID: 6, Title: "Water the plants", Date: "2026-11-28",
			More: &todo.More{Repeat: "FREQ=DAILY", Tags: []string{"Home"}, Parent: 1}},
		{ID: 7, Title: "Call Tokyo", Date: "2026-11-29",
			More: &todo.More{Time: "07:00", TZ: "Asia/Tokyo", Parent: 1}}, // 28th, 23:00 in Berlin
		{ID: 8, Title: "p1 is a \"quoted\" word", Date: "2026-12-04",
			More: &todo.More{UID: "u", Remind: []string{"-PT15M"}, Notes: "milk"}},
		{ID: 9, Title: "done: todo today", Date: "2026-12-05", Created: unixMilli(tb, "2026-11-28T00:30:00+01:00"),
			Updated: unixMilli(tb, "2026-11-28T10:00:00Z")},
	}
	for i := range list { // entries without these times count as old
		list[i].Created, list[i].Updated = max(list[i].Created, old), max(list[i].Updated, old)
	}
	return list, Context{
		Now:    parseTime(tb, "2026-11-28T14:30:00Z"),
		Zone:   zone(tb, "Europe/Berlin"),
		HasSub: func(id uint64) bool { return id == 1 },
	}
}
