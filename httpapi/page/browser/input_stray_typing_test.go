package browser_test

import (
	"fmt"
	"strconv"
	"testing"
	"time"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// undoByKeys presses Ctrl+Z.
func (b *tab) undoByKeys() {
	b.t.Helper()
	b.keysWith(chromedp.ModifierCtrl, "z")
}

// straySentence has every letter. Its only a and f come last, because they lead to a field that takes the rest.
const straySentence = "Buy 2 more boxes, just quick HJKL ] @ # thin wild pug vz fa"

// typeFast types a text without waiting for the page between the keys.
func (b *tab) typeFast(text string) {
	b.t.Helper()
	b.settle()
	for _, r := range text {
		events := kb.Encode(r)
		down := *events[0]
		down.Text = string(r)
		devTools(b, input.DispatchKeyEvent, down)
		if r == ' ' { // its release presses a button
			devTools(b, input.DispatchKeyEvent, *events[len(events)-1])
		}
	}
}

// nextControlJS finds a control outside the rows, the details and the selection bar, whose kind is not in window.tried yet.
// It sets window.control, and gives that kind or "". The place, the tag and the class make a kind.
const nextControlJS = `[...document.querySelectorAll("a, button, input, summary, h1, h2, .columns section, .month-grid .day")]
	.filter((e) => e.checkVisibility() && !e.disabled && !e.target)
	.filter((e) => !e.closest("li.row, .day-titles, aside, .selection, .toasts"))
	.map((e) => {
		const place = e.closest(".side, header, .add, .turn, .columns, .month-grid, .sections, .rows");
		return [[place?.tagName, place?.classList[0], e.tagName, e.classList[0]].join(), e];
	})
	.filter(([kind]) => !tried.has(kind)).slice(0, 1)
	.map(([kind, e]) => (tried.add(kind), window.control = e, kind)).join()`

// A sentence that is typed after a click outside the rows changes no to-do, although one was just changed and is open.
func TestStrayTypingChangesNothing(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	call(t, node, "POST", "/v1/lists", object{"name": "home", "sections": []string{"Now", "Later"}})
	addItems(t, node, "home", []object{
		{"title": "Dentist", "date": day(0), "section": "Now"},
		{"title": "Parcel", "date": day(-1), "section": "Now"},
		{"title": "Tap", "date": day(1), "section": "Later"},
		{"title": "Milk"},
	}, 4)
	b := open(t, node, "/")
	b.keyOn("Dentist", "3") // a change that u could undo
	waitStored(t, node, "home", "priority", "3|<nil>|<nil>|<nil>")
	revs := stored(t, node, "home", "rev")

	b.eval(`window.tried = new Set()`)
	for _, path := range []string{"/", "/upcoming", "/upcoming?by=week", "/upcoming?by=month", "/list/home",
		"/list/home?by=board", "/list/home?by=day", "/search?q=Tap", "/filter?f=p3", "/lists", "/trash", "/settings"} {
		b.eval(`tried.delete("HEADER,,H1,")`) // each screen gets at least one sentence
		for {
			b.followLink(path)
			if b.eval(`Boolean(document.querySelector("li.row input"))`) == "true" {
				b.eval(`document.querySelector("li.row a").click()`)
				b.wait(query("aside .title"))
			}
			kind := b.eval(nextControlJS)
			if kind == "" {
				break
			}

			b.do(chromedp.MouseClickXY(b.centreOf("control", "nearest")))
			b.typeFast(straySentence)
			b.waitQueue(0)
			if got := stored(t, node, "home", "rev"); got != revs {
				t.Fatalf("%s: typing after a click on %s changed the revisions from %s to %s", path, kind, revs, got)
			}
			b.eval(`document.querySelector("dialog")?.close()`)
			b.followLink("/account") // so that the screen starts anew
			b.eval(draftKeysJS + `.forEach((key) => localStorage.removeItem(key))`)
		}
	}
	if n, _ := strconv.Atoi(b.eval(`tried.size`)); n < 20 {
		t.Errorf("tried %d kinds of controls, want at least 20: %s", n, b.eval(`[...tried].join(" ")`))
	}
}

func TestTypingAfterATickOrADragChangesNothing(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	for _, title := range []string{"Dentist", "Parcel", "Bins", "Milk", "Tea"} {
		add(t, node, "home", title+" today")
	}
	b := open(t, node, "/")
	titleOf := func(id int) string { return cardOf("home", id) + " a" }

	for _, c := range []struct {
		name, path string
		act        func()
	}{
		{"a tick whose row has left", "/", func() {
			b.click(boxOf("Dentist"))
			b.waitQueue(0)
			b.advance(5 * time.Second)
			b.wait(rowsJS + `.startsWith("Parcel")`)
		}},
		{"a drag in a list", "/list/home", func() {
			b.carry(titleOf(2), titleOf(5))()
			b.wait(rowsJS + `.startsWith("Bins")`)
		}},
		{"a drag to another day", "/upcoming?by=week", func() {
			b.carry(titleOf(3), column(2))()
			b.waitText(column(2), "Bins")
		}},
		{"a tick in the details", "/list/home/5", func() {
			b.click("aside .head .tick")
			b.wait(query("aside .head :checked"))
		}},
		{"a tick of a subtask in the details", "/list/home/2", func() {
			call(t, node, "POST", "/v1/lists/home/entries", object{"title": "Stamp", "parent": 2})
			b.click("aside .sub .tick")
			b.wait(query("aside .sub :checked"))
		}},
		{"a tick whose row is still there", "/", func() {
			b.stopClock()
			b.click(boxOf("Milk"))
			b.wait(query(boxOf("Milk") + ":checked"))
		}},
	} {
		b.followLink(c.path)
		c.act()
		b.waitQueue(0)
		revs := stored(t, node, "home", "rev")

		b.typeFast(straySentence)
		b.waitQueue(0)
		if got := stored(t, node, "home", "rev"); got != revs {
			t.Fatalf("typing after %s changed the revisions from %s to %s", c.name, revs, got)
		}
	}
}

func TestTypingAfterClosingTheDetailsChangesNothing(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addItems(t, node, "home", []object{{"title": "Dentist", "date": day(0)}, {"title": "Parcel", "date": day(0)}}, 2)
	revs := stored(t, node, "home", "rev")
	b := open(t, node, "/")

	b.click("li.row a")
	b.click(`aside button[aria-label="Close"]`)
	b.wait("!" + query("aside .title"))
	b.typeFast("Fix tap")
	b.waitQueue(0)

	if got := stored(t, node, "home", "rev"); got != revs {
		t.Errorf("typing after a click on Close changed the revisions from %s to %s", revs, got)
	}
}

// A mouse click on a day leads to the add field. A key or a finger only chooses the day.
func TestClickOnADayLeadsToTheAddField(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	b := open(t, node, "/upcoming?by=week")
	for i, place := range []string{column(2) + " h2", column(3)} {
		b.click(place)
		b.keys(fmt.Sprint("Fix tap ", i) + kb.Enter)
	}
	b.turnToNextMonth()
	fifth := nextMonth()(5)
	b.click(cellOf(fifth))
	b.keys("Buy flowers" + kb.Enter)
	waitStored(t, node, "home", "title", "Fix tap 0|Fix tap 1|Buy flowers")
	waitStored(t, node, "home", "date", day(2)+"|"+day(3)+"|"+fifth)

	b.followLink("/upcoming?by=week")
	b.click(column(1) + " h2")
	b.eval(query(column(4)+" h2 button") + ".focus()")
	b.keys(kb.Enter)
	b.waitFocusOn(column(4) + ` [aria-pressed="true"]`)

	b.holdInHand()
	b.touchMiddle(column(1) + " h2")
	b.waitFocusOn(column(1) + ` [aria-pressed="true"]`)
}
