package browser_test

import (
	"strings"
	"testing"
	"time"
)

// attemptsEnd is a time after which the page has given up all requests.
const attemptsEnd = 11 * time.Second

// Without a connection, a screen shows what the device has, and says what it cannot know.
func TestOfflineScreensClaimNothing(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addItems(t, node, "home", []object{{"title": "Milk", "tags": []string{"shop"}}, {"title": "Boiler"}})
	say(t, node, "home/entries/2", "It leaks")
	putValue(t, node, "config", "port", "80")
	call(t, node, "PATCH", "/v1/preferences", object{"filters": []object{{"name": "Urgent", "filter": "p1"}}})
	b := open(t, node, "/docs").asPhone()
	b.visit("/list/home")
	b.wait(query(".arrivals"))

	b.step(t, "a saved filter has a new to-do", func(*testing.T) {
		b.addLine("Tyres p1")
		b.wait(readStoreJS("picture") + `.then((all) => all.some((one) => one.entries?.length === 1 && !one.lists))`)
	})
	b.size(1280, 800, "light")
	b.cutOff()
	b.waitText(".toast.off.on", "No connection")

	const onlyHere, needsConnection = "only what this device has", "Showing this needs a connection."
	for _, s := range []struct{ name, path, says, rows string }{
		{"saved filter", "/filter?f=p1", "found last", "Tyres"},
		{"search", "/search?q=leaks", onlyHere, ""},
		{"tag", "/filter?f=!done%20%26%20%23shop", onlyHere, "Milk"},
		{"values", "/list/config", needsConnection, ""},
		{"typed tag", "/filter?f=%23shop", onlyHere, "Milk"},
		{"Done", "/list/home?by=done", needsConnection, ""},
	} {
		b.step(t, s.name, func(*testing.T) {
			b.followLink(s.path)
			b.waitText("main", s.says)
			b.waitRows(strings.Fields(s.rows)...)
			b.saveInAllLooks("offline")
		})
	}
	b.step(t, "keeping a filter", func(*testing.T) {
		defer b.closeSheets()
		b.followLink("/filter?f=p1")
		b.press("Remove this filter")
		b.waitToast("Changing this needs a connection.")
	})
	b.step(t, "a new list", func(t *testing.T) {
		b.followLink("/lists")
		b.clickOn(withText("main button", "New list"))
		b.retype(`.list-sheet [name="name"]`, "Attic")
		b.waitText("h1", "Attic")
		b.advance(attemptsEnd)
		b.followLink("/")
		b.addLine("Soap")
		b.goOnline()
		waitStored(t, node, "home", "title", "Milk|Boiler|Tyres|Soap")
		waitFor(t, "[config home Attic]", storedField(t, node, "/v1/preferences", "lists"))
	})
}

// Others may have filled a screen since the device last saw it empty.
func TestEmptyScreensSpeakOfTheDeviceOffline(t *testing.T) {
	t.Parallel()
	_, ann, b := sharedHome(t)
	ann.end()
	b.visit("/news")
	b.waitText(".news", "No news.")
	b.followLink("/trash")
	b.waitText(".rows", "Empty.")
	b.cutOff()
	b.waitText(".toast.off.on", "No connection")

	for _, path := range []string{"/trash", "/news", "/mine", "/upcoming", "/list/home", "/list/ann%2Fgarden", "/"} {
		b.step(t, path, func(*testing.T) {
			if path != "/trash" {
				b.followLink(path)
			}
			b.advance(attemptsEnd)
			b.waitText("main .rows", "This device has nothing")
			b.saveInAllLooks("empty")
		})
	}
}

// A device whose database is gone knows neither to-dos nor news.
func TestOfflineStartWithoutACopyClaimsNothing(t *testing.T) {
	t.Parallel()
	node, ann, b := sharedHome(t)
	ann.end()
	addItems(t, node, "home", []object{{"title": "Milk", "date": day(0), "assignee": "eve"}})
	b.visit("/")
	b.waitSaved(1)
	b.beforeEachPage(`indexedDB.open = () => { throw new DOMException("lost", "UnknownError") }`)
	b.setOffline(true)
	b.navigate("/")
	b.waitText(".toast.off.on", "No connection")

	for _, path := range []string{"/", "/mine", "/news"} {
		b.followLink(path)
		b.advance(attemptsEnd)
		b.advance(attemptsEnd)
		b.expect(strings.Trim(path, "/"), `/Nothing|No news|first to-do/.exec(document.querySelector("main .rows").innerText)`, "null")
	}
}
