package browser_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// rowLookJS describes a row: where its parts lie, whether its title is whole, and its size.
const rowLookJS = `((row) => {
	const rect = (selector) => row.querySelector(selector).getBoundingClientRect(), own = row.getBoundingClientRect();
	const title = row.querySelector(".content > a"), problems = [];
	const [box, text, time, facts] = [".tick b", ".content > a", "time", ".meta"].map(rect);
	if (title.scrollWidth > title.clientWidth || title.scrollHeight > title.clientHeight + 1) problems.push("the title is cut");
	if (text.width < own.width - 100) problems.push("the title lacks room");
	if (box.left - own.left > 24 || text.left - box.right > 16) problems.push("there is a column before the title");
	if (time.top < text.bottom - 1 || time.left !== text.left) problems.push("the time is not below the title");
	if (facts.right > own.right || facts.bottom > own.bottom) problems.push("the facts stick out");
	if (own.width > 800) problems.push("the row is " + own.width + " wide");
	return problems.join(", ") || "title at " + text.left + ", " + text.width + " wide";
})(%s)`

// redPixels counts the pixels of a screenshot that have the hue of an overdue date.
func (b *tab) redPixels() (n int) {
	b.t.Helper()
	picture := b.screenshot()
	for y := range picture.Bounds().Dy() {
		for x := range picture.Bounds().Dx() {
			red, green, blue, _ := picture.At(x, y).RGBA()
			if red > green+0x2000 && red > blue+0x2000 && max(green, blue)-min(green, blue) < 0x1000 {
				n++
			}
		}
	}
	return n
}

// All screens have the same row. Its title comes first and is whole, whatever notes and tags the to-do has.
func TestOneRow(t *testing.T) {
	t.Parallel()
	nodes := start(t, 1)
	node := nodes[0]
	b := open(t, node, "/")
	const title = "Call the plumber, because the kitchen tap drips again and the washer is under warranty"
	facts := object{"date": day(0), "time": "23:00", "notes": strings.Repeat("Mr Huber ", 30), "tags": []string{"call", "kitchen"}}

	b.step(t, "an empty screen has no red line", func(t *testing.T) {
		for _, width := range []int64{390, 1280} {
			b.size(width, 800, "light")
			if n := b.redPixels(); n > 100 { // the edges of letters have a few
				t.Errorf("%d wide: %d red pixels", width, n)
			}
		}
	})
	b.step(t, "the row is the same everywhere", func(t *testing.T) {
		addMany(t, node, "home", 1, facts)
		call(t, node, "PATCH", "/v1/lists/home/entries/1", object{"title": title})
		for _, width := range []int64{1920, 390} {
			b.size(width, 844, "light")
			first := ""
			for _, path := range []string{"/", "/list/home", "/upcoming?by=week", "/upcoming?by=month", "/search?q=tap"} {
				b.followLink(path)
				b.waitRows(title)
				if width > 700 && strings.Contains(path, "by=") {
					continue // Week and Month fill a wide window
				}
				got := b.eval(fmt.Sprintf(rowLookJS, rowJS(title)))
				if first == "" {
					first = got
				}
				if got != first || !strings.HasPrefix(got, "title at") {
					t.Errorf("%s, %d wide: %s; Today has: %s", path, width, got, first)
				}
			}
			call(t, node, "PATCH", "/v1/lists/home/entries/1", object{"date": day(1)})
			b.followLink("/upcoming")
			b.waitRows(title)
			if got := b.eval(fmt.Sprintf(rowLookJS, rowJS(title))); got != first {
				t.Errorf("Upcoming, %d wide: %s; Today has: %s", width, got, first)
			}
			call(t, node, "PATCH", "/v1/lists/home/entries/1", object{"date": day(0)})
		}
	})
	b.step(t, "a long screen has one height, and its titles get the whole line", func(t *testing.T) {
		addMany(t, node, "long", 3, facts)
		addMany(t, node, "long", 500, nil)
		b.followLink("/list/long")
		b.wait(`document.querySelector(".long .tag")`)
		for _, width := range []int64{390, 1280} {
			b.size(width, 800, "light")
			b.wait(`new Set([...document.querySelectorAll("li.row")].map((row) => row.offsetHeight)).size === 1`)
			if got := b.eval(fmt.Sprintf(rowLookJS, query("li.row"))); !strings.HasPrefix(got, "title at") {
				t.Errorf("%d wide: %s", width, got)
			}
		}
	})
	b.step(t, "the sign-in page has no red line", func(t *testing.T) {
		withAccounts(t, nodes)
		if n := open(t, node, "/signin").redPixels(); n > 100 {
			t.Errorf("%d red pixels", n)
		}
	})
}

