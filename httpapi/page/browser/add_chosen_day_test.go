package browser_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp/kb"
)

// In Month, a repeat begins on the chosen day, or on the first day from then on that it names.
func TestRepeatStartsOnTheChosenDay(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	b := open(t, node, "/docs")
	b.shiftDate(time.Until(time.Date(farYear, 3, 1, 12, 0, 0, 0, zone)))
	b.visit("/upcoming?by=month")
	b.click(dayCell(far("2040-03-24"))) // a Saturday

	var dates, rules []string
	for i, c := range []struct{ line, date, rule string }{
		{"Birthday every year", "2040-03-24", "FREQ=YEARLY"},
		{"Gas bill monthly", "2040-03-24", "FREQ=MONTHLY"},
		{"Choir every Tuesday", "2040-03-27", "FREQ=WEEKLY;BYDAY=TU"},
		{"Market every Saturday 8am", "2040-03-24", "FREQ=WEEKLY;BYDAY=SA"},
		{"Backup every Saturday at midnight", "2040-03-24", "FREQ=WEEKLY;BYDAY=SA"},
		{"Swim every Friday 11pm", "2040-03-30", "FREQ=WEEKLY;BYDAY=FR"},
		{"Rent every month on the 20th", "2040-04-20", "FREQ=MONTHLY;BYMONTHDAY=20"},
		{"Pills every day for 3 days", "2040-03-24", "FREQ=DAILY;UNTIL=20400326"},
		{"Drops every day until tomorrow", "2040-03-01", "FREQ=DAILY;UNTIL=20400302"},
		{"Cream every day until 10 March", "2040-03-01", "FREQ=DAILY;UNTIL=20400310"},
		{"Name day every 12 March", "2040-03-12", "FREQ=YEARLY;BYMONTH=3;BYMONTHDAY=12"},
		{"Wedding 12 March every year", "2040-03-12", "FREQ=YEARLY"},
		{"Bins every Monday starting tomorrow", "2040-03-05", "FREQ=WEEKLY;BYDAY=MO"},
	} {
		b.setOffline(i > 1 && i < 5)
		b.addLine(c.line)
		dates = append(dates, far(c.date))
		rules = append(rules, far(c.rule))
	}
	waitStored(t, node, "home", "date", strings.Join(dates, "|"))
	waitStored(t, node, "home", "repeat", strings.Join(rules, "|"))

	b.click(addInput)
	b.write("Yoga every Wednesday")
	b.waitText(".chips", "Wed 28 Mar")
}

// Upcoming's list has no chosen day. A past day counts only for a repeat that takes its days from it.
func TestRepeatKeepsItsOwnStart(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	b := open(t, node, "/docs")
	b.shiftDate(time.Until(time.Date(farYear, 3, 15, 12, 0, 0, 0, zone))) // a Thursday
	b.visit("/upcoming")
	b.addLine("Bins every Thursday 8pm")
	b.addLine("Party 7pm")
	b.setOffline(true)
	b.addLine("Rent monthly")

	b.followLink("/upcoming?by=month")
	b.setOffline(false)
	b.click(dayCell(far("2040-03-05")))
	b.addLine("Choir every Tuesday")
	b.addLine("Walk daily")
	b.addLine("Birthday every year")
	waitStored(t, node, "home", "date", far("2040-03-15|2040-03-16|2040-03-15|2040-03-20|2040-03-15|2040-03-05"))
}

// A repeat that was added on Today gets another day. Only a yearly one takes its later dates along,
// unless it is postponed by a few days.
func TestWhenOfANewRepeat(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	b := open(t, node, "/")
	addAndOpen := func(line string) {
		b.addLine(line)
		b.waitQueue(0)
		title := strings.Fields(line)[0]
		b.keyOn(title, kb.Enter)
		b.waitValue("aside .title", title)
	}
	inMonths := func(n time.Month) string { // on the last day of a shorter month
		year, month, today := time.Now().In(zone).Date()
		last := time.Date(year, month+n+1, 0, 0, 0, 0, 0, zone).Day()
		return time.Date(year, month+n, min(today, last), 0, 0, 0, 0, zone).Format(time.DateOnly)
	}
	waitScope := func(button string) {
		b.click(factButton("date"))
		b.wait(query(button + `[aria-pressed="true"]`))
		b.keys(kb.Escape)
	}

	addAndOpen("Anniversary")
	b.click(factButton("repeat"))
	b.clickOn(withText("dialog button", "Years"))
	b.click("dialog .main")
	b.replace("date", far("12 June 2040"))
	waitFor(t, far("2041-06-12"), following(b, node))
	waitScope(thisTime)

	for line, next := range map[string]string{
		"Bins weekly":     day(7),
		"Rent monthly":    inMonths(1),
		"Call every year": inMonths(12),
	} {
		addAndOpen(line)
		b.replace("date", "tomorrow")
		b.waitText(`aside [data-field="repeat"]`, "Moved this time")
		waitFor(t, next, following(b, node))
	}

	addAndOpen("Boiler every year")
	waitScope(everyTime)
	b.fromDetailsMenu("Move to tomorrow")
	b.waitText(`aside [data-field="repeat"]`, "Moved this time")
	waitFor(t, inMonths(12), following(b, node))
	waitScope(thisTime)
}

// On each screen, a new to-do is in view, or the message names its list and its date.
func TestAddedIsInViewOrNamed(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk")
	b := open(t, node, "/")
	inView := func(title string) string {
		return fmt.Sprintf(`((row, r = row?.getBoundingClientRect()) =>
			row?.contains(document.elementFromPoint(r.left + 9, r.top + 9)))(%s)`, rowJS(title))
	}
	id := 1
	for i, path := range []string{"/", "/upcoming", "/upcoming?by=week", "/upcoming?by=month",
		"/list/home", "/list/home?by=board", "/list/home?by=day", "/list/home?by=done"} {
		b.followLink(path)
		for _, c := range []struct{ words, date string }{
			{"", ""},
			{far(" 3 March 2040 9am"), far(", Sat 3 Mar 2040, 09:00")},
			{" every week", ", today"},
		} {
			id++
			title := fmt.Sprint("Job", id)
			b.size([]int64{390, 1280}[(i+id/2)%2], 800, "light")
			resume := b.stopClock()
			b.addLine(title + c.words)
			b.waitQueue(0)
			b.wait(fmt.Sprintf(`%s || %s?.textContent === %q`, inView(title), query(".toast.on span"), "Added to home: "+title+c.date))
			resume()
		}
	}

	b.visit("/search?q=Zebra")
	b.stopClock()
	b.click(".empty button")
	b.waitToast("Added to home: Zebra")
}

// The example of the first screen stays in view. It has no time of day, which could have passed.
func TestFirstScreenExample(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	b := open(t, node, "/docs")
	for _, language := range []string{"en-GB", "de", "fr", "es"} {
		b.setLanguage(language)
		b.visit("/")
		if language == "en-GB" {
			b.waitText(".first-screen b", "todod")
			b.wait(query(".first-screen img") + ".naturalWidth > 0")
		}
		b.addLine(b.eval(query(".first-screen") + `.textContent.match(/[“„«]\s*(.*?)\s*[”“»]/)[1]`))
		b.waitQueue(0)
	}
	b.waitRows("Water the plants", "Blumen gießen", "Arroser les plantes", "Regar las plantas")
	waitStored(t, node, "home", "time", "<nil>|<nil>|<nil>|<nil>")
	b.expect("the name", query(".first-screen")+".checkVisibility()", "false")
}
