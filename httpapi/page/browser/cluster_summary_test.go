package browser_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/chromedp/kb"
)

// Settings has a mark while a node is down. Without a connection the page claims nothing about the nodes.
func TestSidebarMarksANodeThatIsDown(t *testing.T) {
	t.Parallel()
	nodes := start(t, 3)
	first, others := leader(t, nodes)
	add(t, first, "home", "Milk")
	others[0].Kill()
	waitFor(t, "true", func() string {
		return fmt.Sprint(strings.Contains(fmt.Sprint(call(t, first, "GET", "/v1/cluster", nil)), "alive:false"))
	})
	b := open(t, first, "/list/home")
	const mark = `document.querySelector('.side a[href="/settings"] u')`
	b.wait(mark + `.checkVisibility() && ` + mark + `.ariaLabel.includes("is down")`)
	b.setOffline(true)
	b.keys(kb.ArrowDown + " ")
	b.waitText(".toast.off.on", "No connection")
	b.wait(`!` + mark + `.checkVisibility()`)
}
