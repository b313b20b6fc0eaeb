package browser_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// goOnline lets the page send all its changes. One that asks a question would stay in the queue.
func (b *tab) goOnline() {
	b.t.Helper()
	b.setOffline(false)
	b.waitQueue(0)
}

// openDetailsOf opens the to-do with a title.
func (b *tab) openDetailsOf(title string) {
	b.t.Helper()
	b.clickOn(query(boxOf(title)) + `.closest("li").querySelector(".content > a")`)
	b.waitValue("aside .title", title)
}

func TestEditsOfAnUnreadLine(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	first, lists := open(t, node, "/"), 0
	// run types a line offline, opens it, and checks some fields of the to-do that is stored after the edits.
	run := func(name, line string, edit func(b *tab), want map[string]string) {
		t.Run(name, func(t *testing.T) {
			lists++
			list := fmt.Sprint("home", lists)
			call(t, node, "POST", "/v1/lists", object{"name": list})
			b := first.in(t)
			b.visit("/list/" + list)
			b.setOffline(true)
			b.addLine(line)
			b.openDetailsOf(line)
			edit(b)
			b.goOnline()
			for field, value := range want {
				waitStored(t, node, list, field, value)
			}
		})
	}
	retitle := func(titles ...string) func(b *tab) {
		return func(b *tab) {
			for _, title := range titles {
				b.retype("aside .title", title)
			}
		}
	}

	run("a typing error", "Dentsit tomorrow 9am", retitle("Dentist tomorrow 9am"),
		map[string]string{"title": "Dentist", "date": day(1), "time": "09:00"})
	run("other words for the time", "Vet tomorrow 9am #dog", retitle("Vet tomorrow 10am #dog", "Vet tomorrow 11am #cat"),
		map[string]string{"title": "Vet", "date": day(1), "time": "11:00", "tags": "[cat]"})
	run("a time that is removed", "Vet tomorrow 9am", retitle("Vet tomorrow"),
		map[string]string{"title": "Vet", "date": day(1), "time": "<nil>"})
	run("a title stays a title", "Plan", retitle("Plan tomorrow", "Plan tomorrow well"),
		map[string]string{"title": "Plan tomorrow well", "date": "<nil>"})
	run("another date", "Mow lawn tomorrow", func(b *tab) { b.replace("date", day(5)) },
		map[string]string{"title": "Mow lawn", "date": day(5)})
	run("a second tag", "Buy seeds #shop", func(b *tab) {
		b.keys("#")
		b.wait(`document.activeElement.matches("aside input")`)
		b.write("spring")
		b.keys(kb.Enter)
	}, map[string]string{"title": "Buy seeds", "tags": "[shop spring]"})
}

// A line that was typed on Today may name a later day, so it is not overdue on the next morning.
func TestUnreadLineStaysInToday(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Rent today")
	b := open(t, node, "/")
	b.setOffline(true)
	b.addLine("Night call tomorrow 8am")
	b.shiftDate(24 * time.Hour)
	b.comeIntoView()
	b.waitText(`ul[aria-label="Overdue"]`, "Rent")
	b.waitText(`ul[aria-label="Today"] .content[data-note="not read yet"]`, "Night call tomorrow 8am")
	b.saveAtBothWidths("unread")
	b.goOnline()
	waitStored(t, node, "home", "date", day(0)+"|"+day(1))
}

func TestListThatIsMadeAgainOffline(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk")
	add(t, node, "Trip", "Tent")
	b := open(t, node, "/list/Trip")
	b.waitSaved(2)
	b.setOffline(true)
	b.fromListMenu("Edit list")
	b.press("Delete list")
	b.clickOn(withText("main button", "New list"))
	b.retype(`.list-sheet [name="name"]`, "Trip")
	b.waitText("h1", "Trip")
	b.addLine("Passport")
	b.waitRows("Passport")

	b.followLink("/lists")
	b.followLink("/trash")
	b.waitRows("Trip")
	b.saveAtBothWidths("trash")
	b.press("Put back")
	b.retype("dialog input", "Old trip")
	b.waitRows()
	b.followLink("/list/Old%20trip")
	b.waitRows("Tent")
	b.addLine("Stove")

	b.goOnline()
	waitStored(t, node, "Trip", "title", "Passport")
	waitStored(t, node, "Old%20trip", "title", "Tent|Stove")
	b.waitRows("Tent", "Stove")
}

