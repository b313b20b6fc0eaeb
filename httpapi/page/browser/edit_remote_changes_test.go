package browser_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// Remote changes appear in every open page without moving the focus.
func TestRemoteChangesKeepFocus(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk")
	pages := []*tab{open(t, node, "/list/home"), open(t, node, "/list/home")}
	for _, b := range pages {
		b.waitRows("Milk")
		b.waitSaved(1) // a to-do that the first reads bring is not marked as added
		b.keys(kb.ArrowDown)
		b.wait(`document.activeElement.ariaLabel === "Milk"`)
	}
	add(t, node, "home", "Bread")
	for _, b := range pages {
		b.waitRows("Milk", "Bread")
		b.wait(`document.querySelectorAll(".content")[1].dataset.note === "just added elsewhere"`)
	}
	call(t, node, "PATCH", "/v1/lists/home/entries/1", map[string]any{"title": "Oat milk"})
	for _, b := range pages {
		b.waitRows("Oat milk", "Bread")
		b.wait(`document.activeElement.ariaLabel === "Oat milk"`)
	}
	call(t, node, "DELETE", "/v1/lists/home/entries/2", nil)
	for _, b := range pages {
		b.waitRows("Oat milk")
		b.wait(`document.activeElement.ariaLabel === "Oat milk"`)
	}
}

// A remote change does not overwrite a title that is being edited. If both changed it, the page asks.
func TestRemoteChangeKeepsTypedText(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk")
	b := open(t, node, "/list/home/1")
	b.click("aside .title")
	b.keys(kb.End)
	b.write(" and bread")
	call(t, node, "PATCH", "/v1/lists/home/entries/1", map[string]any{"title": "Oat milk"})
	b.waitRows("Oat milk")
	if got := b.eval(`document.querySelector("aside .title").value`); got != "Milk and bread" {
		t.Fatalf("title field: got %q, want %q", got, "Milk and bread")
	}
	b.keys(kb.Enter)
	b.waitText("aside .conflict", "Changed in two places")
	if got := stored(t, node, "home", "title"); got != "Oat milk" {
		t.Errorf("title before the conflict is resolved: got %q, want %q", got, "Oat milk")
	}
	b.saveScreenshot("clash")
	b.click("aside .conflict button:last-of-type")
	waitFor(t, "Milk and bread", func() string { return stored(t, node, "home", "title") })
	b.wait(`!document.querySelector(".conflict")`)
}

// Dragging and keys change the order on the node, and undo restores it.
func TestReorder(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	for _, title := range []string{"One", "Two", "Three"} {
		add(t, node, "home", title)
	}
	b := open(t, node, "/list/home")
	b.waitRows("One", "Two", "Three")
	order := func() string { return stored(t, node, "home", "title") }
	b.wait(`todod.modules`)
	x, y := b.centre("li.row:nth-child(3) .content")
	_, top := b.centre("li.row:nth-child(1)")
	for i, at := range []float64{y, y, y - 30, top - 12, top - 12} {
		kind := input.DispatchMouseEventTypeMouseMoved
		if i == 1 {
			kind = input.DispatchMouseEventTypeMousePressed
		}
		devTools(b, input.DispatchMouseEvent, input.DispatchMouseEventParams{Type: kind, X: x, Y: at, Button: input.MouseButtonLeft, ClickCount: 1})
	}
	b.wait(`document.querySelector(".section-drop")`)
	b.eval(`new Promise(done => requestAnimationFrame(() => requestAnimationFrame(done)))`)
	devTools(b, input.DispatchMouseEvent, input.DispatchMouseEventParams{Type: input.DispatchMouseEventTypeMouseReleased, X: x, Y: top - 12, Button: input.MouseButtonLeft, ClickCount: 1})
	waitFor(t, "Three|One|Two", order)
	b.waitRows("Three", "One", "Two")
	b.undoByKeys()
	waitFor(t, "One|Two|Three", order)
	b.waitRows("One", "Two", "Three")
	b.keys(kb.ArrowDown + "KK") // the arrow goes on from the dragged row, which is the last
	waitFor(t, "Three|One|Two", order)
	b.waitRows("Three", "One", "Two")

	// The page follows when somebody else changes the order, and when they undo that.
	placed := call(t, node, "POST", "/v1/lists/home/entries/2/place", map[string]any{"first": true})
	b.waitRows("Two", "Three", "One")
	call(t, node, "POST", "/v1/undo", map[string]any{"rev": placed["rev"]})
	b.waitRows("Three", "One", "Two")
}

// ] makes a subtask of the to-do above, five levels deep at most, and [ takes it out again.
func TestSubtasks(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	for _, title := range []string{"A", "B", "C", "D", "E", "F"} {
		add(t, node, "home", title)
	}
	b := open(t, node, "/list/home")
	b.waitRows("A", "B", "C", "D", "E", "F")
	parents := func() string { return stored(t, node, "home", "parent") }
	b.keys(kb.ArrowDown + "j")
	for i, want := range []string{"<nil>|1|<nil>|<nil>|<nil>|<nil>", "<nil>|1|2|<nil>|<nil>|<nil>", "<nil>|1|2|3|<nil>|<nil>", "<nil>|1|2|3|4|<nil>"} {
		for range i + 1 { // each is one level deeper than the one before
			b.keys("]")
		}
		waitFor(t, want, parents)
		b.keys("j")
	}
	b.keys("]]]]]")
	b.waitText(".toast.on", "Subtasks can be nested five levels deep")
	b.keys("k[")
	b.wait(`document.querySelector("li.row:nth-child(6)").matches(".in3") && document.querySelector("li.row:nth-child(5)").matches(".in4")`)
}

