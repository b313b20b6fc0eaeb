package browser_test

import "testing"

// Between two visits a new list is renamed, and another takes its first name. Each shows only its own to-dos.
func TestNameReusedBetweenVisits(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk")
	b := open(t, node, "/")
	b.waitSaved(1)
	b.visit("/docs")
	for _, title := range []string{"Tea", "Jam", "Rice"} {
		add(t, node, "Shop", title)
	}
	call(t, node, "PATCH", "/v1/lists/Shop", object{"name": "Old"})
	add(t, node, "Shop", "Soap")
	b.visit("/list/Shop")
	b.waitSaved(5)
	b.waitRows("Soap")
	b.followLink("/list/Old")
	b.waitRows("Tea", "Jam", "Rice")
}

// A list that is unshared and shared again between two visits has its to-dos.
func TestSharedAgainBetweenVisits(t *testing.T) {
	t.Parallel()
	node, ann, eve := sharedHome(t)
	add(t, node, "home", "Milk")
	ann.visit("/list/eve%2Fhome")
	ann.waitSaved(1)
	ann.visit("/docs")
	eve.send("DELETE", "/v1/lists/home/shares/ann", "")
	eve.send("PUT", "/v1/lists/home/shares/ann", `{"may":"write"}`)
	ann.visit("/list/eve%2Fhome")
	add(t, node, "home", "Tea") // it arrives after the missed changes
	ann.waitRows("Milk", "Tea")
}

// The app closes after it has learnt of a shared list, and before it has read the to-dos. The next visit reads them.
func TestSharedJustBeforeClosing(t *testing.T) {
	t.Parallel()
	node, ann, eve := sharedHome(t)
	add(t, node, "bills", "Rent today")
	ann.idle()
	ann.eval(`((send) => window.fetch = (url, init) =>
		url.includes("bills/entries") ? new Promise(() => {}) : send(url, init))(fetch)`)
	eve.send("PUT", "/v1/lists/bills/shares/ann", `{"may":"write"}`)
	ann.wait(readStoreJS("picture") + `.then((all) => JSON.stringify(all).includes("eve/bills"))`)
	ann.visit("/")
	ann.waitRows("Rent")
}

// A guest misses the reply to a comment, and the list is renamed before the next attempt. The comment is stored once.
func TestCommentWithALostReplyFollowsARename(t *testing.T) {
	t.Parallel()
	node, ann, _ := sharedHome(t)
	add(t, node, "home", "Milk")
	ann.visit("/list/eve%2Fhome/1")
	ann.eval(`(() => {
		const plain = fetch;
		window.fetch = async (url, init) => {
			const reply = await plain(url, init);
			if (window.release || init?.method !== "POST" || !url.endsWith("/comments")) return reply;
			await new Promise((go) => (window.release = go));
			throw new TypeError("the reply was lost");
		};
	})()`)
	ann.comment("Once")
	ann.wait(`window.release`)
	ann.waitCommentStore("outbox", 1)
	call(t, node, "PATCH", "/v1/lists/home", object{"name": "flat"})
	ann.eval(`release()`)
	ann.waitCommentStore("outbox", 0)
	waitThread(t, node, "flat/entries/1", "Once")
}
