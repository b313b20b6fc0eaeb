package browser_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/page"

	"todod/cmd/localnode"
	"todod/server/languages"
)

// meter is a proxy before a node. It counts the bytes of the responses, also of those to the service worker.
type meter struct {
	*httptest.Server
	intercept atomic.Pointer[func(http.ResponseWriter, *http.Request) bool] // reports whether it has answered
	transmit  atomic.Pointer[func(bytes int)]                               // delays a piece of a response

	mu   sync.Mutex
	sent map[string]int // by request URI, with the headers
}

type meteredWriter struct {
	http.ResponseWriter
	count func(int)
}

func (w meteredWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

func (w meteredWriter) WriteHeader(status int) {
	var head strings.Builder
	_ = w.Header().Write(&head)
	w.count(len("HTTP/1.1 200 OK\r\n\r\n") + head.Len())
	w.ResponseWriter.WriteHeader(status)
}

func (w meteredWriter) Write(b []byte) (int, error) {
	w.count(len(b))
	return w.ResponseWriter.Write(b)
}

func newMeter(t testing.TB, node *localnode.Node) *meter {
	m := &meter{sent: map[string]int{}}
	forward := &httputil.ReverseProxy{}
	forward.Rewrite = func(r *httputil.ProxyRequest) {
		r.SetURL(&url.URL{Scheme: "http", Host: node.HTTP})
		r.Out.Header.Del("Origin")
	}
	forward.ErrorHandler = func(w http.ResponseWriter, _ *http.Request, _ error) { w.WriteHeader(http.StatusBadGateway) }
	m.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if answer := m.intercept.Load(); answer != nil && (*answer)(w, r) {
			return
		}
		forward.ServeHTTP(meteredWriter{w, func(n int) {
			if transmit := m.transmit.Load(); transmit != nil {
				(*transmit)(n)
			}
			m.mu.Lock()
			defer m.mu.Unlock()
			m.sent[r.RequestURI] += n
		}}, r)
	}))
	t.Cleanup(m.Close)
	return m
}

func (m *meter) answer(f func(http.ResponseWriter, *http.Request) bool) { m.intercept.Store(&f) }

// bytes returns what was sent for the URIs that contain all parts.
func (m *meter) bytes(parts ...string) (sum int) {
	m.mu.Lock()
	defer m.mu.Unlock()
uris:
	for uri, n := range m.sent {
		for _, part := range parts {
			if !strings.Contains(uri, part) {
				continue uris
			}
		}
		sum += n
	}
	return sum
}

func (m *meter) reset() {
	m.mu.Lock()
	defer m.mu.Unlock()
	clear(m.sent)
}

func (m *meter) String() string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return fmt.Sprint(m.sent)
}

// waitSaved waits until the service worker runs and the snapshot has a number of to-dos.
func (b *tab) waitSaved(todos int) {
	b.t.Helper()
	waitFor(b.t, "activated", func() string { return b.eval(`navigator.serviceWorker.ready.then((r) => r.active.state)`) })
	waitFor(b.t, fmt.Sprint(todos), func() string { return b.eval(cachedTitlesJS + `.then((all) => all?.length)`) })
}

// waitLoaded waits for the last requests of a visit, those of the page and of its service worker.
func (m *meter) waitLoaded(t testing.TB) {
	t.Helper()
	waitFor(t, "true", func() string { return fmt.Sprint(m.bytes("filter=completed") > 0 && m.bytes("/shell") > 0) })
}

// All that the first list needs has about 78 KB as the node sends it, in every language.
func TestFirstVisitBytes(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addSampleData(t, node)
	m := newMeter(t, node)
	m.answer(func(w http.ResponseWriter, r *http.Request) bool { // the rows must show without anything else
		needed := r.URL.Path == "/" || r.URL.Path == "/main.js" || r.URL.Path == "/docs"
		if !needed {
			w.WriteHeader(http.StatusBadGateway)
		}
		return !needed
	})
	b := openIn(t, browser, m.URL, "/docs")
	for _, language := range languages.Codes() {
		b.eval(`document.cookie = "todod-language=` + language + `"`)
		m.reset()
		b.visit("/")
		b.wait(`document.querySelector("li.row")`)
		t.Logf("%s: %d bytes", language, m.bytes())
		if m.bytes() >= 80_200 {
			t.Errorf("%s: the first list needs %d bytes, want less than 80,200: %v", language, m.bytes(), m)
		}
	}
}