func TestWaitingMoveTakesItsSubtasks(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addItems(t, node, "home", []object{{"title": "Trip"}, {"title": "Pack", "parent": 1}, {"title": "Socks", "parent": 2}})
	add(t, node, "work", "Report")
	b := open(t, node, "/list/home")
	b.waitSaved(4)
	b.setOffline(true)
	b.keyOn("Trip", "m")
	b.retype("dialog input", "work")
	b.waitRows()
	b.followLink("/list/work")
	b.waitRows("Report", "Trip", "Pack", "Socks")
	b.keyOn("Socks", " ")
	b.waitQueue(2)
	b.goOnline()
	waitStored(t, node, "work", "done", "false|false|false|true")
}

func TestDraftFollowsARenamedList(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk")
	b := open(t, node, "/list/home")
	b.click(addInput)
	b.write("Half a li")
	b.followLink("/lists")
	call(t, node, "PATCH", "/v1/lists/home", object{"name": "flat"})
	b.waitText("main", "flat")
	b.followLink("/list/flat")
	b.waitValue(addInput, "Half a li")
}

// These changes are as release 0.12.0 saves them: a tick that was under way and a postponement after it, an edit of an unread
// line, and a to-do for a list that is made again, with the id of the deleted list.
func TestChangesOfRelease12AreStored(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addItems(t, node, "home", []object{{"title": "Pills", "date": day(0), "repeat": "FREQ=DAILY"}})
	add(t, node, "Trip", "Tent")
	b := open(t, node, "/list/home")
	pills := b.eval(`fetch("/v1/lists/home/entries/1").then((r) => r.text())`)
	etag := stored(t, node, "home", "etag")
	listsOf := func(name string) string {
		id := b.eval(`fetch("/v1/lists/` + name + `", {headers: {Prefer: "list-ids"}}).then((r) => r.json()).then((l) => l.id)`)
		return fmt.Sprintf(`lists: [[%q, %q]]`, name, id)
	}
	home, trip, at := listsOf("home"), listsOf("Trip"), time.Now().UTC().Format("2006-01-02T15:04:05.000Z")
	patch := fmt.Sprintf(`op: "patch", list: "home", id: 1, etag: %q`, etag)

	b.visit("/docs")
	for n, fields := range []string{
		fmt.Sprintf(`%s, saw: [%s], edits: [{%s, set: {done: true}, old: {done: false, date: %q}, occurrence: ""}],
			body: {commands: [{op: "patch", list: "home", id: 1, done: true, if_match: '"%s"'}]}`, home, pills, patch, day(0), etag),
		fmt.Sprintf(`%s, scope: "occurrence", edits: [{%s, set: {date: %q}, old: {date: %q}, occurrence: %q}]`, home, patch, day(4), day(0), at),
		home + `, typed: {list: "home", text: "Seeds #shop", literal: [], shown: {title: "Seeds #shop"}}`,
		home + `, edits: [{op: "patch", list: "home", id: -3, uid: "` + strings.Repeat("3", 32) + `", set: {tags: ["spring"]}, old: {tags: undefined}}]`,
		trip + `, whole: {op: "delete", list: "Trip"}`,
		`lists: [], whole: {op: "add", list: "Trip", set: {}}`,
		trip + `, typed: {list: "Trip", text: "Passport", literal: [], shown: {title: "Passport"}}`,
	} {
		b.saveChange(strings.Repeat(fmt.Sprint(n+1), 32), fmt.Sprintf(`n: %d, at: %q, zone: %q, %s`, n+1, at, zone, fields))
	}
	b.visit("/list/home")
	b.waitQueue(0)
	waitStored(t, node, "home", "date", day(4)+"|<nil>")
	waitStored(t, node, "home", "tags", "<nil>|[shop spring]")
	waitStored(t, node, "Trip", "title", "Passport")
}

// A tick moves on from the date that somebody else has set. A date that was chosen after the tick has not seen theirs.
func TestTickHidesNoConflict(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addItems(t, node, "home", []object{{"title": "Pills", "date": day(0), "repeat": "FREQ=DAILY"}})
	b := open(t, node, "/list/home/1")
	b.waitLaterDates(1)
	b.setOffline(true)
	b.click(boxOf("Pills"))
	b.replace("date", day(4))
	b.waitQueue(2)
	call(t, node, "PATCH", "/v1/lists/home/entries/1", object{"date": day(10)})
	b.setOffline(false)
	b.waitText(".conflict", "Changed in two places")
	waitStored(t, node, "home", "date", day(11))
	b.click(".conflict button:not(.main)")
	waitStored(t, node, "home", "date", day(4))
}

