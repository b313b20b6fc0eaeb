package browser_test

import (
	"testing"
	"time"

	"github.com/chromedp/chromedp/kb"
)

func TestOnlyAFinishedValueIsSaved(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	const path, field = "/v1/lists/app/keys/app.ini", "aside .notes"
	call(t, node, "PUT", path, object{"title": "app.ini", "notes": "[db]\r\nport="})
	b := open(t, node, "/list/app/1")
	want := func(t *testing.T, value string) {
		t.Helper()
		b.advance(3 * time.Second) // ordinary notes are saved by then
		b.waitQueue(0)
		waitStored(t, node, "app", "notes", value)
	}
	typeAtEnd := func(keys string) {
		b.click(field)
		b.eval(query(field) + ".setSelectionRange(99, 99)")
		b.keys(keys)
	}
	kind := `((e) => [e.ariaLabel, e.spellcheck, /monospace/.test(getComputedStyle(e).fontFamily)])(` + query(field) + `)`
	b.expect("value", kind, "Value,false,true")

	b.step(t, "an edit that is taken back stores nothing", func(t *testing.T) {
		rev := stored(t, node, "app", "rev")
		typeAtEnd("a" + kb.Backspace + kb.Tab)
		want(t, "[db]\r\nport=")
		waitStored(t, node, "app", "rev", rev)
	})
	b.step(t, "neither a pause nor another window saves", func(t *testing.T) {
		typeAtEnd("54")
		b.eval(query(field) + `.dispatchEvent(new FocusEvent("blur"))`) // the field stays the active element
		want(t, "[db]\r\nport=")
		b.keys("32" + kb.Enter + kb.Tab)
		want(t, "[db]\r\nport=5432\r\n")
	})
	b.step(t, "a restored draft waits", func(t *testing.T) {
		typeAtEnd("tls")
		b.refresh()
		b.waitText(".notes + .unsaved", "Not saved yet.")
		typeAtEnd(kb.Escape)
		want(t, "[db]\r\nport=5432\r\n")
		b.click(".notes + .unsaved button:last-child")
		want(t, "[db]\r\nport=5432\r\ntls")
	})
	b.step(t, "a new name of the list saves nothing, and the typing goes on", func(t *testing.T) {
		typeAtEnd("13" + kb.ArrowLeft)
		for _, names := range [][2]string{{"app", "prod"}, {"prod", "app"}} {
			call(t, node, "PATCH", "/v1/lists/"+names[0], object{"name": names[1]})
			b.waitText("aside .in-list bdi", names[1])
		}
		want(t, "[db]\r\nport=5432\r\ntls")
		b.keys("." + kb.Tab)
		want(t, "[db]\r\nport=5432\r\ntls1.3")
	})
	b.step(t, "a restored draft does not replace a later put unasked", func(t *testing.T) {
		typeAtEnd("=on")
		call(t, node, "PATCH", path, object{"notes": "newer"})
		b.refresh()
		b.waitText("li.row", "newer")
		b.click(".notes + .unsaved button:last-child")
		b.wait(query("aside .conflict"))
		waitStored(t, node, "app", "notes", "newer")
	})
	b.step(t, "another title needs a yes, and makes ordinary notes that keep their line ends", func(t *testing.T) {
		b.click("aside .conflict button")
		call(t, node, "PATCH", path, object{"notes": "a\r\nb"})
		b.waitValue(field, "a\nb")
		b.retype("aside .title", "Settings")
		b.waitText("dialog", "Programs still read it under the key “app.ini”.")
		b.saveAtBothWidths("rename")
		b.press("Cancel")
		b.waitValue("aside .title", "app.ini")
		b.retype("aside .title", "Settings")
		b.press("Rename")
		waitStored(t, node, "app", "title", "Settings")
		b.expect("notes", kind, "Notes,true,false")
		typeAtEnd(kb.Enter + "c")
		want(t, "a\r\nb\r\nc")
	})
}

func TestNotesAreSavedInARenamedList(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Dentist")
	b := open(t, node, "/list/home/1")

	b.click("aside .notes")
	b.keys("Room ")
	call(t, node, "PATCH", "/v1/lists/home", object{"name": "flat"})
	b.waitText("aside .in-list bdi", "flat")
	b.keys("12" + kb.Tab)
	b.waitQueue(0)
	waitStored(t, node, "flat", "notes", "Room 12")
}