// A later visit reads neither the script nor the to-dos again. A new list costs its own to-dos, and an order costs only ids.
func TestRepeatVisitBytes(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addMany(t, node, "big", 300, nil)
	add(t, node, "home", "Milk today")
	add(t, node, "home", "Bread")
	add(t, node, "old", "Sell the bike today")
	m := newMeter(t, node)
	b := openIn(t, browser, m.URL, "/")
	b.waitSaved(303)
	revisit := func(path string, rows ...string) {
		t.Helper()
		b.visit("/docs")
		m.reset()
		b.visit(path)
		b.waitRows(rows...)
		m.waitLoaded(t)
		if m.bytes(".js?v=")+m.bytes("/v1/entries", "done=false")+m.bytes("/big/entries") > 0 || m.bytes() > 15_000 {
			t.Errorf("%s took %d bytes, want at most 15,000, and no script or known to-do: %v", path, m.bytes(), m)
		}
		t.Logf("%d bytes: %v", m.bytes(), m)
	}
	call(t, node, "DELETE", "/v1/lists/old", nil)
	add(t, node, "trip", "Passport")
	revisit("/", "Milk")
	b.waitSaved(303)
	waitFor(t, "true", func() string {
		return b.eval(cachedTitlesJS + `.then((all) => all.includes("Passport") && !all.includes("Sell the bike"))`)
	})

	revisit("/list/home", "Milk", "Bread")
	call(t, node, "POST", "/v1/lists/home/entries/2/place", map[string]any{"first": true})
	b.waitRows("Bread", "Milk")
	if all, ids := m.bytes("/home/entries"), m.bytes("/home/entries", "fields=id"); all != ids || ids == 0 {
		t.Errorf("the order took %d bytes, of which %d were ids: %v", all, ids, m)
	}
}

// The service worker keeps a copy that is complete, if a script of a new release is missing.
func TestHalfARelease(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk today")
	m := newMeter(t, node)
	b := openIn(t, browser, m.URL, "/")
	b.waitSaved(1)
	var refused atomic.Int32
	m.answer(func(w http.ResponseWriter, r *http.Request) bool {
		switch r.RequestURI {
		case "/shell?script=linked":
			w.Header().Set("Content-Type", "text/html")
			fmt.Fprint(w, `<!doctype html><h1>New</h1><script src="/main.js?v=new"></script>`)
		case "/main.js?v=new":
			fmt.Fprint(w, `"/screens.js?v=new"`)
		case "/screens.js?v=new":
			refused.Add(1)
			http.NotFound(w, r)
		default:
			return false
		}
		return true
	})
	b.visit("/")
	waitFor(t, "true", func() string { return fmt.Sprint(refused.Load() > 0) })
	devTools(b, network.ClearBrowserCache, cdp.Empty{})
	b.visit("/")
	b.waitRows("Milk")
}

// The service worker starts although it has failed to get its copy. It gets that at the next visit.
func TestWorkerStartsWithoutItsCopy(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk today")
	m := newMeter(t, node)
	m.answer(func(w http.ResponseWriter, r *http.Request) bool {
		if r.URL.Path == "/shell" {
			w.WriteHeader(http.StatusGatewayTimeout)
		}
		return r.URL.Path == "/shell"
	})
	b := openIn(t, browser, m.URL, "/")
	b.waitSaved(1)
	m.intercept.Store(nil)
	b.visit("/")
	waitFor(t, "true", func() string { return b.eval(`caches.match("/shell?script=linked", {ignoreVary: true}).then(Boolean)`) })
	node.Kill()
	b.visit("/")
	b.waitRows("Milk")
}

// During an upgrade, one address may lead to a node that lacks the script. The page then gets a document that contains it.
func TestScriptOfAnotherRelease(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk today")
	m := newMeter(t, node)
	m.answer(func(w http.ResponseWriter, r *http.Request) bool {
		if r.URL.Path == "/main.js" {
			http.NotFound(w, r)
		}
		return r.URL.Path == "/main.js"
	})
	openIn(t, browser, m.URL, "/").waitRows("Milk")
}

// Chromium accepts the manifest, and the icons have the sizes that they claim.
func TestIcons(t *testing.T) {
	useWholeBrowser(t)
	t.Parallel()
	b := open(t, start(t, 1)[0], "/")
	if problems := devTools(b, page.GetAppManifest, page.GetAppManifestParams{}).Errors; len(problems) > 0 {
		t.Errorf("the manifest has errors: %v", problems[0])
	}
	got := b.eval(`fetch("/manifest.webmanifest").then((r) => r.json()).then(({icons}) => Promise.all(
		[{src: document.querySelector("link[rel=apple-touch-icon]").href, sizes: "180x180"}, ...icons.filter((i) => i.type === "image/png")].map(async ({src, sizes}) => {
			const {width, height} = await createImageBitmap(await (await fetch(src)).blob());
			return sizes === width + "x" + height && width;
		})))`)
	if got != "180,192,512,512" {
		t.Errorf("got icons of %s pixels", got)
	}
}
