package browser_test

import (
	"fmt"
	"testing"

	"github.com/chromedp/cdproto/page"
)

// Ann has no default reminder. What she assigns to Eve gets Eve's, in either order and offline, unless she declines it.
func TestAssigneesDefaultReminder(t *testing.T) {
	t.Parallel()
	node, ann, eve := sharedHome(t)
	ann.send("PATCH", "/v1/preferences", `{"default_remind":""}`)
	eve.send("PATCH", "/v1/preferences", `{"default_remind":"-PT5M"}`)
	for _, e := range []object{{"title": "Parcel", "time": "17:00"}, {"title": "Cake", "assignee": "eve"}, {"title": "Quiet", "assignee": "eve"}, {"title": "Later", "time": "17:00"}} {
		e["date"] = day(1)
		call(t, node, "POST", "/v1/lists/home/entries", e)
	}
	show := func(id int, title string) {
		ann.visit(fmt.Sprint("/list/eve%2Fhome/", id))
		ann.idle()
		ann.waitText("li.row:has(a[href$='/"+fmt.Sprint(id)+"'])", title)
	}
	pickNoon := func() {
		ann.click(factButton("date"))
		ann.click(".when-picker .item + .when-common button:nth-child(3)")
		ann.waitText(".when-picker", "Default reminder of Eve")
	}
	want := func(id int, values string) {
		t.Helper()
		waitFor(t, values, func() string {
			e := call(t, node, "GET", fmt.Sprint("/v1/lists/home/entries/", id), nil)
			return fmt.Sprintf("%v %v %v", e["assignee"], e["time"], e["remind"])
		})
		ann.waitQueue(0)
	}
	show(1, "Parcel")
	ann.pick(`[data-field="assignee"] select`, "eve")
	want(1, "eve 17:00 [-PT5M]")
	ann.waitText(`[data-field="remind"]`, "5 minutes before")

	show(2, "Cake")
	pickNoon()
	ann.click(".when-foot .main")
	want(2, "eve 12:00 [-PT5M]")

	show(3, "Quiet")
	pickNoon()
	ann.click(".when-picker [role=switch]")
	ann.click(".when-foot .main")
	want(3, "eve 12:00 <nil>")

	// The reminder that the node adds does not clash with the one that Ann picks afterwards.
	show(4, "Later")
	waitFor(t, "eve,ann", func() string { return ann.eval(savedWritersJS) })
	ann.setOffline(true)
	ann.pick(`[data-field="assignee"] select`, "eve")
	ann.pick(`[data-field="remind"] select`, "-PT1H")
	ann.waitQueue(2)
	ann.setOffline(false)
	want(4, "eve 17:00 [-PT1H]")
}

// Ann creates the first account under her full name. She signs in with it on her phone, and gets a newcomer's first steps.
func TestFirstAccountsFirstSteps(t *testing.T) {
	useWholeBrowser(t)
	t.Parallel()
	node := start(t, 1)[0]
	desk := open(t, node, "/first-account")
	desk.click("#password")
	desk.write(password)
	desk.retype("#name", "Ann Miller")
	desk.wait(`document.querySelector(".side")`)

	phone := open(t, node, "/signin").asPhone()
	devTools(phone, page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{Source: pushManagerJS})
	phone.tapOn("#name")
	phone.write("Ann Miller")
	phone.tapOn("#password")
	phone.write(password)
	phone.tapOn("#send")
	phone.waitText("dialog.install", "Step 2 of 3")
	phone.tapOn(".install .btn.plain")
	phone.waitText(".welcome", "Welcome, Ann Miller")
	allowNotifications(t, phone)
	phone.tapOn(".welcome .main")
	waitFor(t, "PT0S,push true", func() string { return phone.eval(reminderChoicesJS) })
}

// Eve shares "home". What Ann adds on Today goes to a list with another name, which is marked as hers alone.
func TestGuestsDefaultList(t *testing.T) {
	t.Parallel()
	node, ann, _ := sharedHome(t)
	add(t, node, "home", "Bins today")
	ann.waitRows("Bins")
	ann.click("main .add input")
	ann.write("Kids")
	ann.waitText(".chip.to > bdi", "Private")
	ann.wait(`document.querySelector(".chip.to").innerText.includes("only you")`)
	ann.retype("main .add input", "Kids")
	ann.waitQueue(0)
	waitFor(t, "Private,eve/home", func() string {
		return ann.eval(`fetch("/v1/lists").then((r) => r.json()).then((r) => r.lists.map((l) => l.name).sort())`)
	})
	ann.visit("/list/Private/1")
	ann.pick(`aside select[aria-label="List"]`, "eve/home")
	ann.waitText(".toasts", "Kids: now in home")
}
