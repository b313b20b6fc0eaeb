package browser_test

import (
	"fmt"
	"os"
	"strings"
	"testing"

	permission "github.com/chromedp/cdproto/browser"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/cdproto/target"
)

// asPhone calls holdInHand and returns the tab.
func (b *tab) asPhone() *tab {
	b.t.Helper()
	b.holdInHand()
	return b
}

// tapOn touches an element once nothing slides any more.
func (b *tab) tapOn(selector string) {
	b.t.Helper()
	b.touchOn(query(selector))
}

// checkPhone runs axe-core, and checks that the controls in a part of the page are 44 px high. With PICTURES it saves all looks.
func (b *tab) checkPhone(axe, name, part string) {
	b.t.Helper()
	const small = `[...document.querySelectorAll(":is(%s) :is(a, button, select, input)")].filter((e) => e.checkVisibility() && e.offsetHeight < 44).map((e) => e.outerHTML.slice(0, 90))`
	if got := b.violations(axe) + b.eval(fmt.Sprintf(small, part)); got != "" {
		b.t.Errorf("the screen %s has faults of access or small targets: %s", name, got)
	}
	if os.Getenv("PICTURES") == "" {
		return
	}
	for _, look := range []struct {
		width, height int64
		colours       string
	}{{1280, 800, "light"}, {320, 640, "light"}, {390, 844, "dark"}, {390, 844, "light"}} {
		b.size(look.width, look.height, look.colours)
		b.saveScreenshot(fmt.Sprint(name, "-", look.width, "-", look.colours))
	}
}

func (b *tab) waitNewsMarks(n int) {
	b.t.Helper()
	b.wait(fmt.Sprintf(`Number(document.querySelector('.bar a[href="/news"] .count').textContent) === %d`, n))
}

// reminderChoicesJS returns the user's default reminder, and whether each target has notices.
const reminderChoicesJS = `Promise.all(["preferences", "reminders"].map((path) => fetch("/v1/" + path).then((r) => r.json())))
	.then(([p, r]) => [p.default_remind, ...r.targets.map((t) => t.kind + " " + t.notices)])`

// Ann invites Tom from Share. He joins on his phone, is refused a name, allows reminders and finds the list.
func TestInvitedPersonsFirstMinute(t *testing.T) {
	useWholeBrowser(t)
	t.Parallel()
	nodes := start(t, 1)
	ann, axe := withAccounts(t, nodes)["ann"], axeCore(t)
	ann.send("POST", "/v1/lists/Shopping/entries", `{"title":"Eggs"}`)
	ann.send("PUT", "/v1/session/name", `{"display_name":"Ann <M>"}`)
	ann.visit("/list/Shopping")
	ann.asPhone().tapOn(".list-tools .chip")
	ann.tapOn(`.share button.link`)
	ann.tapOn(`.invite > input`)
	ann.write("Tom Lee")
	ann.waitText(".invite", "They sign in as tom-lee.")
	ann.tapOn(`.invite > button`)
	link := strings.TrimPrefix(ann.text(".handover code"), ann.url)
	ann.wait(`!document.querySelector(".invite > input").checkVisibility()`)
	ann.checkPhone(axe, "invite", ".top")
	ann.tapOn(`dialog + dialog [aria-label="Close"]`)
	ann.waitText(`.share [data-person="tom-lee"]`, "tom-lee · Invited")
	ann.checkPhone(axe, "share", ".share")

	tom := open(t, nodes[0], "/signin").asPhone()
	devTools(tom, page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{Source: pushManagerJS})
	tom.visit(link)
	tom.waitText("h1", "Ann <M> invites you")
	tom.waitText("#lists", "Shopping")
	tom.wait(`document.querySelector("#display-name").value === "Tom Lee"`)
	tom.checkPhone(axe, "invitation", "main")
	tom.tapOn("#password")
	tom.write(password)
	tom.tapOn("#display-name")
	tom.eval(`document.querySelector("#display-name").select()`)
	tom.write("Évé")
	tom.tapOn("#send")
	tom.waitText("#problem", "Somebody else has that name")
	tom.write("Tommy") // the refused name is selected
	tom.tapOn("#send")
	tom.waitText("dialog.install", "Step 2 of 3")
	tom.checkPhone(axe, "install", ".install")
	tom.tapOn(".install .btn.plain")
	tom.waitText(".welcome", "Welcome, Tommy")
	tom.waitText(".shared-with", "Eggs")
	tom.checkPhone(axe, "first-today", ".cards")

	devTools(tom, permission.SetPermission, permission.SetPermissionParams{Permission: &permission.PermissionDescriptor{Name: "notifications"}, Setting: permission.PermissionSettingDenied,
		Origin: tom.url, BrowserContextID: devTools(tom, target.GetTargetInfo, target.GetTargetInfoParams{}).TargetInfo.BrowserContextID})
	tom.tapOn(".welcome .main")
	tom.waitText(".welcome", "Allow them in its settings")
	allowNotifications(t, tom)
	tom.tapOn(".welcome .main")
	tom.waitText(".welcome", "--private-targets") // the node refuses to send to the test's push service, and the card says so
	waitFor(t, "PT0S,push true", func() string { return tom.eval(reminderChoicesJS) })
	tom.tapOn(".welcome .plain")
	tom.visit("/")
	tom.waitText(".shared-with", "Shopping")
	tom.wait(`!document.querySelector(".welcome").checkVisibility() && !document.querySelector("dialog")`)
	tom.tapOn(".shared-with a")
	tom.waitRows("Eggs")
	tom.tapOn(`.bar a[href="/"]`)
	tom.wait(`location.pathname === "/" && !document.querySelector(".shared-with")?.checkVisibility()`)

	// A reset link shows only the account name.
	tom.visit(strings.TrimPrefix(ann.post("/v1/people/tom-lee/reset", "", "link"), ann.url))
	tom.wait(`document.querySelector("#name")?.value === "tom-lee" && document.querySelector("#name").checkVisibility() && !/Shopping|Tommy|Ann/.test(document.body.innerText)`)
}