// One batch restores and renames the to-do, so both of its results have the same rev.
func TestPutBackShowsTheChange(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Cake")
	b := open(t, node, "/list/home/1")
	b.setOffline(true)
	b.retype("aside .title", "Cake for Sam")
	call(t, node, "DELETE", "/v1/lists/home/entries/1", nil)
	b.setOffline(false)
	b.waitText(".conflict", "Put back with your change")
	b.click(".conflict button:not(.main)")
	waitStored(t, node, "home", "title", "Cake for Sam")
	b.waitQueue(0)
	b.waitRows("Cake for Sam")

	// The stream brings such batches too.
	command := func(op string) object { return object{"op": op, "list": "home", "id": 1} }
	rename := object{"op": "patch", "list": "home", "id": 1, "title": "Pie"}
	call(t, node, "POST", "/v1/batch", object{"commands": []object{command("delete"), command("restore"), rename}})
	b.waitRows("Pie")
}

// A time or a repeat that is chosen for an unread line leaves it the day that it names.
func TestUnreadLineKeepsItsDay(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	first, lists := open(t, node, "/"), 0
	run := func(name, line string, edit func(b *tab), wantDate, wantTime string) {
		t.Run(name, func(t *testing.T) {
			lists++
			list := fmt.Sprint("home", lists)
			call(t, node, "POST", "/v1/lists", object{"name": list})
			b := first.in(t)
			b.visit("/list/" + list)
			b.setOffline(true)
			b.addLine(line)
			b.openDetailsOf(line)
			edit(b)
			b.goOnline()
			waitStored(t, node, list, "date", wantDate)
			waitStored(t, node, list, "time", wantTime)
		})
	}
	typing := func(texts ...string) func(b *tab) {
		return func(b *tab) {
			for _, text := range texts {
				b.replace("date", text)
			}
		}
	}

	run("a button", "Post tomorrow", func(b *tab) {
		b.click(factButton("date"))
		b.click(".when-picker .item + .when-common button:last-child")
		b.click(".when-foot .main")
	}, day(1), "18:00")
	run("two typed times", "Post tomorrow", typing("4pm", "5pm"), day(1), "17:00")
	run("a line without a day", "Post", typing("5pm"), day(0), "17:00")
	run("a day that is named", "Post tomorrow", typing("today 5pm"), day(0), "17:00")
	run("a day before and after", "Post tomorrow", typing(day(3), "5pm", day(4)), day(4), "17:00")
	run("a repeat", "Post tomorrow", typing("every week"), day(1), "<nil>")
}

// The counts that a node gave with the lists are older than the copy and the waiting changes.
func TestCountsAfterAnOfflineStart(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk")
	add(t, node, "home", "Tea")
	call(t, node, "POST", "/v1/lists", object{"name": "trip"})
	b := open(t, node, "/list/trip")
	b.addLine("Tent")
	b.waitSaved(3)
	b.waitQueue(0)
	b.setOffline(true)
	b.addLine("Stove")
	b.followLink("/list/home")
	b.keyOn("Tea", " ")
	b.waitQueue(2)
	b.visit("/list/trip")
	b.waitRows("Tent", "Stove")
	b.waitAll("nav .lists b", "1", "2")

	b.fromListMenu("Edit list")
	b.press("Delete list")
	b.followLink("/trash")
	b.waitText("main", "list with 2 to-dos")
}

func TestToastOfATickNamesTheDayThatWasChosenSince(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addItems(t, node, "home", []object{{"title": "Plants", "date": day(0), "repeat": "FREQ=DAILY;INTERVAL=3", "repeat_from": "done"}})
	b := open(t, node, "/list/home")
	b.waitLaterDates(1)
	b.size(390, 800, "light") // there a new date has no toast of its own
	b.setOffline(true)
	b.stopClock()
	b.click(boxOf("Plants"))
	b.openDetailsOf("Plants")
	b.replace("date", "tomorrow")
	b.goOnline()
	b.waitToast("Done: Plants. Next: tomorrow")
}

// The second click of a double click lands beside the sheet that the first has opened.
func TestDoubleClickKeepsItsSheetOpen(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "Trip", "Tent")
	call(t, node, "DELETE", "/v1/lists/Trip", nil)
	add(t, node, "Trip", "Passport")
	b := open(t, node, "/trash")
	b.press("Put back")
	b.wait(query("dialog input"))
	b.do(chromedp.MouseClickXY(5, 5, chromedp.ClickCount(2)))
	b.retype("dialog input", "Old")
	waitStored(t, node, "Old", "title", "Tent")
}
