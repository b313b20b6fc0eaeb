package browser_test

import (
	"fmt"
	"io"
	"net/http"
	"sync/atomic"
	"testing"
)

// A proxy whose own sign-in has ended answers each request with its page and status 200. That must not count as a stored change.
func TestPageOfAProxyIsNoReply(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk")
	m := newMeter(t, node)
	b := openIn(t, browser, m.URL, "/list/home")
	m.answer(func(w http.ResponseWriter, _ *http.Request) bool {
		w.Header().Set("Content-Type", "text/html")
		fmt.Fprint(w, "<h1>Sign in</h1>")
		return true
	})

	b.click(boxOf("Milk"))
	b.waitText(".toast.off.on", "No connection")

	m.answer(func(http.ResponseWriter, *http.Request) bool { return false })
	waitFor(t, "true", func() string { return stored(t, node, "home", "done") })
}

// The same page in reply to an upload must not count as a stored file.
func TestPageOfAProxyIsNoReplyToAnUpload(t *testing.T) {
	t.Parallel()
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
		w.Header().Set("Content-Type", "text/html")
		fmt.Fprint(w, "<h1>Sign in</h1>")
		return true
	})

	b.attach("scan.txt", "The first page")

	waitThread(t, node, "home/entries/1", "scan.txt")
	if !hasAnswered.Load() {
		t.Error("the proxy has not answered the upload")
	}
}
