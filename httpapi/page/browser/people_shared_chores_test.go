package browser_test

import (
	"fmt"
	"testing"

	"github.com/chromedp/chromedp/kb"

	"todod/cmd/localnode"
)

// sharedHome starts a node on which Eve shares her list home with Ann, the admin. The test calls the node as Eve.
func sharedHome(t *testing.T) (node *localnode.Node, ann, eve *tab) {
	t.Helper()
	nodes := start(t, 1)
	people := withAccounts(t, nodes)
	people["eve"].send("PUT", "/v1/lists/home/shares/ann", `{"may":"write"}`)
	return nodes[0], people["ann"], people["eve"]
}

// One button moves the overdue to-dos that are the user's or nobody's. It leaves those of others.
func TestMoveToTodayLeavesOthersChores(t *testing.T) {
	t.Parallel()
	node, ann, _ := sharedHome(t)
	for _, assignee := range []string{"ann", "eve", ""} {
		call(t, node, "POST", "/v1/lists/home/entries", map[string]any{"title": "Chore-" + assignee, "date": day(-1), "assignee": assignee})
	}
	ann.waitRows("Chore-ann", "Chore-", "Chore-eve")
	ann.moveAllTo("Today")
	waitFor(t, day(0)+"|"+day(-1)+"|"+day(0), func() string { return stored(t, node, "home", "date") })
	ann.wait(`!document.querySelector(".rows h2 button").checkVisibility()`)
}

// Ann starts the page offline and assigns two to-dos, though nothing in the list was assigned before. Eve assigns them too.
// Each question names its to-do and Eve.
func TestAssignOfflineAndConflict(t *testing.T) {
	t.Parallel()
	node, ann, _ := sharedHome(t)
	add(t, node, "home", "Bins today")
	add(t, node, "home", "Dishes today")
	ann.waitRows("Bins", "Dishes")
	waitFor(t, "activated", func() string { return ann.eval(`navigator.serviceWorker.ready.then((r) => r.active.state)`) })
	waitFor(t, "Bins,Dishes", func() string { return ann.eval(cachedTitlesJS) })
	waitFor(t, "eve,ann", func() string { return ann.eval(savedWritersJS) })
	node.Kill()
	ann.visit("/")
	for id := 1; id <= 2; id++ {
		ann.click(fmt.Sprintf(`main a[href="/list/eve%%2Fhome/%d"]`, id))
		ann.pick(`[data-field="assignee"] select`, "ann")
		ann.click(`aside button[aria-label="Close"]`)
		ann.wait(`!document.querySelector("aside")`)
	}
	ann.setOffline(true)
	if err := node.Start(); err != nil {
		t.Fatal(err)
	}
	waitFor(t, "Bins|Dishes", func() string { return stored(t, node, "home", "title") })
	for _, id := range []string{"1", "2"} {
		call(t, node, "PATCH", "/v1/lists/home/entries/"+id, map[string]any{"assignee": "eve"})
	}
	ann.setOffline(false)
	for selector, title := range map[string]string{".conflict:first-child": "Bins", ".conflict:nth-child(2)": "Dishes"} {
		ann.waitText(selector, title+" · home")
		ann.waitText(selector, "Eve set the assignee to “Eve”. You had set “Ann”.")
	}
	ann.checkLook(axeCore(t), "conflicts")
	ann.size(390, 844, "light") // a phone shows one whole question
	ann.waitText("main > .conflicts", "1 of 2")
	ann.wait(`(e => e.scrollHeight === e.clientHeight && !e.lastElementChild.checkVisibility())(document.querySelector("main > .conflicts"))`)
	ann.size(1280, 800, "light")
	ann.click(".conflict:nth-child(2) a")
	ann.waitText("aside .conflict", "Dishes")
	ann.click("aside .conflict button:last-of-type")
	waitFor(t, "eve|ann", func() string { return stored(t, node, "home", "assignee") })
}

// savedWritersJS returns the people of the shared lists in the browser's database.
const savedWritersJS = `indexedDB.databases().then((all) => all.filter((db) => !db.name.endsWith(".comments"))).then(([{name}]) => new Promise((done) => {
	indexedDB.open(name).onsuccess = ({target: {result: db}}) => {
		db.transaction("picture").objectStore("picture").get("writers").onsuccess = ({target}) => {
			db.close();
			done(Object.values(target.result ?? {}).map((list) => list?.names));
		};
	};
}))`

