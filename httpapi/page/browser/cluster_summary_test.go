package browser_test

import "testing"

func TestSummaryClaimsNothingWithoutAConnection(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk")
	b := open(t, node, "/list/home")
	b.waitRows("Milk")
	const summary = ".cluster-status summary"
	b.waitText(summary, "Stored on this node")
	b.setOffline(true)
	b.keys("j ")
	b.waitText(summary, "No connection")
	b.saveScreenshot("offline")
	b.setOffline(false)
	b.waitText(summary, "Stored on this node")
}
