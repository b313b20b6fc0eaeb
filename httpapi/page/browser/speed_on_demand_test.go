package browser_test

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"sync/atomic"
	"testing"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/page"
)

// Screens that are loaded on demand work offline, and when other releases answer at the page's address.
func TestScreensOnDemand(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk today")
	const (
		otherRelease = 0 // in place of a status: the node's own answer to the script of another release

		link   = "/settings/import"
		loaded = `getComputedStyle(document.querySelector(".settings")).display === "grid"`
	)

	// The proxy stands for one address before several nodes. It answers for the script as long as refusals are left.
	var refusals, status atomic.Int32
	var olderNode, holdNext atomic.Bool
	held, release := context.WithCancel(t.Context())
	defer release()
	forward := &httputil.ReverseProxy{}
	forward.Rewrite = func(r *httputil.ProxyRequest) {
		r.SetURL(&url.URL{Scheme: "http", Host: node.HTTP})
		r.Out.Header.Del("Origin")
	}
	forward.ErrorHandler = func(w http.ResponseWriter, _ *http.Request, _ error) { w.WriteHeader(http.StatusBadGateway) }
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/screens.js" {
			if refusals.Add(-1) >= 0 {
				if holdNext.Swap(false) {
					<-held.Done()
				}
				if status.Load() == otherRelease {
					r.URL.RawQuery = "v=other"
					forward.ServeHTTP(w, r)
					return
				}
				w.WriteHeader(int(status.Load()))
				_, _ = w.Write([]byte(`document.title = "foreign script"; window.foreign = true`))
				return
			}
		}
		if r.URL.Path == "/settings/import" && olderNode.Load() {
			http.NotFound(w, r)
			return
		}
		forward.ServeHTTP(w, r)
	}))
	t.Cleanup(proxy.Close)
	openWithoutWorker := func(t *testing.T, answer, times int32) *tab { // as over plain HTTP
		status.Store(answer)
		refusals.Store(times)
		b := openIn(t, browser, proxy.URL, "/docs")
		devTools(b, page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{Source: `delete Navigator.prototype.serviceWorker`})
		b.visit("/")
		b.waitRows("Milk")
		b.idle() // now the page has asked for the script by itself
		return b
	}

	t.Run("another release answers first", func(t *testing.T) {
		b := openWithoutWorker(t, otherRelease, 2)
		b.wait(`todod.modules`) // it is loaded ahead, so that a to-do opens offline even without a worker
		b.setOffline(true)
		b.click("li.row .content a")
		b.waitValue("aside .title", "Milk")
		b.followLink(link)
		b.wait(loaded)
	})
	t.Run("all nodes were upgraded", func(t *testing.T) {
		b := openWithoutWorker(t, otherRelease, 1000)
		b.followLink(link)
		b.waitText("main [role=alert]", "todod was updated")
		refusals.Store(0)
		b.click("main [role=alert] button")
		b.wait(loaded + ` && performance.getEntriesByType("navigation")[0].type === "reload"`)
	})
	t.Run("a proxy's 404 is no new release", func(t *testing.T) {
		b := openWithoutWorker(t, http.StatusNotFound, 1000)
		b.followLink(link)
		b.waitText("main [role=alert]", "needs a connection")
	})
	t.Run("a foreign script does not run", func(t *testing.T) {
		b := openWithoutWorker(t, http.StatusOK, 1000)
		b.followLink(link)
		b.waitText("main [role=alert]", "needs a connection")
		refusals.Store(0)
		b.click("main [role=alert] button")
		b.wait(loaded + ` && !window.foreign`)
	})
	t.Run("Try again works while an earlier load is failing", func(t *testing.T) {
		b := openWithoutWorker(t, http.StatusOK, 1000)
		b.followLink(link)
		b.waitText("main [role=alert]", "needs a connection")
		b.expectHeldReplies()
		holdNext.Store(true)
		b.eval(`void todod.load("").catch(() => {})`)
		waitFor(t, "false", func() string { return fmt.Sprint(holdNext.Load()) })
		refusals.Store(0)
		b.click("main [role=alert] button")
		release()
		b.wait(loaded)
	})
	t.Run("an older node, then none", func(t *testing.T) {
		refusals.Store(0)
		b := openIn(t, browser, proxy.URL, "/")
		waitFor(t, "2", func() string { return b.eval(`caches.open("screens").then((c) => c.keys()).then((all) => all.length)`) })
		waitFor(t, "activated", func() string { return b.eval(`navigator.serviceWorker.ready.then((r) => r.active.state)`) })
		olderNode.Store(true)
		b.visit("/settings/import")
		b.wait(loaded)
		olderNode.Store(false)
		node.Kill()
		devTools(b, network.ClearBrowserCache, cdp.Empty{}) // leaves only the service worker's cache
		b.visit("/settings/import")
		b.wait(loaded)
	})
}