// Eve assigns chores to Ann, whose phone shows them without a target.
func TestNews(t *testing.T) {
	t.Parallel()
	node, ann, _ := sharedHome(t)
	ann.asPhone().tapOn(`.bar a[href="/news"]`)
	ann.waitText(".news", "No news.")
	ann.tapOn(`.bar a[href="/"]`)
	call(t, node, "POST", "/v1/lists/home/entries", map[string]any{"title": "Book the boiler service", "date": day(0), "assignee": "ann"})
	call(t, node, "POST", "/v1/lists/home/entries", map[string]any{"title": "Feed the cat", "date": day(0), "repeat": "FREQ=DAILY", "assignee": "eve", "rotation": []string{"eve", "ann"}})
	call(t, node, "PATCH", "/v1/lists/home/entries/2", map[string]any{"done": true})
	ann.waitNewsMarks(2)
	ann.waitText("li.row", "from Eve")
	ann.tapOn(`.bar a[href="/news"]`)
	ann.waitText(".fresh li", "Your turn, after Eve")
	ann.waitText(".fresh li + li", "Eve assigned this to you")
	ann.waitNewsMarks(0)
	unseen := func() string {
		return ann.eval(`fetch("/v1/news").then((r) => r.json()).then((all) => all.news.filter((x) => x.new).length)`)
	}
	waitFor(t, "0", unseen)
	ann.wait(`document.querySelectorAll(".unseen").length === 2`)
	ann.checkPhone(axeCore(t), "news", "main")
	ann.tapOn(".fresh li a")
	ann.wait(`location.pathname === "/list/eve%2Fhome/2"`)

	// Offline the page starts with its last copy and its names. What Ann sees then is stored later.
	ann.visit("/")
	call(t, node, "POST", "/v1/lists/home/entries", map[string]any{"title": "Bins", "assignee": "ann"})
	ann.waitNewsMarks(1)
	waitFor(t, "Bins", func() string {
		return ann.eval(readStoreJS("picture") + `.then((all) => all.find((one) => one?.items)?.items[0]?.title)`)
	})
	waitFor(t, "activated", func() string { return ann.eval(`navigator.serviceWorker.ready.then((r) => r.active.state)`) })
	node.Kill()
	ann.visit("/news")
	ann.waitText(".fresh", "Bins")
	ann.waitText(".earlier", "Feed the cat")
	ann.waitNewsMarks(0)
	if err := node.Start(); err != nil {
		t.Fatal(err)
	}
	waitFor(t, "Book the boiler service|Feed the cat|Bins", func() string { return stored(t, node, "home", "title") })
	waitFor(t, "0", unseen)
}

