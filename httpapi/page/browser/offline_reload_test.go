package browser_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/chromedp/chromedp/kb"
)

func TestSnoozeThatEndedMeanwhileShowsItsCard(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addItems(t, node, "home", []object{{"title": "Bins"}, {"title": "Later"}, {"title": "Moved"}, {"title": "Taxes"}})
	snooze := func(id string, d time.Duration) {
		call(t, node, "PUT", "/v1/lists/home/entries/"+id+"/snooze", object{"until": time.Now().Add(d).Format(time.RFC3339)})
	}
	snooze("1", time.Hour)
	snooze("2", 3*time.Hour)
	snooze("3", time.Hour)
	snooze("4", time.Hour)
	b := open(t, node, "/settings/reminders")
	b.waitText(".snoozes", "Bins")
	b.step(t, "a cancelled snooze is named", func(*testing.T) {
		b.click(`.snoozes [aria-label="End: Taxes"]`)
		b.waitToast("Snooze cancelled: Taxes")
		b.saveInAllLooks("cancelled")
	})
	b.visit("/docs")

	// The node deletes a snooze at its end. Only the browser's clock can be set forward, so the test does that for it.
	call(t, node, "DELETE", "/v1/lists/home/entries/1/snooze", nil)
	call(t, node, "PATCH", "/v1/lists/home/entries/3", object{"date": day(2)})
	b.shiftDate(2 * time.Hour)
	b.visit("/")
	b.waitText(".ring", "Bins")
	b.wait(query(".ring-next") + ".hidden")
}

func TestReloadKeepsWhatWasEntered(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk")
	add(t, node, "work", "Report")
	call(t, node, "PATCH", "/v1/preferences", object{"summary_at": "07:00"})
	b := open(t, node, "/")

	b.step(t, "the list and the day of a line", func(t *testing.T) {
		b.click(addInput)
		b.write("Call Ann")
		b.pick(".chip.to select", "work")
		b.click(`.chip[data-symbol="today"] .cross`)
		b.refresh()
		b.waitText(".chip.to > bdi", "work")
		b.click(addInput)
		b.keys(kb.Enter)
		waitStored(t, node, "work", "title", "Report|Call Ann")
		waitStored(t, node, "work", "date", "<nil>|<nil>")
	})
	b.step(t, "the time of the summary", func(t *testing.T) {
		b.visit("/settings/reminders")
		b.waitValue(`[name="summary_at"]`, "07:00")
		b.eval(query(`[name="summary_at"]`) + ".focus()")
		b.keys(kb.ArrowUp)
		b.refresh()
		waitFor(t, "08:00", storedField(t, node, "/v1/preferences", "summary_at"))
	})
	b.step(t, "notes that were never left", func(t *testing.T) {
		call(t, node, "PATCH", "/v1/lists/home/entries/1", object{"notes": "Oat"})
		b.visit("/list/home/1")
		b.stopClock()
		b.click("aside .notes")
		b.keys(kb.End)
		b.write(" milk")
		b.eval(`addEventListener("blur", (event) => event.stopPropagation(), true)`)
		b.visit("/list/home")
		waitStored(t, node, "home", "notes", "Oat milk")
	})
}

// fullDatabaseJS lets all writes of IndexedDB fail. While sessionStorage has the key stalls, no change is sent.
const fullDatabaseJS = `IDBObjectStore.prototype.put = () => { throw new DOMException("", "QuotaExceededError") };
	window.fetch = ((send) => (url, init) => sessionStorage.stalls && init?.headers?.["Idempotency-Key"] ?
		Promise.reject(new TypeError("stalled")) : send(url, init))(fetch);`

// retypeLine replaces the line of the add field, and does not add it.
func (b *tab) retypeLine(line string) {
	b.t.Helper()
	b.click(addInput)
	b.eval(query(addInput) + ".select()")
	b.keys(kb.Delete)
	if line != "" {
		b.write(line)
	}
}

