package browser_test

import "testing"

// A large store is saved whole once, and then only its changes. A start without a node shows both together.
func TestLargeSnapshotSavesOnlyChanges(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addMany(t, node, "big", 1100, nil)
	for _, title := range []string{"Milk", "Tea", "Jam"} {
		add(t, node, "home", title)
	}
	b := open(t, node, "/list/home")
	b.waitSaved(1103)
	waitReplaced := func(key string) {
		t.Helper()
		waitFor(t, "true", func() string {
			return b.eval(readStoreJS("picture") + `.then(all => all.some(one => one?.gone?.includes("` + key + `")))`)
		})
	}
	call(t, node, "DELETE", "/v1/lists/home/entries/1", nil)
	waitReplaced("home/1")

	// The next visit adds to those changes.
	b.visit("/lists")
	b.waitText("header p", "1102 to do")
	call(t, node, "PATCH", "/v1/lists/home/entries/2", map[string]any{"title": "Coffee"})
	waitReplaced("home/2")
	b.waitSaved(1103)

	node.Kill()
	b.visit("/list/home")
	b.waitRows("Coffee", "Jam")
	b.followLink("/lists")
	b.waitText("main", "1100")
}

// The snapshot is saved whole when another tab has replaced it, and when a list is gone.
func TestLargeSnapshotIsReplaced(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addMany(t, node, "big", 1100, nil)
	add(t, node, "home", "Milk")
	b := open(t, node, "/lists")
	b.waitSaved(1101)
	b.eval(`indexedDB.databases().then(all => all.find(db => !db.name.endsWith(".comments"))).then(db => new Promise(done => indexedDB.open(db.name).onsuccess = ({target}) => {
		const tx = target.result.transaction("picture", "readwrite");
		tx.objectStore("picture").put({id: "of another tab"}, "recent");
		tx.oncomplete = done;
	}))`)
	add(t, node, "home", "Tea")
	b.waitSaved(1102)
	call(t, node, "DELETE", "/v1/lists/home", nil)
	b.waitSaved(1100)
}