// Several to-dos change in one step, and one undo takes it back.
func TestBulkEditAndUndo(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	for _, title := range []string{"A", "B", "C", "D"} {
		add(t, node, "home", title)
	}
	b := open(t, node, "/list/home")
	b.waitRows("A", "B", "C", "D")
	b.keys(kb.ArrowDown + "v")
	b.keysWith(chromedp.ModifierShift, kb.ArrowDown+kb.ArrowDown)
	b.wait(`document.querySelectorAll("li.row.on").length === 3`)
	b.keys("t")
	b.wait(`document.querySelector("dialog input")`)
	b.write(far("2040-01-07"))
	b.keys(kb.Enter)
	waitFor(t, far("2040-01-07|2040-01-07|2040-01-07|<nil>"), func() string { return stored(t, node, "home", "date") })
	if revs := strings.Split(stored(t, node, "home", "rev"), "|"); revs[0] != revs[1] || revs[1] != revs[2] {
		t.Errorf("changed in the revisions %v, want one", revs)
	}
	b.wait(`!document.querySelector("dialog")`)
	b.keys("u")
	waitFor(t, "<nil>|<nil>|<nil>|<nil>", func() string { return stored(t, node, "home", "date") })
}

// Everything that is overdue moves to today in one step, in all lists.
func TestMoveAllToToday(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	for i, list := range []string{"home", "work", "trip"} {
		call(t, node, "POST", "/v1/lists/"+list+"/entries", map[string]any{"title": list, "date": day(-1 - i)})
	}
	b := open(t, node, "/")
	b.waitRows("trip", "work", "home")
	b.moveAllTo("Today")
	b.waitText(".toast.on", "3 to-dos: now due today")
	revs := map[string]bool{}
	for _, list := range []string{"home", "work", "trip"} {
		waitStored(t, node, list, "date", day(0)) // the toast also comes when a change has waited for a second
		revs[stored(t, node, list, "rev")] = true
	}
	if len(revs) != 1 {
		t.Errorf("changed in %d revisions, want one", len(revs))
	}
}

// Everything works without a pointer, and people who dictate can switch single keys off.
func TestKeyboardOnly(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "work", "Report")
	b := open(t, node, "/list/home")
	b.goToAddField()
	b.write("Milk")
	b.keys(kb.Enter + kb.Escape)
	b.waitRows("Milk")
	visible := func() {
		t.Helper()
		b.wait(`document.activeElement.matches(":focus-visible")`)
	}
	b.keys(kb.ArrowDown)
	visible()
	b.keys("2")
	waitFor(t, "2", func() string { return stored(t, node, "home", "priority") })
	b.keys("e")
	b.wait(`document.querySelector("dialog input")?.value === "Milk"`)
	b.write("Oat milk")
	b.keys(kb.Enter)
	waitFor(t, "Oat milk", func() string { return stored(t, node, "home", "title") })
	b.wait(`!document.querySelector("dialog")`)
	visible()
	b.keys(" ")
	waitFor(t, "true", func() string { return stored(t, node, "home", "done") })
	b.undoByKeys()
	waitFor(t, "false", func() string { return stored(t, node, "home", "done") })
	b.keys(kb.ArrowDown + kb.Delete)
	waitFor(t, "", func() string { return stored(t, node, "home", "title") })
	b.undoByKeys()
	b.waitRows("Oat milk")
	b.keys(kb.ArrowDown + "m")
	b.wait(`document.querySelector("dialog input")`)
	b.write("work")
	b.keys(kb.Enter)
	waitFor(t, "Report|Oat milk", func() string { return stored(t, node, "work", "title") })
	b.wait(`!document.querySelector("dialog")`)
	b.keysWith(chromedp.ModifierCtrl, "k")
	b.wait(`document.querySelector("dialog input")`)
	b.write("work")
	b.keys(kb.Enter)
	b.waitRows("Report", "Oat milk")

	b.keys("?")
	b.waitText(`dialog a[href="/docs"]`, "API documentation")
	b.saveScreenshot("help")
	b.click("dialog .check input")
	b.keys(kb.Escape)
	b.wait(`!document.querySelector("dialog")`)
	b.keys(kb.ArrowDown + kb.Delete)
	b.waitQueue(0)
	if got := stored(t, node, "work", "title"); got != "Report|Oat milk" {
		t.Errorf("Delete deleted something with single keys off: %s", got)
	}
}

// Of 10,000 to-dos, only the visible rows are in the document.
func TestLongListIsVirtualized(t *testing.T) {
	t.Parallel()
	const n = 10_000
	node := start(t, 1)[0]
	addMany(t, node, "big", n, nil)
	b := open(t, node, "/list/big")
	b.waitText("header p", fmt.Sprint(n, " to do"))
	b.wait(`document.querySelector("ul.long")`)
	for _, at := range []struct{ where, title string }{{"e.scrollHeight", "To-do 09999"}, {"0", "To-do 00000"}, {"e.scrollHeight / 2", "To-do 05000"}} {
		b.eval(`(() => { const e = document.querySelector(".rows"); e.scrollTop = ` + at.where + ` })()`)
		b.wait(fmt.Sprintf(`[...document.querySelectorAll("li.row a")].some(a => a.textContent === %q)`, at.title))
		if rows := b.eval(`document.querySelectorAll("li.row").length <= 60`); rows != "true" {
			t.Errorf("too many rows are in the document: %s", b.eval(`document.querySelectorAll("li.row").length`))
		}
	}
	b.keys(kb.End)
	b.wait(`document.activeElement.ariaLabel === "To-do 09999"`)
	b.keys(kb.Home)
	b.wait(`document.activeElement.ariaLabel === "To-do 00000"`)
	if mib := heapMB(b); mib > 20 {
		t.Errorf("the heap has %.1f MB, want at most 20", mib)
	}
}
