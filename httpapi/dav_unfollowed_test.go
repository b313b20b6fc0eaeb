package httpapi

import (
	"strings"
	"testing"
)

// A tick advances a client's series, or the answer says that it has ended.
func TestTickOfASeriesWithoutARepeat(t *testing.T) {
	t.Parallel()
	w := newWorld(t, withNodeClock)
	const note = "the whole series of entry 1 has ended, because todod has no next date for it: set done to false to resume it"
	for i, c := range []struct{ lines, next string }{
		{"RRULE:FREQ=HOURLY;INTERVAL=8", "2431-03-04 17:00"},
		{"RRULE:FREQ=YEARLY;COUNT=-1", "2432-03-04 09:00"},
		{"RRULE:FREQ=DAILY;BYHOUR=9,21", ""},
		{"RRULE:FREQ=WEEKLY|RRULE:FREQ=MONTHLY", ""},
		{"RDATE;TZID=Europe/Berlin:24310310T090000", ""},
	} {
		list := string(rune('a' + i))
		path := "/v1/lists/" + list + "/entries/1"
		w.do("POST", "/v1/lists", `{"name":"`+list+`"}`).want(201, "")
		w.do("PUT", "/dav/me/"+list+"/pills.ics", pills(c.lines), calendarType).want(201, "")
		tick := w.do("PATCH", path, `{"done":true}`).want(200, "")
		if e := tick.asEntry(); e.Done != (c.next == "") || !e.Done && e.Date+" "+e.Time != c.next {
			t.Errorf("%s, want %q: %s", c.lines, c.next, tick.body)
		}
		if c.next != "" {
			tick.lacks("Todod-Note")
			continue
		}
		tick.has("Todod-Note", note)
		w.do("PATCH", path, `{"title":"Red pills"}`).want(200, "").lacks("Todod-Note")
		w.do("PATCH", path, `{"done":false}`).want(200, "").lacks("Todod-Note")
		w.do("GET", "/dav/me/"+list+"/pills.ics", "").contains(strings.ReplaceAll(c.lines, "|", "\r\n")).omits("STATUS:COMPLETED")
		w.do("POST", "/v1/batch", `{"commands":[{"op":"patch","list":"`+list+`","id":1,"done":true}]}`).want(200, "").has("Todod-Note", note)
		w.do("PATCH", path, `{"done":false}`).want(200, "")
		w.do("POST", "/v1/lists/"+list+"/bulk", `{"filter":"open","op":"patch","done":true}`).want(200, "").has("Todod-Note", note)
	}
	w.do("PUT", "/dav/me/a/once.ics", strings.Replace(pills("LOCATION:RDATE"), "UID:pills", "UID:once", 1), calendarType).want(201, "")
	w.do("PATCH", "/v1/lists/a/entries/2", `{"done":true}`).want(200, "").lacks("Todod-Note")
}

func pills(lines string) string {
	return strings.ReplaceAll("BEGIN:VCALENDAR|VERSION:2.0|PRODID:test|BEGIN:VTODO|UID:pills|DTSTAMP:20181219T100000Z|SUMMARY:Pills|"+
		"DUE;TZID=Europe/Berlin:24310304T090000|"+lines+"|END:VTODO|END:VCALENDAR|", "|", "\r\n")
}
