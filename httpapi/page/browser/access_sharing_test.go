package browser_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/chromedp/kb"

	"todod/cmd/localnode"
)

// withAccounts creates accounts for Ann, an admin, and Eve. Each signs in at the first node with a separate profile. From then
// on, the test calls the nodes with Eve's token.
func withAccounts(t testing.TB, nodes []*localnode.Node) map[string]*tab {
	t.Helper()
	return signIn(t, browser, "http://"+nodes[0].HTTP, nodes)
}

func signIn(t testing.TB, browser context.Context, origin string, nodes []*localnode.Node) map[string]*tab {
	t.Helper()
	people := map[string]*tab{}
	link := call(t, nodes[0], "POST", "/v1/people", map[string]string{"name": "ann"})["link"].(string)
	for _, name := range []string{"ann", "eve"} {
		_, path, _ := strings.Cut(link, nodes[0].HTTP)
		b := openIn(t, browser, origin, path)
		b.wait(fmt.Sprintf(`document.querySelector("#name").value === %q && document.activeElement.id === "password"`, name))
		b.write(password)
		b.keys(kb.Enter)
		b.wait(`document.querySelector(".side")`)
		b.waitOwnZone()
		people[name] = b
		if name == "ann" {
			link = b.post("/v1/people", `{"name":"eve"}`, "link")
		}
		for _, n := range nodes {
			tokens.Store(n.HTTP, b.post("/v1/tokens", `{"name":"test"}`, "token"))
		}
	}
	return people
}

// waitOwnZone waits until the first visit has stored the person's time zone. A list that is shared before that keeps UTC.
// The page stores a newcomer's default reminder first, so a test may change that afterwards.
func (b *tab) waitOwnZone() {
	b.t.Helper()
	const settled = `fetch("/v1/preferences").then(async (r) => Boolean((await r.json()).tz))`
	waitFor(b.t, "true", func() string { return b.eval(settled) })
}

// post sends a request as the person who is signed in, and returns a field of the answer.
func (b *tab) post(path, body, field string) string {
	b.t.Helper()
	return b.eval(fmt.Sprintf(`fetch(%q, {method: "POST", headers: {"Content-Type": "application/json"}, body: %q}).then(r => r.json()).then(r => r[%q])`, path, body, field))
}

// Ann shares a list with Eve, who sees it at once and can write to it, until Ann no longer shares it.
func TestShareAList(t *testing.T) {
	t.Parallel()
	nodes := start(t, 1)
	people := withAccounts(t, nodes)
	ann, eve := people["ann"], people["eve"]
	ann.click(".side h2 button")
	ann.waitFocusOn("dialog input")
	ann.write("Groceries")
	ann.keys(kb.Enter)
	ann.waitText("h1", "Groceries")
	ann.goToAddField()
	ann.write("Milk today")
	ann.keys(kb.Enter)
	ann.waitRows("Milk")

	ann.click(sharingButton)
	ann.waitText(".share", "Does not see this list")
	choose := func(b *tab, label, value string) {
		b.t.Helper()
		b.wait(fmt.Sprintf(`document.querySelector('dialog select[aria-label="%s"] option[value="%s"]')`, label, value))
		b.eval(fmt.Sprintf(`(() => { const s = document.querySelector('dialog select[aria-label="%s"]'); s.value = %q; s.dispatchEvent(new Event("change")) })()`, label, value))
	}
	ann.click(`[aria-label="Add: eve"]:enabled`)
	ann.waitText(".said", "Eve can change this list.")
	ann.saveScreenshot("sharing")
	eve.waitRows("Milk") // on the Today screen
	eve.goToAddField()
	eve.write("Present for Ann")
	eve.wait(`document.querySelector(".preview select")?.value === "home"`) // not Ann's list, though it is the only one
	eve.click(`.side a[href="/list/ann%2FGroceries"]`)
	eve.waitText("h1", "Groceries")
	eve.goToAddField()
	eve.write("Bread")
	eve.keys(kb.Enter)
	eve.waitRows("Milk", "Bread")
	ann.waitRows("Milk", "Bread")

	choose(ann, "eve", "read")
	eve.visit("/list/ann%2FGroceries")
	eve.waitRows("Milk", "Bread")
	eve.wait(`document.querySelector("main .add").hidden`)
	eve.fromListMenu("Edit list")
	eve.waitText("dialog", "Ann shares this list with you. You may read it.")
	eve.saveScreenshot("shared")
	choose(ann, "eve", "")
	ann.waitText("dialog.ask", "Remove Eve?")
	ann.saveInAllLooks("remove")
	ann.press("Cancel")
	ann.wait(`!document.querySelector("dialog.ask") && document.querySelector('dialog select[aria-label="eve"]').value === "read"`)
	choose(ann, "eve", "")
	ann.press("Remove")
	ann.waitText(".said", "Eve no longer sees this list.")
	ann.wait(`document.querySelector(".said button").hidden`) // sharing anew would not undo it
	eve.waitText("main", "This list is no longer shared with you.")
}

// People change their password and sign out. A signed-out person gets the sign-in page.
func TestAccountScreen(t *testing.T) {
	t.Parallel()
	nodes := start(t, 1)
	b := withAccounts(t, nodes)["eve"]
	call(t, nodes[0], "POST", "/v1/session", map[string]string{"name": "eve", "password": password, "device": "Old laptop"})
	b.send("POST", "/v1/feeds", `{"name":"Stolen"}`)
	b.openSetting("/account")
	b.waitText(".account .sessions", "this browser")
	b.waitText(".account .sessions", "Old laptop")
	b.waitText(".account .tokens", "created: ") // not "last used"
	b.click(`input[autocomplete="current-password"]`)
	b.write("wrong password")
	b.keys(kb.Tab)
	b.write("four other words here")
	b.click(".account .reveal")
	b.wait(`document.querySelector('input[autocomplete="new-password"]').type === "text"`)
	b.saveInAllLooks("password")
	b.click(`input[autocomplete="new-password"]`)
	b.keys(kb.Enter)

	// The token comes first, and is kept. Its tick outlasts the refusal.
	b.waitText("dialog.grants", "nightly backups")
	b.waitText("dialog.grants", "no use recorded")
	b.click("dialog.grants .check input")
	b.saveInAllLooks("password-grants")
	b.press("Change the password")
	b.waitText(".account form:has([type=password]) .late", "The old password is wrong.")
	b.click(`input[autocomplete="current-password"]`)
	b.eval(`document.activeElement.select()`)
	b.write(password)
	b.keys(kb.Enter)
	b.wait(`document.querySelectorAll("dialog.grants :checked").length === 1`)
	b.press("Change the password")
	b.waitText(".toast.on", "Your password was changed.")
	b.waitText(".account .ended", "These have ended: Stolen (calendar feed).")
	b.saveInAllLooks("password-ended")
	call(t, nodes[0], "GET", "/v1/lists", nil) // with the token
	b.wait(`document.querySelectorAll(".account .sessions li").length === 1`)
	b.press("Sign out (eve)")
	b.wait(`location.pathname === "/signin" && document.querySelector("#name")`)
	b.visit("/upcoming")
	b.write("eve")
	b.keys(kb.Tab)
	b.write("four other words here")
	b.keys(kb.Enter)
	b.waitText("h1", "Upcoming")
}
