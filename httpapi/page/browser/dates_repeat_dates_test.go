package browser_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp/kb"

	"todod/cmd/localnode"
)

const (
	thisTime  = ".when-scope :first-child"
	everyTime = ".when-scope :last-child"
	oneMore   = `dialog [aria-label="One more"]`
	nextDates = ".next-dates li"
)

// setEveryDate moves all dates of the focused repeat.
func (b *tab) setEveryDate(date string) {
	b.t.Helper()
	b.keys("t")
	b.click(everyTime)
	b.enterWords(date)
}

// following returns a function that reads the date and the time after the current one of the open to-do.
func following(b *tab, node *localnode.Node) func() string {
	path := "/v1/lists/home/entries/" + b.eval(`location.pathname.split("/")[3]`) + "/occurrences"
	return func() string {
		all := call(b.t, node, "GET", path, nil)["occurrences"].([]any)
		if len(all) == 0 {
			return ""
		}
		next := all[0].(map[string]any)
		return strings.TrimSuffix(fmt.Sprint(next["date"], " ", next["time"]), " <nil>")
	}
}

// 3 March 2040 is a Saturday.
func TestRepeatSheetShowsItsDates(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	m := newMeter(t, node)
	b := openIn(t, browser, m.URL, "/")
	openFor := func(fields object) func() string {
		schedule := scheduled(b, node, fields)
		b.click(factButton("repeat"))
		return schedule
	}
	weekday := func(name string) { b.clickOn(withText(".weekdays button", name)) }

	b.step(t, "the dates follow the controls", func(t *testing.T) {
		schedule := openFor(object{"date": far("2040-03-03")})
		b.waitAll(nextDates, far("Sat 3 Mar 2040"), far("Sat 10 Mar 2040"), far("Sat 17 Mar 2040"))
		weekday("Tue")
		b.waitAll(nextDates, far("Sat 3 Mar 2040"), far("Tue 6 Mar 2040"), far("Sat 10 Mar 2040"))
		weekday("Sat")
		b.waitAll(nextDates, far("Tue 6 Mar 2040"), far("Tue 13 Mar 2040"), far("Tue 20 Mar 2040"))
		b.clickOn(withText("dialog button", "Months"))
		b.waitAll(nextDates, far("Sat 3 Mar 2040"), far("Tue 3 Apr 2040"), far("Thu 3 May 2040"))
		b.clickOn(withText("dialog button", "Weeks"))
		weekday("Mon")
		weekday("Sat")
		b.click("dialog .main")
		waitFor(t, far(" 2040-03-05 FREQ=WEEKLY;BYDAY=MO"), schedule)
	})
	b.step(t, "a button keeps the typed day and time", func(t *testing.T) {
		schedule := openFor(object{})
		b.write(far("every Tuesday 19:00 starting 6 Mar 2040"))
		b.click(oneMore)
		b.waitAll(nextDates, far("Tue 6 Mar 2040, 19:00"), far("Tue 20 Mar 2040, 19:00"), far("Tue 3 Apr 2040, 19:00"))
		b.click("dialog .main")
		waitFor(t, far(" 2040-03-06 19:00 FREQ=WEEKLY;INTERVAL=2;BYDAY=TU"), schedule)
	})
	b.step(t, "also before the node has read them", func(t *testing.T) {
		schedule := openFor(object{"date": far("2040-03-03")})
		release := b.holdReply("/v1/quick", func() { b.write("every Tuesday 19:00") })
		b.evalNow(query(oneMore) + `.click(), ` + query("dialog .main") + `.click()`)
		release()
		waitFor(t, far(" 2040-03-06 19:00 FREQ=WEEKLY;INTERVAL=2;BYDAY=TU"), schedule)
	})
	b.step(t, "a postponed repeat shows the weekday of its series", func(t *testing.T) {
		scheduled(b, node, object{"date": far("2040-03-03"), "repeat": "FREQ=WEEKLY"})
		b.replace("date", far("5 Mar 2040"))
		b.waitText(`aside [data-field="repeat"]`, "Moved this time")
		b.click(factButton("repeat"))
		b.waitAll(`.weekdays [aria-pressed="true"]`, "Sat")
		b.keys(kb.Escape)
	})
	b.step(t, "a node without the route", func(t *testing.T) {
		m.answer(func(w http.ResponseWriter, r *http.Request) bool {
			if r.URL.Path == "/v1/occurrences" {
				r.URL.Path = "/v1/unknown"
			}
			return false
		})
		schedule := openFor(object{"date": far("2040-03-03")})
		weekday("Sun")
		b.idle()
		b.waitAll(nextDates, "–", "", "")
		b.click("dialog .main")
		waitFor(t, far(" 2040-03-03 FREQ=WEEKLY;BYDAY=SU,SA"), schedule)
	})
}

