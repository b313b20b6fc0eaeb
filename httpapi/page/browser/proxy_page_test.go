package browser_test

import (
	"fmt"
	"net/http"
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