// The next six days have the name of their weekday, and past days except yesterday have a date.
func TestRowsNameTheirDays(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	offsets := []int{-7, -6, -2, -1, 0, 1, 2, 6, 7}
	for _, offset := range offsets {
		addItems(t, node, "home", []object{{"title": fmt.Sprint(offset), "date": day(offset)}})
	}
	b := open(t, node, "/docs")
	for language, words := range map[string]string{
		"en-GB": "Sunday Monday Tuesday Wednesday Thursday Friday Saturday Yesterday Today Tomorrow",
		"de":    "Sonntag Montag Dienstag Mittwoch Donnerstag Freitag Samstag Gestern Heute Morgen",
		"fr":    "Dimanche Lundi Mardi Mercredi Jeudi Vendredi Samedi Hier Aujourd’hui Demain",
		"es":    "Domingo Lunes Martes Miércoles Jueves Viernes Sábado Ayer Hoy Mañana",
	} {
		names := strings.Fields(words)
		b.setLanguage(language)
		b.visit("/list/home")
		b.wait(fmt.Sprint(`document.querySelectorAll("li.row time").length === `, len(offsets)))
		for _, offset := range offsets {
			date, _ := time.Parse(time.DateOnly, day(offset))
			when := rowJS(fmt.Sprint(offset)) + `.querySelector("time")`
			got := b.eval(when + `.innerText`)
			isRight := strings.HasPrefix(got, fmt.Sprint(date.Day())) && len(got) > 4 // and then the month
			if offset >= -1 && offset <= 1 {
				isRight = got == names[8+offset]
			} else if offset > 1 && offset < 7 {
				isRight = got == names[date.Weekday()]
			}
			if !isRight {
				t.Errorf("%s: the day %d from today is %q", language, offset, got)
			}
			isRed := b.eval(`(([r, g]) => r > 2 * g)(getComputedStyle(` + when + `).color.match(/\d+/g))`)
			if isRed != fmt.Sprint(offset < 0) {
				t.Errorf("%s: %q is red: %s", language, got, isRed)
			}
		}
	}
}

// A mouse drags a row by any part of it. A click that slips a little still opens the to-do.
func TestMouseDragsTheWholeRow(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addItems(t, node, "home", []object{{"title": "One"}, {"title": "Two", "date": day(3)}, {"title": "Three"}})
	b := open(t, node, "/list/home")
	b.waitRows("One", "Two", "Three")
	b.wait(`todod.modules`)
	drag := func(id int, x, dy float64) {
		t.Helper()
		_, y := b.centre(cardOf("home", id))
		b.mouseAt(input.DispatchMouseEventTypeMouseMoved, x, y-6)
		b.mouseAt(input.DispatchMouseEventTypeMousePressed, x, y-6)
		b.mouseAt(input.DispatchMouseEventTypeMouseMoved, x+4, y-6+dy/2)
		b.mouseAt(input.DispatchMouseEventTypeMouseMoved, x+8, y-6+dy)
		b.mouseAt(input.DispatchMouseEventTypeMouseReleased, x+8, y-6+dy)
	}
	const onTitle, onEmptyPart = 290, 900
	drag(1, onTitle, 120)
	waitStored(t, node, "home", "title", "Two|Three|One")
	b.waitRows("Two", "Three", "One")
	drag(3, onEmptyPart, -60)
	waitStored(t, node, "home", "title", "Three|Two|One")
	b.waitRows("Three", "Two", "One")
	if got := b.eval(`location.pathname + getSelection()`); got != "/list/home" {
		t.Errorf("after two drags the address and the selected text are %q", got)
	}
	drag(2, onTitle, 8)
	b.waitValue("aside .title", "Two")
	waitStored(t, node, "home", "title", "Three|Two|One")
}

