package browser_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

func TestTicks(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	first := open(t, node, "/docs")
	run := func(name, list string, todos []map[string]any, test func(t *testing.T, b *tab, want func(field, values string))) {
		t.Run(name, func(t *testing.T) {
			for _, todo := range todos {
				call(t, node, "POST", "/v1/lists/"+list+"/entries", todo)
			}
			b := first.in(t)
			b.visit("/list/" + list)
			test(t, b, func(field, values string) {
				t.Helper()
				b.waitQueue(0)
				waitFor(t, values, func() string { return stored(t, node, list, field) })
			})
		})
	}
	repeating := func(title string, days int, rule string) map[string]any {
		return map[string]any{"title": title, "date": day(days), "repeat": "FREQ=" + rule}
	}

	run("a double click", "rent", []map[string]any{repeating("Rent", 0, "WEEKLY")}, func(t *testing.T, b *tab, want func(string, string)) {
		b.click(boxOf("Rent"))
		b.click(boxOf("Rent"), chromedp.ClickCount(2))
		want("date", day(7))
		b.visit("/list/rent?by=done") // the page that ticked would hold the row for 5 s
		b.wait(rowJS("Rent") + `?.matches(".done:has(.by)")`)
	})

	pills := map[string]any{"title": "Pills", "date": day(0), "x": map[string]any{"ical": []string{far("RDATE;VALUE=DATE:20410310")}}}
	run("a series of a calendar program ends", "pills", []map[string]any{pills}, func(t *testing.T, b *tab, want func(string, string)) {
		b.click(boxOf("Pills"))
		b.waitText(".toasts", "Done: Pills. The whole series has ended.")
		want("done", "true")
	})

	run("tick and untick offline", "cat", []map[string]any{repeating("Feed", 0, "DAILY")}, func(t *testing.T, b *tab, want func(string, string)) {
		b.followLink("/list/cat?by=done")
		b.waitText("main", "Nothing is done yet.") // it shows once a node has answered
		b.followLink("/list/cat")
		b.setOffline(true)
		tick := fmt.Sprintf(`document.querySelector(%q).click()`, boxOf("Feed"))
		b.eval(tick)
		waitFor(t, "true", func() string { return b.eval(readStoreJS("changes") + `.then(([c]) => Boolean(c?.body))`) }) // it is being sent
		b.eval(tick)
		b.wait(rowJS("Feed") + `.matches(":not(.done)")`)
		b.waitQueue(2) // the tick may have arrived, so an undo follows it
		b.setOffline(false)
		want("date", day(0))
		want("completed", "<nil>")
	})

	run("postponing keeps the rhythm", "chores", []map[string]any{repeating("Recycling", -3, "WEEKLY"), repeating("Sheets", -5, "WEEKLY;INTERVAL=2")},
		func(t *testing.T, b *tab, want func(string, string)) {
			b.followLink("/")
			b.moveAllTo("Today")
			want("date", day(0)+"|"+day(0))
			b.click(boxOf("Recycling"))
			want("date", day(4)+"|"+day(0))

			b.followLink("/list/chores")
			b.eval(fmt.Sprintf(`document.querySelector(%q).focus()`, boxOf("Sheets")))
			b.setDate(day(1))
			b.waitText(".toasts", "Sheets: moved only this time")
			b.saveScreenshot("postponed")
			b.setEveryDate(day(1))
			b.waitText(".toasts", "Sheets: every 2 weeks. After this one: ")
			b.click(boxOf("Sheets"))
			want("date", day(4)+"|"+day(15))
		})

	run("the rule follows a moved series", "flat", []map[string]any{{"title": "Rent", "date": far("2041-01-01"), "repeat": "FREQ=MONTHLY;BYMONTHDAY=1"},
		{"title": "Filter", "date": far("2041-01-31"), "repeat": "FREQ=MONTHLY"}}, func(t *testing.T, b *tab, want func(string, string)) {
		b.eval(fmt.Sprintf(`document.querySelector(%q).focus()`, boxOf("Rent")))
		b.setEveryDate(far("2041-01-31"))
		b.waitText(".toasts", "Rent: every month on the last day. After this one: ")
		b.click(boxOf("Rent"))
		want("date", far("2041-02-28|2041-01-31"))
		b.visit("/list/flat/2")
		b.waitText(`aside [data-field="repeat"]`, far("Skips February 2041 and other months without this day."))
		b.saveScreenshot("skips")
	})

	run("a parent completes its subtasks", "move", []map[string]any{{"title": "Move"}, {"title": "Pack", "parent": 1}, {"title": "Books", "parent": 2}, {"title": "Other"}},
		func(t *testing.T, b *tab, want func(string, string)) {
			b.click(boxOf("Move"))
			want("done", "true|true|true|false")
			b.undoByKeys()
			want("done", "false|false|false|false")
		})

	run("offline works like online", "house", []map[string]any{{"title": "Old"}, {"title": "Paint"}}, func(t *testing.T, b *tab, want func(string, string)) {
		add(t, node, "shed", "Rake")
		add(t, node, "shed", "Spade")
		b.wait(`document.querySelector('.side a[href="/list/shed"] b')?.innerText === "2"`)
		b.setOffline(true)
		b.waitText(".toast.off.on", "No connection")

		b.addLine("Tiles")
		b.click(`main li.row:last-child a`)
		b.click("aside .small input")
		b.write("Grout")
		b.keys(kb.Enter)
		b.waitRows("Old", "Paint", "Tiles", "Grout")

		b.eval(fmt.Sprintf(`document.querySelector(%q).focus()`, boxOf("Paint")))
		b.keys(kb.Escape + "m")
		b.wait(`document.querySelector("dialog input")`)
		b.write("shed")
		b.keys(kb.Enter)
		b.waitRows("Old", "Tiles", "Grout")

		b.eval(fmt.Sprintf(`document.querySelector(%q).focus()`, boxOf("Old")))
		b.keys(kb.Delete)
		b.wait(`/Deleted: Old\s+Undo/.test(document.querySelector(".toasts").innerText)`)
		b.followLink("/trash")
		b.waitRows("Old")
		b.saveScreenshot("trash")
		b.click("main li.row button")
		b.waitRows()

		b.followLink("/list/shed")
		b.click(boxOf("Paint")) // in its old list it had the id of Spade
		b.click(".side h2 button")
		b.waitFocusOn("dialog input")
		b.write("Attic")
		b.keys(kb.Enter)
		b.waitText(".side", "Attic")
		b.followLink("/list/house")
		b.clickOn(rowJS("Tiles") + `?.querySelector("a")`)

		b.setOffline(false)
		want("title", "Old|Tiles|Grout")
		want("parent", "<nil>|<nil>|3")
		b.wait(`location.pathname === "/list/house/3" && document.querySelector("aside .title").value === "Tiles"`)
		waitFor(t, "false|false|true", func() string { return stored(t, node, "shed", "done") })
		call(t, node, "GET", "/v1/lists/Attic", nil)
	})

	run("typing goes on while a new to-do is stored", "notes", nil, func(t *testing.T, b *tab, want func(string, string)) {
		b.setOffline(true)
		b.addLine("Letter")
		b.click("main li.row a")
		b.click("aside .notes")
		b.write("Dear ")
		b.setOffline(false)
		want("title", "Letter")
		b.keys("Max" + kb.Escape) // outside of a field, these are shortcuts
		want("notes", "Dear Max")
	})

	const keepHeld = `((later) => window.setTimeout = (f, ms, ...rest) =>
		later(f, ms === 5000 ? 600000 : ms, ...rest))(setTimeout)`
	four := []object{{"title": "A"}, {"title": "B"}, {"title": "C"}, {"title": "D"}}

	// The late order still has the ticked to-dos, so the page reads the whole list.
	run("ticks overtake the reply with a new order", "late", four, func(t *testing.T, b *tab, want func(string, string)) {
		b.waitRows("A", "B", "C", "D")
		b.eval(keepHeld)
		b.eval(`((send, gate) => window.fetch = async (url, init) => {
			const reply = await send(url, init);
			if (String(url).includes("fields=id") && (await reply.clone().json()).entries[2]?.id === 4) {
				window.release = gate.resolve;
				await gate.promise;
			}
			return reply;
		})(fetch, Promise.withResolvers())`)
		place := object{"op": "place", "list": "late", "id": 4, "place": object{"before": 3}}
		call(t, node, "POST", "/v1/batch", object{"commands": []object{place}})
		b.wait(`"release" in window`)

		b.click(boxOf("A"))
		b.click(boxOf("B"))
		want("done", "true|true|false|false")
		b.eval(`release()`)
		b.waitRows("A", "B", "D", "C")
	})

	run("ticked rows keep their places in a new order", "order", four, func(t *testing.T, b *tab, want func(string, string)) {
		b.eval(keepHeld)
		b.click(boxOf("A"))
		b.click(boxOf("B"))
		want("done", "true|true|false|false")
		call(t, node, "POST", "/v1/batch", object{"commands": []object{{"op": "place", "list": "order", "id": 4, "place": object{"before": 3}}}})
		b.waitRows("A", "B", "D", "C")
	})

	var many []map[string]any
	for i := range 25 {
		many = append(many, map[string]any{"title": fmt.Sprint("Thing ", i)})
	}
	run("a new row is in reach on a phone", "long", many, func(t *testing.T, b *tab, _ func(string, string)) {
		b.size(390, 844, "light")
		inReach := func(title string) {
			t.Helper()
			b.wait(`(row => { const r = row?.getBoundingClientRect(), bottom = document.querySelector(".add").getBoundingClientRect().top;
				return r?.top > 0 && r.bottom <= bottom + 1 })(` + rowJS(title) + `)`)
		}
		b.addLine("Online")
		inReach("Online")
		b.waitQueue(0)
		b.setOffline(true)
		b.addLine("Offline")
		b.waitText(".toast.off.on", "1 change waits here")
		inReach("Offline")
		b.saveScreenshot("phone")
		b.setOffline(false)
		b.waitQueue(0)
	})

	run("the offline copy has confirmed changes", "copy", []map[string]any{{"title": "Tea"}}, func(t *testing.T, b *tab, want func(string, string)) {
		b.eval(`navigator.serviceWorker.ready`)
		b.click(boxOf("Tea"))
		b.addLine("Jam")
		want("done", "true|false")
		waitFor(t, "Tea true,Jam false", func() string {
			return b.eval(snapshotJS + `.then(all => all?.entries.filter(e => e.list === "copy").map(e => e.title + " " + e.done))`)
		})
		node.Kill()
		b.visit("/list/copy")
		b.waitRows("Jam", "Tea")
	})
}

