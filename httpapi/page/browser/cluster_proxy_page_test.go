package browser_test

import (
	"fmt"
	"io"
	"net/http"
	"sync/atomic"
	"testing"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/network"
)

// proxyAnswers are what proxies send in place of a node. Traefik answers 404 while a container restarts. A proxy whose own
// sign-in has ended answers with its page and status 200.
var proxyAnswers = map[string]http.HandlerFunc{
	"404": http.NotFound,
	"sign-in": func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/html")
		fmt.Fprint(w, "<h1>Sign in</h1>")
	},
}

// Such an answer is neither a stored change nor a refusal. The change is sent by itself when the node answers again.
func TestPageOfAProxyIsNoReply(t *testing.T) {
	t.Parallel()
	for name, answer := range proxyAnswers {
		t.Run(name, func(t *testing.T) {
			node := start(t, 1)[0]
			add(t, node, "home", "Milk")
			m := newMeter(t, node)
			b := openIn(t, browser, m.URL, "/list/home")
			m.answer(func(w http.ResponseWriter, r *http.Request) bool {
				answer(w, r)
				return true
			})

			b.click(boxOf("Milk"))
			b.waitText(".toast.off.on", "No connection")

			m.answer(func(http.ResponseWriter, *http.Request) bool { return false })
			waitFor(t, "true", func() string { return stored(t, node, "home", "done") })
		})
	}
}

// The same holds for an upload.
func TestPageOfAProxyIsNoReplyToAnUpload(t *testing.T) {
	t.Parallel()
	for name, answer := range proxyAnswers {
		t.Run(name, func(t *testing.T) {
			node := start(t, 1)[0]
			add(t, node, "home", "Scan")
			m := newMeter(t, node)
			b := openIn(t, browser, m.URL, "/list/home/1")
			var hasAnswered atomic.Bool
			m.answer(func(w http.ResponseWriter, r *http.Request) bool {
				if r.Header.Get("Content-Type") != "application/octet-stream" || hasAnswered.Swap(true) {
					return false
				}
				io.Copy(io.Discard, r.Body)
				answer(w, r)
				return true
			})

			b.attach("scan.txt", "The first page")

			waitThread(t, node, "home/entries/1", "scan.txt")
			if !hasAnswered.Load() {
				t.Error("the proxy has not answered the upload")
			}
		})
	}
}

// The service worker deletes its copy of the page if the node has another release, and keeps it if a proxy answers 404.
func TestOnlyTheNodeEndsTheOfflineCopy(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk today")
	m := newMeter(t, node)
	b := openIn(t, browser, m.URL, "/")
	const hasCopy = `caches.match("/shell?script=linked", {ignoreVary: true}).then(Boolean)`
	waitFor(t, "activated", func() string { return b.eval(`navigator.serviceWorker.ready.then((r) => r.active.state)`) })
	b.visit("/") // the worker controls this page
	b.waitRows("Milk")
	devTools(b, network.ClearBrowserCache, cdp.Empty{})

	var proxyHasNoRoute atomic.Bool
	m.answer(func(w http.ResponseWriter, r *http.Request) bool {
		refuses := r.URL.Path == "/shell" || r.URL.Path == "/main.js" && proxyHasNoRoute.Load()
		if refuses {
			http.NotFound(w, r)
		}
		return refuses
	})
	for _, fromProxy := range []bool{true, false} {
		proxyHasNoRoute.Store(fromProxy)
		got := b.eval(`fetch("/main.js?v=other").then(() => ` + hasCopy + `)`)
		if got != fmt.Sprint(fromProxy) {
			t.Errorf("after a 404 (from the proxy: %v), the copy exists: %s", fromProxy, got)
		}
	}
}
