package browser_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"
)

// installedJS makes the page take itself for an installed app.
const installedJS = `(() => {
	const match = matchMedia;
	window.matchMedia = (query) => match(query.includes("standalone") ? "all" : query);
})()`

// waitTrail waits until the browser's history has these addresses, from the first of the app to the current one.
func (b *tab) waitTrail(want string) {
	b.t.Helper()
	waitFor(b.t, want, func() string {
		got, _ := b.try(`navigation.entries().slice(0, navigation.currentEntry.index + 1).filter((e) => e.url).map((e) => e.url.slice(origin.length)).join(" ")`)
		return strings.TrimPrefix(got, "/docs ")
	})
}

func TestBackAsInAnApp(t *testing.T) {
	useWholeBrowser(t)
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "shop", "Milk")
	add(t, node, "shop", "Bread")
	b := open(t, node, "/docs").asPhone()
	b.visitByFinger("/")
	touch := func(selector, want string) {
		b.t.Helper()
		b.touchMiddle(selector)
		b.waitTrail(want)
	}
	back := func(want, title string) {
		b.t.Helper()
		b.eval(`history.back()`)
		b.waitTrail(want)
		b.waitText("h1", title)
	}
	const lists, shop = `.bar a[href="/lists"]`, `main a[href="/list/shop"]`

	b.step(t, "tabs and the arrow leave no entries behind", func(t *testing.T) {
		for range 2 {
			touch(lists, "/ /lists")
			touch(shop, "/ /lists /list/shop")
			touch("header .back", "/ /lists")
			touch(`.bar a[href="/"]`, "/")
		}
		touch(lists, "/ /lists")
		touch(`main a[href="/trash"]`, "/ /lists /trash")
		touch("header .back", "/ /lists")
		touch(`main a[href="/settings"]`, "/ /lists /settings")
		touch(`main a[href="/settings/import"]`, "/ /lists /settings /settings/import")
		touch("header .back", "/ /lists /settings")
		touch(`.bar a[href="/upcoming"]`, "/ /upcoming")
		back("/", "Today")
	})
	b.step(t, "another view of a list is the same screen", func(t *testing.T) {
		touch(lists, "/ /lists")
		touch(shop, "/ /lists /list/shop")
		b.touchMiddle(listMenuButton)
		touch(`.list-menu a[href$="by=day"]`, "/ /lists /list/shop?by=day")
		back("/ /lists", "Lists")
		touch(`main a[href^="/list/shop"]`, "/ /lists /list/shop?by=day")
		b.touchMiddle(listMenuButton)
		touch(`.list-menu a[href="/list/shop"]`, "/ /lists /list/shop")
		back("/ /lists", "Lists")
	})
	b.step(t, "Back ends a selection", func(t *testing.T) {
		touch(shop, "/ /lists /list/shop")
		b.pressAndDrag(cardOf("shop", 1), `document.querySelector(".selecting .row.on")`, 0)
		back("/ /lists /list/shop", "shop")
		b.wait(`!document.querySelector(".selecting")`)
	})

	launch := func(t *testing.T, path string, installed bool) *tab {
		app := newTab(t, b.ctx, b.url, chromedp.WithNewWindow(false)).asPhone()
		if installed {
			devTools(app, page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{Source: installedJS})
		}
		_, _ = app.try(fmt.Sprintf(`location.replace(%q)`, b.url+path)) // the document may go before it answers
		app.wait(`document.querySelector(".arrivals")`)
		return app
	}
	t.Run("the app opens on the last screen, above Today", func(t *testing.T) {
		launch(t, "/", false).waitTrail("/ /lists /list/shop")
		app := launch(t, "/", true)
		app.waitRows("Milk", "Bread")
		app.waitTrail("/ /lists /list/shop")
		app.eval(`history.go(-2)`)
		app.waitText("h1", "Today")
		app.waitTrail("/")
	})
	t.Run("a link that names a screen wins", func(t *testing.T) {
		launch(t, "/list/shop", false).waitTrail("/list/shop")
		launch(t, "/?today", true).waitText("h1", "Today")
		launch(t, "/list/shop/2", true).waitTrail("/ /lists /list/shop /list/shop/2")
	})
	t.Run("a list that is gone gives way to Lists", func(t *testing.T) {
		call(t, node, "DELETE", "/v1/lists/shop", nil)
		launch(t, "/", true).waitTrail("/ /lists")
	})
}

// noSheetJS is true once the last sheet has closed and has left the history.
const noSheetJS = `!document.querySelector("dialog") && (history.state?.layers ?? 0) === (history.state?.under ? 1 : 0)`

func TestBackFromASubtask(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addItems(t, node, "home", []object{{"title": "Renovate"}, {"title": "Bathroom", "parent": 1}, {"title": "Tiles", "parent": 2}})
	b := open(t, node, "/list/home").asPhone()
	at := func(title, trail string) {
		t.Helper()
		b.waitValue("aside .title", title)
		b.waitTrail("/list/home " + trail)
	}
	b.touchMiddle(`li.row a[href="/list/home/1"]`)
	b.touchMiddle(`aside .sub a[href="/list/home/2"]`)
	b.touchMiddle(`aside .sub a[href="/list/home/3"]`)
	at("Tiles", "/list/home/1 /list/home/2 /list/home/3")
	b.eval(`history.back()`)
	at("Bathroom", "/list/home/1 /list/home/2")
	b.touchMiddle("aside .parent")
	at("Renovate", "/list/home/1")

	b.touchMiddle(`aside .sub a`)
	at("Bathroom", "/list/home/1 /list/home/2")
	b.touchMiddle(`aside [aria-label="Close"]`)
	b.waitTrail("/list/home")
	b.wait(`!document.querySelector("aside")`)
}
