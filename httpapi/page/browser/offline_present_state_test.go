package browser_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// snapshotHasJS is true once the page has loaded and saved this many to-dos. An answer of a filter has only their IDs.
func snapshotHasJS(count int) string {
	return readStoreJS("picture") + fmt.Sprintf(`.then((all) => all.some((one) => one.entries?.filter((e) => e.title).length === %d))`, count)
}

// Offline, a saved filter shows the rows of its last answer. It runs again when the connection returns, and at midnight.
func TestFilterFollowsTheState(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	for _, line := range []string{"Stamps #errand", "Rent #money", "Plumber #call"} {
		add(t, node, "home", line)
	}
	filters := []object{{"name": "Out", "filter": "#errand | #money"}, {"name": "Calls", "filter": "#call"}}
	call(t, node, "PATCH", "/v1/preferences", object{"filters": filters})
	b := open(t, node, "/filter?f=%23call")
	b.waitRows("Plumber")
	b.wait(readStoreJS("picture") + `.then((all) => all.some((one) => !one.last && one.entries?.length === 2))`)
	b.wait(snapshotHasJS(3))

	b.setOffline(true)
	b.waitText(".toast.off", "No connection.")
	b.clickOn(withText(".side a span", "Out"))
	b.waitRows("Stamps", "Rent")
	b.waitText(".add .preview", "the filter found last")
	b.saveAtBothWidths("last-answer")

	b.retype(".add input", "#money | p1") // tags alone would be found on the device
	b.waitRows()
	b.waitText(".add .preview", "No connection.")
	b.setOffline(false)
	b.waitRows("Rent")
	b.waitValue(".add input", "#money | p1")

	// The node keeps its day, so only the request shows that the page has asked again.
	b.idle()
	b.eval(`((fetch) => window.fetch = (url, ...more) => (window.asked ||= /limit=500/.test(url), fetch(url, ...more)))(fetch)`)
	b.shiftDate(24 * time.Hour)
	b.eval(`document.dispatchEvent(new Event("visibilitychange"))`)
	b.wait(`window.asked`)
}

// A phone has no sidebar that counts the saved filters, but it keeps their answers too.
func TestUnopenedFilterHasRowsOffline(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Stamps #errand")
	call(t, node, "PATCH", "/v1/preferences", object{"filters": []object{{"name": "Out", "filter": "#errand|p1"}}})
	b := open(t, node, "/docs").asPhone()
	b.visit("/list/home")
	b.wait(readStoreJS("picture") + `.then((all) => all.some((one) => !one.last && one.entries?.length === 1 && !one.entries[0].title))`)
	b.wait(snapshotHasJS(1))
	b.setOffline(true)
	b.followLink("/filter?f=%23errand%7Cp1")
	b.waitText(".add .preview", "the filter found last")
	b.waitRows("Stamps")
}

// What was opened without a connection is loaded when that returns.
func TestScreensLoadWhenTheConnectionReturns(t *testing.T) {
	t.Parallel()
	_, _, eve := sharedHome(t)
	eve.visit("/settings")
	eve.setOffline(true)
	eve.waitText(".toast.off", "No connection.")
	eve.click(`main a[href="/account"]`)
	eve.wait(query("ul.sessions"))
	eve.idle()
	eve.setOffline(false)
	eve.wait(query("ul.sessions li"))
}

// The page lacks a parent that was done on an earlier day, so the details of its subtask read it.
func TestParentLoadsWhenTheConnectionReturns(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addItems(t, node, "home", []object{{"title": "Trip"}, {"title": "Pack", "parent": 1}}, 1)
	b := open(t, node, "/docs")
	b.shiftDate(48 * time.Hour)
	b.visit("/list/home")
	b.waitRows("Pack")
	b.cutOff()
	b.clickOn(rowJS("Pack") + `.querySelector(".content a")`)
	b.waitValue("aside .title", "Pack")
	b.advance(time.Minute) // the read gives up
	b.expect("offline", query("aside .parent")+".hidden", "true")
	b.setOffline(false)
	b.waitText("aside .parent", "Trip")
}

