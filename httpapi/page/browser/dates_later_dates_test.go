package browser_test

import (
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"
	"time"
)

// waitLaterDates waits until the browser has saved the later dates of a number of repeats.
func (b *tab) waitLaterDates(repeats int) {
	b.t.Helper()
	const count = `.then((all) => all.flatMap((one) => Object.values(one ?? {})).filter((one) => one?.dates).length)`
	waitFor(b.t, fmt.Sprint(repeats), func() string { return b.eval(readStoreJS("picture") + count) })
}

// secondTuesday returns that day of the month that is some months from now.
func secondTuesday(months int) string {
	year, month, _ := time.Now().In(zone).Date()
	eighth := time.Date(year, month+time.Month(months), 8, 0, 0, 0, 0, time.UTC)
	return eighth.AddDate(0, 0, int(time.Tuesday-eighth.Weekday()+7)%7).Format(time.DateOnly)
}

// laterDaysJS lists the days of the shown month that have a grey title or a grey dot.
const laterDaysJS = `[...document.querySelectorAll(".day:not(.other):has(.again)")].map((e) => e.dataset.day).join()`

func TestMonthShowsLaterDatesOfEveryRule(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addItems(t, node, "home", []object{
		{"title": "Club", "date": secondTuesday(1), "repeat": "FREQ=MONTHLY;BYDAY=2TU"},
		{"title": "Plants", "date": day(0), "repeat": "FREQ=DAILY", "repeat_from": "done"}, // its dates depend on its ticks
	})
	b := open(t, node, "/upcoming?by=month")
	waitDays := func(want string) { t.Helper(); waitFor(t, want, func() string { return b.eval(laterDaysJS) }) }
	b.click(`.turn [aria-label="Later"]`)
	for months := 2; months <= 15; months++ {
		b.click(`.turn [aria-label="Later"]`)
		waitDays(secondTuesday(months))
	}
	b.size(390, 800, "light")
	b.wait(query(".day-dots .again"))
	waitDays(secondTuesday(15))
}

// One request reads the dates of all repeats, and a later visit needs none.
func TestLaterDatesAreReadOnce(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addItems(t, node, "home", []object{
		{"title": "Pills", "date": day(0), "repeat": "FREQ=DAILY;COUNT=3"},
		{"title": "Bins", "date": day(3), "time": "19:00", "repeat": "FREQ=WEEKLY"},
		{"title": "Dentist", "date": day(2)},
	})
	var requests atomic.Int32
	m := newMeter(t, node)
	m.answer(func(_ http.ResponseWriter, r *http.Request) bool {
		if r.URL.Path == "/v1/occurrences" {
			requests.Add(1)
		}
		return false
	})
	b := openIn(t, browser, m.URL, "/upcoming?by=week")
	b.waitRows("Pills", "Pills", "Dentist", "Pills", "Bins")
	b.waitLaterDates(2)
	b.saveAtBothWidths("week")
	b.visit("/upcoming?by=week")
	b.waitRows("Pills", "Pills", "Dentist", "Pills", "Bins")
	b.followLink("/upcoming?by=month")
	b.saveAtBothWidths("month")
	if got := requests.Load(); got != 1 {
		t.Errorf("the dates took %d requests, want 1", got)
	}
}

// The dots of a day are nearer to its number than to that of the next week.
func TestDotsBelongToTheirDay(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	on := nextMonth()
	addItems(t, node, "home", []object{{"title": "Dentist", "date": on(10)}})
	b := open(t, node, "/")
	b.turnToNextMonth()
	b.size(390, 800, "light")
	middleOf := func(selector string) string {
		return "((box) => box.top + box.height / 2)(" + query(selector) + ".getBoundingClientRect())"
	}
	dot := middleOf(dayCell(on(10)) + " .dot")
	b.wait(fmt.Sprintf(`1.5 * (%s - %s) < %s - %[1]s`, dot, middleOf(dayCell(on(10))+" time"), middleOf(dayCell(on(17))+" time")))
}

func TestChoreThatWasTickedOfflineIsBack(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addItems(t, node, "home", []object{
		{"title": "Pills", "date": day(0), "repeat": "FREQ=DAILY"},
		{"title": "Plants", "date": day(-2), "repeat": "FREQ=DAILY;INTERVAL=3", "repeat_from": "done"},
	})
	b := open(t, node, "/")
	b.waitLaterDates(2)
	b.setOffline(true)
	b.keyOn("Pills", " ")
	b.keyOn("Plants", " ")
	b.waitQueue(2)
	b.advance(6 * time.Second)
	b.shiftDate(24 * time.Hour)
	b.comeIntoView()
	b.waitRows("Pills")
	b.wait(query(boxOf("Pills") + ":not(:checked)"))
	b.saveAtBothWidths("morning")

	b.openDetailsOf("Pills")
	b.replace("date", day(3))
	b.waitQueue(3)
	b.goOnline()
	waitStored(t, node, "home", "date", day(3)+"|"+day(3))
}

func TestUntickingWithdrawsAWaitingTick(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addItems(t, node, "home", []object{{"title": "Pills", "date": day(0), "repeat": "FREQ=DAILY"}})
	b := open(t, node, "/")
	b.waitLaterDates(1)
	b.setOffline(true)
	b.keyOn("Pills", " ")
	b.eval(`document.activeElement.blur()`)
	b.advance(6 * time.Second)
	b.click("main details:not([hidden]) summary")
	b.click("main details " + `input[aria-label="Pills"]`)
	b.waitText(`ul[aria-label="Today"]`, "Pills")
	b.goOnline()
	waitStored(t, node, "home", "date", day(0))
	waitStored(t, node, "home", "completed", "<nil>")
}
