//go:build compat

package compat_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"todod/cmd/localnode"
	"todod/httpapi/api"
)

const remark = "Bring the card"

// photo has three chunks.
var photo = strings.Repeat("not really a photo ", 8000)

// addThread gives a to-do a comment and an attachment.
func (p *person) addThread(n *localnode.Node, entry string) {
	p.t.Helper()
	p.call(n, "POST", entry+"/comments", `{"text":"`+remark+`"}`, "Idempotency-Key", api.NewKey())
	p.call(n, "POST", entry+"/attachments?name=tap.jpg", photo, "Idempotency-Key", api.NewKey(), "Content-Type", "application/octet-stream")
}

// wantThread checks that a to-do has what addThread gave it.
func (p *person) wantThread(n *localnode.Node, entry, after string) {
	p.t.Helper()
	e, all := get[api.Entry](p, n, entry), get[api.Comments](p, n, entry+"/comments").Comments
	if e.CommentCount != 1 || e.AttachmentCount != 1 || len(all) != 2 || all[0].Text != remark || p.call(n, "GET", entry+"/attachments/2", "") != photo {
		p.t.Fatalf("after %s, %s counts %d comments and %d files, and has %+v", after, n.ID, e.CommentCount, e.AttachmentCount, all)
	}
}

// startHousehold starts nodes of release 0.2.0, at which Ann shares the list home with Bob. It has one to-do.
func startHousehold(t *testing.T, size int) *upgrade {
	u := &upgrade{t: t, nodes: start(t, format2, size, "--private-targets")}
	u.ann, u.bob = u.addPerson("ann"), u.addPerson("bob")
	_, session, err := u.nodes[0].Client().SignIn(soon(t), api.SignIn{Name: "ann", Password: password})
	check(t, err)
	u.ann.token = session // a token can neither share nor administer
	u.ann.call(u.nodes[0], "POST", "/v1/lists/home/entries", `{"uid":"Bins","title":"Bins","date":"2430-01-07","repeat":"FREQ=WEEKLY"}`)
	u.ann.todo(format2, "share home bob")
	return u
}

// finish upgrades the last old node.
func (u *upgrade) finish(n *localnode.Node) {
	restart(u.t, n, current)
	waitFor(u.t, "the new version", func() bool { return u.cluster(n).GroupVersion > format2.version() })
}

const annsBins, bobsBins = "/v1/lists/home/entries/1", "/v1/lists/ann%2Fhome/entries/1"

// The clients of release 0.2.0 know no comments. They keep them, and read the history and the events that comments leave.
func TestOldClientKeepsComments(t *testing.T) {
	t.Parallel()
	u := startHousehold(t, 1)
	ann, n := u.ann, u.nodes[0]
	u.finish(n)
	before := get[api.List](ann, n, "/v1/lists/home").Rev
	u.bob.addThread(n, bobsBins)
	u.bob.call(n, "POST", bobsBins+"/comments", `{"text":"A mistake"}`)
	u.bob.call(n, "DELETE", bobsBins+"/comments/3", "")

	wantIn(t, ann.todo(format2, fmt.Sprint("watch home --limit 4 --since ", before)), " bob comment ", " bob delete_comment ", "Bins")
	for _, line := range []string{"history home 1", "activity home --by bob"} {
		if out := ann.todo(format2, line); len(regexp.MustCompile(`(?m)\bbob\b`).FindAllString(out, -1)) != 4 {
			t.Errorf("todo %s lacks Bob's four changes:\n%s", line, out)
		}
	}
	for _, path := range []string{annsBins + "/history", "/v1/lists/home/activity"} {
		wantIn(t, ann.call(n, "GET", path, ""), `"op":"comment","fields":{}`, `"op":"delete_comment","fields":{}`)
	}
	wantIn(t, ann.todo(format2, "show home 1"), "Bins")
	wantIn(t, ann.todo(format2, "search card"), "Bins")

	for _, lines := range []string{
		"edit home 1 --notes edit", "done home 1", "undo", "postpone home 1 --to 2430-01-08", "edit home 1 --assignee bob", "rm home 1; restore home 1", "rm home 1; undo",
		"mv home 1 other; undo", "list home --rename house; list house --rename home",
		"export home bins.ics; edit home 1 --title Other; import home bins.ics",
		"export home bins.json; edit home 1 --title Another; import home bins.json",
	} {
		ann.todo(format2, strings.Split(lines, ";")...)
		ann.wantThread(n, annsBins, lines)
	}
	ann.call(n, "PUT", annsBins, `{"title":"Bins"}`)
	ann.wantThread(n, annsBins, "a PUT")
	ann.call(n, "PUT", "/dav/ann/home/Bins.ics", calendar("Bins", "PRIORITY:1\r\n"), "Content-Type", "text/calendar")
	ann.wantThread(n, annsBins, "a phone's edit")
	ann.todo(format2, "mv home 1 garden")
	ann.wantThread(n, "/v1/lists/garden/entries/1", "a move")
}

