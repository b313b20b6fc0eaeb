package browser_test

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"todod/cmd/localnode"
)

// storedField returns a function that reads one field of an answer.
func storedField(t *testing.T, node *localnode.Node, path, field string) func() string {
	return func() string { return fmt.Sprint(call(t, node, "GET", path, nil)[field]) }
}

// keepFilter saves a filter under a name.
func (b *tab) keepFilter(filter, name string) {
	b.t.Helper()
	b.followLink("/filter?f=" + filter)
	b.press("Keep this filter")
	b.retype("dialog input", name)
	b.waitToast("Your filters were saved")
}

// Another device changes a setting, which makes no event. This device then changes another part of it.
func TestStaleSettingsOverwriteNothing(t *testing.T) {
	t.Parallel()
	node, ann, b := sharedHome(t)
	ann.end()
	for _, list := range []string{"a", "b", "c"} {
		add(t, node, list, "Milk")
	}
	b.visit("/list/a")

	b.step(t, "filters", func(t *testing.T) {
		call(t, node, "PATCH", "/v1/preferences", object{"filters": []object{{"name": "Urgent", "filter": "p1"}}})
		b.keepFilter("overdue", "Late")
		waitFor(t, "[map[filter:p1 name:Urgent] map[filter:overdue name:Late]]", storedField(t, node, "/v1/preferences", "filters"))
	})
	b.step(t, "filters that are saved between the read and the write", func(t *testing.T) {
		b.followLink("/filter?f=p2")
		b.press("Keep this filter")
		release := b.holdReply("/v1/preferences", func() { b.retype("dialog input", "Soon") })
		call(t, node, "PATCH", "/v1/preferences", object{"filters": []object{{"name": "Calls", "filter": "#call"}}})
		release()
		waitFor(t, "[map[filter:#call name:Calls] map[filter:p2 name:Soon]]", storedField(t, node, "/v1/preferences", "filters"))
	})
	b.step(t, "order of lists", func(t *testing.T) {
		defer b.closeSheets()
		b.followLink("/list/a")
		b.fromListMenu("Edit list")
		b.click(orderButton)
		call(t, node, "PATCH", "/v1/preferences", object{"lists": []string{"home", "a", "b", "c"}})
		b.press("Move down")
		waitFor(t, "[home b a c]", storedField(t, node, "/v1/preferences", "lists"))
	})
	b.step(t, "colour of a list", func(t *testing.T) {
		b.followLink("/list/b")
		b.fromListMenu("Edit list")
		call(t, node, "PATCH", "/v1/lists/b", object{"colour": "#c4514a"})
		b.wait(query(`.side .dot[style*="#c4514a"]`))
		b.retype(`.list-sheet [name="name"]`, "bikes")
		b.waitText("h1", "bikes")
		b.waitQueue(0)
		waitFor(t, "#c4514a", storedField(t, node, "/v1/lists/bikes", "colour"))
	})
	b.step(t, "notices", func(t *testing.T) {
		b.send("PUT", "/v1/lists/home/notify", `{"on":[]}`)
		b.followLink("/news")
		clicking("main header button.icon", "dialog .item")(b)
		b.wait(query("dialog .notices"))
		b.send("PUT", "/v1/lists/home/notify", `{"on":["done"]}`)
		b.click(`dialog [name="assigned"]`)
		waitFor(t, "assigned,done", func() string {
			return b.eval(`fetch("/v1/lists/home/notify").then((r) => r.json()).then(({on}) => on.sort())`)
		})
	})
}

func TestImportedFiltersShowAndAreUndone(t *testing.T) {
	t.Parallel()
	source, node := start(t, 1)[0], start(t, 1)[0]
	add(t, source, "home", "Milk")
	call(t, source, "PATCH", "/v1/preferences", object{"filters": []object{{"name": "Urgent", "filter": "p1"}}})
	res, err := http.Get("http://" + source.HTTP + "/v1/export?format=zip")
	must(t, err)
	defer res.Body.Close()
	zip, err := io.ReadAll(res.Body)
	must(t, err)

	b := open(t, node, "/settings/import")
	b.waitText(".import", "Choose a file")
	call(t, node, "PATCH", "/v1/preferences", object{"filters": []object{{"name": "Late", "filter": "overdue"}}})
	b.dropFile("lists.zip", string(zip))
	b.press("Import 1 to-do")
	b.step(t, "they show", func(*testing.T) { b.waitText(".side", "Urgent") })
	b.press("Undo the import")
	waitFor(t, "[map[filter:overdue name:Late]]", storedField(t, node, "/v1/preferences", "filters"))
}