func TestFullDatabaseLosesNoText(t *testing.T) {
	t.Parallel()
	node, ann, b := sharedHome(t)
	ann.end()
	addItems(t, node, "home", []object{{"title": "Milk", "notes": "Oat"}})
	b.beforeEachPage(fullDatabaseJS)
	const inLocalStorage = `JSON.stringify(localStorage).includes(%q)`

	b.step(t, "a reload", func(t *testing.T) {
		b.visit("/list/home/1")
		b.eval(`sessionStorage.stalls = true`)
		b.click("aside .notes")
		b.keys(kb.End)
		b.write(" drink")
		b.comment("Two litres")
		b.addLine("Eggs")
		b.refresh()
		b.waitRows("Milk", "Eggs")
		b.eval(`delete sessionStorage.stalls`)
		b.refresh()
		waitStored(t, node, "home", "title", "Milk|Eggs")
		waitStored(t, node, "home", "notes", "Oat drink|<nil>")
		waitThread(t, node, "home/entries/1", "Two litres")
		b.wait("!" + fmt.Sprintf(inLocalStorage, "Eggs"))
	})
	b.step(t, "a half-typed line", func(t *testing.T) {
		add(t, node, "bakery", "Rolls") // no saved copy has this list
		b.visit("/")
		b.wait(`navigator.serviceWorker.controller && caches.open("page").then((c) => c.keys()).then((all) => all.length > 0)`)
		b.waitText(".side", "bakery")
		b.followLink("/list/bakery")
		b.retypeLine("Buy rye")
		b.refresh()
		b.waitValue(addInput, "Buy rye")

		b.retypeLine("Buy oats")
		b.followLink("/")
		b.followLink("/list/bakery")
		b.waitValue(addInput, "Buy oats")
		b.retypeLine("")
		b.expect("drafts of lines", fmt.Sprintf(inLocalStorage, "Buy"), "false")
	})
	b.step(t, "the two lines of 0.14.0", func(*testing.T) {
		b.followLink("/")
		b.retypeLine("Pattern")
		id := b.eval(`fetch("/v1/lists", {headers: {Prefer: "list-ids"}}).then((r) => r.json())
			.then(({lists}) => lists.find((l) => l.name === "bakery").id)`)
		b.eval(fmt.Sprintf(`((prefix) => {
			localStorage[prefix + "add bakery"] = JSON.stringify({text: "Older", at: Date.now() - 2000});
			localStorage[prefix + "add %s"] = JSON.stringify({text: "Newer", at: Date.now() - 1000});
		})(%s.find((key) => localStorage[key].includes("Pattern")).replace(/ add.*/, " "))`, id, draftKeysJS))
		b.visit("/list/bakery")
		b.waitValue(addInput, "Newer")
		b.expect("the older line", fmt.Sprintf(inLocalStorage, "Older"), "false")
	})
	b.step(t, "the line of a renamed list", func(t *testing.T) {
		add(t, node, "shop", "Salt")
		b.visit("/list/shop")
		b.retypeLine("Pepper")
		b.visit("/docs")
		call(t, node, "PATCH", "/v1/lists/shop", object{"name": "store"})
		b.visit("/list/store")
		b.waitValue(addInput, "Pepper")
	})
	b.step(t, "the chosen list of a line", func(t *testing.T) {
		add(t, node, "work", "Report")
		b.visit("/")
		b.retypeLine("Call Ann")
		b.waitText(".side", "work")
		b.pick(".chip.to select", "work")
		b.waitText(".chip.to > bdi", "work")
		b.refresh()
		b.refresh()
		b.waitText(".chip.to > bdi", "work")
	})
	b.step(t, "signing out", func(*testing.T) {
		b.visit("/list/home")
		b.eval(`sessionStorage.stalls = true`)
		b.addLine("Secret")
		b.wait(fmt.Sprintf(inLocalStorage, "Secret"))
		b.followLink("/account")
		b.press("Sign out (eve)")
		b.waitText("dialog", "not")
		b.press("Sign out (eve)")
		b.wait(`location.pathname === "/signin"`)
		b.expect("the text", fmt.Sprintf(inLocalStorage, "Secret"), "false")
	})
}
