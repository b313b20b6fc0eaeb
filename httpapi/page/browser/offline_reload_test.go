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
	addItems(t, node, "home", []object{{"title": "Bins"}, {"title": "Later"}, {"title": "Moved"}})
	snooze := func(id string, d time.Duration) {
		call(t, node, "PUT", "/v1/lists/home/entries/"+id+"/snooze", object{"until": time.Now().Add(d).Format(time.RFC3339)})
	}
	snooze("1", time.Hour)
	snooze("2", 3*time.Hour)
	snooze("3", time.Hour)
	b := open(t, node, "/settings/reminders")
	b.waitText(".snoozes", "Bins")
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
