package browser_test

import (
	"testing"

	"github.com/chromedp/cdproto/emulation"
)

// A rule counts in the to-do's zone, whose day may not be the user's. In winter, Tokyo is 14 hours ahead of New York,
// and New York is 5 hours behind UTC.
func TestRepeatOfAToDoOnAnotherDay(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	b := open(t, node, "/")
	devTools(b, emulation.SetTimezoneOverride, emulation.SetTimezoneOverrideParams{TimezoneID: "UTC"})
	b.visit("/")

	for _, c := range []struct{ name, date, time, zone, field, words, want string }{
		{"the 1st, seen on the 31st", far("2040-02-01"), "02:00", "Asia/Tokyo", "repeat", "every month", "FREQ=MONTHLY"},
		{"the 31st, seen on the 1st", far("2040-01-31"), "20:00", "America/New_York", "repeat", "every month", lastDay},
		{"in words for the node", far("2040-01-31"), "20:00", "America/New_York", "repeat", "monthly", lastDay},
		{"in the When sheet", far("2040-01-31"), "20:00", "America/New_York", "date", "every month", lastDay},
		{"an RRULE stays as typed", far("2040-01-31"), "20:00", "America/New_York", "repeat", "FREQ=MONTHLY", "FREQ=MONTHLY"},
	} {
		b.step(t, c.name, func(t *testing.T) {
			schedule := scheduled(b, node, object{"date": c.date, "time": c.time, "tz": c.zone})
			b.replace(c.field, c.words)
			waitFor(t, " "+c.date+" "+c.time+" "+c.zone+" "+c.want, schedule)
		})
	}
}

const lastDay = "FREQ=MONTHLY;BYMONTHDAY=-1"

// The list stays in Berlin, so its 07:00 shows as the evening before.
func TestANewRepeatAfterAJourneyKeepsTheDay(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	b := open(t, node, "/")
	devTools(b, emulation.SetTimezoneOverride, emulation.SetTimezoneOverrideParams{TimezoneID: "America/Los_Angeles"})
	openNew := func(list string) {
		b.t.Helper()
		bins := object{"title": "Bins", "date": far("2040-01-03"), "time": "07:00", "repeat": "FREQ=WEEKLY"}
		call(b.t, node, "POST", "/v1/lists/"+list+"/entries?tz=Europe/Berlin", bins)
		b.visit("/list/" + list + "/1")
		b.wait(factJS("date") + far(`?.endsWith("2 Jan 2040, 22:00")`))
	}

	b.step(t, "picked", func(t *testing.T) {
		openNew("picked")
		b.click(factButton("repeat"))
		b.click(`dialog [aria-label="One more"]`)
		b.click("dialog .main")
		waitStored(t, node, "picked", "repeat", "FREQ=WEEKLY;INTERVAL=2")
		waitStored(t, node, "picked", "date", far("2040-01-03"))
	})
	b.step(t, "typed", func(t *testing.T) {
		openNew("typed")
		b.replace("repeat", "every 2 weeks")
		waitStored(t, node, "typed", "repeat", "FREQ=WEEKLY;INTERVAL=2")
		waitStored(t, node, "typed", "date", far("2040-01-03"))
	})
	b.step(t, "a typed reminder", func(t *testing.T) {
		openNew("reminded")
		b.replace("date", "remind me 1 hour before")
		waitStored(t, node, "reminded", "remind", "[-PT1H]")
		waitStored(t, node, "reminded", "date", far("2040-01-03"))
	})
}