func TestThisTimeOrEveryTime(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	b := open(t, node, "/")
	openWhen := func(chosen string) {
		b.t.Helper()
		b.click(factButton("date"))
		b.wait(query(chosen + `[aria-pressed="true"]`))
	}

	b.step(t, "this time is the default, and the details say when the series goes on", func(t *testing.T) {
		scheduled(b, node, object{"date": far("2040-03-20"), "repeat": "FREQ=MONTHLY;BYMONTHDAY=20"})
		next := following(b, node)
		openWhen(thisTime)
		b.enterWords(far("25 Mar 2040"))
		b.waitText(`aside [data-field="repeat"]`, far("Moved this time. After a tick on that day: Fri 20 Apr 2040"))
		b.click(factButton("repeat"))
		b.waitAll(nextDates, far("Sun 25 Mar 2040"), far("Fri 20 Apr 2040"), far("Sun 20 May 2040"))
		b.keys(kb.Escape)

		openWhen(thisTime)
		b.click(everyTime)
		b.click("dialog .main")
		waitFor(t, far("2040-04-25"), next)
		b.wait(`!document.querySelector("aside").innerText.includes("Moved")`)
	})
	b.step(t, "the day buttons obey, also offline", func(t *testing.T) {
		scheduled(b, node, object{"date": day(0), "repeat": "FREQ=WEEKLY"})
		next := following(b, node)
		b.setOffline(true)
		openWhen(thisTime)
		b.click(everyTime)
		b.clickOn(withText(".when-common button", "Tomorrow"))
		b.setOffline(false)
		waitFor(t, day(8), next)
	})
	b.step(t, "a first time reaches all dates, and so does its removal", func(t *testing.T) {
		schedule := scheduled(b, node, object{"date": far("2040-03-03"), "repeat": "FREQ=WEEKLY;BYDAY=MO"})
		next := following(b, node)
		openWhen(thisTime)
		b.enterWords("5pm")
		waitFor(t, far("2040-03-05 17:00"), next)
		openWhen(thisTime)
		b.clickOn(withText(".when-common button", "18:00"))
		b.wait(query(thisTime + `[aria-pressed="true"]`)) // another time is a postponement
		b.clickOn(withText(".when-common button", "No time"))
		b.wait(query(everyTime + `[aria-pressed="true"]`))
		b.click("dialog .main")
		waitFor(t, far("2040-03-05"), next)
		waitFor(t, far(" 2040-03-03 FREQ=WEEKLY;BYDAY=MO"), schedule)
	})
	b.step(t, "a first time with another day is for this time, and the sheet shows that first", func(t *testing.T) {
		schedule := scheduled(b, node, object{"date": day(0), "repeat": "FREQ=WEEKLY"})
		openWhen(thisTime)
		b.clickOn(withText(".when-common button", "18:00"))
		b.wait(query(everyTime + `[aria-pressed="true"]`))
		b.clickOn(withText(".when-common button", "Tomorrow"))
		b.wait(query("dialog[open] " + thisTime + `[aria-pressed="true"]`))
		b.click("dialog .main")
		waitFor(t, " "+day(1)+" 18:00 FREQ=WEEKLY", schedule)
		waitFor(t, day(7), following(b, node))
	})
	b.step(t, "a first time does not move the series to a postponed day", func(t *testing.T) {
		schedule := scheduled(b, node, object{"date": far("2040-03-03"), "repeat": "FREQ=WEEKLY"})
		b.replace("date", far("5 Mar 2040"))
		b.waitText(`aside [data-field="repeat"]`, "Moved this time")
		b.replace("date", "5pm")
		waitFor(t, far(" 2040-03-05 17:00 FREQ=WEEKLY"), schedule)
		waitFor(t, far("2040-03-10"), following(b, node))
	})
	b.step(t, "a first time obeys a choice", func(t *testing.T) {
		scheduled(b, node, object{"date": far("2040-03-03"), "repeat": "FREQ=WEEKLY"})
		openWhen(thisTime)
		b.click(thisTime)
		b.enterWords("5pm")
		b.waitText(`aside [data-field="repeat"]`, far("After a tick on that day: Sat 10 Mar 2040"))
		waitFor(t, far("2040-03-10"), following(b, node))
		openWhen(thisTime)
		b.click(everyTime)
		b.enterWords("6pm")
		waitFor(t, far("2040-03-10 18:00"), following(b, node))
	})
	b.step(t, "a repeat from its completion has no choice", func(t *testing.T) {
		scheduled(b, node, object{"date": day(0), "repeat": "FREQ=WEEKLY", "repeat_from": "done"})
		b.click(factButton("date"))
		b.wait(query(".when-days") + ` && !` + query(".when-scope"))
		b.keys(kb.Escape)
	})
	b.step(t, "a tick ends the exception for a supplied day", func(t *testing.T) {
		schedule := scheduled(b, node, object{})
		b.replace("repeat", "every day")
		openWhen(everyTime)
		b.keys(kb.Escape)
		b.click("aside .head .tick input")
		waitFor(t, " "+day(1)+" FREQ=DAILY", schedule)
		b.waitFact("date", "tomorrow")
		b.waitQueue(0) // until its reply, the tick shows the to-do as done, and a done to-do has no choice
		openWhen(thisTime)
		b.keys(kb.Escape)
	})
	b.step(t, "Move all means this time", func(t *testing.T) {
		scheduled(b, node, object{"date": day(-2), "repeat": "FREQ=WEEKLY"})
		b.followLink("/")
		b.press("Move all …")
		b.wait(query(".when-days") + ` && !` + query(".when-scope"))
	})
}