// signIn opens the list home in a tab, as Ann. From then on the tab records its uncaught errors.
func signIn(t *testing.T, n *localnode.Node) (wait, press func(string)) {
	tab, wait := openTab(t)
	check(t, chromedp.Do(tab, chromedp.Navigate("http://"+n.HTTP+"/")))
	wait(`fetch("/v1/session", {method: "POST", headers: {"Content-Type": "application/json"},
		body: JSON.stringify({name: "ann", password: "` + password + `"})}).then(reply => reply.ok)`)
	check(t, chromedp.Do(tab, chromedp.Navigate("http://"+n.HTTP+"/list/home")))
	wait(`document.querySelector(".row .tick")`)
	wait(`window.errors = [], ["error", "unhandledrejection"].map(type => addEventListener(type, e => errors.push(String(e.reason ?? e.message))))`)
	return wait, func(keys string) { check(t, chromedp.Do(tab, chromedp.KeyEvent(keys))) }
}

func click(selector string) string {
	return fmt.Sprintf(`document.querySelector(%q).click() ?? true`, selector)
}

func shows(selector, text string) string {
	return fmt.Sprintf(`document.querySelector(%q).textContent.includes(%q)`, selector, text)
}

// A tab of release 0.2.0 stays open through the upgrade. It follows the events of comments, and opens their history and activity.
func TestOldPageBesideComments(t *testing.T) {
	t.Parallel()
	u := startHousehold(t, 1)
	n := u.nodes[0]
	wait, _ := signIn(t, n)
	wait(`caches.open("screens").then(cache => cache.keys()).then(keys => keys.length)`) // the new node lacks the old script
	u.finish(n)
	u.bob.call(n, "PATCH", bobsBins, `{"title":"Paper bins"}`)
	wait(shows(".row", "Paper bins")) // so the stream is open again
	u.bob.addThread(n, bobsBins)
	u.bob.call(n, "POST", bobsBins+"/comments", `{"text":"A mistake"}`)
	u.bob.call(n, "DELETE", bobsBins+"/comments/3", "")
	u.bob.call(n, "POST", "/v1/lists/ann%2Fhome/entries", `{"title":"Milk"}`)
	wait(shows("main", "Milk") + " && " + shows("main", "Paper bins"))

	wait(click(`.row a[href="/list/home/1"]`))
	wait(shows(".history", "Paper bins"))
	wait(click(".show-activity"))
	wait(`[...document.querySelectorAll(".activity li")].filter(row => row.textContent.endsWith("bob: Changed")).length === 4`)
	wait(`document.querySelector("dialog[open]").close() ?? true`)
	wait(`document.querySelector('.row:has(a[href="/list/home/1"]) .tick input').click() ?? true`)
	waitFor(t, "the tick", func() bool { return get[api.Entry](u.ann, n, annsBins).Date == "2430-01-14" })
	u.ann.wantThread(n, annsBins, "a tick in the old page")
	wait(`errors.length === 0`) // a reload would have lost the variable
}

// Beside a node of release 0.2.0, the new page sends only what that release accepts, and offers no comments until the upgrade ends.
func TestNewPageBesideOldNode(t *testing.T) {
	t.Parallel()
	u := startHousehold(t, 2)
	upgraded, old := u.nodes[0], u.nodes[1]
	restart(t, upgraded, current)
	u.bob.call(old, "POST", "/v1/lists/ann%2Fhome/entries", `{"title":"Tap","assignee":"ann"}`)
	wait, press := signIn(t, upgraded)
	wait(click(`.row:has(a[href="/list/home/1"]) .tick input`))
	waitFor(t, "the tick", func() bool { return get[api.Entry](u.ann, old, annsBins).Date == "2430-01-14" })
	wait(`document.querySelector("main .add input").focus() ?? true`)
	press("Bread 2430-01-07\r")
	waitFor(t, "the new to-do", func() bool { return strings.Contains(u.ann.call(old, "GET", "/v1/lists/home/entries", ""), "Bread") })
	wait(click(`a[href="/news"]`))
	wait(`location.pathname === "/news" && ` + shows("main", "Tap"))
	wait(click(`a[href="/list/home"]`))
	wait(click(`.row a[href="/list/home/2"]`))
	wait(`document.querySelector("form.say").hidden`)
	wait(`errors.length === 0 && !performance.getEntriesByType("resource").some(r => [400, 409].includes(r.responseStatus))`)

	u.finish(old)
	u.bob.addThread(old, "/v1/lists/ann%2Fhome/entries/2")
	wait(shows("ol.comments", remark))
	wait(click(`a[href="/news"]`)) // the details ask for the version when they open
	wait(`!document.querySelector("form.say")`)
	wait(click(`a[href="/list/home"]`))
	wait(click(`.row a[href="/list/home/2"]`))
	wait(`!document.querySelector("form.say").hidden`)
}
