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

func TestNoLetterDeletes(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addItems(t, node, "home", []object{{"title": "Milk"}, {"title": "Tea"}, {"title": "Jam"}, {"title": "Rice"}})
	b := open(t, node, "/list/home")

	// Nothing is deleted by x, by Backspace alone, in a text field, or outside the rows.
	b.keyOn("Milk", kb.Backspace+"x")
	b.waitToast("To delete a to-do, press Delete, or Ctrl or Cmd and Backspace.")
	b.keys(kb.Enter + "n" + kb.Delete)
	b.keysWith(chromedp.ModifierCtrl, kb.Backspace)
	b.click("h1")
	b.keys(kb.Delete)
	b.waitQueue(0)
	waitStored(t, node, "home", "title", "Milk|Tea|Jam|Rice")

	b.keyOn("Milk", kb.Delete)
	b.keysWith(chromedp.ModifierCtrl, kb.Backspace)
	b.keysWith(chromedp.ModifierMeta, kb.Backspace)
	waitStored(t, node, "home", "title", "Rice")
	b.waitCurrent("Rice")
}

// waitCurrent waits until the details show a to-do, and only its row is marked.
func (b *tab) waitCurrent(title string) {
	b.t.Helper()
	b.waitValue("aside .title", title)
	b.waitAll("li.row:is(.on, .open) .content > a", title)
}

func TestDetailsShowTheCurrentToDo(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addItems(t, node, "home", []object{
		{"title": "Dentist", "date": day(0)},
		{"title": "Parcel", "date": day(0)},
		{"title": "Soup", "date": day(0), "notes": strings.Repeat("Stir.\n", 200)},
		{"title": "Bins", "date": day(0)},
	})
	b := open(t, node, "/list/home")

	b.step(t, "they follow the arrows, and leave the focus in the rows", func(t *testing.T) {
		b.keyOn("Dentist", kb.Enter)
		b.waitFocusOn("aside.details")
		for _, step := range [][2]string{{kb.ArrowDown, "Parcel"}, {kb.End, "Bins"}, {"k", "Soup"}} {
			b.keys(step[0])
			b.waitCurrent(step[1])
			b.waitFocusOn(boxOf(step[1]))
		}
	})
	b.step(t, "a key acts on the row that Tab has reached", func(t *testing.T) {
		b.keys(kb.Tab + "#out" + kb.Enter)
		waitStored(t, node, "home", "tags", "<nil>|<nil>|<nil>|[out]")
		b.eval(`history.back()`)
		b.wait("!" + query("aside.details"))
	})
	b.step(t, "they keep their to-do when its row leaves the screen", func(t *testing.T) {
		b.followLink("/")
		b.keyOn("Soup", kb.Enter+kb.ArrowDown+"t")
		b.enterWords("tomorrow")
		b.waitRows("Dentist", "Parcel", "Soup")
		b.keys("3")
		waitStored(t, node, "home", "priority", "<nil>|<nil>|<nil>|3")
		b.keys(kb.ArrowUp)
		b.waitCurrent("Soup")
	})
	b.step(t, "End and Home scroll after a click, and k still moves on", func(t *testing.T) {
		b.click("aside .top")
		b.eval(query("aside.details") + `.addEventListener("scrollend", () => (window.hasScrolled = true))`)
		b.keys(kb.End)
		b.wait("window.hasScrolled") // Home must not arrive during the animation
		b.wait(`((e) => e.scrollTop + e.clientHeight >= e.scrollHeight - 1)(` + query("aside.details") + `)`)
		b.keys(kb.Home)
		b.wait(query("aside.details") + ".scrollTop === 0")
		b.waitCurrent("Soup")
		b.keys("k")
		b.waitCurrent("Parcel")
	})
	b.step(t, "an arrow moves on from clicked details that cannot scroll", func(t *testing.T) {
		b.click("aside .top")
		b.keys(kb.ArrowDown)
		b.waitCurrent("Soup")
	})
	b.step(t, "Space scrolls after a click", func(t *testing.T) {
		b.click("aside .top")
		b.waitFocusOn("aside.details")
		b.keys("Will do")
		b.wait(query("aside.details") + ".scrollTop > 0")
		b.waitQueue(0)
		waitStored(t, node, "home", "done", "false|false|false|false")
	})
	b.step(t, "Space ticks and moves on after Enter", func(t *testing.T) {
		b.keyOn("Dentist", kb.Enter+"  ")
		waitStored(t, node, "home", "done", "true|true|false|false")
		b.waitCurrent("Soup")
	})
}

// One arrow leads from a postponed to-do to the next row at its old place, also if the details can scroll.
func TestTriageWithOpenDetails(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	for _, title := range []string{"Dentist", "Parcel", "Soup", "Bins", "Rent", "Milk"} {
		addItems(t, node, "home", []object{{"title": title, "date": day(0), "notes": strings.Repeat("Stir.\n", 60)}})
	}
	b := open(t, node, "/upcoming?by=week")
	b.click(cardOf("home", 2) + " a")
	b.waitCurrent("Parcel")

	// Parcel is postponed twice, and stays on the screen.
	for _, days := range []int{1, 2} {
		b.keys("t")
		b.enterWords(day(days))
		b.waitText(column(days), "Parcel")
		b.waitCurrent("Parcel")
	}
	b.saveScreenshot("postponed")
	b.keys(kb.ArrowDown)
	b.waitCurrent("Soup")

	// Its own list changes nothing.
	b.keys("m")
	b.retype("dialog input", "home")
	b.wait("!" + query("dialog[open]"))
	b.waitCurrent("Soup")

	// A move to another list needs no arrow.
	b.keys("m")
	b.retype("dialog input", "kitchen")
	waitStored(t, node, "kitchen", "title", "Soup")
	b.waitCurrent("Bins")
	b.saveScreenshot("moved")

	// A delete needs no arrow, by its key or in the palette.
	b.keys(kb.Delete)
	b.waitCurrent("Rent")
	b.keysWith(chromedp.ModifierCtrl, "k")
	b.retype("dialog input", "Delete")
	b.waitCurrent("Milk")
}