// The changes that release 4997859 left in a browser go out with the keys and bodies that they have.
func TestChangesOfTheReleasedPage(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk")
	add(t, node, "home", "Cat today every day")
	b := open(t, node, "/list/home")
	waitFor(t, "Milk,Cat", func() string { return b.eval(cachedTitlesJS) })
	b.visit("/docs")
	b.eval(`new Promise(done => indexedDB.open("todod").onsuccess = e => {
		const tx = e.target.result.transaction("changes", "readwrite"), key = n => String(n).repeat(32);
		[
			{edits: [{op: "patch", list: "home", id: 1, set: {priority: 1}, old: {}}], body: {commands: [{op: "patch", list: "home", id: 1, priority: 1}]}},
			{typed: {list: "home", text: "Bread", literal: [], shown: {title: "Bread"}}},
			{edits: [{op: "patch", list: "home", id: 0, uid: key(1), set: {priority: 3}, old: {}}]},
			{edits: [{op: "patch", list: "home", id: 2, set: {done: true}, old: {done: false, date: "` + day(0) + `"}}]},
			{whole: {op: "add", list: "work", set: {}}},
		].forEach((c, n) => tx.objectStore("changes").put({key: key(n), n: 1e12 + n, at: new Date().toISOString(), says: "", ...c}, key(n)));
		tx.oncomplete = done;
	})`)
	// The page also has to do without what Firefox 120 and iPhones lack.
	devTools(b, page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{Source: `
		delete AbortSignal.any;
		delete window.Notification;
		delete HTMLInputElement.prototype.showPicker;
		navigator.standalone = false;
		const send = fetch;
		window.sent = [];
		window.fetch = (url, init) => (init?.headers?.["Idempotency-Key"] && sent.push(init.headers["Idempotency-Key"] + init.body), send(url, init));`})
	b.visit("/list/home/1")
	b.waitQueue(0)
	waitFor(t, "1|<nil>|3", func() string { return stored(t, node, "home", "priority") })
	waitFor(t, "<nil>|"+day(1)+"|<nil>", func() string { return stored(t, node, "home", "date") })
	call(t, node, "GET", "/v1/lists/work", nil)
	if got := b.eval(`sent[0]`); got != strings.Repeat("0", 32)+`{"commands":[{"op":"patch","list":"home","id":1,"priority":1}]}` {
		t.Errorf("sent %s", got)
	}

	b.visit("/list/home/2")
	b.wait(`document.querySelector("aside .title")`)
	b.eval(query("aside.details") + ".focus()") // the key for the date works only there or in a row
	b.setDate(day(3))
	waitFor(t, "<nil>|"+day(3)+"|<nil>", func() string { return stored(t, node, "home", "date") })

	b.click(factButton("date"))
	b.centre(".when-stepper b")
	const reached = `(r => document.elementFromPoint(r.x + r.width / 2, r.y + r.height / 2).type)(document.querySelector(".when-stepper b").getBoundingClientRect())`
	if got := b.eval(reached); got != "time" {
		t.Errorf("a tap on the time reaches a %s", got)
	}
	b.waitQueue(0)
	b.visit("/settings")
	b.waitText("main", "Put todod on your Home Screen")
}
