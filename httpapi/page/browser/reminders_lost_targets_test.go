package browser_test

import (
	"fmt"
	"testing"

	"todod/cmd/localnode"
)

// After a restore of another cluster's backup, the page shows a note until the user answers. The cluster's own backup gives none.
func TestLostTargetsAreToldOnce(t *testing.T) {
	t.Parallel()
	burnt, fresh := start(t, 1)[0], start(t, 1)[0]
	add(t, burnt, "home", "Milk")
	file := backup(t, burnt, "")
	backup(t, burnt, file)
	lost := func(node *localnode.Node) string {
		return fmt.Sprint(call(t, node, "GET", "/v1/preferences", nil)["targets_lost"])
	}
	if lost(burnt) != "<nil>" {
		t.Error("a cluster that kept its targets says that they are lost")
	}
	backup(t, fresh, file)
	b := open(t, fresh, "/")
	b.waitText(".lost-targets", "restored from a backup")
	b.checkLook(axeCore(t), "lost-targets")
	b.press("Set up reminders")
	b.wait(`location.pathname === "/settings/reminders"`)
	waitFor(t, "<nil>", func() string { return lost(fresh) })
}
