package transfer

import (
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"strings"
	"testing"
	"time"

	"todod/fsm/todo"
	"todod/httpapi/internal/apitest"
	"todod/httpapi/internal/web"
)

// worldOn returns a world whose clock shows the time that now points to.
func worldOn(t *testing.T, now *time.Time) *apitest.World {
	return apitest.NewWorld(t, func(cfg *web.Config) { cfg.Now = func() time.Time { return *now } })
}

// saturday is 1 March 2031.
var saturday = time.Date(2031, 3, 1, 12, 0, 0, 0, time.UTC)

func scheduleOf(w *apitest.World, id int) string {
	e := w.Entry(fmt.Sprint("/v1/lists/bob/entries/", id))
	return strings.Join(strings.Fields(fmt.Sprintln(e.Title, e.Date, e.Time, e.Repeat, e.RepeatFrom, e.Notes)), " ")
}

func TestTodoTxtRepeatsAreReadAsItsAppsMeanThem(t *testing.T) {
	const workingDays = "FREQ=WEEKLY;BYDAY=MO,TU,WE,TH,FR"
	cases := []struct{ line, want, remark string }{
		{"Inbox due:2031-03-03 rec:+1b", "Inbox 2031-03-03 " + workingDays, ""},
		{"Mail rec:b", "Mail 2031-03-03 " + workingDays + " done", "begins on 2031-03-03"},
		{"Ferns due:2031-03-03 rec:w", "Ferns 2031-03-03 FREQ=WEEKLY done", ""},
		{"Lunch t:2031-03-05 rec:1d", "Lunch 2031-03-05 FREQ=DAILY done", ""},
		{"Floss rec:+1d time:21:00", "Floss 2031-03-01 21:00 FREQ=DAILY", "begins on 2031-03-01"},
		{"Bins t:2031-03-01 due:2031-03-04 rec:+2w", "Bins 2031-03-04 FREQ=WEEKLY;INTERVAL=2", ""},
		{"Later t:2031-03-05", "Later", ""},
		{"Stock due:2031-03-03 rec:+3b", "Stock rec:+3b 2031-03-03", `"rec:+3b" was not understood`},
		{"Song rec:studio", "Song rec:studio", `"rec:studio" was not understood`},
	}
	now := saturday
	w := worldOn(t, &now)
	var file string
	for i, c := range cases {
		file += c.line + "\n"
		remarks := strings.Join(importFile(w, "todotxt&tz=UTC", c.line).Lines[0].Remarks, "\n")
		if got := scheduleOf(w, i+1); got != c.want || !strings.Contains(remarks, c.remark) || c.remark == "" && remarks != "" {
			t.Errorf("%s\ngot  %s, with the remark %q\nwant %s, with %q", c.line, got, remarks, c.want, c.remark)
		}
	}

	now = now.AddDate(0, 0, 30)
	if r := importFile(w, "todotxt&tz=UTC", file); r.Left != len(cases) || r.Rev != 0 {
		t.Errorf("the same lines on another day gave %+v, want all left", r)
	}
	importFile(w, "todotxt&tz=UTC", "Lunch t:2031-03-06 rec:1d")
	if got := scheduleOf(w, 4); got != "Lunch 2031-03-06 FREQ=DAILY done" {
		t.Errorf("a later threshold in the file gave %s, want the date to follow it", got)
	}
}

// The to-dos are as release 0.13.0 made them of the lines. Its hashes have the letters b for the start, d for the date,
// g for the tags and t for the title.
func TestTodoTxtLineFindsTheToDoOfAnEarlierRelease(t *testing.T) {
	hash := func(value string) string {
		sum := sha256.Sum256([]byte(value))
		return base64.RawURLEncoding.EncodeToString(sum[:])[:6]
	}
	cases := []struct {
		line, title, date string
		more              todo.More
		want              string
	}{
		{"Inbox @work due:2031-03-03 rec:+1b", "Inbox @work rec:+1b", "2031-03-03",
			todo.More{UID: "c1-2ee7ea217e0967801f7e3a0a@todod", Tags: []string{"work"}, Imported: "Bd" + hash("2031-03-03") + "g" + hash("work")},
			"Inbox 2031-03-03 FREQ=WEEKLY;BYDAY=MO,TU,WE,TH,FR"},
		{"Ferns rec:w", "Ferns rec:w", "",
			todo.More{UID: "c1-a54487cbaffd94abe3ce6385@todod", Imported: "BDG"},
			"Ferns 2031-03-01 FREQ=WEEKLY done"},
		{"Lunch t:2031-03-05 rec:1d", "Lunch", "",
			todo.More{UID: "c1-b475a4b53a7b28b3ad73d0bd@todod", Start: "2031-03-05", Imported: "b" + hash("2031-03-05") + "DG"},
			"Lunch 2031-03-05 FREQ=DAILY done"},
		{"Floss rec:1d", "Floss", "",
			todo.More{UID: "c1-70a07760cee96c01ef44abb7@todod", Imported: "BDG"},
			"Floss 2031-03-01 FREQ=DAILY done"},
	}
	now := saturday
	for _, isEdited := range []bool{false, true} {
		w := worldOn(t, &now)
		for i, c := range cases {
			c.more.Imported += "CEMPRt" + hash(c.title) + "UV"
			w.ApplyOp(todo.Op{Kind: todo.Add, List: "bob", Fields: todo.Fields{Title: c.title, Date: c.date, More: &c.more}})
			if isEdited {
				w.PatchBob(i+1, `{"title":"Mine","date":"2031-07-07"}`)
				c.want = "Mine 2031-07-07"
			}
			for range 2 {
				r := importFile(w, "todotxt&tz=UTC", c.line)
				if got := scheduleOf(w, i+1); r.Added != 0 || got != c.want {
					t.Errorf("%s added %d\ngot  %s\nwant %s", c.line, r.Added, got, c.want)
				}
			}
		}
	}
}

func TestImportRemarksOnARuleThatSkipsMonths(t *testing.T) {
	const remark = "the rule skips February 2431, and other months without its day"
	w := apitest.NewWorld(t)
	for _, c := range []struct {
		due, rule string
		skips     bool
	}{
		{"24310130", "FREQ=MONTHLY", true},
		{"24310128", "FREQ=MONTHLY", false},
		{"24310131", "FREQ=MONTHLY;BYMONTHDAY=-1", false},
	} {
		file := apitest.Vtodo("UID:"+c.due, "SUMMARY:Rent", "DUE;VALUE=DATE:"+c.due, "RRULE:"+c.rule)
		if r := importFile(w, "ical", file); strings.Contains(fmt.Sprint(r.Lines), remark) != c.skips {
			t.Errorf("%s from %s gave %+v, want the remark: %v", c.rule, c.due, r.Lines, c.skips)
		}
	}
}