// The repeat comes before the date, on a 31st. A monthly rule then names the last day, though nobody chose that.
func TestRepeatBeforeItsDate(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	b := open(t, node, "/")
	b.shiftDate(time.Until(time.Date(farYear, 1, 31, 12, 0, 0, 0, zone)))
	b.eval(`document.dispatchEvent(new Event("visibilitychange"))`)
	b.waitText("main header", "31 January")
	for _, c := range []struct{ unit, typed, when, next string }{
		{"Years", "", far("14 March 2040"), far("2041-03-14")},
		{"Months", "", far("30 April 2040"), far("2040-05-30")},
		{"Weeks", "", far("6 March 2040 18:00"), far("2040-03-13 18:00")},
		{"", "every month", far("14 March 2040"), far("2040-04-14")},
		{"", "FREQ=MONTHLY;BYMONTHDAY=-1", far("3 February 2040"), far("2040-02-29")}, // the user named the day
	} {
		b.step(t, c.unit+c.typed, func(t *testing.T) {
			scheduled(b, node, object{})
			b.click(factButton("repeat"))
			if c.unit == "" {
				b.enterWords(c.typed)
			} else {
				b.clickOn(withText("dialog button", c.unit))
				b.click("dialog .main")
			}
			b.waitFact("date", "today")
			b.replace("date", c.when)
			b.waitQueue(0)
			waitFor(t, c.next, following(b, node))

			b.click(factButton("date")) // now the user has chosen the day
			b.wait(query(thisTime + `[aria-pressed="true"]`))
			b.keys(kb.Escape)
		})
	}
}

// The browser remembers whether the typed words named a day.
func TestTypedRepeatSuppliesADay(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	b := open(t, node, "/")
	for text, chosen := range map[string]string{"monthly at 23:00": everyTime, "every month on the last day": thisTime} {
		scheduled(b, node, object{})
		b.replace("repeat", text)
		b.waitQueue(0)
		b.visit(b.eval(`location.pathname`))
		b.click(factButton("date"))
		b.wait(query(chosen + `[aria-pressed="true"]`))
		b.keys(kb.Escape)
	}
}

// With large text on a narrow phone, a date takes several lines. It must not run into the next date.
func TestRepeatDatesInLargeText(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addItems(t, node, "home", []object{{"title": "Bins", "date": far("2040-09-26"), "time": "22:30", "repeat": "FREQ=DAILY"}})
	b := open(t, node, "/docs").asPhone()
	devTools(b, page.SetFontSizes, page.SetFontSizesParams{FontSizes: &page.FontSizes{Standard: 28}})
	b.size(320, 640, "light")
	b.show(phoneScreen{"", "/list/home/1", touching(factButton("repeat"), ".when-picker")}, "en-US")
	b.waitText(".next-dates", far("Sep 28, 2040"))
	b.expect("dates that leave their room", `[...document.querySelectorAll("`+nextDates+`")]
		.filter((e) => e.scrollHeight > e.clientHeight + 2 || e.scrollWidth > e.clientWidth).length`, "0")
}
