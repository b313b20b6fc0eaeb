package format

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"todod/fsm/todo/due"
)

// released returns a to-do at 09:00 on 3 March 2031 with a rule. It has a Depth, which package ical does not know.
func released(t *testing.T, rule string) *Entry {
	t.Helper()
	o, err := ReadObject([]byte("BEGIN:VCALENDAR\nBEGIN:VTODO\nUID:u\nSUMMARY:a\nDTSTART:20310303T090000\nDUE:20310303T090000\n" +
		"RRULE:" + rule + "\nEND:VTODO\nEND:VCALENDAR\n"))
	if err != nil {
		t.Fatal(err)
	}
	e := o.Entry(nil)
	e.UID, e.Depth = o.UID, 2
	return e
}

func TestReleasedNamesPostpone(t *testing.T) {
	before := released(t, "FREQ=WEEKLY")
	after := *before
	after.Date = "2031-03-05"
	if e := EditInScope(before, &after, Occurrence, due.Clock{}); e == nil || !HasOverrides(string(e.X)) || e.Depth != 2 {
		t.Errorf("EditInScope gave %+v", e)
	}
	if e := EditObject(before, before, false, due.Clock{}); e != nil {
		t.Errorf("an edit that changes nothing gave %+v", e)
	}

	e := EditAndMark(before, &after, Occurrence, due.Clock{})
	if stored := string(WriteObject(e)); strings.Count(stored, "BEGIN:VTODO") != 2 {
		t.Errorf("want the series and its override:\n%s", stored)
	}
	view := ClientView{Zone: "Europe/Berlin"}
	shown := view.Write(e)
	isDue := func(l Line) bool { return l.Name == "DUE" && l.At.Equal(time.Date(2031, 3, 5, 8, 0, 0, 0, time.UTC)) }
	if !slices.ContainsFunc(Lines(shown, time.UTC), isDue) || ZoneOf(shown) != view.Zone {
		t.Errorf("want 09:00 in Berlin on the postponed day:\n%s", shown)
	}
	o, err := view.Read(shown, e, slices.Values([]*Entry{before}), time.Time{})
	if err != nil {
		t.Fatal(err)
	}
	if back := o.Entry(e); back == e || back.Date != after.Date || back.Depth != 2 {
		t.Errorf("writing back must give a copy of the to-do, not %+v", back)
	}
}

func TestReleasedNamesAdvanceHourly(t *testing.T) {
	done := released(t, "FREQ=HOURLY;INTERVAL=2")
	halfAnHourLate := time.Date(2031, 3, 3, 9, 30, 0, 0, time.UTC)
	done.Done, done.Completed = true, &halfAnHourLate

	const nextTime = "11:00" // two hours after the due time, not after the completion
	e := AdvanceHourly(done, due.Clock{Zone: time.UTC})
	if e == nil || e.Done || e.Time != nextTime || e.Depth != done.Depth {
		t.Errorf("AdvanceHourly gave %+v, want an open to-do at %s with the depth %d", e, nextTime, done.Depth)
	}
}

func TestReleasedNamesKeepEventsOutOfLists(t *testing.T) {
	text := AppendEvents(nil, "work", []Event{{UID: "u", Title: "Dentist"}})
	if _, err := ReadObject(text); !errors.Is(err, ErrNoTodo) || !strings.Contains(string(text), "SUMMARY:Dentist\r\n") {
		t.Errorf("%v for\n%s", err, text)
	}
}
