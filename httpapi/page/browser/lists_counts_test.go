package browser_test

import (
	"fmt"
	"testing"

	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp/kb"
)

// openSetting goes to a screen through Settings, as on a desktop.
func (b *tab) openSetting(path string) {
	b.t.Helper()
	b.click(`.side a[href="/settings"]`)
	b.click(fmt.Sprintf(`main a[href=%q]`, path))
}

// waitLabels waits until the visible rows have these accessible names, joined by "|".
func (b *tab) waitLabels(want string) {
	b.t.Helper()
	waitFor(b.t, want, func() string {
		return b.eval(`[...document.querySelectorAll("main li.row .content > a")].filter(a => a.checkVisibility()).map(a => a.ariaLabel).join("|")`)
	})
}

// Ann's Today has her to-dos and nobody's first. Eve's are one fold, which the counts leave out.
func TestTodayIsMineFirst(t *testing.T) {
	t.Parallel()
	node, ann, _ := sharedHome(t)
	axe := axeCore(t)
	for _, e := range []map[string]any{
		{"title": "Water bill", "date": day(-1), "assignee": "ann", "priority": 1},
		{"title": "Kettle", "date": day(-1), "assignee": "eve"},
		{"title": "Ferns", "date": day(0), "tags": []string{"garden"}, "notes": "Rain water"},
		{"title": "Bins", "date": day(0), "time": "19:00", "tz": zone.String(), "repeat": "FREQ=DAILY", "rotation": []string{"ann", "eve"}, "assignee": "ann"},
		{"title": "Dishes", "date": day(0), "repeat": "FREQ=DAILY", "rotation": []string{"eve", "ann"}, "assignee": "eve"},
		{"title": "Dentist", "date": day(1)},
		{"title": "Front room", "parent": 3, "done": true},
		{"title": "Stairs", "parent": 3},
	} {
		call(t, node, "POST", "/v1/lists/home/entries", e)
	}
	ann.waitText(`.side a[href="/"] b`, "3")
	ann.waitText(`.side a[href="/upcoming"] b`, "1")
	ann.wait(`document.querySelector('.side .lists small').ariaLabel === "shared with Eve"`)
	ann.size(390, 844, "light")
	const mine = "Water bill, Yesterday, home, from Eve, Ann, Priority 1|" +
		"Bins, 19:00, home, your turn, from Eve, every day|Ferns, home, 1/2, #garden"
	ann.waitLabels(mine)
	ann.waitText("main .more summary", "2 for Eve")
	ann.click("main .more summary")
	const all = mine + "|Kettle, Yesterday, home, Eve|Dishes, home, Eve's turn, every day"
	ann.waitLabels(all)
	ann.wait(`Object.keys(localStorage).some(key => key.startsWith("others ") && localStorage[key])`) // the toggle event comes later
	ann.visit("/")
	ann.waitLabels(all)
	ann.checkLook(axe, "today")
	waitLoaded := func() { // the document of Today lacks tomorrow's to-do
		ann.t.Helper()
		ann.followLink("/upcoming")
		ann.waitRows("Dentist")
	}

	ann.step(t, "the lists", func(t *testing.T) {
		ann.send("POST", "/v1/lists/Presents/entries", `{"title":"Scarf"}`)
		ann.size(390, 844, "light")
		ann.click(`.bar a[href="/lists"]`)
		ann.waitText(`[data-list="eve/home"]`, "2 overdue")
		ann.waitText(`[data-list="Presents"]`, "Only you")
		ann.checkLook(axe, "lists")
		const title = `document.querySelector('[data-list="eve/home"] bdi').textContent`
		ann.wait(title + ` === "home"`)
		ann.send("POST", "/v1/lists", `{"name":"Home"}`)
		ann.wait(title + ` === "home (Eve)"`)
	})

	ann.step(t, "a list says who added what", func(t *testing.T) {
		ann.visit("/list/eve%2Fhome")
		const notes = `[...document.querySelectorAll("[data-note]")].map((e) => e.firstChild.textContent + ": " + e.dataset.note).join()`
		ann.wait(rowJS("Ferns") + ` && ` + notes + ` === ""`) // Eve added them all
		ann.send("POST", "/v1/lists/eve%2Fhome/entries", `{"title":"Soap"}`)
		ann.send("POST", "/v1/lists/eve%2Fhome/entries", `{"title":"Sponges"}`)
		ann.send("POST", "/v1/lists/eve%2Fhome/entries", `{"title":"Salt"}`)
		ann.wait(rowJS("Salt") + ` && !` + notes + `.includes("elsewhere")`)
		ann.visit("/list/eve%2Fhome")
		ann.wait(rowJS("Ferns") + `?.querySelector(".content").dataset.note === "added by Eve"`)
		ann.checkLook(axe, "list")
	})

	ann.step(t, "a week begins today, and shows each day of a chore", func(t *testing.T) {
		ann.followLink("/upcoming?by=week")
		ann.wait(`document.querySelector(".days section")?.matches(".now")`)
		ann.wait(`[...document.querySelectorAll(".days section")].filter(day => day.innerText.includes("Bins")).length === 7`)
		ann.wait(rowJS("Bins") + `.querySelector(".dot") && ` + rowJS("Bins") + `.querySelector(".av").title === "Ann"`)
		ann.checkLook(axe, "week")
	})

	ann.step(t, "German fits 320 pixels", func(t *testing.T) {
		ann.setLanguage("de-DE")
		ann.size(320, 640, "light")
		ann.visit("/")
		waitLoaded()
		for i, path := range []string{"/", "/upcoming", "/lists", "/list/eve%2Fhome?by=board", "/upcoming?by=month"} {
			ann.followLink(path)
			ann.saveScreenshot(fmt.Sprint(i))
			if got := ann.eval(layoutProblemsJS); got != "" {
				t.Errorf("the screen %s has faults of layout: %s", path, got)
			}
		}
		ann.setLanguage("en-GB")
		ann.visit("/")
	})

	ann.step(t, "nothing is left", func(t *testing.T) {
		ann.size(390, 844, "light")
		waitLoaded()
		ann.followLink("/")
		ann.setOffline(true)
		for _, title := range []string{"Water bill", "Bins", "Ferns"} {
			ann.click(boxOf(title))
		}
		ann.waitText(".toast.off.on", "3 changes wait here")
		ann.wait(`document.querySelector("main .empty").checkVisibility()`)
		ann.waitText("main .empty", "Nothing left for you today")
		ann.waitText("main .empty", "Tomorrow has 1. See tomorrow")
		ann.checkLook(axe, "done")
	})
}

