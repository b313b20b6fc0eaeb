package browser_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp/kb"

	"todod/cmd/localnode"
)

// addOrdinaryWeek adds 21 to-dos to the next seven days. With the later dates of two repeats, the week has 29 rows.
func addOrdinaryWeek(t *testing.T, node *localnode.Node) {
	t.Helper()
	addItems(t, node, "Chores", []object{
		{"title": "Empty the dishwasher", "date": day(0), "repeat": "FREQ=DAILY"},
		{"title": "Water the plants", "date": day(0), "repeat": "FREQ=DAILY;INTERVAL=3"},
		{"title": "Walk Luna", "date": day(0), "time": "18:00", "remind": []string{"PT0S"}},
		{"title": "Change the bed sheets", "date": day(0)},
		{"title": "Vacuum the living room", "date": day(2), "repeat": "FREQ=WEEKLY"},
		{"title": "Clean the bathroom", "date": day(2)},
		{"title": "Take out the bins", "date": day(5), "time": "20:00", "repeat": "FREQ=WEEKLY"},
	})
	addItems(t, node, "Family", []object{
		{"title": "Buy sparkling wine", "date": day(0), "time": "16:00"},
		{"title": "Call the plumber Krause", "date": day(0), "priority": 1, "notes": "Tel. 030 1234567"},
		{"title": "Dentist", "date": day(1), "time": "15:00", "tags": []string{"health"}},
		{"title": "Return library books", "date": day(1)},
		{"title": "Pick up parcel", "date": day(1)},
		{"title": "Buy birthday present for Tom", "date": day(2)},
		{"title": "Call grandma", "date": day(3)},
		{"title": "Book car service", "date": day(4), "priority": 2},
		{"title": "Mia orthodontist", "date": day(5), "time": "16:00"},
		{"title": "Flute lesson", "date": day(6), "time": "17:00", "repeat": "FREQ=WEEKLY"},
		{"title": "Take down the Christmas tree", "date": day(6)},
	})
	addItems(t, node, "Money", []object{
		{"title": "Change the water filter", "date": day(0)},
		{"title": "Pay rent", "date": day(1), "repeat": "FREQ=MONTHLY"},
		{"title": "Pay the chalet deposit", "date": day(5)},
	})
}

// weekProblemsJS lists the rows that are out of view, and the words of titles that are broken or cut.
const weekProblemsJS = `[...document.querySelectorAll("li.row")].flatMap((row) => {
	const view = document.querySelector(".rows").getBoundingClientRect(), box = row.getBoundingClientRect();
	const text = row.querySelector("a").firstChild, range = new Range();
	if (box.bottom > view.bottom || box.right > view.right) return text.data + " is out of view";
	return [...text.data.matchAll(/\S+/g)].filter((word) => {
		range.setStart(text, word.index);
		range.setEnd(text, word.index + word[0].length);
		return range.getClientRects().length > 1 || range.getBoundingClientRect().right > box.right;
	}).map((word) => word[0] + " is broken");
}).join(", ")`

func TestWeekInColumns(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addOrdinaryWeek(t, node)
	b := open(t, node, "/upcoming?by=week")
	b.wait(`document.querySelectorAll("li.row").length === 29`)
	const columns = `new Set([...document.querySelectorAll(".days section")].map((day) => day.offsetLeft)).size`
	const places = `[...document.querySelectorAll("li.row")].map((row) => row.offsetTop + "+" + row.offsetHeight).join()`
	b.expect("columns", columns, "7")
	b.expect("in view", weekProblemsJS, "")

	before := b.eval(places)
	b.stopClock()
	b.click(boxOf("Pick up parcel"))
	b.wait(query(".row.done"))
	b.expect("ticked", places, before)

	b.click(cardOf("Family", 3))
	b.waitValue("aside .title", "Dentist")
	b.expect("columns beside the details", columns, "7")
	b.expect("in view beside the details", weekProblemsJS, "")
	b.keys(kb.Escape)

	const days = `[...document.querySelectorAll(".days ul")].map((day) => day.ariaLabel + day.children.length)`
	wide := b.eval(days)
	b.size(800, 800, "light")
	b.expect("narrow", columns, "1")
	b.expect("the same days", days, wide)
}