func TestDetailsShowALifetime(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	put := func(seconds int) {
		command := object{"op": "put", "list": "app", "key": "lock", "value": "n1", "ttl": seconds}
		call(t, node, "POST", "/v1/batch", object{"commands": []object{command}})
	}
	call(t, node, "POST", "/v1/lists", object{"name": "app", "values": false}) // in a list of values, there would be no box to tick
	put(86_400)
	b := open(t, node, "/list/app/1")
	const note = `aside [data-field="notes"] .skips`

	b.waitText(note, "Expires 24 hours after its last change.")
	b.click("aside .notes")
	b.keys("2" + kb.Tab)
	waitStored(t, node, "app", "notes", "n12")
	waitStored(t, node, "app", "ttl", "86400")

	put(3690)
	b.waitText(note, "Expires 1 hour, 1 minute")
	b.waitText(note, "30 seconds after")
	b.click("aside .head input")
	waitStored(t, node, "app", "done", "true")
	waitStored(t, node, "app", "ttl", "3690")

	// A put without a lifetime makes the value permanent.
	call(t, node, "POST", "/v1/batch", object{"commands": []object{{"op": "put", "list": "app", "key": "lock", "value": "n1"}}})
	b.wait(query(note) + ".hidden")

	typeWhileItGoes := func(text string, remove func()) {
		b.click("aside .notes")
		b.keys(kb.End + text)
		remove()
		b.waitText("aside .conflict pre", "n1"+text)
	}
	b.step(t, "a purged value is put back under its key", func(t *testing.T) {
		typeWhileItGoes("3", func() { call(t, node, "DELETE", "/v1/lists/app/entries/1?purge=true", nil) })
		b.click("aside .conflict button:last-of-type")
		waitStored(t, node, "app", "notes", "n13")
		waitStored(t, node, "app", "uid", "lock")
	})
	b.step(t, "an expired value stays gone", func(t *testing.T) {
		put(86_400)
		b.visit("/list/app/2")
		b.waitText(note, "Expires")
		typeWhileItGoes("4", func() { put(1) })
		b.waitText("aside .conflict h3", "This value has expired")
		b.waitAll("aside .conflict button", "Discard your change")
		b.saveAtBothWidths("expired")
	})
}

func TestHugeListHidesNoOther(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addMany(t, node, "app", 20_000, nil)
	add(t, node, "app", "Renew today")
	add(t, node, "home", "Dentist today")
	add(t, node, "shop", "Milk")
	const strip = ".toast.off"
	b := open(t, node, "/")
	b.waitRows("Renew", "Dentist")
	b.waitSaved(20_000)
	waitCount := func(want string) {
		t.Helper()
		waitFor(t, want, func() string { return b.evalNow(query("main header p") + `.innerText.replace(/\D/g, "")`) })
	}

	b.visit("/search?q=19999") // this row is above the limit, and must outlast the catch-up
	b.wait(query(".updating") + "?.hidden")
	b.waitRows("To-do 19999")
	b.followLink("/lists")
	waitCount("20003")

	b.setOffline(true)
	b.visit("/")
	b.waitRows("Renew", "Dentist")
	b.followLink("/list/shop")
	b.waitRows("Milk")
	b.expect("small list", query(strip)+`.innerText.includes("missing")`, "false")
	b.followLink("/list/app")
	b.waitText(strip, "Some to-dos may be missing here, because this device keeps only 20,000.")
	waitCount("20001")
	b.saveScreenshot("huge list")

	b.setOffline(false)
	waitFor(t, "true", func() string { return b.evalNow("!" + query(strip+".on")) })
	waitCount("20001")
	b.followLink("/")
	b.waitRows("Renew", "Dentist")
	b.followLink("/filter?f=open")
	b.waitText("main header p", "500+")
}

func TestTrashLoadsOlderRows(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Dentist")
	call(t, node, "DELETE", "/v1/lists/home/entries/1", nil)
	addMany(t, node, "app", 1000, nil)
	var deletes []object
	for id := 1; id <= 1000; id++ {
		deletes = append(deletes, object{"op": "delete", "list": "app", "id": id})
	}
	call(t, node, "POST", "/v1/batch", object{"commands": deletes})
	b := open(t, node, "/trash")

	b.click(".trash-older button")
	b.waitText("li.gone:last-child", "Dentist")
	b.expect("all rows", query(".trash-older")+".hidden", "true")
	b.click("li.gone:last-child button")
	waitStored(t, node, "home", "title", "Dentist")
}
