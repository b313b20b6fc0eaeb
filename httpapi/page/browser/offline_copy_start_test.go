package browser_test

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp/kb"
)

// hang makes the proxy take requests and answer none, until resume is called. Those that were taken then fail.
func (m *meter) hang() (resume func()) {
	back := make(chan struct{})
	m.answer(func(w http.ResponseWriter, r *http.Request) bool {
		_, _ = io.Copy(io.Discard, r.Body)
		select {
		case <-back:
		case <-r.Context().Done():
		}
		w.WriteHeader(http.StatusBadGateway)
		return true
	})
	return sync.OnceFunc(func() {
		m.intercept.Store(nil)
		close(back)
	})
}

// markedJS records whether the first rows had the mark, and which they were.
const markedJS = `new MutationObserver((_, observer) => {
	if (!document.querySelector("li.row")) return;
	observer.disconnect();
	window.firstRows = ` + rowsJS + ` + (document.querySelector(".updating:not([hidden])") ? " updating" : "");
}).observe(document, {childList: true, subtree: true})`

// On a link that hangs, the page starts with its saved rows and its waiting changes. It catches up when the link is back.
func TestStartOnAHangingLink(t *testing.T) {
	t.Parallel()
	for _, others := range []int{0, 250} { // a large store has its first rows saved apart
		t.Run(fmt.Sprint(others), func(t *testing.T) {
			t.Parallel()
			nodes := start(t, 1)
			node, m := nodes[0], newMeter(t, nodes[0])
			b := signIn(t, browser, m.URL, nodes)["eve"]
			for _, line := range []string{"Milk today", "Bread", "Jam"} {
				add(t, node, "shop", line)
			}
			if others > 0 {
				addMany(t, node, "big", others, nil)
			}
			b.size(390, 844, "light")
			b.visit("/list/shop")
			b.waitSaved(3 + others)
			b.visit("/docs")
			b.eval(`sessionStorage.clear()`) // the app was closed
			devTools(b, page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{Source: markedJS})
			b.expectHeldReplies()
			resume := m.hang()
			defer resume()
			call(t, node, "DELETE", "/v1/lists/shop/entries/3", nil)
			add(t, node, "shop", "Tea")
			starts := func(path, want string) {
				t.Helper()
				b.navigate(path)
				if got := b.poll(`window.firstRows`); got != want {
					t.Errorf("%s starts with %q, want %q", path, got, want)
				}
			}
			starts("/list/shop", "Milk|Bread|Jam updating")
			b.wait(`document.querySelector(".updating").checkVisibility({visibilityProperty: true}) || document.querySelector(".toast.off.on")`)
			b.saveScreenshot("updating")
			b.addLine("Eggs")
			b.waitQueue(1)
			starts("/?today", "Milk updating")
			starts("/list/shop", "Milk|Bread|Jam|Eggs updating")
			resume()
			b.waitRows("Milk", "Bread", "Tea", "Eggs")
			b.wait(`!document.querySelector(".updating:not([hidden]), .toast.off.on")`)
			waitStored(t, node, "shop", "title", "Milk|Bread|Tea|Eggs")
		})
	}
}

// A copy that the stream cannot bring up to date stays on the screen until all is read again.
func TestCopyStaysWhileItIsReplaced(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk")
	add(t, node, "home", "Jam")
	m := newMeter(t, node)
	b := openIn(t, browser, m.URL, "/list/home")
	b.waitSaved(2)
	b.visit("/docs")
	call(t, node, "DELETE", "/v1/lists/home/entries/2", nil)
	call(t, node, "PATCH", "/v1/lists/home", object{"name": "flat"})
	b.expectHeldReplies()
	asked, answer := make(chan bool, 100), make(chan bool)
	m.answer(func(_ http.ResponseWriter, r *http.Request) bool {
		if r.URL.Path == "/v1/entries" && r.URL.Query().Has("done") {
			asked <- true
			select {
			case <-answer:
			case <-r.Context().Done():
			}
		}
		return false
	})
	b.navigate("/list/home")
	waitFor(t, "true", func() string { return fmt.Sprint(len(asked) > 0) })
	b.waitText("h1", "flat")
	b.waitRows("Milk", "Jam")
	close(answer)
	b.waitRows("Milk")
}