// cellOf returns the selector of a whole day in the grid of a month.
func cellOf(date string) string { return fmt.Sprintf(`.month-grid [data-day=%q]`, date) }

// nextMonth returns the days of the next month by their number. They are all in one grid, and after today.
func nextMonth() func(n int) string {
	year, month, _ := time.Now().In(zone).Date()
	return func(n int) string { return time.Date(year, month+1, n, 0, 0, 0, 0, time.UTC).Format(time.DateOnly) }
}

// turnToNextMonth shows the next month.
func (b *tab) turnToNextMonth() {
	b.t.Helper()
	b.followLink("/upcoming?by=month")
	b.click(`.turn [aria-label="Later"]`)
}

func TestMonthNamesItsToDos(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	on := nextMonth()
	addItems(t, node, "home", []object{
		{"title": "Pills", "date": on(9), "time": "07:00", "repeat": "FREQ=DAILY"},
		{"title": "Birthday", "date": on(10)},
		{"title": "Dentist", "date": on(10), "time": "09:00"},
	})
	addMany(t, node, "work", 4, object{"date": on(12)})
	b := open(t, node, "/")
	b.turnToNextMonth()
	lines := func(n int) string {
		return fmt.Sprintf(`[...document.querySelectorAll(%q)].map((e) => e.textContent).join("|")`, cellOf(on(n))+" li")
	}
	const chosen = `document.querySelector('.month-grid [aria-pressed="true"] time').dateTime`

	b.step(t, "three titles, with later dates last and lighter", func(t *testing.T) {
		b.waitAll(cellOf(on(10))+" li", "09:00Dentist", "Birthday", "07:00Pills")
		b.expect("many", lines(12), "To-do 00000|To-do 00001|To-do 00002|2 more")
		colour := func(line string) string { return "getComputedStyle(" + query(cellOf(on(10))+line) + ").color" }
		b.expect("lighter", colour(" li:first-child")+" === "+colour(" li:last-child"), "false")
		b.expect("width", query(".month-grid")+".offsetWidth === "+query("main .rows")+".clientWidth", "true")
		b.click(cellOf(on(12)) + " .others")
		b.waitRows("To-do 00000", "To-do 00001", "To-do 00002", "To-do 00003", "Pills")
		b.click(cellOf(on(10)) + " a")
		b.waitValue("aside .title", "Dentist")
		b.keys(kb.Escape)
	})
	b.step(t, "one tab stop, with arrow keys", func(t *testing.T) {
		b.expect("stops", `[...document.querySelectorAll(".month-grid *")].filter((e) => e.tabIndex >= 0).length`, "1")
		b.eval(query(dayCell(on(10))) + ".focus()")
		for _, c := range []struct {
			keys string
			want int
		}{{kb.ArrowRight, 11}, {kb.ArrowDown, 18}, {kb.ArrowLeft, 17}, {strings.Repeat(kb.ArrowDown, 4), 45}, {strings.Repeat(kb.ArrowUp, 4), 17}} {
			b.keys(c.keys)
			b.expect("chosen", chosen, on(c.want))
			b.expect("focused", `document.activeElement.querySelector("time").dateTime`, on(c.want))
		}
	})
	b.step(t, "a time alone goes to the chosen day, also offline", func(t *testing.T) {
		b.addLine("party 7pm")
		b.waitRows("party", "Pills")
		b.addLine("call tomorrow 8pm")
		b.waitQueue(0)
		b.setOffline(true)
		b.addLine("supper 9pm")
		b.setOffline(false)
		waitStored(t, node, "home", "date", strings.Join([]string{on(9), on(10), on(10), on(17), day(1), on(17)}, "|"))
		waitStored(t, node, "home", "time", "07:00|<nil>|09:00|19:00|20:00|21:00")
	})
	b.step(t, "on a phone, a later date makes a grey dot", func(t *testing.T) {
		b.size(390, 844, "light")
		for n, want := range map[int]string{9: "false", 10: "false,false,true", 11: "true"} {
			b.expect("grey dots", "[..."+query(cellOf(on(n)))+`.querySelectorAll(".dot")].map((e) => e.matches(".again"))`, want)
		}
	})
}

