package deliver

import (
	"strings"
	"testing"
	"time"

	"todod/fsm"
)

// A to-do's time is in its own zone, or else in that of its list, or else in UTC. A reminder converts the time to the
// reader's zone, if that is known. In December, Berlin is six hours ahead of New York, and one hour ahead of UTC.
func TestRemindersAreWordedInTheReadersZone(t *testing.T) {
	const newYork, berlin = "America/New_York", "Europe/Berlin"
	for _, c := range []struct{ clock, todoZone, listZone, readerZone, want string }{
		{"23:45", "", newYork, berlin, "Sat 26 Dec 05:45 Europe/Berlin"},
		{"23:45", "", newYork, newYork, "Fri 25 Dec 23:45"},
		{"23:45", "", newYork, "", "Fri 25 Dec 23:45 America/New_York"},
		{"23:45", "", "", berlin, "Sat 26 Dec 00:45 Europe/Berlin"},
		{"03:00", berlin, newYork, newYork, "Thu 24 Dec 21:00 America/New_York"},
		{"", "", "", berlin, "Fri 25 Dec"},
	} {
		r := fsm.Reminder{List: "l", Date: "2026-12-25", Time: c.clock,
			TZ: c.todoZone, ListTZ: c.listZone, ReaderTZ: c.readerZone}
		if got := describeReminder(&r, wordsIn("")); got != c.want+", l" {
			t.Errorf("%+v: got %q", c, got)
		}
	}

	// A webhook's JSON keeps the date and time as they are stored, and adds the instant in UTC.
	m := fsm.Message{Reminders: []fsm.Reminder{{Date: "2026-12-25", Time: "23:45", ListTZ: newYork, ReaderTZ: berlin}}}
	const stored = `"date":"2026-12-25","time":"23:45","due":"2026-12-26T04:45:00Z"`
	if body := string(bodyOf(&m, time.Time{}, "", nil)); !strings.Contains(body, stored) {
		t.Errorf("got %s, want it to have %s", body, stored)
	}
}
