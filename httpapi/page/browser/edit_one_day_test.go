package browser_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"

	"todod/cmd/localnode"
)

// withLabel is an expression for the first visible, enabled element of a kind that contains a text.
func withLabel(selector, text string) string {
	return fmt.Sprintf(`[...document.querySelectorAll(%q)].find((e) => e.checkVisibility() && !e.disabled && (e.ariaLabel ?? e.textContent).includes(%q))`, selector, text)
}

// inReachJS gives the middle of an element, if nothing moves and a finger there hits it. It changes nothing.
const inReachJS = `(() => {
	const e = %s;
	if (!e || document.getAnimations().length) return "";
	const r = e.getBoundingClientRect(), [x, y] = [r.x + r.width / 2, r.y + r.height / 2];
	return e.contains(document.elementFromPoint(x, y)) ? x + " " + y : "";
})()`

// reach waits until an element is in reach without scrolling, and returns its middle.
func (b *tab) reach(selector, text string) (x, y float64) {
	b.t.Helper()
	js := fmt.Sprintf(inReachJS, withLabel(selector, text))
	for {
		b.settle()
		before := b.poll(js)
		at := b.eval(`new Promise(requestAnimationFrame).then(() => ` + js + `)`)
		if _, err := fmt.Sscan(at, &x, &y); err == nil && at == before {
			return x, y
		}
	}
}

// finger touches an element in reach.
func (b *tab) finger(selector, text string) {
	b.t.Helper()
	b.tap(withLabel(selector, text), func(bool) (x, y float64) { return b.reach(selector, text) })
}

// typeInto touches a field, and types as the on-screen keyboard does.
func (b *tab) typeInto(selector, text string) {
	b.t.Helper()
	b.finger(selector, "")
	b.waitFocusOn(selector)
	b.write(text)
}

// swipeRow swipes the row with a title by dx, from the middle of the screen.
func (b *tab) swipeRow(title string, dx float64) {
	b.t.Helper()
	b.wait(`document.querySelector("main[data-gestures]")`)
	x, y := b.reach("li.row", title)
	b.fingerDown(x, y)
	b.slide(x, y, dx, 0)
	b.fingerAt(input.DispatchTouchEventTypeTouchEnd)
}

// snoozedUntil returns the ends of the user's snoozes, in the browser's zone.
func (b *tab) snoozedUntil() string {
	b.t.Helper()
	until := b.eval(`fetch("/v1/reminders").then((r) => r.json()).then((all) => all.snoozed?.map((s) => s.until) ?? "")`)
	at, err := time.Parse(time.RFC3339, until)
	if err != nil {
		return until
	}
	return at.In(zone).Format("2006-01-02 15:04")
}

// inviteTom gives Eve two lists and shares them with Tom, whom Ann invites. It returns the path of his link.
func inviteTom(t *testing.T) (node *localnode.Node, link string) {
	t.Helper()
	nodes := start(t, 1)
	people := withAccounts(t, nodes)
	node, ann, eve := nodes[0], people["ann"], people["eve"]
	link = strings.TrimPrefix(ann.post("/v1/people", `{"name":"tom"}`, "link"), ann.url)
	call(t, node, "POST", "/v1/lists", object{"name": "Shopping", "sections": []string{"Produce", "Dairy"}})
	addItems(t, node, "Shopping", []object{{"title": "Apples", "section": "Produce"}, {"title": "Bananas", "section": "Produce"},
		{"title": "Butter", "section": "Dairy"}, {"title": "Milk", "section": "Dairy"}}, 2, 3)
	eve.send("PUT", "/v1/lists/Chores/shares/tom", `{"may":"write"}`)
	eve.send("PUT", "/v1/lists/Shopping/shares/tom", `{"may":"write"}`)
	eve.send("PUT", "/v1/session/name", `{"display_name":"Evie"}`)
	ann.end()
	eve.end()
	return node, link
}

