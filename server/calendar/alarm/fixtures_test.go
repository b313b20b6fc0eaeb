package alarm

import (
	"strings"
	"testing"
	"time"

	"todod/fsm/todo"
	"todod/server/calendar/due"
)

// zone loads a time zone, or ends the test.
func zone(t testing.TB, name string) *time.Location {
	t.Helper()
	z, err := due.Zone(name)
	if err != nil {
		t.Fatal(err)
	}
	return z
}

// clockIn returns a clock for a zone, with the default morning time.
func clockIn(t testing.TB, name string) due.Clock {
	return due.Clock{Zone: zone(t, name), Morning: 9 * time.Hour}
}

// instant parses a time in RFC 3339, or ends the test.
func instant(t testing.TB, text string) time.Time {
	t.Helper()
	at, err := time.Parse(time.RFC3339, text)
	if err != nil {
		t.Fatal(err)
	}
	return at
}

// utcText formats the time of an alarm in RFC 3339.
func utcText(a todo.Alarm) string { return time.UnixMilli(a.At).UTC().Format(time.RFC3339) }

// entry builds a to-do from a text like "2026-12-24 08:00 Europe/Berlin remind=-PT15M,PT0S repeat=FREQ=DAILY".
// The word "done" completes it, and "from-done" makes it repeat from its completion.
func entry(text string) *todo.Entry {
	e := &todo.Entry{More: &todo.More{}}
	for word := range strings.FieldsSeq(text) {
		switch name, value, _ := strings.Cut(word, "="); {
		case name == "remind":
			e.More.Remind = strings.Split(value, ",")
		case name == "repeat":
			e.More.Repeat = value
		case name == "from-done":
			e.More.RepeatFrom = todo.FromDone
		case name == "done":
			e.Done = true
		case strings.Contains(word, "/"):
			e.More.TZ = word
		case strings.Contains(word, ":"):
			e.More.Time = word
		default:
			e.Date = word
		}
	}
	return e
}