// Each address of the app starts from the copy, and no other does.
func TestAddressesThatStartFromTheCopy(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk")
	m := newMeter(t, node)
	b := openIn(t, browser, m.URL, "/")
	b.waitSaved(1)
	m.answer(func(w http.ResponseWriter, r *http.Request) bool {
		isPage := r.Header.Get("Sec-Fetch-Dest") == "document" || strings.Contains(r.Header.Get("Accept"), "text/html")
		if isPage {
			w.Header().Set("Content-Type", "text/html")
			fmt.Fprint(w, "<h1>The node</h1>")
		}
		return isPage
	})
	for want, paths := range map[string]string{
		"true":  "/?text=Tea /upcoming /mine /lists /list/a%2Fb /list/home/1 /search /filter /trash /group /account /news /settings /settings/phone",
		"false": "/signin /welcome /first-account /shared/x /feed/x /docs /v1/lists /dav/ /livez /listing /list/home/x",
	} {
		for path := range strings.FieldsSeq(paths) {
			b.navigate(path)
			if got := b.poll(`document.querySelector("#start, h1") && String(Boolean(document.querySelector("#start")))`); got != want {
				t.Errorf("%s starts from the copy: %s, want %s", path, got, want)
			}
		}
	}

	// A proxy that wants a sign-in of its own gets the next start.
	m.answer(func(w http.ResponseWriter, r *http.Request) bool {
		if r.URL.Path != "/docs" {
			http.Redirect(w, r, "/docs", http.StatusFound)
		}
		return r.URL.Path != "/docs"
	})
	waitFor(t, "/docs", func() string {
		b.navigate("/")
		return b.poll(`document.querySelector("h1") && location.pathname`)
	})
}

// keptJS returns the names of the stores that have values, in the databases of a person.
func keptJS(database string) string {
	return fmt.Sprintf(`Promise.all([%[1]q, %[1]q + ".comments"].map((name) => new Promise((done) => indexedDB.open(name).onsuccess = ({target: {result: db}}) => {
		const tx = db.transaction(db.objectStoreNames), counts = [...db.objectStoreNames].map((store) => [store, tx.objectStore(store).count()]);
		tx.oncomplete = () => done(counts.filter(([, count]) => count.result).map(([store]) => store));
		db.close();
	}))).then((all) => all.flat())`, database)
}

// slowLeaveJS makes the next page learn who is signed in before it gets another reply. It then takes three seconds to leave.
const slowLeaveJS = `if (!localStorage.leftSlowly) {
	localStorage.leftSlowly = true;
	const leaving = Promise.withResolvers();
	const send = fetch;
	window.fetch = async (url, init) => {
		if (!String(url).endsWith("/v1/session/token")) await leaving.promise;
		return send(url, init);
	};
	const deleteCache = caches.delete.bind(caches);
	caches.delete = (name) => {
		deleteCache(name);
		leaving.resolve();
		return new Promise(() => {});
	};
}`

// When Eve's session is over, her to-dos, threads and pictures leave the browser. What she has not sent waits for her.
func TestCopyGoesWithTheSession(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(b *tab){
		"the session ends": func(b *tab) {
			b.send("DELETE", "/v1/session", "")
			b.navigate("/list/home")
			b.wait(`document.querySelector("#password")`)
		},
		"the cookie is deleted": func(b *tab) {
			devTools(b, network.ClearBrowserCookies, cdp.Empty{})
			devTools(b, page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{Source: slowLeaveJS})
			b.navigate("/list/home")
			b.wait(`document.querySelector("#password")`)
		},
		"Ann signs in": func(b *tab) {
			devTools(b, page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{
				Source: `new MutationObserver(() => document.querySelector("li.row") && (localStorage.sawRows = true)).observe(document, {childList: true, subtree: true})`,
			})
			b.visit("/signin?next=/list/home")
			b.signInAs("ann")
			if b.eval(`localStorage.sawRows`) == "true" {
				b.t.Error("Ann saw Eve's rows")
			}
		},
		"Ann signs in past the page": func(b *tab) {
			b.send("POST", "/v1/session", `{"name":"ann","password":"`+password+`"}`)
			devTools(b, page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{Source: slowLeaveJS})
			b.navigate("/list/home")
			b.waitText(".side .foot", "Ann")
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			nodes := start(t, 1)
			node, b := nodes[0], withAccounts(t, nodes)["eve"]
			add(t, node, "home", "Diary")
			b.visit("/list/home/1")
			b.comment("A secret")
			waitThread(t, node, "home/entries/1", "A secret")
			b.waitCommentStore("outbox", 0)
			b.waitSaved(1)
			database := b.eval(databasesJS + `.then(([first]) => first)`)
			b.setOffline(true)
			b.comment("Not sent")
			b.addLine("Pen")
			b.click(addInput)
			b.write("Half a li")
			waitFor(t, "changes,picture,opened,outbox,uses", func() string { return b.eval(keptJS(database)) })
			b.eval(`window.fetch = () => new Promise(() => {})`) // a page that is being left is online again for a moment
			b.leavePage()
			b.setOffline(false)
			b.navigate("/livez")
			end(b)
			waitFor(t, "changes,outbox", func() string { return b.eval(keptJS(database)) })
			waitStored(t, node, "home", "title", "Diary")

			b.visit("/signin?next=/list/home")
			b.signInAs("eve")
			b.waitValue(addInput, "Half a li")
			waitStored(t, node, "home", "title", "Diary|Pen")
			waitThread(t, node, "home/entries/1", "A secret", "Not sent")
		})
	}
}

