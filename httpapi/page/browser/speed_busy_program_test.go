package browser_test

import (
	"fmt"
	"testing"
)

// countListReadsJS holds the reads of all lists until release is called, and counts the most that were under way at once.
const countListReadsJS = `void (window.fetch = ((send, released) => async (url, init) => {
	if (!url.includes("/v1/lists?")) return send(url, init);
	window.most = Math.max(window.most ?? 0, window.underWay = (window.underWay ?? 0) + 1);
	try { return await released.then(() => send(url, init)) } finally { underWay-- }
})(fetch, new Promise((resolve) => (window.release = resolve))))`

func TestBusyProgramCausesOneReadOfTheLists(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk")
	b := open(t, node, "/list/home")
	b.eval(countListReadsJS)

	for i := range 30 {
		putValue(t, node, "load", fmt.Sprint("key", i), "1")
	}
	add(t, node, "garden", "Mow") // after the first read has begun
	add(t, node, "home", "Eggs")
	b.waitRows("Milk", "Eggs")
	b.eval(`release()`)
	b.waitText(".side", "garden")
	b.expect("reads at once", "most", "1")
}
