package browser_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"todod/cmd/localnode"
)

// A loadingScreen is a screen or a dialog that reads from a node, and a change that it misses without a connection.
type loadingScreen struct {
	name, path string
	open       func(b *tab) // opens the dialog
	part       string       // selects the elements that are compared
	change     func()
	shows      string // a text that the change brings
}

// contentJS returns the text of some elements, and the state of the boxes in them.
const contentJS = `[...document.querySelectorAll(%q)].map((e) => e.innerText + "\n" +
	[...e.querySelectorAll("[type=checkbox]:checked")].map((box) => "checked " + box.name)).join("\n")`

func clicking(selectors ...string) func(*tab) {
	return func(b *tab) {
		for _, selector := range selectors {
			b.click(selector)
		}
	}
}

// loadingScreens returns the screens of Ann. send is her other device, and the node's token is Eve's.
func loadingScreens(t *testing.T, node *localnode.Node, send func(method, path, body string), hook string) []loadingScreen {
	const home, rows = "/v1/lists/home", "main .rows"
	request := func(method, path, body string) func() {
		return func() { send(method, path, body) }
	}
	addOn := func(title string, days int) func() {
		return request("POST", home+"/entries", fmt.Sprintf(`{"title":%q,"date":%q,"assignee":"ann"}`, title, day(days)))
	}
	tick := func(id int) func() { return request("PATCH", fmt.Sprint(home, "/entries/", id), `{"done":true}`) }
	rename := func(id int, title string) func() {
		return request("PATCH", fmt.Sprint(home, "/entries/", id), fmt.Sprintf(`{"title":%q}`, title))
	}
	comment := func(text string) func() {
		return func() { say(t, node, "ann%2Fhome/entries/1", text) }
	}
	put := func(key string) func() {
		return request("POST", "/v1/batch", fmt.Sprintf(`{"commands":[{"op":"put","list":"config","key":%q,"base64":"MQ=="}]}`, key))
	}
	put("host")()
	both := func(first, second func()) func() {
		return func() {
			first()
			second()
		}
	}
	noDialog := clicking()
	activity := func(b *tab) { b.fromListMenu("Activity") }
	notices := clicking("main header button.icon", "dialog .item")
	return []loadingScreen{
		{"Today", "/", noDialog, rows, both(tick(2), addOn("Bins", 0)), "Bins"},
		{"Upcoming", "/upcoming", noDialog, rows, addOn("Dentist", 2), "Dentist"},
		{"Month", "/upcoming?by=month&from=" + day(40), noDialog, rows, addOn("Tyres", 40), "Tyres"},
		{"Mine", "/mine", noDialog, rows, addOn("Taxes", 1), "Taxes"},
		{"Lists", "/lists", noDialog, rows, request("POST", "/v1/lists", `{"name":"garden"}`), "garden"},
		{"Done", "/list/home?by=done", noDialog, rows, tick(3), "Soap"},
		{"values", "/list/config", noDialog, rows, put("port"), "port"},
		{"Search", "/search?q=paint", noDialog, rows, both(rename(4, "Oil the door"), addOn("Paint the shed", 3)), "shed"},
		{"Filter", "/filter?f=has%3Adate", noDialog, rows, addOn("Stamps", 0), "Stamps"},
		{"Trash", "/trash", noDialog, rows, request("DELETE", home+"/entries/4", ""), "Oil the door"},
		{"News", "/news", noDialog, ".news li", comment("Is it cold?"), "Is it cold?"},
		{"details", "/list/home/1", noDialog, "aside", both(tick(5), comment("It leaks.")), "It leaks."},
		{"history", "/list/home/1", clicking(".last-done button"), "dialog", rename(1, "Boiler room"), "Boiler room"},
		{"Activity", "/list/home", activity, "dialog", addOn("Ladder", 4), "Ladder"},
		{"Share", "/list/home", clicking(sharingButton), "dialog", request("POST", "/v1/people", `{"name":"tom"}`), "tom"},
		{"links", "/list/home", clicking(sharingButton, linksButton), "dialog",
			request("POST", home+"/links", `{"name":"Grandma"}`), "Grandma"},
		{"notices", "/news", notices, "dialog .notices", request("PUT", home+"/notify", `{"on":["done"]}`), "checked done"},
		{"Reminders", "/settings/reminders", noDialog, rows,
			request("POST", "/v1/reminders/targets", fmt.Sprintf(`{"kind":"ntfy","address":"%s/kitchen"}`, hook)), "kitchen"},
		{"Import", "/settings/import", noDialog, rows,
			both(request("POST", "/v1/lists", `{"name":"attic"}`), request("POST", "/v1/feeds", `{"name":"Wall"}`)), "Wall"},
		{"Phone", "/settings/phone", noDialog, rows,
			both(request("POST", "/v1/lists", `{"name":"cellar"}`), request("POST", "/v1/tokens", `{"name":"Tablet"}`)), "Tablet"},
		{"People", "/settings/people", noDialog, rows, request("POST", "/v1/people", `{"name":"kim"}`), "kim"},
		{"Account", "/account", noDialog, "ul.tokens", request("POST", "/v1/tokens", `{"name":"Backup"}`), "Backup"},
	}
}

