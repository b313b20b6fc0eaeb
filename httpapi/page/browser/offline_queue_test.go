package browser_test

import (
	"fmt"
	"testing"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// rowJS returns JavaScript for the first row with a title.
func rowJS(title string) string {
	return fmt.Sprintf(`[...document.querySelectorAll("main li.row")].find(r => r.querySelector(".content > *").textContent === %q)`, title)
}

// boxOf returns the selector of the checkbox in the row with a title.
func boxOf(title string) string { return fmt.Sprintf(`main li.row input[aria-label=%q]`, title) }

// addLine types a line into the add field.
func (b *tab) addLine(line string) {
	b.t.Helper()
	b.eval(`document.querySelector("main .add input").focus()`)
	b.write(line)
	b.keys(kb.Enter)
	b.eval(`document.activeElement.blur()`)
}

// send sends a request as the person who is signed in, past the queue. It fails the test unless the request succeeds.
func (b *tab) send(method, path, body string) {
	b.t.Helper()
	js := `fetch(%q, {method: %q, headers: {"Content-Type": "application/json"}, body: %q || undefined}).then(r => r.ok ? "" : r.text())`
	if problem := b.eval(fmt.Sprintf(js, path, method, body)); problem != "" {
		b.t.Fatalf("%s %s was refused: %s", method, path, problem)
	}
}

// waitStored waits until one field of the to-dos in a list, as the person who is signed in reads it, has some values.
func (b *tab) waitStored(list, field, want string) {
	b.t.Helper()
	waitFor(b.t, want, func() string {
		return b.eval(fmt.Sprintf(`fetch("/v1/lists/%s/entries?sort=order").then(r => r.json()).then(p => p.entries?.map(e => e[%q]).join("|"))`, list, field))
	})
}

// waitQueue waits until the browser has stored a number of waiting changes.
func (b *tab) waitQueue(n int) {
	b.t.Helper()
	waitFor(b.t, fmt.Sprint(n), func() string { return b.eval(readStoreJS("changes") + `.then(all => all.length)`) })
}

// in returns the tab for use in a subtest. It is online afterwards, even if the subtest fails.
func (b *tab) in(t *testing.T) *tab {
	t.Cleanup(func() { b.setOffline(false) })
	return &tab{t: t, ctx: b.ctx, end: b.end, url: b.url, shared: b.shared}
}

// plainTab opens a tab of the same profile that has the cookie, but does not run the page and so sends no waiting changes.
func (b *tab) plainTab() *tab {
	b.t.Helper()
	requireWholeBrowser(b.t)
	other := newTab(b.t, b.ctx, b.url, chromedp.WithNewWindow(false))
	devTools(other, page.Navigate, page.NavigateParams{URL: b.url + "/livez"})
	other.wait(`location.pathname === "/livez"`)
	return other
}

func (b *tab) signInAs(name string) {
	b.t.Helper()
	b.wait(`document.activeElement.id === "name"`)
	b.write(name)
	b.keys(kb.Tab)
	b.write(password)
	b.keys(kb.Enter)
	b.wait(fmt.Sprintf(`document.querySelector(".side .foot b")?.textContent.toLowerCase() === %q`, name))
}

// Ann and Eve use one node. Each subtest has lists of its own.
func TestTwoPeople(t *testing.T) {
	t.Parallel()
	useWholeBrowser(t)
	people := withAccounts(t, start(t, 1))
	// run shares a new list of Ann with Eve, and opens it for both.
	run := func(name, list, may string, lines []string, test func(t *testing.T, ann, eve *tab)) {
		t.Run(name, func(t *testing.T) {
			ann, eve := people["ann"].in(t), people["eve"].in(t)
			for _, line := range lines {
				ann.send("POST", "/v1/lists/"+list+"/entries", fmt.Sprintf(`{"quick":%q,"tz":%q}`, line, zone))
			}
			ann.send("PUT", "/v1/lists/"+list+"/shares/eve", `{"may":"`+may+`"}`)
			ann.followLink("/list/" + list)
			eve.followLink("/list/ann%2F" + list)
			for _, b := range []*tab{ann, eve} {
				b.wait(fmt.Sprintf(`document.querySelector("h1").innerText.includes(%q) && document.querySelectorAll("main li.row").length === %d`, list, len(lines)))
				b.waitText(".side a[aria-current]", list) // the id of the list and the rights may arrive after its rows
				b.waitQueue(0)
			}
			test(t, ann, eve)
		})
	}

	run("waiting changes follow a renamed list", "Shopping", "write", []string{"Milk"}, func(t *testing.T, ann, eve *tab) {
		dot := `getComputedStyle(document.querySelector('.side a[aria-current] .dot')).backgroundColor`
		colour := ann.eval(dot)
		for name, b := range map[string]*tab{"Ann's": ann, "Eve's": eve} {
			b.setOffline(true)
			b.addLine(name)
		}
		eve.click(boxOf("Milk"))
		other := ann.plainTab()
		other.send("PATCH", "/v1/lists/Shopping", `{"name":"Groceries"}`)
		other.end()
		devTools(ann, page.BringToFront, cdp.Empty{})
		ann.setOffline(false)
		ann.waitStored("Groceries", "title", "Milk|Ann's")
		eve.setOffline(false)
		ann.waitStored("Groceries", "title", "Milk|Ann's|Eve's")
		ann.waitStored("Groceries", "done", "true|false|false")
		ann.waitStored("Shopping", "title", "")
		for _, b := range []*tab{ann, eve} {
			b.waitText("h1", "Groceries")
			b.waitQueue(0)
			waitFor(t, colour, func() string { return b.eval(dot) })
		}
	})

	run("a tick of somebody else moves no row", "Trip", "write", []string{"Map", "Cable", "Filter"}, func(t *testing.T, ann, eve *tab) {
		// The page acts in the frame in which the tick arrives, so a slow machine cannot miss it.
		eve.eval(`void (window.seen = new Promise(function look(done) {
			const boxes = [...document.querySelectorAll("main li.row input")];
			if (!boxes.some(box => box.checked)) return setTimeout(look, 10, done);
			boxes[0].click();
			boxes[1].click();
			done(boxes.map(box => box.ariaLabel));
		}))`)
		ann.click(boxOf("Map"))
		if got := eve.eval(`seen`); got != "Map,Cable,Filter" {
			t.Errorf("the rows are %s", got)
		}
		ann.waitStored("Trip", "done", "true|true|false")
	})

	run("two ticks of one occurrence", "Bins", "write", []string{"Bins today every week"}, func(t *testing.T, ann, eve *tab) {
		eve.setOffline(true)
		eve.click(boxOf("Bins"))
		eve.waitQueue(1)
		ann.click(boxOf("Bins"))
		ann.waitStored("Bins", "date", day(7))
		devTools(eve, page.Navigate, page.NavigateParams{URL: "about:blank"})
		eve.setOffline(false)
		eve.visit("/") // the tick goes out before the page has read the to-do
		eve.waitQueue(0)
		ann.waitStored("Bins", "date", day(7))

		eve.visit("/")
		eve.waitText("main .more:not([hidden]) summary", "done today")
		eve.wait(rowJS("Bins") + `?.matches(".done") && /^Ann, \d/.test(` + rowJS("Bins") + `.querySelector(".by").textContent)`)
		eve.visit("/list/ann%2FBins/1")
		eve.waitText("aside .last-done", "Ann did it last, today.")
		eve.click("aside .last-done button")
		eve.wait(`/^Ann · \S+\s+Done/.test(document.querySelector(".history")?.innerText)`)
		eve.click(`dialog [aria-label="Close"]`)
		eve.wait(`!document.querySelector("dialog") && !history.state?.layers`)
	})

	run("a tick of a postponed occurrence counts", "Garden", "write", []string{"Mow today every week"}, func(t *testing.T, ann, eve *tab) {
		eve.setOffline(true)
		eve.click(boxOf("Mow"))
		ann.keys(kb.ArrowDown)
		ann.setDate(day(1))
		ann.waitStored("Garden", "date", day(1))
		eve.setOffline(false)
		ann.waitStored("Garden", "date", day(7))
	})

	run("a reader cannot change anything", "Plans", "read", []string{"Roof"}, func(t *testing.T, ann, eve *tab) {
		eve.click(boxOf("Roof"))
		eve.wait(rowJS("Roof") + `.querySelector("input[aria-disabled]:not(:checked)")`)
		eve.keys(kb.ArrowDown + kb.Delete)
		eve.waitText(".toasts", "You may only read this list.")
		eve.click("main li.row a")
		eve.wait(`document.querySelector("aside .notes")?.readOnly && document.querySelector("aside .title").readOnly`)
		eve.wait(`[...document.querySelectorAll("aside .cover, aside .unset")].every(e => e.disabled || e.hidden)`)
		eve.saveScreenshot("read-only")
		eve.click(detailsMenuButton)
		eve.waitAll(".details-menu .item:not([hidden])", "Remind me in an hour")
		eve.click(".details-menu .top button")
		eve.waitQueue(0)
		ann.send("PUT", "/v1/lists/Plans/shares/eve", `{"may":"write"}`)
		eve.wait(`!document.querySelector("aside .notes").readOnly && !document.querySelector("[aria-disabled]")`)

		ann.send("DELETE", "/v1/lists/Plans", "")
		eve.waitText("main", "Ann has deleted this list.")
		eve.wait(`document.querySelector("main .add").hidden`)
	})

	run("a guest's zone moves no reminder", "Health", "write", []string{"Medicine tomorrow 8am", "Plasters"}, func(t *testing.T, ann, eve *tab) {
		ann.send("PATCH", "/v1/lists/Health/entries/1", `{"remind":["PT0S"]}`)
		rings := `fetch("/v1/reminders").then(r => r.text()).then(text => text.match(/"at":"[^"]+"/))`
		before := ann.eval(rings)
		far := "Pacific/Chatham" // its offset is no whole hour, so it differs from Ann's
		devTools(eve, emulation.SetTimezoneOverride, emulation.SetTimezoneOverrideParams{TimezoneID: far})
		eve.visit("/list/ann%2FHealth")
		eve.click(boxOf("Plasters"))
		ann.waitStored("Health", "done", "false|true")
		if after := ann.eval(rings); after != before || before == "null" {
			t.Errorf("the reminder was %s and is %s", before, after)
		}
	})

	t.Run("a tab belongs to one person", func(t *testing.T) {
		old, eve := people["ann"].in(t), people["eve"].in(t)
		old.send("POST", "/v1/lists/home/entries", `{"title":"Dentist"}`)
		eve.send("POST", "/v1/lists/home/entries", `{"title":"Diary"}`)
		old.visit("/list/home")
		old.waitRows("Dentist")
		old.setOffline(true)
		old.keys(kb.ArrowDown + kb.Delete)
		old.waitQueue(1)

		// Ann's session ends, and Eve signs in.
		b := old.plainTab()
		b.send("DELETE", "/v1/session", "")
		b.visit("/")
		b.waitText("#waiting", "not stored yet")
		b.saveScreenshot("sign-in")
		b.signInAs("eve")
		devTools(old, page.BringToFront, cdp.Empty{})
		old.setOffline(false)
		old.waitText(".side .foot", "Eve")
		old.followLink("/list/home")
		old.waitRows("Diary")

		// Signing out clears the other tab too. Ann's change goes out when she is back.
		devTools(b, page.BringToFront, cdp.Empty{})
		b.keysWith(chromedp.ModifierCtrl, "k")
		b.wait(`document.querySelector("dialog input")`)
		b.keys("Sign out" + kb.Enter)
		old.wait(`document.querySelector("#password")`)
		b.signInAs("ann")
		b.waitStored("home", "title", "")
		eve.waitStored("home", "title", "Diary")
	})
}