// A reminder stays over a reload and a rename of its list, until Done, Snooze, the cross or a tick elsewhere.
func TestReminderStaysUntilAnswered(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	lists := []string{"b", "c", "d", "f"} // "a tomorrow" would stay in the title
	for _, list := range lists {
		add(t, node, list, "Chore "+list+" tomorrow 04:47")
	}
	b := open(t, node, "/").asPhone()
	remindSoon(t, node, lists...)
	b.waitText(".ring", "1 of 4")
	b.waitText(".ring-head", "Due tomorrow, 04:47")
	b.wait(`!document.querySelector(".ring").contains(document.activeElement)`)
	b.checkPhone(axeCore(t), "ring", ".ring")
	b.visit("/upcoming")
	b.waitText(".ring", "1 of 4")
	shown := func() string { return strings.TrimPrefix(b.text(".ring strong"), "Chore ") }
	call(t, node, "PATCH", "/v1/lists/"+shown(), map[string]any{"name": "renamed"})
	b.waitText(".ring", "renamed")
	b.visit("/upcoming")
	b.waitText(".ring", "1 of 4")
	b.waitText(".ring", "renamed")
	call(t, node, "PATCH", "/v1/lists/renamed/entries/1", map[string]any{"done": true})
	b.waitText(".ring", "1 of 3")

	snoozed := shown()
	b.tapOn(".ring fieldset button")
	b.waitText(".ring", "1 of 2")
	waitFor(t, "true", func() string {
		return fmt.Sprint(strings.Contains(fmt.Sprint(call(t, node, "GET", "/v1/reminders", nil)["snoozed"]), "Chore "+snoozed))
	})
	b.tapOn(".ring-next")
	b.waitText(".ring", "2 of 2")
	dismissed := shown()
	b.tapOn(`.ring [aria-label="Close the reminder"]`)
	b.wait(`!document.querySelector(".ring-next").checkVisibility()`)
	waitFor(t, "true", func() string { // leaving the page cancels a write that is under way
		return b.eval(readStoreJS("picture") + `.then((all) => all.flat().some((ring) => ring?.answered && ring.list === "` + dismissed + `"))`)
	})
	b.visit("/")
	last := shown()
	b.wait(`!document.querySelector(".ring-next").checkVisibility()`)
	if last == dismissed || last == snoozed {
		t.Fatalf("the answered reminder of %s is back", last)
	}
	node.Kill()
	b.waitText(".ring", "Snooze needs a connection")
	b.tapOn(".ring .main")
	b.wait(`!document.querySelector(".ring")`)
	if err := node.Start(); err != nil {
		t.Fatal(err)
	}
	waitFor(t, "true", func() string { return stored(t, node, last, "done") })
}

// applePushJS makes the page believe that it has a working subscription of Safari. The node has no such target, and sends nothing.
const applePushJS = `{
	const endpoint = "https://web.push.apple.com/test", plain = fetch;
	PushManager.prototype.getSubscription = async () => ({ endpoint, options: {} });
	window.fetch = async (url, init) => {
		const reply = await plain(url, init);
		if (!String(url).includes("/v1/reminders?")) return reply;
		return Response.json({ ...(await reply.json()), targets: [{ id: "a", address: endpoint }] });
	};
}`

// Safari ignores tags, so while Web Push works there the page shows only its card.
func TestSafariRingsOnce(t *testing.T) {
	useWholeBrowser(t)
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk")
	b := open(t, node, "/")
	allowNotifications(t, b)
	devTools(b, page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{Source: applePushJS})
	b.visit("/settings")
	b.wait(`document.querySelector("[role=switch]")?.ariaChecked === "true"`)
	b.eval(`ServiceWorkerRegistration.prototype.showNotification = async () => (window.rang = true)`)
	remindSoon(t, node, "home")
	b.waitText(".ring", "Milk")
	if b.eval(`navigator.serviceWorker.ready.then(() => window.rang)`) == "true" {
		t.Error("the page showed a notification beside that of Web Push")
	}
}