// Undo, Put back and Skip show their result without a connection, and the node comes to the same.
func TestToastsAreTrueOffline(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	first := open(t, node, "/docs")
	run := func(name, list string, test func(b *tab)) {
		t.Run(name, func(t *testing.T) {
			addItems(t, node, list, []object{{"title": "Trip"}, {"title": "Pack", "parent": 1}, {"title": "Milk"}})
			b := first.in(t)
			b.visit("/list/" + list)
			b.waitRows("Trip", "Pack", "Milk")
			test(b)
			b.setOffline(false)
			b.waitQueue(0)
			waitStored(t, node, list, "title", "Trip|Pack|Milk")
		})
	}
	undoOffline := func(b *tab) {
		b.waitQueue(0)
		b.setOffline(true)
		b.eval(`document.activeElement.blur()`)
		b.keysWith(chromedp.ModifierCtrl, "z")
	}
	deleteTrip := func(b *tab) {
		b.eval(query(boxOf("Trip")) + ".focus()")
		b.keys(kb.Delete)
		b.waitRows("Milk")
	}

	run("a tick", "ticked", func(b *tab) {
		b.click(boxOf("Milk"))
		undoOffline(b)
		b.waitToast("Undid “Done: Milk”")
		b.expect("ticked", tickedJS, "")
		b.waitRows("Trip", "Pack", "Milk")
	})
	run("a deletion", "deleted", func(b *tab) {
		deleteTrip(b)
		undoOffline(b)
		b.waitRows("Trip", "Pack", "Milk")
	})
	run("a new to-do", "added", func(b *tab) {
		b.addLine("Jam")
		undoOffline(b)
		b.waitRows("Trip", "Pack", "Milk")
	})
	run("Put back", "trashed", func(b *tab) {
		call(b.t, node, "DELETE", "/v1/lists/trashed/entries/1", nil)
		b.visit("/trash")
		b.wait(rowJS("Trip"))
		b.setOffline(true)
		b.clickOn(rowJS("Trip") + `.querySelector("button")`)
		b.wait("!" + rowJS("Trip"))
		b.click(`.side a[href="/list/trashed"]`)
		b.wait(rowJS("Trip") + " && " + rowJS("Pack"))
	})
	run("only a node knows the result", "gone", func(b *tab) {
		call(b.t, node, "DELETE", "/v1/lists/gone", nil)
		b.visit("/trash")
		b.wait(rowJS("gone"))
		b.setOffline(true)
		b.clickOn(rowJS("gone") + `.querySelector("button")`)
		b.waitToast("“Put back: gone” waits, and shows once it is sent.")
		b.saveAtBothWidths("waits")
	})
}

// Each skip moves the row on, and the node skips as many dates.
func TestSkipOffline(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addItems(t, node, "home", []object{{"title": "Bins", "date": day(0), "repeat": "FREQ=DAILY"}})
	b := open(t, node, "/list/home/1")
	b.wait(readStoreJS("picture") + `.then((all) => all.some((one) => one["home/1"]?.dates))`)
	b.setOffline(true)
	b.fromDetailsMenu("Skip this time")
	b.wait(`/tomorrow/i.test(` + rowJS("Bins") + `.innerText)`)
	b.fromDetailsMenu("Skip this time")
	b.wait(`!/today|tomorrow/i.test(` + rowJS("Bins") + `.innerText)`)
	b.setOffline(false)
	b.waitQueue(0)
	waitStored(t, node, "home", "date", day(2))
	b.expect("nothing was left out", `document.querySelector("main").innerText.includes("left out")`, "false")
}

// The count of subtasks has the done ones again after their list was put back.
func TestSubtaskCountAfterPutBack(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	steps := []object{{"title": "Trip"}, {"title": "Pack", "parent": 1}, {"title": "Book", "parent": 1}, {"title": "Pay", "parent": 1}}
	addItems(t, node, "home", steps, 4)
	b := open(t, node, "/list/home")
	counted := rowJS("Trip") + `?.innerText.includes("1/3")`
	b.wait(counted)
	call(t, node, "DELETE", "/v1/lists/home", nil)
	b.waitRows()
	b.press("Put back")
	b.wait(counted)
}

func TestNewTimeEndsTheReminderCard(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addItems(t, node, "home", []object{{"title": "Taxi", "date": day(1), "time": "04:47"}})
	b := open(t, node, "/")
	remindSoon(t, node, "home")
	b.waitText(".ring", "Taxi")
	call(t, node, "PATCH", "/v1/lists/home/entries/1", object{"title": "Cab"})
	b.waitText(".ring", "Cab")
	call(t, node, "PATCH", "/v1/lists/home/entries/1", object{"time": "18:00"})
	b.wait("!" + query(".ring"))
}

// Ann takes another name while Eve's tab is open.
func TestNewNameAssignsInAnOpenTab(t *testing.T) {
	t.Parallel()
	node, ann, eve := sharedHome(t)
	eve.visit("/list/home")
	ann.send("PUT", "/v1/session/name", `{"display_name":"Nancy"}`)
	eve.click("main .add input")
	eve.write("Cake @nancy ")
	eve.waitText("main .add", "Nancy")
	eve.keys(kb.Enter)
	waitFor(t, "Cake ann", func() string {
		for _, e := range call(t, node, "GET", "/v1/lists/home/entries", nil)["entries"].([]any) {
			if todo := e.(object); todo["assignee"] == "ann" {
				return todo["title"].(string) + " ann"
			}
		}
		return ""
	})
}

func TestEnlargedPhotoClosesWhenItIsDeleted(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Boiler")
	upload(t, node, "home/entries/1", "plate.png", plainPNG(t, 40, 30))
	b := open(t, node, "/list/home/1")
	b.wait(shownPhotoJS)
	b.click(".comments .photo")
	b.wait(query("dialog.enlarged"))
	say(t, node, "home/entries/1", "Is this the one?")
	b.waitText(".comments", "Is this the one?")
	b.expect("another comment leaves it open", query("dialog.enlarged")+".open", "true")
	call(t, node, "DELETE", "/v1/lists/home/entries/1/comments/1", nil)
	b.wait(noSheetJS)
}
