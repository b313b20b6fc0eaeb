package browser_test

import (
	"testing"

	"github.com/chromedp/chromedp/kb"
)

// The keyboard keeps its place in the rows when a to-do leaves its group or the screen, so the letter keys go on working.
func TestKeyboardKeepsItsPlace(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addItems(t, node, "home", []object{
		{"title": "Rent", "date": day(-1)},
		{"title": "Milk", "date": day(0)},
		{"title": "Tea", "date": day(0)},
		{"title": "Jam", "date": day(0)},
	})
	b := open(t, node, "/")
	undo := func() {
		t.Helper()
		b.waitQueue(0)
		b.undoByKeys()
		b.waitQueue(0)
		b.waitRows("Rent", "Milk", "Tea", "Jam")
	}

	// The only overdue to-do moves to another group, and then off the screen.
	for _, step := range [][2]string{{"today", "Rent"}, {"tomorrow", "Milk"}} {
		b.keyOn("Rent", "t")
		b.enterWords(step[0])
		b.waitFocusOn(boxOf(step[1]))
		undo()
	}

	// The open to-do leaves the screen while its details have the focus.
	for _, step := range [][2]string{{kb.ArrowDown, "Jam"}, {kb.ArrowUp, "Milk"}, {kb.Escape, "Jam"}} {
		b.keyOn("Tea", kb.Enter)
		b.waitFocusOn("aside.details")
		b.keys("t")
		b.enterWords("tomorrow")
		b.waitRows("Rent", "Milk", "Jam")
		b.keys(step[0])
		b.waitFocusOn(boxOf(step[1]))
		undo()
	}
}

// While rows are selected, Space selects in the details as it does in a row.
func TestSpaceInTheDetailsSelects(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addItems(t, node, "home", []object{{"title": "Milk"}, {"title": "Tea"}})
	b := open(t, node, "/list/home")

	b.keyOn("Milk", kb.Enter)
	b.waitFocusOn("aside.details")
	b.keys("v ")
	b.waitQueue(0)

	if got := stored(t, node, "home", "done"); got != "false|false" {
		t.Errorf("after Space with a selection, done is %s, want false|false", got)
	}
	b.expect("selected rows", `document.querySelectorAll(".selecting li.row.on").length`, "0")
}

// A key that works only in a row says so elsewhere. Its hint takes no Undo away.
func TestKeyOutsideTheRowsGivesAHint(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk")
	b := open(t, node, "/list/home")

	b.keys("j")
	b.waitText(".toasts .toast.on", "The arrow keys lead to the rows.")

	b.keys(kb.ArrowDown + kb.Delete)
	b.waitRows()
	b.waitQueue(0)
	b.stopClock()
	b.keys("u")
	b.waitToast("Outside a row, undo with Ctrl+Z.")
	b.click(".toasts button")
	waitStored(t, node, "home", "title", "Milk")
}