func TestSettingsScreen(t *testing.T) {
	t.Parallel()
	nodes := start(t, 1)
	people, axe := withAccounts(t, nodes), axeCore(t)
	ann, eve := people["ann"].asPhone(), people["eve"].asPhone()
	ann.visit("/settings")
	ann.waitText(`main [href="/settings/people"]`, "2")
	ann.checkPhone(axe, "settings", "main")
	ann.post("/v1/people", `{"name":"tom"}`, "link")
	ann.tapOn(`main [href="/settings/people"]`)
	ann.waitText(".people section + section", "tom · Invited")
	ann.checkPhone(axe, "people", ".people ul")

	eve.visit("/settings")
	eve.pick(`[aria-label="Light or dark"]`, "dark")
	eve.pick(`[aria-label="To-dos with a time"]`, "-PT15M")
	waitFor(t, "-PT15M", func() string { return fmt.Sprint(call(t, nodes[0], "GET", "/v1/preferences", nil)["default_remind"]) })
	eve.wait(`!/People|Cluster/.test(document.querySelector("main").innerText)`)
	eve.tapOn(`main [href="/account"]`)
	for _, try := range [][2]string{{"ANN", "Somebody else has that name"}, {"Evie", "Others now see you as Evie."}} {
		eve.tapOn(`[name="display-name"]`)
		eve.eval(`document.querySelector('[name="display-name"]').select()`)
		eve.write(try[0])
		eve.tapOn(`[name="display-name"] + button`)
		eve.waitText("main", try[1])
	}
	eve.tapOn("header .back")
	eve.waitText(".own", "Evie")
	eve.setLanguage("de-DE")
	eve.visit("/settings")
	eve.waitText("main", "Dunkel")
	eve.wait(`getComputedStyle(document.documentElement).colorScheme === "dark"`)
	eve.checkPhone(axe, "settings-de", "main")
}

// Each change in Share has Undo. Removed people are left out, and offline the sheet only shows.
func TestShareSheet(t *testing.T) {
	t.Parallel()
	nodes := start(t, 1)
	people := withAccounts(t, nodes)
	ann := people["ann"]
	ann.send("POST", "/v1/lists/Bills/entries", `{"title":"Rent"}`)
	ann.send("POST", "/v1/people", `{"name":"sam"}`)
	ann.send("DELETE", "/v1/people/sam", "")
	people["eve"].send("PUT", "/v1/session/name", `{"display_name":"Evie"}`)
	right := func() string {
		return ann.eval(`fetch("/v1/lists/Bills/shares").then((r) => r.json()).then((all) => all.shares.map((s) => s.may))`)
	}
	ann.visit("/list/Bills")
	ann.asPhone().tapOn(".list-tools .chip")
	ann.waitText(`[data-person="eve"]`, "Evie\neve · Does not see this list")
	ann.wait(`!document.querySelector('.share [data-person="sam"]')`)
	ann.tapOn(`[aria-label="Add: eve"]`)
	waitFor(t, "write", right)
	ann.pick(`.share select[aria-label="eve"]`, "read")
	ann.waitText(".said", "Evie can read this list.")
	ann.pick(`.share select[aria-label="eve"]`, "write")
	ann.waitText(".said", "Evie can change this list.")
	ann.tapOn(".said button")
	waitFor(t, "read", right)
	ann.waitText(".said", "Evie can read this list.")
	nodes[0].Kill()
	ann.waitText(".share", "needs a connection")
	ann.wait(`document.querySelector('.share select[aria-label="eve"]:disabled')?.value === "read"`)
}

// workingPushJS hides from the page that the node refuses to send to the test's push service.
const workingPushJS = `{
	const plain = fetch;
	window.fetch = async (url, init) => {
		const reply = await plain(url, init);
		if (!String(url).includes("/v1/reminders?")) return reply;
		const all = await reply.json();
		return Response.json({ ...all, targets: all.targets.map(({ last_error, off, ...target }) => target) });
	};
}`

// The switch leads through installing, and subscribes with notices. Ann has the first account, and gets the default reminder too.
func TestSwitchForThisPhone(t *testing.T) {
	useWholeBrowser(t)
	t.Parallel()
	ann := withAccounts(t, start(t, 1))["ann"].asPhone()
	devTools(ann, page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{Source: pushManagerJS + workingPushJS})
	allowNotifications(t, ann)
	ann.visit("/settings")
	ann.tapOn("[role=switch]")
	ann.tapOn(".install .btn.plain")
	chosen := func() string { return ann.eval(reminderChoicesJS) }
	waitFor(t, "PT0S,push true", chosen)
	waitFor(t, "PT0S", func() string { // the switch ignores taps until the first message was tried
		if ann.eval(`document.querySelector("[role=switch]").ariaChecked`) == "true" {
			ann.tapOn("[role=switch]")
		}
		return chosen()
	})
	ann.wait(`document.querySelector("[role=switch]").ariaChecked === "false" && !localStorage.pushKey`)
}
