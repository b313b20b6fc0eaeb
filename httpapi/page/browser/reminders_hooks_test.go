package browser_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"todod/cmd/localnode"
)

// Eve turns changes on and off for her webhook. The calls of the test are hers too.
func TestChangesCheckbox(t *testing.T) {
	t.Parallel()
	var arrived atomic.Bool
	hook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if body, _ := io.ReadAll(r.Body); strings.Contains(string(body), `"type":"change"`) && strings.Contains(string(body), "Bins") {
			arrived.Store(true)
		}
	}))
	t.Cleanup(hook.Close)
	nodes := start(t, 1, func(n *localnode.Node) { n.Args = append(n.Args, "--private-targets") })
	node, eve := nodes[0], withAccounts(t, nodes)["eve"]
	id := call(t, node, "POST", "/v1/reminders/targets", map[string]any{"kind": "webhook", "address": hook.URL})["id"]
	call(t, node, "POST", "/v1/reminders/targets", map[string]any{"kind": "ntfy", "address": hook.URL + "/topic"})
	on := func() string {
		return fmt.Sprint(strings.Contains(fmt.Sprint(call(t, node, "GET", "/v1/reminders", nil)["targets"]), "changes:"))
	}
	const box = `label:not([hidden]) > [name=changes]`

	eve.visit("/settings/reminders")
	eve.wait(`[...document.querySelectorAll("[name=changes]")].filter(b => b.checkVisibility()).length === 1`) // not at ntfy
	eve.click(box)
	waitFor(t, "true", on)
	call(t, node, "POST", "/v1/lists/home/entries", map[string]any{"title": "Bins"})
	waitFor(t, "true", func() string { return fmt.Sprint(arrived.Load()) })

	call(t, node, "PUT", fmt.Sprint("/v1/reminders/targets/", id, "/changes"), map[string]any{"lists": []string{"home"}})
	eve.visit("/settings/reminders")
	eve.waitText("main", "Every change of home too")
	eve.checkLook(axeCore(t), "changes")
	eve.click(box)
	waitFor(t, "false", on)
}
