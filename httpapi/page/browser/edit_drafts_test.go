package browser_test

import (
	"testing"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// A half-typed subtask belongs to its to-do, whatever id the to-do has and whatever its list is called.
func TestDraftsFollowTheirToDo(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk")
	b := open(t, node, "/list/home")
	b.waitRows("Milk")
	b.setOffline(true)
	b.addLine("Trip")
	b.waitRows("Milk", "Trip")
	b.clickOn(rowJS("Trip") + `?.querySelector("a")`)
	b.click("aside .draft")
	b.write("Pack the")
	b.setOffline(false)
	waitStored(t, node, "home", "title", "Milk|Trip")
	b.visit("/list/home/2")
	b.waitValue("aside .draft", "Pack the")

	const name = "Summer holidays by the sea"
	call(t, node, "PATCH", "/v1/lists/home", map[string]any{"name": name})
	b.waitText("h1", name)
	b.waitValue("aside .draft", "Pack the")
	b.size(1280, 800, "light") // beside the panel, the count gives way to the name
	b.wait(`((h1) => h1.scrollWidth <= h1.clientWidth)(document.querySelector("h1")) || !document.querySelector("h1 + p").clientWidth`)
	b.click("aside .draft")
	b.keys(kb.End + " tent" + kb.Enter)
	waitStored(t, node, "Summer%20holidays%20by%20the%20sea", "title", "Milk|Trip|Pack the tent")
}

// A list that was made offline has no id yet. Its drafts are still found once it has one.
func TestDraftInANewList(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk")
	b := open(t, node, "/list/home")
	b.waitRows("Milk")
	b.setOffline(true)
	b.followLink("/list/trip")
	b.addLine("Pack")
	b.clickOn(rowJS("Pack") + `?.querySelector("a")`)
	b.click("aside .draft")
	b.write("The tent")
	b.click(factButton("date"))
	b.click(wordsInput)
	b.write("next Fri")
	b.setOffline(false)
	waitStored(t, node, "trip", "title", "Pack")

	b.visit("/list/trip/1")
	b.waitValue("aside .draft", "The tent")
	b.click(factButton("date"))
	b.waitValue(wordsInput, "next Fri")
}

// holdRequestsJS keeps the page's requests from reaching the node until the next load.
const holdRequestsJS = `void (window.fetch = () => new Promise(() => {}))`

// A reload saves a draft at once. It must not overtake the waiting change on which it builds.
func TestDraftWaitsForEarlierChanges(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk")
	b := open(t, node, "/list/home/1")
	b.click("aside .notes")
	b.eval(holdRequestsJS)
	b.write("Oat")
	b.keys(kb.Escape)
	b.waitQueue(1)
	b.click("aside .notes")
	b.write(" or soy")
	b.refresh()
	waitStored(t, node, "home", "notes", "Oat or soy")
	b.waitQueue(0)
}

// A change drops its draft at once. So the browser must save the change even if the page is already unloading.
func TestChangesAtTheLastMoment(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk")
	b := open(t, node, "/list/home/1")
	b.click(".say textarea")
	b.write("Two litres")
	b.click(addInput)
	b.write("Eggs")

	b.eval(holdRequestsJS)
	b.eval(`addEventListener("pagehide", () => {
		` + query(".say") + `.requestSubmit();
		` + query(addInput) + `.form.requestSubmit();
	})`)
	b.refresh()

	waitStored(t, node, "home", "title", "Milk|Eggs")
	waitThread(t, node, "home/entries/1", "Two litres")
}

// draftKeysJS lists the keys of all drafts in the browser.
const draftKeysJS = `Object.keys(localStorage).filter((key) => key.startsWith("draft "))`

// Half-typed text outlasts the app and the session. Another person does not see it, and signing out deletes it.
func TestDraftsBelongToTheirPerson(t *testing.T) {
	t.Parallel()
	useWholeBrowser(t)
	_, _, first := sharedHome(t)
	first.visit("/docs")
	b := first.openTab("/")
	b.click(addInput)
	b.write("A present for A")
	b.end()
	b = first
	devTools(b, page.BringToFront, cdp.Empty{})
	b.visit("/")
	b.waitValue(addInput, "A present for A")

	for _, turn := range [][2]string{{"ann", ""}, {"eve", "A present for A"}} {
		b.endSession()
		b.visit("/signin")
		b.signInAs(turn[0])
		b.waitValue(addInput, turn[1])
	}
	b.keysWith(chromedp.ModifierCtrl, "k")
	b.wait(`document.querySelector("dialog input")`)
	b.keys("Sign out" + kb.Enter)
	b.wait(`location.pathname === "/signin"`)
	if left := b.eval(draftKeysJS); left != "" {
		t.Errorf("drafts after signing out: %s", left)
	}
}