// While the user selects, a box selects its row. No tap, key or swipe completes or reopens a to-do.
func TestBoxSelectsWhileSelecting(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addItems(t, node, "home", []object{
		{"title": "Gas bill", "date": day(-3), "repeat": "FREQ=MONTHLY", "priority": 1},
		{"title": "Hoover", "date": day(-2)},
		{"title": "Grandma", "date": day(-1)},
		{"title": "Bins", "date": day(0)},
	}, 4)
	revs := stored(t, node, "home", "rev")
	b := open(t, node, "/docs").asPhone()
	b.visitByFinger("/")
	selected := func(titles string, n int) {
		t.Helper()
		b.wait(fmt.Sprintf(`[...document.querySelectorAll("section input:checked")].map((e) => e.ariaLabel).join() === %q`, titles))
		b.waitText(".selection", fmt.Sprint(n, " selected"))
	}
	shape := `getComputedStyle(` + query(boxOf("Hoover")+" + b") + `).borderRadius`
	usual := b.eval(shape)

	b.pressAndDrag(cardOf("home", 1), `document.querySelector(".selecting")`, 0)
	selected("Gas bill", 1)
	if got := b.eval(shape); got == usual {
		t.Errorf("the box keeps its corners of %s", got)
	}
	b.touchMiddle(boxOf("Gas bill"))
	selected("", 0)
	b.touchMiddle(boxOf("Hoover"))
	b.touchMiddle(boxOf("Grandma"))
	selected("Hoover,Grandma", 2)
	b.saveScreenshot("phone")
	b.keys(" ")
	selected("Hoover", 1)
	b.eval(`document.documentElement.style.overscrollBehaviorX = "none"`) // or else the browser goes back
	b.swipeFrom(cardOf("home", 2), 100, 200)
	b.touchMiddle("main .more:not([hidden]) summary")
	b.touchMiddle(boxOf("Bins"))
	selected("Hoover", 1)

	b.size(1280, 800, "light")
	b.click(boxOf("Hoover"))
	b.click(boxOf("Gas bill"))
	b.click(boxOf("Grandma"), chromedp.ButtonModifiers(chromedp.ModifierShift))
	selected("Gas bill,Hoover,Grandma", 3)
	b.saveScreenshot("desktop")
	b.keys(kb.Escape)
	b.wait(shape + ` !== "50%" && !document.querySelector("section input:checked")`)
	b.waitQueue(0)
	if got := stored(t, node, "home", "rev"); got != revs {
		t.Errorf("selecting changed the revisions from %s to %s", revs, got)
	}
	b.click(boxOf("Hoover"))
	waitStored(t, node, "home", "done", "false|true|false|true")
}

// placesJS lists where the rows in view and the controls around them are.
const placesJS = `[...document.querySelectorAll("li.row, header, main .add input, .bar a")].filter((e) => e.checkVisibility())
	.map((e) => Math.round(e.getBoundingClientRect().top)).join()`

// The strip "No connection" comes and goes without moving a row or covering a control. So does a question about a conflict.
func TestStripMovesNoRow(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	for _, c := range []struct {
		name          string
		width, scroll int64
	}{{"phone", 390, 0}, {"end", 390, 9999}, {"desktop", 1280, 9999}} {
		t.Run(c.name, func(t *testing.T) {
			addMany(t, node, c.name, 20, nil)
			b := open(t, node, "/list/"+c.name)
			b.size(c.width, 844, "light")
			b.wait(`document.querySelectorAll("li.row").length === 20 && !document.querySelector(".updating:not([hidden])")`)
			b.eval(fmt.Sprint(`document.querySelector(".rows").scrollTop = `, c.scroll))
			x, y := b.centre(boxOf("To-do 00010"))
			places := b.eval(placesJS)
			still := func(when string) {
				t.Helper()
				if got := b.eval(placesJS); got != places {
					t.Errorf("%s:\ngot  %s\nwant %s", when, got, places)
				}
			}
			b.setOffline(true)
			b.waitText(".toast.off.on", "No connection")
			still("with the strip")
			b.wait(`document.querySelector(".toast.off").getBoundingClientRect().top >= document.querySelector(".rows").getBoundingClientRect().bottom`)
			b.saveScreenshot("offline")
			b.setOffline(false)
			b.wait(`!document.querySelector(".toast.off.on")`)
			still("after the strip")

			b.setOffline(true)
			b.waitText(".toast.off.on", "No connection")
			b.do(chromedp.MouseClickXY(x, y))
			b.wait(query(boxOf("To-do 00010") + ":checked"))
			b.eval(`document.querySelector(".rows").scrollTop = 0`)
			b.keys(kb.ArrowUp + kb.Delete)
			b.waitText(".toast.off.on", "2 changes wait here")
			b.wait(`document.querySelector(".toasts").getBoundingClientRect().bottom < document.querySelector(".toast.off").getBoundingClientRect().top`)
			call(t, node, "PATCH", "/v1/lists/"+c.name+"/entries/10", object{"notes": "Keep it"})
			b.eval(`document.querySelector(".rows").scrollTop = 0`)
			const top = `document.querySelector("li.row").getBoundingClientRect().top`
			before := b.eval(top)
			b.setOffline(false)
			b.wait(`document.querySelector("main .conflict")`)
			if got := b.eval(top); got != before {
				t.Errorf("the question moved the first row from %s to %s", before, got)
			}
		})
	}
}