// The arrow keys pass over options without storing them. Enter and leaving the menu store one, and Escape none.
func TestMenuStoresOnlyTheChosenOption(t *testing.T) {
	t.Parallel()
	node, _, eve := sharedHome(t)
	add(t, node, "home", "Bins")
	eve.visit("/list/home/1")
	const menu = `document.querySelector('[data-field="assignee"] select')`
	eve.wait(menu + `?.checkVisibility() && ` + menu + `.options.length === 3`) // nobody, eve, ann
	history := func() string {
		var steps []any
		for _, c := range call(t, node, "GET", "/v1/lists/home/entries/1/history", nil)["changes"].([]any) {
			fields, _ := c.(map[string]any)["fields"].(map[string]any)
			for _, name := range []string{"assignee", "priority"} {
				if change, ok := fields[name].(map[string]any); ok {
					steps = append(steps, change["to"])
				}
			}
		}
		return fmt.Sprint(steps)
	}
	eve.eval(menu + `.focus()`)
	eve.keys(kb.ArrowDown + kb.ArrowDown + kb.Enter)
	waitFor(t, "[ann]", history)
	eve.waitQueue(0)
	eve.keys(kb.ArrowUp + kb.Escape)
	eve.wait(menu + `.value === "ann"`)
	eve.eval(`document.querySelector('[data-field="priority"] select').focus()`)
	eve.keys(kb.ArrowDown + kb.ArrowDown + kb.ArrowDown + kb.Tab)
	waitFor(t, "[3 ann]", history)
}

func TestLeavingAListAsksFirst(t *testing.T) {
	t.Parallel()
	node, ann, _ := sharedHome(t)
	guests := func() string {
		return fmt.Sprint(len(call(t, node, "GET", "/v1/lists/home/shares", nil)["shares"].([]any)))
	}
	ann.click(`.side a[href="/list/eve%2Fhome"]`)
	ann.fromListMenu("Edit list")
	ann.press("Leave list")
	ann.waitText("dialog + dialog", "Leave home?")
	ann.saveScreenshot("question")
	ann.press("Cancel")
	ann.wait(`!document.querySelector("dialog + dialog")`)
	waitFor(t, "1", guests)
	ann.press("Leave list")
	ann.waitText("dialog + dialog", "Leave home?")
	ann.press("Leave list")
	waitFor(t, "0", guests)
	ann.wait(`!document.querySelector("dialog")`)
}

// After Eve is removed, Ann finds her shared and her private list under People. She takes the private one, and can rename it.
func TestListsOfARemovedPerson(t *testing.T) {
	t.Parallel()
	node, ann, _ := sharedHome(t)
	add(t, node, "garden", "Mow")
	ann.send("POST", "/v1/lists", `{"name":"Yard"}`) // her own list of that name is not in the way
	ann.openSetting("/settings/people")
	ann.click(`[aria-label="Remove: eve"]`)
	ann.press("Remove")
	waitFor(t, "garden,home", func() string {
		return ann.eval(`[...document.querySelectorAll(".people .left span")].map((e) => e.textContent)`)
	})
	axe := axeCore(t)
	ann.checkLook(axe, "lists")
	ann.click(`[aria-label="Hand over garden"]`)
	ann.waitText(".share", "Owner") // as an admin
	ann.click(`[aria-label="Add: ann"]:enabled`)
	ann.waitText(".said", "Ann can change this list.")
	ann.checkLook(axe, "hand-over")
	ann.click(`.share [aria-label="Close"]`)
	ann.click(`.side a[href="/list/eve%2Fgarden"]`)
	ann.waitRows("Mow")
	ann.fromListMenu("Edit list")
	ann.wait(`document.querySelector('dialog [name="name"]')?.value === "garden"`)
	ann.retype(`dialog [name="name"]`, "Yard")
	ann.wait(`location.pathname === "/list/eve%2FYard"`)
	ann.waitRows("Mow")
}