// carry presses the mouse on an element and moves it to another. It returns the function that releases it.
func (b *tab) carry(from, to string) (release func()) {
	b.t.Helper()
	b.waitIdle(false) // rows begin to glide one frame after a change, and the press could hit a neighbour
	toX, toY := b.centre(to)
	x, y := b.centre(from)
	b.mouseAt(input.DispatchMouseEventTypeMouseMoved, x, y)
	b.mouseAt(input.DispatchMouseEventTypeMousePressed, x, y)
	b.mouseAt(input.DispatchMouseEventTypeMouseMoved, (x+toX)/2, (y+toY)/2)
	b.mouseAt(input.DispatchMouseEventTypeMouseMoved, toX, toY)
	return func() { b.mouseAt(input.DispatchMouseEventTypeMouseReleased, toX, toY) }
}

func TestDragToAnotherDay(t *testing.T) {
	t.Parallel()
	nodes := start(t, 1)
	node := nodes[0]
	people := withAccounts(t, nodes)
	b, ann := people["eve"], people["ann"]
	on := nextMonth()
	addItems(t, node, "home", []object{
		{"title": "Dentist", "date": day(1), "time": "09:30"},
		{"title": "Plants", "date": day(1), "repeat": "FREQ=DAILY;INTERVAL=4"},
		{"title": "Party", "date": on(10), "time": "19:00"},
	})
	ann.send("POST", "/v1/lists/hers/entries", fmt.Sprintf(`{"title":"Yoga","date":%q}`, day(2)))
	ann.send("PUT", "/v1/lists/hers/shares/eve", `{"may":"read"}`)
	ann.end()
	b.visit("/upcoming?by=week")
	waitDates := func(t *testing.T, dates ...string) {
		t.Helper()
		waitStored(t, node, "home", "date", strings.Join(dates, "|"))
		waitStored(t, node, "home", "time", "09:30|<nil>|19:00")
	}

	b.step(t, "it keeps the time, and can be undone", func(t *testing.T) {
		release := b.carry(column(1)+" li", column(0))
		b.wait(query(column(0) + ".drop-day"))
		b.saveScreenshot("held")
		release()
		b.waitText(".toasts", "Dentist: now due today")
		waitDates(t, day(0), day(1), on(10))
		b.press("Undo")
		waitDates(t, day(1), day(1), on(10))
		b.expect("no click", `location.pathname`, "/upcoming")
	})
	b.step(t, "Escape, later dates and what one may only read move nothing", func(t *testing.T) {
		revs := stored(t, node, "home", "rev")
		release := b.carry(column(1)+" li", column(4))
		b.wait(query(".drop-day"))
		b.keys(kb.Escape)
		release()
		for _, row := range []string{column(5) + " li.again", column(2) + " li"} {
			release := b.carry(row, column(4))
			b.expect("held", query(".drop-day, .section-ghost"), "null")
			release()
		}
		b.waitQueue(0)
		waitStored(t, node, "home", "rev", revs)
	})
	b.step(t, "a repeat moves only this time, also offline", func(t *testing.T) {
		b.setOffline(true)
		b.carry(column(1)+" li:nth-child(2)", column(3))()
		b.waitText(column(3), "Plants")
		b.setOffline(false)
		waitDates(t, day(1), day(3), on(10))
		b.click(column(3) + " input")
		waitDates(t, day(1), day(5), on(10))
	})
	b.step(t, "Month drags its titles and its rows", func(t *testing.T) {
		b.turnToNextMonth()
		b.carry(cellOf(on(10))+" li", cellOf(on(18)))()
		waitDates(t, day(1), day(5), on(18))
		b.click(dayCell(on(18)))
		b.carry(".day-list li.row[data-key]", cellOf(on(20)))()
		waitDates(t, day(1), day(5), on(20))
	})
}
