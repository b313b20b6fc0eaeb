package browser_test

import (
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

func TestCtrlZUndoesOutsideTextFields(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addItems(t, node, "home", []object{{"title": "Milk"}, {"title": "Tea"}})
	b := open(t, node, "/list/home")
	b.click(boxOf("Milk"))
	b.click(boxOf("Tea"))
	waitStored(t, node, "home", "done", "true|true")

	b.keysWith(chromedp.ModifierCtrl, "z")
	waitStored(t, node, "home", "done", "true|false")

	// The add field first undoes its own typing, also if that has left it empty.
	b.click(addInput)
	b.keys("J")
	b.undoByKeys()
	b.waitValue(addInput, "")
	b.keys("T" + kb.Backspace)
	b.undoByKeys()
	b.waitQueue(0)
	waitStored(t, node, "home", "done", "true|false")

	b.eval(query(addInput) + ".select()")
	b.keys("Jam" + kb.Enter)
	waitStored(t, node, "home", "title", "Milk|Tea|Jam")
	b.waitQueue(0)
	b.undoByKeys()
	waitStored(t, node, "home", "title", "Milk|Tea")

	b.followLink("/search")
	b.waitFocusOn(addInput)
	b.undoByKeys()
	b.waitQueue(0)
	waitStored(t, node, "home", "done", "true|false")
}

func TestPastDatesOfRepeatsAreNotDeletable(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addItems(t, node, "home", []object{{"title": "Bins", "date": day(0), "repeat": "FREQ=WEEKLY"}, {"title": "Milk"}}, 1)
	b := open(t, node, "/list/home")
	b.waitText(".more summary", "1 done")
	b.expect("offered", query(".delete-done")+".checkVisibility()", "false")

	call(t, node, "PATCH", "/v1/lists/home/entries/2", object{"done": true})
	b.wait(query(".delete-done") + ".checkVisibility()")
}

func TestSearchKeepsAMovedHit(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "shed", "Rake")
	add(t, node, "home", "Milk")
	b := open(t, node, "/list/home")
	b.addLine("Spade")
	b.waitQueue(0)
	b.followLink("/search?q=spade")
	b.waitRows("Spade")
	b.advance(time.Second)
	b.idle() // the node has answered too

	b.keyOn("Spade", "m")
	b.wait(query("dialog input"))
	b.write("shed")
	b.keys(kb.Enter)

	waitStored(t, node, "shed", "title", "Rake|Spade")
	b.waitQueue(0)
	b.waitRows("Spade")
	b.waitText("li.row", "shed")
}

func TestTelephoneNumberInANote(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addItems(t, node, "home", []object{{"title": "Plumber", "notes": "Call +43 1 555 0142 before 01.02.2040"}})
	b := open(t, node, "/list/home/1")
	b.waitAll(`aside .links a`, "+43 1 555 0142")
	b.expect("link", query("aside .links a")+".href", "tel:+4315550142")
}

func TestNavigationIsNamedAndWhole(t *testing.T) {
	t.Parallel()
	_, _, b := sharedHome(t)
	b.setLanguage("de-DE")
	b.visit("/upcoming")
	b.wait(query("header nav"))
	b.expect("names", `((names) => !names.includes(null) && new Set(names).size === names.length)(
		[...document.querySelectorAll("nav")].map((e) => e.ariaLabel))`, "true")

	b.eval(query(".side .foot b") + `.textContent = "Evelyn Mustermann-Schmidt"`)
	b.expect("foot", `((e) => e.scrollWidth <= e.clientWidth)(`+query(".side .foot a > span")+`)`, "true")

	b.size(390, 844, "light")
	b.baseFont(28)
	b.visit("/")
	// One script shows and measures the mark, because the page hides it again when a reply arrives.
	b.expect("updating", `(() => {
		const mark = document.querySelector(".updating");
		mark.hidden = false;
		const summary = new Range();
		summary.selectNodeContents(document.querySelector("header p"));
		return summary.getBoundingClientRect().bottom <= mark.querySelector("span").getBoundingClientRect().top + 1;
	})()`, "true")
}
