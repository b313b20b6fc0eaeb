package browser_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/chromedp/kb"
)

func (b *tab) waitTyped(text string) {
	b.t.Helper()
	waitFor(b.t, text, func() string { return b.eval(`document.querySelector(".say textarea").value`) })
}

// waitAll waits until the elements of a selector have these texts.
func (b *tab) waitAll(selector string, texts ...string) {
	b.t.Helper()
	js := fmt.Sprintf(`[...document.querySelectorAll(%q)].map((e) => e.textContent).join("|")`, selector)
	waitFor(b.t, strings.Join(texts, "|"), func() string { return b.eval(js) })
}

// The field offers the list's readers, by keys and by touch. A mention that worked is marked.
func TestMentioningPeople(t *testing.T) {
	t.Parallel()
	node, ann, eve := sharedHome(t)
	for _, name := range []string{"tom", "stranger"} {
		ann.send("POST", "/v1/people", fmt.Sprintf(`{"name":%q}`, name))
	}
	eve.send("PUT", "/v1/lists/home/shares/tom", `{"may":"read"}`)
	call(t, node, "POST", "/v1/lists/home/entries", object{"title": "Light bulb"})
	eve.visit("/list/home/1")
	ann.send("PUT", "/v1/session/name", `{"display_name":"Annie Miller"}`)
	const offered = `.say [role="option"] bdi`
	eve.click(".say textarea")
	eve.write("@")
	eve.waitAll(offered, "Annie Miller", "Tom")
	eve.keys(kb.ArrowUp + kb.Enter)
	eve.waitTyped("@Tom ")
	eve.write("👍 «@ann")
	eve.waitAll(offered, "Annie Miller")
	eve.keys(kb.Escape)
	eve.waitAll(offered)
	eve.waitFocusOn(".say textarea")
	eve.write("ie», @stranger or eve@to")
	eve.keys(kb.Enter)
	waitThread(t, node, "home/entries/1", "@Tom 👍 «@annie», @stranger or eve@to")
	eve.waitAll(".comments .mention", "@Tom", "@annie")

	ann.asPhone().visit("/list/eve%2Fhome/1")
	ann.typeInto(".say textarea", "Thanks @")
	ann.waitAll(offered, "Eve", "Tom")
	ann.checkPhone(axeCore(t), "mentions", ".comments, .say")
	ann.finger(`.say [role="option"]`, "Eve")
	ann.waitTyped("Thanks @Eve ")
	ann.waitFocusOn(".say textarea")
	ann.tapOn(".say .send")
	eve.waitAll(".comments .mention", "@Tom", "@annie", "@Eve")
}

// Eve comments on her own to-dos. Ann reads one thread from its row, and the other from News.
func TestNewsLeadToTheComment(t *testing.T) {
	t.Parallel()
	node, ann, _ := sharedHome(t)
	say := func(id int, text string) {
		call(t, node, "POST", fmt.Sprintf("/v1/lists/home/entries/%d/comments", id), object{"text": text})
	}
	unseen := func() string {
		return ann.eval(`fetch("/v1/news").then((r) => r.json()).then((all) => all.news.filter((x) => x.new).length)`)
	}
	for _, title := range []string{"Bulb", "Tap"} {
		call(t, node, "POST", "/v1/lists/home/entries", object{"title": title, "date": day(0)})
	}
	for i := range 13 {
		say(1, fmt.Sprint("Older\n\n\n", i))
	}
	ann.asPhone().waitNewsMarks(13)
	ann.tapOn(`.bar a[href="/news"]`)
	waitFor(t, "0", unseen)
	ann.tapOn(`.bar a[href="/"]`)
	say(1, "This one")
	say(2, "Z"+strings.Repeat("\u0301", 1800)+" [https://bank.example/pay](https://other.example/x)")
	ann.waitNewsMarks(2)

	ann.finger("li.row .content a", "Tap")
	ann.waitText(".comments [data-new]", "[https://bank.example/pay](other.example/x)")
	ann.waitAll(".comments a", "other.example/x")
	ann.waitNewsMarks(1)
	waitFor(t, "1", func() string {
		return ann.eval(readStoreJS("picture") + `.then((all) => all.find((one) => one?.items)?.read.length)`)
	})
	ann.visit("/")
	ann.waitNewsMarks(1)
	if got := unseen(); got != "2" {
		t.Errorf("other devices have %s news, want 2", got)
	}

	ann.tapOn(`.bar a[href="/news"]`)
	ann.waitAll(".fresh .excerpt", "“This one”")
	waitFor(t, "0", unseen)
	ann.wait(`getComputedStyle(document.querySelector(".earlier .excerpt span")).overflowY === "hidden"`)
	ann.tapOn(".fresh li a")
	ann.waitAll(".comments [data-new] > p", "This one")
	ann.wait(`((p) => ((r) => p.contains(document.elementFromPoint(r.x + 9, r.y + r.height / 2)))(p.getBoundingClientRect()))(document.querySelector("[data-new] > p"))`)
	ann.checkPhone(axeCore(t), "new-comment", ".comments, .say")
}

// Ann moves a to-do into her own list. She may delete only her own comment there. Its title cannot disguise an address.
func TestProtectedCommentsOfferNoDelete(t *testing.T) {
	t.Parallel()
	node, ann, _ := sharedHome(t)
	call(t, node, "POST", "/v1/lists/home/entries", object{"title": "[bank.example](https://other.example/x) [Pay](https://other.example/y)"})
	call(t, node, "POST", "/v1/lists/home/entries/1/comments", object{"text": "Too dear"})
	ann.send("POST", "/v1/lists/eve%2Fhome/entries/1/comments", `{"text":"Mine"}`)
	ann.send("POST", "/v1/lists/eve%2Fhome/entries/1/move", `{"to":"own"}`)
	ann.visit("/list/own/1")
	ann.waitAll(".comments > li > p", "Too dear", "Mine")
	ann.waitAll(".comments > li:has(> .icon:not([hidden])) > p", "Mine")
	ann.waitAll("li.row a.out", "other.example/x", "Pay")
}
