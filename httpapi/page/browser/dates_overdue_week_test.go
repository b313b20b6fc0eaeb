package browser_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp/kb"
)

// column returns the selector of the day of Week that is some days from today.
func column(days int) string { return fmt.Sprintf(`section[data-day=%q]`, day(days)) }

func TestWeekShowsOverdue(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addItems(t, node, "home", []object{
		{"title": "Tax", "date": day(-40)},
		{"title": "Gate", "date": day(-3)},
		{"title": "Loft", "date": day(-2)},
		{"title": "Bins", "date": day(-1), "repeat": "FREQ=WEEKLY"},
		{"title": "Walk", "date": day(0)},
	})
	b := open(t, node, "/upcoming?by=week")
	waitToday := func(days int, titles ...string) {
		t.Helper()
		b.waitAll(column(days)+" .row[data-key] a:not(details:not([open]) *)", titles...)
	}
	for _, width := range []int64{390, 1280} {
		b.size(width, 800, "light")
		waitToday(0, "Tax", "Gate", "Loft", "Walk")
		b.waitText(column(0)+" summary", "1 more")
		b.expect("red dates", `document.querySelectorAll("time.late").length`, "4")
		b.expect("count", query("header p")+".textContent", "")
	}
	b.keyOn("Loft", "j")
	b.waitFocusOn(boxOf("Walk"))
	b.click(column(0) + " summary")
	waitToday(0, "Tax", "Gate", "Loft", "Bins", "Walk")

	b.carry(cardOf("home", 4), column(2))()
	waitToday(0, "Tax", "Gate", "Loft", "Walk")
	b.carry(cardOf("home", 2), column(0))()
	waitStored(t, node, "home", "date", strings.Join([]string{day(-40), day(0), day(-2), day(2), day(0)}, "|"))
	b.waitText(column(6), "Bins")
	b.click(boxOf("Tax"))
	waitStored(t, node, "home", "done", "true|false|false|false|false")
	b.advance(6 * time.Second)

	b.click(column(0) + " h2 button")
	b.shiftDate(24 * time.Hour)
	b.eval(`document.dispatchEvent(new Event("visibilitychange"))`)
	waitToday(1, "Loft", "Gate", "Walk")
	b.wait(query(column(1) + ` [aria-pressed="true"]`))
	b.click(`.turn [aria-label="Later"]`)
	b.waitRows("Bins")
}

func TestWeekChoosesADay(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	b := open(t, node, "/upcoming?by=week")
	b.click(column(3) + " h2")
	b.addLine("Party 7pm")
	b.wait(query(column(0))) // the week stays in place
	b.click(`.turn [aria-label="Later"]`)
	b.addLine("Milk")
	b.eval(query(column(8)+" h2 button") + ".focus()")
	b.keys(kb.Enter)
	b.wait(query(column(8) + ` [aria-pressed="true"]`))
	b.keys(kb.ArrowRight + kb.ArrowRight + kb.ArrowLeft)
	b.addLine("Sheets weekly")

	soon := time.Now().In(zone).AddDate(0, 0, 4)
	b.stopClock()
	b.addLine(soon.Format("Plumber Monday"))
	b.waitText(".toast.on", "Added to home: Plumber, "+soon.Format("Mon 2 Jan"))
	waitStored(t, node, "home", "date", strings.Join([]string{day(3), day(7), day(9), day(4)}, "|"))
}

func TestMonthShowsFourTitlesAndRedOnes(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	year, month, _ := time.Now().In(zone).Date()
	past := time.Date(year, month-1, 15, 0, 0, 0, 0, zone).Format(time.DateOnly)
	addMany(t, node, "home", 4, object{"date": past})
	add(t, node, "home", "Walk today")
	b := open(t, node, "/upcoming?by=month")
	b.waitAll(cellOf(day(0))+" bdi:not(.late)", "Walk")
	b.click(`.turn [aria-label="Earlier"]`)
	b.waitAll(cellOf(past)+" :is(.late, .others)", "To-do 00000", "To-do 00001", "To-do 00002", "To-do 00003")
}
