package browser_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chromedp/chromedp/kb"
	qr "github.com/piglig/go-qr"

	"todod/cmd/localnode"
)

// text returns the text of an element, once it is there.
func (b *tab) text(selector string) string {
	b.t.Helper()
	return b.poll(query(selector) + "?.textContent")
}

// scan returns what a camera reads from the QR code on the screen.
func (b *tab) scan() string {
	b.t.Helper()
	b.centre("canvas.qr")
	text, err := qr.Decode(b.screenshot())
	if err != nil {
		b.t.Fatal(err)
	}
	return text
}

// retype replaces the text of a field and presses Enter.
func (b *tab) retype(selector, text string) {
	b.t.Helper()
	b.click(selector)
	b.eval(`document.activeElement.select()`)
	b.write(text)
	b.keys(kb.Enter)
}

// acceptLink opens a one-time link and chooses a password.
func (b *tab) acceptLink(link, name string) {
	b.t.Helper()
	b.visit(strings.TrimPrefix(link, b.url))
	b.wait(fmt.Sprintf(`document.querySelector("#name").value === %q && document.activeElement.id === "password"`, name))
	b.write(password)
	b.keys(kb.Enter)
	b.wait(fmt.Sprintf(`document.querySelector(".side .foot b")?.textContent.toLowerCase() === %q`, name))
}

// A household goes from an empty node to two accounts with an imported, shared list and a delivered reminder, by the page alone.
// Then Ann resets Eve's password and removes her.
func TestHousehold(t *testing.T) {
	t.Parallel()
	node := start(t, 1, func(n *localnode.Node) { n.Args = append(n.Args, "--private-targets") })[0]
	axe := axeCore(t)
	ann, eve := open(t, node, "/"), open(t, node, "/account")
	eve.waitText(".account", "No accounts yet")
	eve.wait(`!document.querySelector("input[type=password]")`)
	ann.waitText(".no-accounts", "Everybody who opens this page can read all lists")
	ann.retype("main .add input", "Present for Eve today")
	ann.waitRows("Present for Eve")
	ann.waitQueue(0) // an account has another queue

	// A refused name creates nothing. A refused password and a reload do not lock Ann out.
	ann.click(".no-accounts a")
	ann.waitText(".people", "No accounts yet")
	ann.checkLook(axe, "no-accounts")
	ann.press("Create the first account")
	ann.waitText("h1", "Create the first account")
	ann.checkLook(axe, "first-account")
	ann.click("#password")
	ann.write(strings.Repeat("too long ", 40))
	ann.retype("#name", "Root")
	ann.waitText("#problem", "cannot be root")
	ann.retype("#name", "Ann")
	ann.waitText("#problem", "8 to 256 characters")
	ann.refresh()
	ann.waitText("h1", "Choose a password")
	ann.wait(`document.querySelector("#name").value === "ann" && document.activeElement.id === "password"`)
	ann.retype("#password", password)
	ann.waitRows("Present for Eve")
	ann.wait(`!document.querySelector(".no-accounts").checkVisibility()`)
	eve.visit("/first-account")
	eve.waitText("h1", "Sign in")
	eve.waitText(".lost", "Ask an admin")
	eve.checkLook(axe, "signin")

	ann.openSetting("/settings/people")
	ann.retype(".people form input", "Ann")
	ann.waitText(".people [role=alert]", "Somebody else has that name")
	ann.retype(".people form input", "Eve")
	link := ann.scan()
	if shown := ann.text(".handover code"); link != shown {
		t.Errorf("the QR code says %s, the page %s", link, shown)
	}
	ann.waitText(".handover", "only on this computer")
	ann.wait(`document.body.innerText.match(/sudo todod setup/g).length === 1`)
	ann.checkLook(axe, "invited")
	eve.acceptLink(link, "eve")
	eve.wait(`[...document.querySelectorAll('[href="/settings/people"], [href="/settings/cluster"]')].every(a => !a.checkVisibility())`)

	shareAndRemind(t, ann, eve)

	ann.openSetting("/settings/people")
	ann.click(`[aria-label="Reset password: eve"]`)
	ann.waitText("dialog", "Reset the password of Eve?")
	ann.checkLook(axe, "reset")
	ann.press("Reset password")
	waitFor(t, "true", func() string { return fmt.Sprint(ann.text(".handover code") != link) })
	eve.waitText("h1", "Sign in")
	eve.acceptLink(ann.text(".handover code"), "eve")

	ann.click(`[aria-label="Remove: eve"]`)
	ann.press("Remove")
	ann.waitText(".people section > ul", "removed")
	eve.waitText("h1", "Sign in")
	eve.click("#name")
	eve.write("eve")
	eve.retype("#password", password)
	eve.waitText("#problem", "Name or password is wrong")
}

// shareAndRemind lets Ann import a list and share it. One of its to-dos then reminds Eve at her webhook.
func shareAndRemind(t *testing.T, ann, eve *tab) {
	var reminded atomic.Bool
	hook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if body, _ := io.ReadAll(r.Body); strings.Contains(string(body), "Water the tomatoes") {
			reminded.Store(true)
		}
	}))
	t.Cleanup(hook.Close)
	importFile := func(name, content, button string) {
		ann.openSetting("/settings/import")
		ann.dropFile(name, content)
		ann.press(button)
		ann.waitText(".import", "Imported:")
	}
	importFile("garden.csv", "Task,Project\nMow,Garden\nPaint the fence,Garden\n", "Import 2 to-dos")
	ann.click(`.side a[href="/list/Garden"]`)
	ann.click(sharingButton)
	ann.click(`[aria-label="Add: eve"]:enabled`)
	ann.waitText(".said", "Eve can change this list.")
	ann.visit("/")
	eve.click(`.side a[href="/list/ann%2FGarden"]`)
	eve.waitRows("Mow", "Paint the fence")
	if got := eve.eval(`document.querySelectorAll('.side a[href^="/list/"]').length`); got != "1" {
		t.Errorf("Eve sees %s lists, want only the shared one", got)
	}

	eve.openSetting("/settings/reminders")
	eve.pick(`[name="kind"]`, "webhook")
	eve.pick(`[name="address"]`, hook.URL)
	eve.press("Add and send a test")
	eve.waitText(".targets", "Last message arrived")

	// Only a file can give a reminder to the second. One that is already past stays silent, so a slow machine gets more time.
	for lead, inTime := 2*time.Second, false; !inTime; lead *= 2 {
		at := time.Now().Add(lead).Truncate(time.Second)
		importFile(fmt.Sprint(lead, ".csv"), fmt.Sprintf("title,list,date,remind\nWater the tomatoes %v,Garden,%s,%s\n", lead, day(0), at.UTC().Format(time.RFC3339)), "Import 1 to-do")
		inTime = time.Now().Before(at)
	}
	waitFor(t, "true", func() string { return fmt.Sprint(reminded.Load()) })
}
