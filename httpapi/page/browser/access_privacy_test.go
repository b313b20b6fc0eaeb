package browser_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/chromedp/kb"
)

// comeIntoView plays the return to a tab.
func (b *tab) comeIntoView() { b.eval(`document.dispatchEvent(new Event("visibilitychange"))`) }

func TestTokenForChosenLists(t *testing.T) {
	t.Parallel()
	ann := withAccounts(t, start(t, 1))["ann"]
	ann.send("POST", "/v1/lists/Shopping/entries", `{"title":"Milk"}`)
	ann.send("POST", "/v1/lists/Diary/entries", `{"title":"Secret"}`)
	ann.send("POST", "/v1/tokens", `{"name":"Nightly","purpose":"backup","days":30}`)
	ann.visit("/settings/phone")
	ann.asPhone().tapOn(`.list-choice [value="Shopping"]`)
	ann.retype(".phone form input", "Kitchen")
	ann.waitText(".phone .tokens", "only Shopping · ends after 180 days without use")
	ann.waitText(".phone .tokens", "only backups · until ")
	ann.waitText(".phone .tokens", "all lists")
	ann.waitText(".phone dl", "Copy it now")
	ann.eval(`document.querySelector(".phone .tokens").scrollIntoView({block: "end"})`)
	ann.saveScreenshot("tokens")

	const listsOfToken = `fetch("/v1/lists", {credentials: "omit", headers: {Authorization: "Bearer " +
		document.querySelector(".phone dl").textContent.match(/tdd_[a-z0-9]+/)[0]}}).then((r) => r.json()).then((all) => all.lists.map((l) => l.name))`
	if got := ann.eval(listsOfToken); got != "Shopping" {
		t.Errorf("the token reads the lists %q, want Shopping", got)
	}
	ann.tapOn(`[aria-label="End: Kitchen"]`)
	ann.waitText(".phone dl", "Create a token below.")
}

func TestListWithALinkIsNotOnlyYours(t *testing.T) {
	t.Parallel()
	eve := withAccounts(t, start(t, 1))["eve"]
	eve.send("POST", "/v1/lists/Wishes/entries", `{"title":"Bike"}`)
	eve.send("POST", "/v1/lists/Diary/entries", `{"title":"Secret"}`)
	eve.visit("/lists")
	eve.asPhone().waitText(`.all-lists [data-list="Wishes"]`, "Only you")
	eve.send("POST", "/v1/lists/Wishes/links", `{"name":"Grandma"}`) // as on another device
	eve.comeIntoView()
	eve.waitText(`.all-lists [data-list="Wishes"]`, "Anybody with the link")
	eve.waitText(`.all-lists [data-list="Diary"]`, "Only you")
	eve.saveScreenshot("lists")

	eve.visit("/list/Wishes")
	eve.tapOn(".list-tools .chip")
	eve.waitText(".share", "Anybody with the link")
	eve.saveScreenshot("share")
	eve.tapOn(".share .apart")
	eve.tapOn(".secrets button")
	eve.waitText(".share", "For somebody without an account")
}

// Accounts change without an event, so People must not trust what it has read before.
func TestPeopleScreenFollowsAccounts(t *testing.T) {
	t.Parallel()
	people := withAccounts(t, start(t, 1))
	ann, eve := people["ann"], people["eve"]
	ann.send("POST", "/v1/lists/Shopping/entries", `{"title":"Milk"}`)
	_, code, _ := strings.Cut(ann.post("/v1/people", `{"name":"tom"}`, "link"), "#")
	ann.visit("/settings/people")
	ann.asPhone().waitText(".invite legend", "see and change")
	ann.wait(`document.querySelector('[aria-label="New link: tom"]')`)

	// Tom joins while his row still says that he is invited.
	const join = `fetch("/v1/welcome", {method: "POST", credentials: "omit", headers: {"Content-Type": "application/json"},
		body: JSON.stringify({code: %q, password: %q})}).then((r) => r.status)`
	if got := eve.eval(fmt.Sprintf(join, code, password)); got != "200" {
		t.Fatalf("joining answered %s, want 200", got)
	}
	ann.eval(`document.querySelector('[aria-label$="link: tom"], [aria-label="Reset password: tom"]').click()`)
	ann.waitText("dialog", "Reset the password of Tom?")
	ann.press("Cancel")
	ann.wait(`document.querySelector('[aria-label="Reset password: tom"]') && !document.querySelector(".handover")`)

	// The reply to an invitation is lost. The account shows, and a new link needs no question.
	ann.eval(`(() => {
		const plain = fetch;
		window.fetch = async (url, init) => {
			const reply = await plain(url, init);
			if (init?.method === "POST" && String(url).endsWith("/v1/people")) throw new TypeError("lost");
			return reply;
		};
	})()`)
	ann.retype(".invite input", "sam")
	ann.tapOn(`[aria-label="New link: sam"]`)
	ann.waitText(".handover", "Send this link to Sam")

	// A new admin sees People without a reload.
	eve.visit("/settings/people")
	eve.waitText(".settings", "Only admins")
	ann.send("PATCH", "/v1/people/eve", `{"role":"admin"}`)
	eve.comeIntoView()
	eve.waitText(".settings", "Invite somebody")
}