// After a reconnection and a midnight, each screen has the data of a fresh load.
func TestScreensMatchAFreshLoad(t *testing.T) {
	t.Parallel()
	hook := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	t.Cleanup(hook.Close)
	nodes := start(t, 1, func(n *localnode.Node) { n.Args = append(n.Args, "--private-targets") })
	people := withAccounts(t, nodes)
	people["eve"].end()
	b := people["ann"]
	for _, fields := range []string{
		`{"title":"Boiler","assignee":"ann"}`, fmt.Sprintf(`{"title":"Milk","date":%q}`, day(0)), `{"title":"Soap"}`,
		`{"title":"Paint the door"}`, `{"title":"Drain it","parent":1}`,
	} {
		b.send("POST", "/v1/lists/home/entries", fields)
	}
	b.send("PUT", "/v1/lists/home/shares/eve", `{"may":"write"}`)
	fresh := open(t, nodes[0], "/")
	fresh.send("POST", "/v1/session", fmt.Sprintf(`{"name":"ann","password":%q}`, password))
	fresh.shiftDate(24 * time.Hour)
	turnTo := func(days time.Duration) {
		b.eval(fmt.Sprintf(`harness.shiftDate(%d), document.dispatchEvent(new Event("visibilitychange"))`, (days * 24 * time.Hour).Milliseconds()))
	}

	for _, s := range loadingScreens(t, nodes[0], fresh.send, hook.URL) {
		b.step(t, s.name, func(t *testing.T) {
			fresh.t = t
			content := fmt.Sprintf(contentJS, s.part)
			hasChange := fmt.Sprintf(`%s.includes(%q)`, content, s.shows)
			turnTo(0)
			b.followLink(s.path)
			s.open(b)
			b.idle()

			b.cutOff()
			s.change()
			b.setOffline(false)
			b.wait(hasChange)
			turnTo(1)

			fresh.visit(s.path)
			s.open(fresh)
			fresh.wait(hasChange)
			waitFor(t, "the same", func() string {
				got, want := b.eval(content), fresh.eval(content)
				if got != want {
					return fmt.Sprintf("%q, and a fresh load has %q", got, want)
				}
				return "the same"
			})
			b.eval(`document.querySelectorAll("dialog").forEach((box) => box.close())`)
			b.wait(noSheetJS)
		})
	}
}

// cutOff takes a tab offline, and ends its event stream, which outlasts setOffline.
func (b *tab) cutOff() {
	b.t.Helper()
	b.setOffline(true)
	b.eval(`harness.advance(2100)`) // the stream counts as silent
	b.wait(query(".updating:not([hidden]), .toast.off.on"))
}
