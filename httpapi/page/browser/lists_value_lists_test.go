package browser_test

import (
	"encoding/base64"
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/chromedp/kb"

	"todod/cmd/localnode"
)

func putValue(t *testing.T, node *localnode.Node, list, key, value string) {
	t.Helper()
	command := object{"op": "put", "list": list, "key": key, "base64": base64.StdEncoding.EncodeToString([]byte(value))}
	call(t, node, "POST", "/v1/batch", object{"commands": []object{command}})
}

// waitCopy waits until the offline copy has one text, and expects it to lack another.
func (b *tab) waitCopy(has, lacks string) {
	b.t.Helper()
	saved := ""
	waitFor(b.t, "true", func() string {
		saved = b.eval(readStoreJS("picture") + ".then(JSON.stringify)")
		return fmt.Sprint(strings.Contains(saved, has))
	})
	if strings.Contains(saved, lacks) {
		b.t.Errorf("the offline copy has %q: %s", lacks, saved)
	}
}

func TestListsOfValuesStayOutOfTheWay(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Change the password")
	putValue(t, node, "app", "db/password", "hunter2")
	putValue(t, node, "app", "db/host", "10.0.0.7")
	m := newMeter(t, node)
	b := openIn(t, browser, m.URL, "/lists")
	const include = "Include lists of values"

	b.step(t, "they have their own group, and are neither counted nor loaded", func(t *testing.T) {
		b.waitText("header p", "1 to do")
		b.waitText(".all-lists h2:last-of-type + ul", "app")
		b.waitText(".side h2:last-of-type + ul", "app")
		b.saveAtBothWidths("lists")

		putValue(t, node, "app", "db/user", "hunter3")
		putValue(t, node, "newer", "token", "hunter4")
		call(t, node, "POST", "/v1/lists/app/entries/1/place", object{"last": true})
		add(t, node, "home", "Milk")
		b.waitText(".side h2:last-of-type + ul", "newer")
		b.waitText("header p", "2 to do")
		b.waitCopy("Milk", "hunter")
		if read := m.bytes("/v1/lists/app/"); read > 0 {
			t.Errorf("the page has read %d bytes of a list that was never opened: %v", read, m)
		}
	})
	b.step(t, "an open one follows its values, which have no box and are not saved", func(t *testing.T) {
		b.click(`.side a[href="/list/app"]`)
		b.waitRows("db/host", "db/user", "db/password")
		putValue(t, node, "app", "db/port", "5432")
		b.waitText("header p", "4 values")
		b.expect("the boxes", `[...document.querySelectorAll(".row .tick")].some((box) => box.checkVisibility({opacityProperty: true}))`, "false")
		b.saveAtBothWidths("list")

		b.eval(query("li.row input") + ".focus()")
		b.keys(" ")
		b.waitQueue(0)
		waitStored(t, node, "app", "done", "false|false|false|false")
		b.waitText(`.side a[href="/lists"] b`, "2")

		add(t, node, "home", "Bread")
		b.waitCopy("Bread", "hunter")
		b.click("li.row a")
		b.waitValue("aside .notes", "10.0.0.7")
		b.saveAtBothWidths("details")
	})
	b.step(t, "a search, a filter and the trash can include them", func(t *testing.T) {
		b.visit("/search?q=password")
		b.waitRows("Change the password")
		b.saveAtBothWidths("search")
		b.press(include)
		b.waitRows("Change the password", "db/password")
		b.saveAtBothWidths("search-extended")

		b.visit("/filter?f=key:db/p*")
		b.waitText(".rows", include)
		b.press(include)
		b.waitRows("db/password", "db/port")

		call(t, node, "DELETE", "/v1/lists/app/entries/3", nil)
		b.visit("/trash")
		b.waitText(".rows", "Empty.")
		b.saveAtBothWidths("trash")
		b.press(include)
		b.waitText(".rows", "db/user")
	})
	b.step(t, "a to-do brings the whole list back", func(t *testing.T) {
		b.visit("/lists")
		b.waitText("header p", "3 to do")
		add(t, node, "app", "Rotate it")
		b.waitText("header p", "7 to do")
		b.waitCopy("10.0.0.7", "hunter4")
	})
	b.step(t, "and so it does while the page is closed", func(t *testing.T) {
		b.visit("/docs")
		add(t, node, "newer", "Renew it")
		b.visit("/lists")
		b.waitText("header p", "9 to do")
		b.waitCopy("hunter4", "db/user")
	})
}