// A form that is limited to a list stays limited, whatever becomes of the lists.
func TestFormsKeepTheirLists(t *testing.T) {
	t.Parallel()
	node, ann, eve := sharedHome(t)
	add(t, node, "diary", "Secret")
	eve.visit("/settings/phone")
	eve.click(`.list-choice [value="home"]`)
	eve.pick(`[name="feed-list"]`, "diary")
	const ticked = `[...document.querySelectorAll(".list-choice :checked")].map((box) => box.value)`

	ann.send("PUT", "/v1/lists/garden/shares/eve", `{"may":"write"}`)
	eve.wait(query(`.list-choice [value="ann/garden"]`))
	eve.expect("a new list", ticked, "home")

	call(t, node, "PATCH", "/v1/lists/home", object{"name": "house"})
	eve.wait(query(`.list-choice [value="house"]`))
	eve.expect("a new name", ticked, "house")

	call(t, node, "DELETE", "/v1/lists/house", nil)
	call(t, node, "DELETE", "/v1/lists/diary", nil)
	eve.wait(`!/house|diary/.test(document.querySelector(".side").innerText)`)
	eve.expect("a deleted list", ticked, "house")
	eve.expect("the list of a feed", query(`[name="feed-list"]`)+".value", "diary")

	eve.click(`.list-choice [value="ann/garden"]`)
	ann.send("DELETE", "/v1/lists/garden/shares/eve", "")
	eve.wait(`!/garden/.test(document.querySelector(".side").innerText)`)
	eve.retype(`form:has(.list-choice) > input`, "my phone")
	eve.wait(`/You no longer have these lists: (house, garden|garden, house)\./.test(document.querySelector("main").innerText)`)
	eve.saveInAllLooks("token")
}

func TestOpenDialogsFollow(t *testing.T) {
	t.Parallel()
	node, ann, eve := sharedHome(t)
	add(t, node, "home", "Milk")
	visitAsGuest := func() {
		eve.send("PUT", "/v1/lists/home/shares/ann", `{"may":"write"}`)
		ann.visit("/list/eve%2Fhome")
	}

	ann.step(t, "a link and a name", func(*testing.T) {
		visitAsGuest()
		ann.click(sharingButton)
		ann.waitText(".share", "Can change")
		ann.idle()
		eve.send("POST", "/v1/lists/home/links", `{"name":"Grandma"}`)
		eve.send("PUT", "/v1/session/name", `{"display_name":"Evelyn"}`)
		ann.waitText(".share", "Anybody with the link")
		ann.waitText(".share", "Evelyn")
	})
	for name, open := range map[string]func(*tab){
		"Shared":   clicking(sharingButton),
		"Activity": func(b *tab) { b.fromListMenu("Activity") },
	} {
		ann.step(t, "the end of a share closes "+name, func(*testing.T) {
			visitAsGuest()
			open(ann)
			ann.wait(query("dialog[open]"))
			eve.send("DELETE", "/v1/lists/home/shares/ann", "")
			ann.wait(noSheetJS)
			ann.waitText(".rows", "no longer shared with you")
		})
	}
	ann.step(t, "a new change in Activity", func(*testing.T) {
		visitAsGuest()
		ann.fromListMenu("Activity")
		ann.wait(query(`.activity[aria-busy="false"]`))
		add(t, node, "home", "Eggs")
		ann.waitText(".activity", "Eggs")
	})
	ann.step(t, "an invitation that was used", func(*testing.T) {
		ann.visit("/settings/people")
		ann.retype(".invite input", "tom")
		_, code, _ := strings.Cut(ann.text(".handover code"), "#")
		const join = `fetch("/v1/welcome", {method: "POST", credentials: "omit", headers: {"Content-Type": "application/json"},
			body: JSON.stringify({code: %q, password: %q})})`
		eve.eval(fmt.Sprintf(join, code, password))
		ann.waitText(".handover", "Tom has used the link.")
		ann.saveInAllLooks("used")
	})
}

// The proxy answers as a cluster whose version is held at 10.
func TestFilterIsSavedWithoutConditions(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	m := newMeter(t, node)
	m.answer(func(w http.ResponseWriter, r *http.Request) bool {
		body, _ := io.ReadAll(r.Body)
		r.Body = io.NopCloser(bytes.NewReader(body))
		conditional := bytes.Contains(body, []byte("if_filters"))
		if conditional {
			w.Header().Set("Content-Type", "application/problem+json")
			w.WriteHeader(http.StatusConflict)
			fmt.Fprint(w, `{"status":409,"code":"version","outcome":"not_applied"}`)
		}
		return conditional
	})

	b := openIn(t, browser, m.URL, "/")
	b.keepFilter("overdue", "Late")
	waitFor(t, "[map[filter:overdue name:Late]]", storedField(t, node, "/v1/preferences", "filters"))
}
