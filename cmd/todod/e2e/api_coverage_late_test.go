package e2e_test

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"todod/httpapi/api"
)

// lateChanges sends changes with their own time, takes ticks back, skips dates, and adds and moves single sections.
func (d *day) lateChanges() {
	const chore = `{"title":"Cat","date":"2431-03-01","repeat":"FREQ=DAILY"}`
	at, cat := "?at="+time.Now().UTC().Format(time.RFC3339), d.path("late", "/entries/1")
	want := func(date string, a response) api.Entry {
		d.t.Helper()
		e := decoded[api.Entry](d.walk, a)
		if e.Date != date {
			d.t.Fatalf("the chore is on %s, want %s", e.Date, date)
		}
		return e
	}
	batch := func(status int, op, more string) {
		d.t.Helper()
		d.send(status, "POST", "/v1/batch"+at, fmt.Sprintf(`{"commands":[{"op":%q,"list":%q,"id":1%s}]}`, op, d.list("late"), more))
	}
	completion := func(e api.Entry) string { return fmt.Sprintf(`"completed":%q`, e.Completed.Format(time.RFC3339Nano)) }

	d.send(201, "POST", d.path("late", "/entries")+at, chore)
	d.sendOK("PUT", cat+at, chore)
	ticked := want("2431-03-02", d.sendOK("PATCH", cat+at, `{"done":true}`))
	want("2431-03-01", d.sendOK("POST", cat+"/reopen", "{"+completion(ticked)+"}"))
	batch(200, "reopen", ","+completion(want("2431-03-02", d.sendOK("PATCH", cat, `{"done":true}`))))
	batch(200, "skip", "")
	want("2431-03-03", d.sendOK("POST", cat+"/skip"+at+"&tz=UTC", ""))
	next := decoded[api.Occurrences](d.walk, d.sendOK("GET", cat+"/occurrences?tz=UTC", ""))
	last := decoded[api.History](d.walk, d.sendOK("GET", cat+"/history", "")).Changes[0]
	if next.Occurrences[0].Date != "2431-03-04" || last.Action != "skip" {
		d.t.Errorf("the next occurrences are %+v, and the last change is %+v", next, last)
	}
	d.sendOK("GET", d.path("late", "/activity"), "")
	d.sendOK("PATCH", cat, `{"time":"07:00","tz":"Europe/Berlin"}`)
	d.read(cat + "/occurrences")
	unsaved := d.read("/v1/occurrences",
		"date", "2431-01-31", "time", "07:00", "tz", "Europe/Berlin", "repeat", "FREQ=MONTHLY", "repeat_from", "due")
	if !strings.Contains(unsaved, `[{"date":"2431-03-31","time":"07:00","tz":"Europe/Berlin"}`) {
		d.t.Errorf("a monthly repeat from 31 January has the dates %s, want 31 March first", unsaved)
	}
	d.sendOK("GET", "/v1/occurrences?date=2431-01-31&repeat=FREQ%3DDAILY&repeat_from=done", "")
	days := fmt.Sprintf(`{"entries":[{"list":%q,"id":1}],"from":"2432-01-01","to":"2432-01-31"}`, d.list("late"))
	for _, level := range []string{"linearizable", "auto", "stale"} {
		found := decoded[api.FoundOccurrences](d.walk, d.sendOK("POST", "/v1/occurrences?tz=UTC&consistency="+level, days))
		if level == "linearizable" && found.Entries[0].Occurrences[0].Date != "2432-01-01" {
			d.t.Errorf("a daily repeat has the dates %+v in January, want the 1st first", found)
		}
	}
	d.send(409, "POST", cat+"/hand-over", `{"assignee":"ann"}`) // the cluster has no accounts
	batch(409, "hand_over", `,"assignee":"ann"`)

	for _, name := range []string{"A", "B", "C"} {
		d.sendOK("POST", d.path("late", "/sections"), `{"name":"`+name+`"}`)
	}
	d.sendOK("POST", d.path("late", "/sections/C/place")+at, `{"before":"A"}`)
	l := decoded[api.List](d.walk, d.sendOK("POST", d.path("late", "/sections/A/place"), `{"after":"B"}`))
	if got := l.SectionNames(); !slices.Equal(got, []string{"C", "B", "A"}) {
		d.t.Errorf("the sections are %q", got)
	}
}