// A screen of many short lists renders only the rows in view. A shorter screen gets all its rows.
func TestOneBudgetOfRows(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	for days := 1; days <= 10; days++ {
		addMany(t, node, fmt.Sprint("list", days), 60, map[string]any{"date": day(days)})
	}
	b := open(t, node, "/upcoming")
	b.waitText("header p", "600 to do")
	const rows = `document.querySelectorAll("li.row").length`
	inView := func(key string) {
		t.Helper()
		b.wait(fmt.Sprintf(`(r => r?.top > 0 && r.bottom < innerHeight)(document.querySelector('li.row[data-key=%q]')?.getBoundingClientRect()) && %s < 50`, key, rows))
	}
	inView("list1/1")
	b.eval(`document.querySelectorAll(".rows section")[4].scrollIntoView()`)
	inView("list5/10")
	b.keys(kb.End)
	inView("list10/60")
	b.keys(" ")
	b.waitText("header p", "599 to do")
	b.waitText(`.side a[href="/upcoming"] b`, "599")
	b.waitText(`.side a[href="/list/list10"] b`, "59")
	b.click(`.side a[href="/list/list1"]`)
	b.wait(rows + ` === 60 && !document.querySelector("ul.long")`)
}

// The count of the done fold follows changes, although the page has not loaded the done to-dos.
func TestDoneCountFollowsTicks(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addMany(t, node, "shop", 20, map[string]any{"done": true})
	add(t, node, "shop", "Milk")
	b := open(t, node, "/docs")
	devTools(b, page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{Source: `
		const send = fetch; // as if they were done long ago
		window.fetch = (url, options) => send(url.replace("completed%3E%3D", "completed%3C"), options)`})
	b.visit("/list/shop")
	b.waitText("main .more summary", "20 done")
	b.click(boxOf("Milk"))
	b.waitText("main .more summary", "21 done")
	release := b.holdReply("/v1/lists/shop?", func() { call(t, node, "PATCH", "/v1/lists/shop/entries/1", object{"done": false}) })
	call(t, node, "PATCH", "/v1/lists/shop/entries/2", object{"done": false})
	b.waitText("main .more summary", "19 done")
	release()
	if got := b.text("main .more summary"); got != "19 done" {
		t.Errorf("after a late reply the fold says %q", got)
	}
	call(t, node, "DELETE", "/v1/lists/shop/entries/3", nil)
	b.waitText("main .more summary", "18 done")
}

// A late reply does not take a deleted list out of the trash screen.
func TestTrashIgnoresALateReply(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "old", "Milk")
	b := open(t, node, "/")
	release := b.holdReply("deleted=true", func() { b.followLink("/trash") })
	call(t, node, "DELETE", "/v1/lists/old", nil)
	b.waitRows("old")
	release()
	if got := b.rows(); got != "old" {
		t.Errorf("after a late reply the trash has %q", got)
	}
}

// holdReply runs an action, and keeps from the page the first reply whose URL contains a text. release lets the page handle it.
func (b *tab) holdReply(text string, act func()) (release func()) {
	b.t.Helper()
	b.eval(fmt.Sprintf(`void (window.fetch = ((send) => async (url, init) => {
		if (!url.includes(%q)) return send(url, init);
		window.fetch = send;
		const reply = await send(url, init), body = await reply.text();
		return Object.assign(reply, {text: () => new Promise((go) => (window.release = () => go(body)))});
	})(fetch))`, text))
	act()
	b.wait(`window.release`)
	return func() { b.t.Helper(); b.eval(`release()`); b.idle() }
}