func TestTargetsAreKeptOrRemovedAfterAReset(t *testing.T) {
	t.Parallel()
	nodes := start(t, 1)
	people := withAccounts(t, nodes)
	ann, eve := people["ann"], people["eve"]
	ann.send("POST", "/v1/lists/Shopping/entries", `{"title":"Milk"}`)
	topic := "http://" + nodes[0].HTTP + "/"
	for _, name := range []string{"mine", "other", "strange"} {
		eve.send("POST", "/v1/reminders/targets", `{"kind":"ntfy","address":"`+topic+name+`"}`)
	}
	ann.visit("/settings/people")
	ann.asPhone().tapOn(`[aria-label="Reset password: eve"]`)
	ann.waitText("dialog", "links for reading and calendar feeds end")
	ann.press("Reset password")
	ann.waitText(".handover", "Eve gets only the reminders of private lists")
	ann.saveScreenshot("people")

	eve.visit(strings.TrimPrefix(ann.eval(`document.querySelector(".handover code").textContent`), ann.url))
	eve.wait(`document.activeElement.id === "password"`)
	eve.write(password)
	eve.keys(kb.Enter)
	eve.waitText(".unconfirmed-targets", "/strange")
	eve.asPhone().saveScreenshot("card")
	eve.tapOn(`[aria-label="Remove: ` + topic + `strange"]`)
	eve.wait(`document.querySelectorAll(".unconfirmed-targets .target").length === 2`)
	eve.tapOn(`[aria-label="Keep: ` + topic + `mine"]`)
	eve.wait(`document.querySelectorAll(".unconfirmed-targets .target").length === 1`)

	eve.visit("/settings/reminders")
	eve.waitText(".targets", "until you keep it")
	eve.saveScreenshot("reminders")
	eve.tapOn(`.targets [aria-label="Keep: ` + topic + `other"]`)
	const targets = `fetch("/v1/reminders").then((r) => r.json()).then((all) => all.targets.map((t) => Boolean(t.unconfirmed)))`
	waitFor(t, "false,false", func() string { return eve.eval(targets) })
}

func TestTargetsAreShownAfterAChangeOfPassword(t *testing.T) {
	t.Parallel()
	nodes := start(t, 1)
	eve := withAccounts(t, nodes)["eve"]
	for _, name := range []string{"mine", "evil"} {
		eve.send("POST", "/v1/reminders/targets", `{"kind":"webhook","address":"http://`+nodes[0].HTTP+`/hooks/`+name+`"}`)
	}
	const allTargets = `fetch("/v1/reminders").then((r) => r.json()).then((all) => all.targets`
	id := eve.eval(allTargets + `.find((t) => t.address.endsWith("evil")).id)`)
	eve.send("PUT", "/v1/reminders/targets/"+id+"/changes", `{"lists":[]}`)

	eve.visit("/account")
	eve.wait(`document.querySelector('[autocomplete="new-password"]') !== null`)
	eve.tapOn(`[autocomplete="current-password"]`)
	eve.write(password)
	eve.tapOn(`[autocomplete="new-password"]`)
	eve.write("four other words here")
	eve.keys(kb.Enter)
	eve.press("Change the password") // Eve has a token, so the form asks whether it stays
	const card = ".settings .unconfirmed-targets"
	eve.waitText(card, "You have changed your password")
	eve.waitText(card, "Gets no changes until you keep it")
	eve.saveScreenshot("card")

	eve.tapOn(card + ` [aria-label^="Remove: "][aria-label$="evil)"]`)
	eve.wait(`document.querySelectorAll("` + card + ` .target").length === 1`)
	eve.tapOn(card + ` [aria-label^="Keep: "][aria-label$="mine)"]`)
	waitFor(t, "false", func() string { return eve.eval(allTargets + `.map((t) => Boolean(t.needs_review)))`) })
}

func TestPNGLosesItsLocation(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Fix the tap")
	b := open(t, node, "/list/home/1")
	plain := plainPNG(t, 1170, 2532)
	const header = 33 // the signature and IHDR
	b.attach("screen.png", plain[:header]+"\x00\x00\x00\x0btEXtGPS\x0052.52 N\x00\x00\x00\x00"+plain[header:])
	waitThread(t, node, "home/entries/1", "screen.png")
	const size = `fetch("/v1/lists/home/entries/1/comments").then((r) => r.json()).then((all) => all.comments[0].attachment.size)`
	if got := b.eval(size); got != fmt.Sprint(len(plain)) {
		t.Errorf("the stored picture has %s bytes, want the %d of the picture without its text", got, len(plain))
	}
}
