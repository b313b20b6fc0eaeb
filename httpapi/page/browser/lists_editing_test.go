package browser_test

import (
	"fmt"
	"testing"

	"github.com/chromedp/chromedp/kb"
)

const (
	sharingButton = `.list-tools .chip`
	linksButton   = `.share .item:has([href="#chain"])`
	orderButton   = `dialog button.order`
)

// A list can be created, renamed, coloured, deleted and brought back, and other tabs follow it.
func TestEditLists(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "work", "Report")
	b := open(t, node, "/list/work")
	b.waitRows("Report")
	other := open(t, node, "/list/work/1")
	other.waitRows("Report")

	other.click("main .add input")
	other.write("Half a line")

	b.fromListMenu("Edit list")
	b.wait(`document.querySelector("dialog input")?.value === "work"`)
	b.write("Office / home")
	b.click(`.colours input[aria-label="teal"]`)
	b.saveScreenshot("dialog")
	b.keys(kb.Enter)
	for _, tab := range []*tab{b, other} {
		tab.waitText("h1", "Office / home")
		tab.wait(`location.pathname.startsWith("/list/Office%20-%20home")`)
		tab.waitRows("Report")
	}
	other.wait(`document.activeElement.value === "Half a line"`)
	list := call(t, node, "GET", "/v1/lists/Office%20-%20home", nil)
	if got := fmt.Sprint(list["title"], list["colour"]); got != "Office / home#2f9490" {
		t.Errorf("title and colour: got %s, want Office / home#2f9490", got)
	}

	b.fromListMenu("Edit list")
	b.click(`dialog button.late`)
	b.wait(`location.pathname === "/lists" && !document.querySelector(".side .lists a")`)
	other.waitText(".empty", "This list is in the trash.")
	other.click(`.empty button`)
	other.waitRows("Report")
	b.waitText(".side .lists a", "Office / home")

	b.click(`.side h2 button`)
	b.waitFocusOn("dialog input")
	b.retype("dialog input", "..")
	b.waitText("dialog .late", "cannot be named")
	b.retype("dialog input", "work") // the renamed list had it
	b.waitText("h1", "work")
	b.waitText(".empty", "Nothing on this list")
	waitFor(t, "0", func() string {
		list, _ := try(t, node, "GET", "/v1/lists/work", nil)
		return fmt.Sprint(list["entries"])
	})
	b.fromListMenu("Edit list")
	b.click(`dialog button.late`)
	b.followLink("/trash")
	b.saveScreenshot("trash")
	b.waitText(".row.gone", "list with 0 to-dos")
	b.click(`.row.gone button`)
	b.wait(`[...document.querySelectorAll(".side .lists a")].some(a => a.innerText.includes("work"))`)
}

// The order of lists and filters are the same on every device of a person.
func TestPreferences(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	for _, list := range []string{"a", "b", "c"} {
		add(t, node, list, "In "+list+" #call")
	}
	phone := open(t, node, "/")
	b := open(t, node, "/list/c")
	lists := func(b *tab) func() string {
		return func() string {
			return b.eval(`[...document.querySelectorAll(".side .lists a > span")].map(e => e.textContent).join("")`)
		}
	}
	// Preferences are not queued, so one write can overtake another.
	storedOrder := func() string { return fmt.Sprint(call(t, node, "GET", "/v1/preferences", nil)["lists"]) }
	waitFor(t, "abc", lists(b))
	b.waitSaved(3) // the page has asked for the preferences
	b.fromListMenu("Edit list")
	b.click(orderButton)
	b.press("Move up")
	waitFor(t, "acb", lists(b))
	waitFor(t, "[a c b]", storedOrder)
	b.keys(kb.Escape + kb.Escape)
	b.eval(`(() => { // as dragging does
		const [a, , last] = document.querySelectorAll(".side .lists li");
		a.dispatchEvent(new DragEvent("dragstart"));
		last.dispatchEvent(new DragEvent("dragover"));
		last.dispatchEvent(new DragEvent("drop"));
	})()`)
	waitFor(t, "cba", lists(b))
	waitFor(t, "[c b a]", storedOrder)

	b.followLink("/filter?f=%23call")
	b.waitRows("In a", "In b", "In c")
	b.click(`.line .link`)
	b.wait(`document.querySelector("dialog input")?.value === "#call"`)
	b.write("Calls")
	b.keys(kb.Enter)
	b.waitText(`.side a[href="/filter?f=%23call"]`, "Calls")
	b.waitText(`.side a[href="/filter?f=%23call"] b`, "3")
	waitFor(t, "#call", func() string {
		kept := call(t, node, "GET", "/v1/preferences", nil)["filters"].([]any)
		if len(kept) == 0 {
			return ""
		}
		return fmt.Sprint(kept[0].(map[string]any)["filter"])
	})
	phone.visit("/")
	phone.waitText(`.side a[href="/filter?f=%23call"]`, "Calls")
	waitFor(t, "cba", lists(phone))
	phone.saveScreenshot("phone")

	b.waitText("h1", "Calls")
	b.stopClock() // the toast stays
	b.saveAtBothWidths("saved")
	b.press("Remove this filter")
	b.waitToast("Filter removed: Calls")
	b.waitText("h1", "Filters")
	b.press("Undo")
	b.waitToast("Undid “Filter removed: Calls”")
	b.waitText("h1", "Calls")
}

// Preferences are not queued, so saving a filter offline must report the failure.
func TestSaveFilterOffline(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Plumber #call")
	b := open(t, node, "/filter?f=%23call")
	b.waitRows("Plumber")
	b.click(".line .link")
	b.wait(`document.querySelector("dialog input")`)
	b.setOffline(true)
	b.keys(kb.Enter)
	const toast = `document.querySelector(".toast:not(.off) span").textContent`
	b.wait(toast)
	if got, want := b.eval(toast), "Could not be stored. No connection."; got != want {
		t.Errorf("got toast %q, want %q", got, want)
	}
}

func TestMoveListOffline(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "a", "First")
	add(t, node, "b", "Second")
	b := open(t, node, "/list/b")
	b.wait(`document.querySelectorAll(".side .lists li a > span").length === 2`)
	b.fromListMenu("Edit list")
	b.click(orderButton)
	b.waitText("dialog + dialog", "Move up")
	b.setOffline(true)
	b.press("Move up")
	b.waitText(".toast:not(.off) span", "Could not be stored")
}