func TestOwnerMarksAnOlderList(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	call(t, node, "POST", "/v1/lists/app/entries", object{"title": "Set it up", "done": true})
	putValue(t, node, "app", "password", "hunter2")
	b := open(t, node, "/list/app")
	b.waitText("li.row", "password")
	b.waitCopy("hunter2", `"values"`)

	b.fromListMenu("Make it a list of values")
	b.waitToast("“Set it up” is a to-do, and would be hidden. Move it to another list first.")

	call(t, node, "DELETE", "/v1/lists/app/entries/1", nil)
	b.fromListMenu("Make it a list of values")
	b.waitText("header p", "1 value")
	b.waitRows("password")
	b.waitCopy(`"values":true`, "hunter2")

	b.click(".list-tools > :last-child")
	b.wait(query(".list-menu"))
	b.saveAtBothWidths("menu")
	b.keys(kb.Escape)
	b.fromListMenu("Make it an ordinary list")
	b.waitText("header p", "1 to do")
	b.waitCopy("hunter2", `"values":true`)
}

func TestEditsLeaveUnusualValuesAlone(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	putValue(t, node, "app", "app.ini", "[db]\r\nhost=a\r\nport=1\nuser=x\n")
	b := open(t, node, "/list/app/1")
	const field = "aside .notes"

	b.step(t, "mixed line ends are read-only", func(t *testing.T) {
		b.waitText(`aside [data-field="notes"]`, "Its lines end in different ways")
		b.expect("read-only", query(field)+".readOnly", "true")
		b.saveAtBothWidths("mixed")
		putValue(t, node, "app", "app.ini", "port=1")
		b.wait("!" + query(field) + ".readOnly")
	})
	b.step(t, "messages say value", func(t *testing.T) {
		b.waitHistory("Value")
		b.click(field)
		b.keys(kb.End + "2")
		putValue(t, node, "app", "app.ini", "port=3")
		b.waitText("li.row", "port=3")
		b.keys(kb.Tab)
		b.waitText("aside .conflict", "set the value to “port=3”")
	})
	b.step(t, "typed text never replaces bytes", func(t *testing.T) {
		putValue(t, node, "app", "app.ini", "\x00\x01")
		b.waitText("aside .conflict", "The value is binary or large now.")
		b.waitText("aside .conflict pre", "port=12")
		b.waitAll("aside .conflict button", "Discard")
		b.saveAtBothWidths("binary")
	})
}

func TestDuplicateKeepsTheKeyOfARenamedValue(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	putValue(t, node, "app", "app.ini", "port=1")
	call(t, node, "PATCH", "/v1/lists/app", object{"values": false})
	call(t, node, "PATCH", "/v1/lists/app/entries/1", object{"title": "Settings"})
	call(t, node, "POST", "/v1/lists/app/entries", object{"title": "From a phone", "uid": "0f8fad5b-d9cb-469f-a165-70867728950e"})

	b := open(t, node, "/list/app")
	b.fromListMenu("Duplicate")
	b.waitText("h1", "app copy")
	b.expect("the keys of the duplicate",
		`fetch("/v1/lists/app copy/entries").then((r) => r.json()).then((page) => page.entries.map((e) => e.uid ?? "none"))`, "app.ini,none")
}

func TestValueOffersNoFieldOfAToDo(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	putValue(t, node, "app", "password", "hunter2")
	b := open(t, node, "/list/app/1")
	const fields = `[...document.querySelectorAll("aside [data-field]")].filter((e) => e.checkVisibility()).map((e) => e.dataset.field)`

	b.waitValue("aside .notes", "hunter2")
	b.expect("the fields", fields, "tags,notes")
	b.expect("a fixed title", query("aside .title")+".readOnly", "true")
	b.expect("no comments", query("aside form.say")+".hidden", "true")
	b.saveAtBothWidths("value")

	call(t, node, "PATCH", "/v1/lists/app", object{"values": false})
	b.wait(query(`aside [data-field="date"]`))
	b.wait("!" + query("aside .title") + ".readOnly")
}

func TestPageAsksBeforeValuesReachPhones(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "app", "Set it up")
	putValue(t, node, "app", "password", "hunter2")
	putValue(t, node, "app", "user", "ann")
	call(t, node, "DELETE", "/v1/lists/app/entries/1", nil)
	call(t, node, "PATCH", "/v1/lists/app", object{"values": true})
	b := open(t, node, "/trash")
	const isMarked = `fetch("/v1/lists/app").then((r) => r.json()).then((list) => Boolean(list.values))`

	b.click("li.row.gone button")
	b.waitText("dialog", "so 2 values then reach phones")
	b.saveAtBothWidths("reveal")
	b.press("Cancel")
	b.waitQueue(0)
	b.expect("the mark after no", isMarked, "true")

	b.click("li.row.gone button")
	b.press("Make it an ordinary list")
	waitFor(t, "false", func() string { return b.eval(isMarked) })
}

func TestPageAsksBeforeItRenamesAListOfValues(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	putValue(t, node, "app", "password", "hunter2")
	b := open(t, node, "/list/app")

	b.fromListMenu("Edit list")
	b.retype("dialog input[name=name]", "billing")
	b.waitText("dialog.ask", "Programs that use the name “app” get an error")
	b.expect("the old name", `fetch("/v1/lists/app").then((r) => r.status)`, "200")
	b.press("Rename")
	b.waitText("h1", "billing")
}
