package browser_test

import (
	"testing"
	"time"
)

// inKiritimati returns the fields of a to-do at 0:30 in Kiritimati, at UTC+14, that the browser shows on a day.
// Its own date is later than that day.
func inKiritimati(t *testing.T, shown string) map[string]any {
	t.Helper()
	midnight, _ := time.ParseInLocation(time.DateOnly, shown, time.FixedZone("", 14*60*60))
	for days := range 3 {
		at := midnight.AddDate(0, 0, days).Add(30 * time.Minute)
		if at.In(zone).Format(time.DateOnly) == shown {
			return map[string]any{"date": at.Format(time.DateOnly), "time": "00:30", "tz": "Pacific/Kiritimati"}
		}
	}
	t.Fatalf("no day in Kiritimati begins on %s in %s", shown, zone)
	return nil
}

// The days that a user chooses are those of the user's calendar, also for a to-do with another zone.
func TestDaysOfAnotherZone(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	b := open(t, node, "/")
	on := func(shown string) string {
		return " " + inKiritimati(t, shown)["date"].(string) + " 00:30 Pacific/Kiritimati"
	}
	b.step(t, "move all to today, and then to tomorrow", func(t *testing.T) {
		b.visit("/")
		fields := inKiritimati(t, day(-3))
		fields["title"] = "Call"
		call(t, node, "POST", "/v1/lists/work/entries", fields)
		b.moveAllTo("Today")
		waitStored(t, node, "work", "date", inKiritimati(t, day(0))["date"].(string))

		schedule := scheduled(b, node, inKiritimati(t, day(0)))
		b.setOffline(true)
		defer b.setOffline(false)
		b.fromDetailsMenu("Move to tomorrow")
		b.wait(factJS("date") + `.startsWith("tomorrow")`)
		b.setOffline(false)
		waitFor(t, on(day(1)), schedule)
	})
	b.step(t, "a weekday of a repeat", func(t *testing.T) {
		schedule := scheduled(b, node, inKiritimati(t, far("2040-03-03"))) // a Saturday
		clock := time.Date(farYear, 3, 3, 10, 30, 0, 0, time.UTC).In(zone).Format("15:04")
		b.replace("repeat", "every monday")
		here := b.eval(`Intl.DateTimeFormat().resolvedOptions().timeZone`)
		waitFor(t, far(" 2040-03-05 ")+clock+" "+here+" FREQ=WEEKLY;BYDAY=MO", schedule)
	})
	b.step(t, "a weekday that is not the user's names its zone", func(t *testing.T) {
		scheduled(b, node, object{"date": far("2040-03-05"), "time": "00:30", "tz": "Pacific/Kiritimati", "repeat": "FREQ=WEEKLY;BYDAY=MO"})
		b.waitFact("repeat", "every week on Mon (Pacific/Kiritimati)")
	})
	b.step(t, "the history has the user's clock", func(t *testing.T) {
		b.setLanguage("en-US")
		b.visit("/")
		scheduled(b, node, map[string]any{"date": far("2040-03-03"), "time": "15:30"})
		b.replace("date", "9:15 AM")
		b.waitHistory("Time from 3:30 PM to 9:15 AM")
	})
}