func TestDeleteInTheDetails(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addItems(t, node, "home", []object{
		{"title": "Dentist", "date": day(0)},
		{"title": "Parcel", "date": day(0)},
		{"title": "Tape", "parent": 2},
		{"title": "Label", "parent": 2},
		{"title": "Bins", "date": day(0)},
	})
	call(t, node, "POST", "/v1/lists/home/entries/2/comments", object{"text": "Bring ID"})
	b := open(t, node, "/")

	// Delete on a subtask or a comment only gives a hint.
	b.keyOn("Parcel", kb.Enter)
	b.waitFocusOn("aside.details")
	b.wait(query("aside .sub input"))
	b.eval(query("aside .sub input") + ".focus()")
	b.keys(kb.Delete)
	b.waitText(".toasts", "use their menu")
	b.click(".comments li > p")
	b.keys(kb.Delete)
	b.saveScreenshot("hint")
	b.waitQueue(0)
	waitStored(t, node, "home", "title", "Dentist|Parcel|Tape|Label|Bins")

	// Tape has no row on Today, so a second Delete finds no neighbour.
	b.eval(query("aside .sub a") + ".focus()")
	b.keys(kb.Enter)
	b.waitValue("aside .title", "Tape")
	b.keys(kb.Delete + kb.Delete)
	b.waitQueue(0)
	waitStored(t, node, "home", "title", "Dentist|Parcel|Label|Bins")

	// In the list, the details pass the row of the subtask that goes with its parent.
	b.followLink("/list/home")
	b.keyOn("Parcel", kb.Enter)
	b.waitFocusOn("aside.details")
	b.keys(kb.Delete)
	waitStored(t, node, "home", "title", "Dentist|Bins")
	b.waitCurrent("Bins")
}

// holdKey presses a key, lets it repeat three times, and releases it.
func (b *tab) holdKey(key string) {
	b.t.Helper()
	events := kb.Encode([]rune(key)[0])
	down := *events[0]
	for range 4 {
		b.settle()
		devTools(b, input.DispatchKeyEvent, down)
		down.AutoRepeat = new(true)
	}
	devTools(b, input.DispatchKeyEvent, *events[len(events)-1])
}

func TestHeldKeyChangesOneToDo(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addItems(t, node, "home", []object{{"title": "Milk"}, {"title": "Tea"}, {"title": "Jam"}, {"title": "Rice"}})
	b := open(t, node, "/list/home")

	// Space is held in the details.
	b.keyOn("Milk", kb.Enter)
	b.waitFocusOn("aside.details")
	b.holdKey(" ")
	b.waitCurrent("Tea")

	// Space and Delete are held in a row.
	b.holdKey(" ")
	b.waitCurrent("Jam")
	b.holdKey(kb.Delete)
	b.waitQueue(0)
	waitStored(t, node, "home", "title", "Milk|Tea|Rice")
	waitStored(t, node, "home", "done", "true|true|false")
}

// Ann goes from Dentist to Bins with the arrows. She has read nothing on the way, and the node is asked for nothing there.
func TestArrowsPassToDosUnread(t *testing.T) {
	t.Parallel()
	node, ann, _ := sharedHome(t)
	for i, title := range []string{"Dentist", "Parcel", "Soup", "Bins"} {
		call(t, node, "POST", "/v1/lists/home/entries", object{"title": title})
		call(t, node, "POST", fmt.Sprintf("/v1/lists/home/entries/%d/comments", i+1), object{"text": "About " + title})
	}
	ann.visit("/list/eve%2Fhome")
	ann.waitNewsMarks(4)
	ann.stopClock()

	ann.keyOn("Dentist", kb.Enter)
	ann.waitAll(".comments [data-new] > p", "About Dentist")
	ann.waitNewsMarks(3)

	const parentsAskedForJS = `performance.getEntriesByType("resource")
		.flatMap((request) => new URL(request.name).searchParams.getAll("parent"))`
	ann.wait(parentsAskedForJS + `.includes("1")`) // a request is listed only when its reply was read
	ann.eval(`performance.clearResourceTimings()`)
	for _, title := range []string{"Parcel", "Soup", "Bins"} {
		ann.advance(200 * time.Millisecond)
		ann.keys(kb.ArrowDown)
		ann.waitCurrent(title)
	}
	ann.advance(500 * time.Millisecond)
	ann.waitAll(".comments [data-new] > p", "About Bins")
	ann.waitAll("li.row:has(.said.new) .content > a", "Parcel", "Soup")

	waitFor(t, "4", func() string { return ann.eval(parentsAskedForJS) })
}
