package browser_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp/kb"
)

// moveAllTo moves what is overdue to one of the common days.
func (b *tab) moveAllTo(name string) {
	b.t.Helper()
	b.press("Move all …")
	b.clickOn(withText(".when-common button", name))
}

// daysUntil returns the number of days until the next such weekday, from 1 to 7.
func daysUntil(weekday time.Weekday) int { return int(weekday-time.Now().In(zone).Weekday()+6)%7 + 1 }

// Three overdue to-dos move together, from the heading and from a selection. The weekly one is only postponed.
func TestWhenSheetForSeveral(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addItems(t, node, "home", []object{
		{"title": "Gas bill", "date": day(-20), "repeat": "FREQ=DAILY;INTERVAL=50"},
		{"title": "Hoover", "date": day(-3), "time": "08:00"},
		{"title": "Call", "date": day(-2), "time": "17:00"}})
	b := open(t, node, "/").asPhone()
	b.visit("/")
	before := day(-20) + "|" + day(-3) + "|" + day(-2)
	const ownTimes = "<nil>|08:00|17:00"
	all := func(value string) string { return value + "|" + value + "|" + value }
	weekend := all(day(daysUntil(time.Saturday)))
	want := func(t *testing.T, dates, times string) {
		t.Helper()
		waitStored(t, node, "home", "date", dates)
		waitStored(t, node, "home", "time", times)
	}
	undo := func(t *testing.T) {
		t.Helper()
		b.touchText(".toast.on button", "Undo")
		want(t, before, ownTimes)
		b.waitQueue(0)
	}

	b.step(t, "all that is overdue", func(t *testing.T) {
		b.touchText(".rows h2 button", "Move all")
		b.touchText(".when-common button", "Weekend")
		want(t, weekend, ownTimes)
		next := call(t, node, "GET", "/v1/lists/home/entries/1/occurrences", nil)["occurrences"].([]any)[0]
		if got := next.(map[string]any)["date"]; got != day(30) {
			t.Errorf("the bill after this one is due on %v, want %s", got, day(30))
		}
		undo(t)
	})
	b.step(t, "a typed time is for all", func(t *testing.T) {
		b.touchText(".rows h2 button", "Move all")
		b.touchMiddle(wordsInput)
		b.write("weekend at noon")
		b.waitText("dialog .main", "12:00")
		b.touchMiddle("dialog .main")
		want(t, weekend, all("12:00"))
		undo(t)
	})
	b.step(t, "No time removes different times", func(t *testing.T) {
		b.touchText(".rows h2 button", "Move all")
		b.touchText(".when-common button", "No time")
		b.touchMiddle(dayButton(2))
		b.touchMiddle("dialog .main")
		want(t, all(day(2)), all("<nil>"))
		undo(t)
	})
	b.step(t, "a selection", func(t *testing.T) {
		b.touchMiddle(".phone-menu")
		b.touchText(".list-menu .item", "Select")
		for id := range 3 {
			b.touchMiddle(fmt.Sprintf(`li.row a[href="/list/home/%d"]`, id+1))
		}
		b.touchText(".selection button", "When")
		b.enterWords("5pm")
		want(t, before, all("17:00"))
		undo(t)
		b.touchText(".selection button", "When")
		b.enterWords("weekend")
		want(t, weekend, ownTimes)
	})
}

// Without a connection the sheet reads its buttons in each language, and the words of its example.
func TestWhenSheetReadsOffline(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	for i, c := range []struct{ language, words string }{
		{"en-GB", "today|tom|weekend|Next week|friday 9am|in 3 days|no time|no date"},
		{"de-DE", "heute|morgen|Wochenende|nächste Woche|Freitag 9 Uhr|in 3 Tagen|keine|kein Datum"},
		{"fr-FR", "aujourd'hui|demain|week-end|la semaine prochaine|vendredi 9h|dans 3 jours|aucune|sans date"},
		{"es-ES", "hoy|manana|fin de semana|próxima semana|viernes 9:00|dentro de 3 días|sin hora|sin fecha"},
	} {
		path := fmt.Sprint("/list/home/", i+1)
		call(t, node, "POST", "/v1/lists/home/entries", object{"title": "Call", "date": far("2040-03-03"), "time": "20:00"})
		b := open(t, node, "/docs")
		b.setLanguage(c.language)
		b.visit(path)
		b.wait(query(factButton("date")))
		b.setOffline(true)
		wants := []string{day(0) + " 20:00", day(1) + " 20:00", day(daysUntil(time.Saturday)) + " 20:00",
			day(daysUntil(time.Monday)) + " 20:00", day(daysUntil(time.Friday)) + " 09:00", day(3) + " 09:00", day(3) + " "}
		const shown = `document.querySelector('.when-days [aria-pressed="true"]')?.dataset.day + " " + document.querySelector("dialog [type=time]")?.value`
		b.click(factButton("date"))
		for n, text := range strings.Split(c.words, "|") {
			b.enterWords(text)
			if n < len(wants) {
				b.click(factButton("date"))
				waitFor(t, wants[n], func() string { return b.eval(shown) })
			}
		}
		b.setOffline(false)
		b.waitQueue(0)
		waitStored(t, node, "home", "date", strings.Repeat("<nil>|", i)+"<nil>")
		b.end()
	}
}

