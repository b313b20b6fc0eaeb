package browser_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"todod/cmd/localnode"
	"todod/httpapi/api"
)

// The page's node starts from an image of its time alone. The page warns before any change, and a change waits until the
// node has its newest folder again.
func TestOldCopyKeepsWaitingChanges(t *testing.T) {
	t.Parallel()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	n1 := start(t, 1)[0]
	add(t, n1, "shop", "Milk")
	// n2 will prove its claim with the key for Web Push, which a new cluster stores just after it is ready.
	waitFor(t, "true", func() string { return fmt.Sprint(call(t, n1, "GET", "/v1/reminders", nil)["push_key"] != nil) })
	newest, image := n1.Data, t.TempDir()
	check(n1.Stop(t.Context()))
	check(localnode.CopyFolder(filepath.Join(image, n1.ID), filepath.Join(newest, n1.ID)))
	check(n1.Start())
	n2 := start(t, 1, func(n *localnode.Node) { n.ID = "n2" })[0]
	check(n2.Client().JoinGroup(t.Context(), api.JoinAddr{Addr: n1.HTTP, NonVoter: true}))
	call(t, n1, "PATCH", "/v1/lists/shop/entries/1", map[string]any{"title": "Eggs"})
	check(n2.Ready(t.Context()))

	n1.Kill()
	n1.Data = image
	check(n1.Start())
	waitFor(t, "true", func() string { return fmt.Sprint(strings.Contains(n1.LastLines(50), "runs on an old copy")) })

	b := newTab(t, browser, "http://"+n1.HTTP, chromedp.WithNewBrowserContext())
	b.navigate("/list/shop")
	b.waitText(".toast.off.on", "No connection")
	b.goToAddField()
	b.write("Bread")
	b.keys("\r")
	b.waitText(".toast.off.on", "1 change waits here")
	b.navigate("/list/shop")
	b.waitText(".toast.off.on", "1 change waits here")

	n1.Kill()
	n1.Data = newest
	check(n1.Start())
	b.wait(`!document.querySelector(".pending") && !document.querySelector(".toast.off.on")`)
	b.waitRows("Eggs", "Bread")
}