// returnToView hides the tab behind another one, and shows it again.
func (b *tab) returnToView() {
	b.t.Helper()
	other := b.plainTab()
	b.wait(`document.hidden`)
	other.end()
	devTools(b, page.BringToFront, cdp.Empty{})
	b.wait(`!document.hidden`)
}

// The German page stands for a new version: it has another document and other scripts.
func TestNewVersionLoadsByItself(t *testing.T) {
	t.Parallel()
	useWholeBrowser(t)
	node := start(t, 1)[0]
	add(t, node, "home", "Milk")
	m := newMeter(t, node)
	serve := func(language string, takesWrites bool) {
		m.answer(func(w http.ResponseWriter, r *http.Request) bool {
			r.Header.Set("Accept-Language", language)
			refused := !takesWrites && r.Header.Get("Idempotency-Key") != ""
			if refused {
				w.WriteHeader(http.StatusBadGateway)
			}
			return refused
		})
	}
	b := openIn(t, browser, m.URL, "/list/home")
	b.waitSaved(1)
	b.wait(`todod.modules`)
	b.eval(`window.old = true`)
	serve("de", false)
	stays := func(while string) {
		t.Helper()
		for range 2 { // the first time the page learns of the version, and the second time it knows
			m.reset()
			b.returnToView()
			waitFor(t, "true", func() string {
				return b.eval(fmt.Sprintf(`caches.match("/shell?script=linked", {ignoreVary: true}).then((r) => r.text()).then((html) => %t && html.includes("zu alt"))`, m.bytes("/shell") > 0))
			})
		}
		if b.eval(`window.old`) != "true" {
			t.Fatalf("the page reloaded while %s", while)
		}
	}
	b.click(addInput)
	b.write("Tea")
	stays("a line was typed")
	b.keys(kb.Enter)
	b.eval(`document.activeElement.blur()`)
	stays("a to-do was sent")
	b.click(`li.row a[href="/list/home/1"]`)
	serve("de", true)
	b.waitQueue(0)
	stays("a file could be picked")
	b.click(`aside button[aria-label="Close"]`)
	b.wait(`!document.querySelector("aside") && !history.state?.layers`)
	b.returnToView()
	b.wait(`document.documentElement.lang === "de"`)
	b.waitRows("Milk", "Tea")

	// A start shows the copy, and then the new version.
	b = b.openTab("/docs")
	serve("fr", true)
	b.navigate("/list/home")
	b.wait(`document.documentElement.lang === "fr"`)
}

// The service worker of release 0.3.0 gives way to the present one, which needs no answer for a start.
func TestWorkerOfTheLastReleaseUpdates(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk today")
	m := newMeter(t, node)
	m.answer(func(w http.ResponseWriter, r *http.Request) bool {
		if r.URL.Path == "/sw.js" {
			http.ServeFile(w, r, "testdata/sw-0.3.0.js")
		}
		return r.URL.Path == "/sw.js"
	})
	b := openIn(t, browser, m.URL, "/")
	b.waitSaved(1)
	m.intercept.Store(nil)
	b.visit("/")
	b.eval(`navigator.serviceWorker.ready.then((r) => r.update())`) // the browser would wait some seconds
	waitFor(t, "false", func() string {
		b.visit("/")
		return b.eval(`document.querySelector("#start").text.includes("Milk")`)
	})
	b.waitRows("Milk")
}

// A browser that is too old gets one sentence in its language. It never gets to the script, which it may not be able to parse.
func TestBrowserIsTooOld(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk today")
	b := open(t, node, "/docs")
	devTools(b, page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{Source: `delete Map.groupBy; delete Object.groupBy; delete URL.canParse`})
	for language, want := range map[string]string{"en": "This browser is too old", "de": "Dieser Browser ist zu alt"} {
		b.setLanguage(language)
		for _, path := range []string{"/list/home", "/shell"} {
			devTools(b, page.Navigate, page.NavigateParams{URL: b.url + path})
			b.wait(fmt.Sprintf(`location.pathname === %q && document.readyState === "complete" && document.body.innerText.startsWith(%q)`, path, want))
			if got := b.eval(`document.scripts.length + " " + document.querySelectorAll("body > :not(svg, script, noscript)").length`); got != "2 1" {
				t.Errorf("%s has %s scripts and elements, want the data, the guard and the sentence", path, got)
			}
		}
	}
}