// Tom lives a day on a phone of 390 by 844 pixels. He opens one link, and then only touches the screen and types. Scripts only read
// the page, and stand in for the push service.
func TestOneDayByTouch(t *testing.T) {
	useWholeBrowser(t)
	t.Parallel()
	node, link := inviteTom(t)
	axe := axeCore(t)
	tom := newTab(t, browser, "http://"+node.HTTP, chromedp.WithNewBrowserContext()).asPhone()
	devTools(tom, page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{Source: pushManagerJS + workingPushJS})
	station := func(name string) {
		t.Helper()
		tom.saveScreenshot(name)
		if got := tom.violations(axe) + tom.eval(layoutProblemsJS); got != "" {
			t.Errorf("the screen %s has faults of access or layout: %s", name, got)
		}
	}
	const colours = `[...document.querySelectorAll(%q)].map((dot) => getComputedStyle(dot).backgroundColor).join("|")`

	// He accepts the invitation.
	tom.visit(link)
	tom.waitText("h1", "Ann invites you")
	tom.waitText("#lists", "Chores")
	invitedTo := tom.eval(fmt.Sprintf(colours, "#lists i"))
	station("01-invitation")
	tom.typeInto("#password", password)
	tom.finger("#send", "Join")
	tom.waitText("dialog.install", "Step 2 of 3")
	station("02-install")
	tom.finger(".install button", "Not now")

	// He allows reminders.
	tom.waitText(".welcome", "Welcome, Tom")
	tom.waitText(".shared-with", "Apples, Milk")
	waitFor(t, invitedTo, func() string { return tom.eval(fmt.Sprintf(colours, ".shared-with .dot")) })
	station("03-welcome")
	allowNotifications(t, tom) // his answer to the browser's own question
	tom.finger(".welcome button", "Allow reminders")
	tom.wait(`!document.querySelector(".welcome").checkVisibility()`)
	waitFor(t, "PT0S,push true", func() string { return tom.eval(reminderChoicesJS) })

	// Eve assigns him two chores, and he notices.
	for _, title := range []string{"Take out the bins", "Water the ferns"} {
		call(t, node, "POST", "/v1/lists/Chores/entries", object{"title": title, "date": day(0), "assignee": "tom"})
	}
	tom.waitNewsMarks(2)
	tom.waitText("li.row", "from Evie")
	station("04-assigned")
	tom.finger(".bar a", "News")
	tom.waitText(".fresh", "Evie assigned this to you")
	tom.waitNewsMarks(0)
	station("05-news")
	tom.finger(".fresh a", "Take out the bins")
	tom.waitText("aside", "Chores")
	station("06-details")
	tom.finger("aside button", "Close")

	// He shops without a connection.
	tom.finger(".bar a", "Lists")
	tom.waitText(".all-lists", "Apples, Milk")
	station("07-lists")
	waitFor(t, "2", func() string { return tom.eval(mostDoneTitlesJS) })
	tom.setOffline(true)
	tom.finger(".all-lists a", "Shopping")
	tom.waitSections("Produce:Apples Dairy:Milk")
	tom.typeInto(addInput, "bu")
	tom.waitOptions("Butter, Dairy")
	station("08-suggestions")
	tom.finger(addOption, "Butter")
	tom.waitOptions("")
	tom.write("Ban")
	tom.finger(addOption, "Bananas")
	tom.waitQueue(2)
	tom.waitText(".toast.off", "2 changes wait here")
	tom.finger("h1", "Shopping") // closes the field
	_, below := tom.reach("li.row", "Milk")
	tom.finger(boxOf("Apples"), "")
	tom.waitQueue(3)
	if _, y := tom.reach("li.row", "Milk"); y != below {
		t.Errorf("a tick moved the next rows by %v pixels", y-below)
	}
	tom.swipeRow("Milk", 150)
	tom.waitText(".toast.off", "4 changes wait here")
	station("09-offline")
	waitStored(t, node, "Shopping", "done", "false|true|true|false")
	tom.setOffline(false)
	waitStored(t, node, "Shopping", "done", "true|false|false|true")
	waitStored(t, node, "Shopping", "section", "Produce|Produce|Dairy|Dairy")

	// He postpones one chore by a swipe.
	tom.finger(".bar a", "Today")
	tom.waitText("h1", "Today")
	tom.swipeRow("Water the ferns", -170)
	tom.reach(".tray button", "Tomorrow")
	station("10-swiped")
	tom.finger(".tray button", "Tomorrow")
	waitStored(t, node, "Chores", "date", day(0)+"|"+day(1))

	// The other one rings, and he snoozes it until the morning. Its date stays.
	remindSoon(t, node, "Chores")
	tom.waitText(".ring", "Take out the bins")
	station("11-reminder")
	tom.finger(".ring button", "Until morning")
	tom.waitText(".toasts", "9:00")
	tom.wait(`!document.querySelector(".ring")`)
	waitFor(t, day(1)+" 09:00", tom.snoozedUntil)
	waitStored(t, node, "Chores", "date", day(0)+"|"+day(1))

	// The menu selects, as a long press does.
	tom.finger("header button", "More")
	tom.waitText(".list-menu", "Select")
	station("12-menu")
	tom.finger(".list-menu button", "Select")
	tom.finger("li.row", "Take out the bins")
	tom.waitText(".selection", "1 selected")
	station("13-selected")
}

// "Until morning" ends at the next remind_at. It is about noon in the browser.
func TestSnoozeUntilMorning(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk")
	b := open(t, node, "/docs").asPhone()
	for _, c := range []struct{ at, day string }{{"07:30", day(1)}, {"21:00", day(0)}} {
		call(t, node, "PATCH", "/v1/preferences", object{"remind_at": c.at})
		b.visit("/")
		b.idle()
		remindSoon(t, node, "home")
		b.finger(".ring button", "Until morning")
		waitFor(t, c.day+" "+c.at, b.snoozedUntil)
		b.wait(`!document.querySelector(".ring")`) // or else the next visit shows this card again
		call(t, node, "DELETE", "/v1/lists/home/entries/1/snooze", nil)
	}
}