func TestRepeatSheet(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	axe := axeCore(t)
	b := open(t, node, "/").asPhone()
	b.visit("/")
	const number, afterDone = `.repeat-sheet [inputmode="numeric"]`, ".repeat-sheet [role=switch]"
	openFor := func(fields object) func() string {
		schedule := scheduled(b, node, fields)
		b.touchMiddle(factButton("repeat"))
		return schedule
	}
	b.step(t, "a number, a unit and after it is done, offline", func(t *testing.T) {
		schedule := openFor(object{})
		b.setOffline(true)
		b.touchMiddle(`dialog [aria-label="One more"]`)
		b.touchText("dialog button", "Months")
		b.touchMiddle(afterDone)
		b.waitValue(wordsInput, "every 2 months after completion")
		b.touchMiddle("dialog .main")
		b.setOffline(false)
		waitFor(t, " "+day(0)+" FREQ=MONTHLY;INTERVAL=2 done", schedule)
		b.touchMiddle(factButton("repeat"))
		b.touchText("dialog button", "No repeat")
		waitFor(t, " "+day(0), schedule)
	})
	b.step(t, "a month's end is kept", func(t *testing.T) {
		schedule := openFor(object{"date": far("2040-01-31")})
		b.touchText("dialog button", "Months")
		b.touchMiddle("dialog .main")
		waitFor(t, far(" 2040-01-31 FREQ=MONTHLY;BYMONTHDAY=-1"), schedule)
	})
	b.step(t, "what the controls cannot show is kept", func(t *testing.T) {
		const rule = "COUNT=9;BYMONTHDAY=13;BYDAY=FR"
		schedule := openFor(object{"date": far("2040-01-13"), "repeat": "FREQ=MONTHLY;" + rule})
		b.touchMiddle("dialog .main")
		b.touchMiddle(factButton("repeat"))
		b.waitValue(wordsInput, "FREQ=MONTHLY;"+rule)
		b.retype(number, "3")
		waitFor(t, far(" 2040-01-13 FREQ=MONTHLY;INTERVAL=3;")+rule, schedule)
	})
	b.step(t, "an error stands beside its field until it is mended", func(t *testing.T) {
		schedule := openFor(object{"date": far("2040-03-03")})
		b.waitText(".when-words", "every 2 weeks after completion")
		b.retype(number, "0")
		b.waitText("#number-problem", "Type a whole number")
		b.touchMiddle(`dialog [aria-label="One more"]`)
		b.waitAll("#number-problem", "")
		for _, text := range []string{"FREQ=OFTEN", "now and then"} {
			b.enterWords(text)
			b.waitText(wordsInput+" + p", "“"+text+"” is not a repeat")
		}
		b.checkLooks(axe, "refused")
		b.eval(query(wordsInput) + ".select()")
		b.write("every 3 days after last done")
		b.waitAll(wordsInput+" + p", "")
		b.waitValue(number, "3")
		b.wait(query(afterDone) + ".checked")
		b.keys(kb.Enter)
		waitFor(t, far(" 2040-03-03 FREQ=DAILY;INTERVAL=3 done"), schedule)
	})
}

// At a keyboard, t and Enter move an overdue to-do to today. The arrow keys choose another day.
func TestWhenSheetByKeys(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addItems(t, node, "home", []object{
		{"title": "Books", "date": day(-8), "time": "08:00"},
		{"title": "Mop", "date": day(-2)},
		{"title": "Tax", "date": day(10)},
		{"title": "Shed"}})
	b := open(t, node, "/list/home")
	b.waitRows("Books", "Mop", "Tax", "Shed")

	for _, arrows := range []string{"", kb.ArrowDown, kb.ArrowUp + kb.ArrowUp, kb.ArrowDown + kb.ArrowDown} {
		b.keys(kb.ArrowDown + "t")
		b.wait(`document.activeElement.matches(".when-words input")`)
		b.keys(arrows + kb.Enter)
		b.wait(`!document.querySelector("dialog")`)
	}

	waitStored(t, node, "home", "date", strings.Join([]string{day(0), day(1), day(8), day(2)}, "|"))
	waitStored(t, node, "home", "time", "08:00|<nil>|<nil>|<nil>")
}

// The sheet takes typed words after t, also where a tap leaves its field alone: in a narrow window, and on a tablet.
func TestWhenSheetByKeysOnASmallScreen(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addItems(t, node, "home", []object{{"title": "Books", "date": day(-8)}})
	b := open(t, node, "/list/home").asPhone()
	b.visit("/list/home")
	b.waitRows("Books")

	b.keys(kb.ArrowDown + "t")
	b.waitFocusOn(wordsInput)
	b.keys("tomorrow" + kb.Enter)

	waitStored(t, node, "home", "date", day(1))
}

// A repeat's first time is for all its dates, and another time only for the current one. That holds in one selection too.
func TestATimeForTwoKindsOfRepeat(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addItems(t, node, "home", []object{
		{"title": "Bins", "date": day(2), "time": "08:00", "repeat": "FREQ=WEEKLY"},
		{"title": "Plants", "date": day(2), "repeat": "FREQ=WEEKLY"}})
	b := open(t, node, "/list/home")
	b.waitRows("Bins", "Plants")

	b.keys(kb.ArrowDown + "vjvt")
	b.waitFocusOn(wordsInput)
	b.enterWords("5pm")

	waitStored(t, node, "home", "time", "17:00|17:00")
	for id, want := range map[int]string{1: "08:00", 2: "17:00"} {
		later := call(t, node, "GET", fmt.Sprint("/v1/lists/home/entries/", id, "/occurrences"), nil)["occurrences"]
		if got := later.([]any)[0].(map[string]any)["time"]; got != want {
			t.Errorf("the next date of to-do %d has the time %v, want %s", id, got, want)
		}
	}
}
