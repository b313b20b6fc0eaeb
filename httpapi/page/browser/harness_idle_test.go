package browser_test

import (
	_ "embed"
	"fmt"
	"testing"
	"time"

	"github.com/chromedp/cdproto/page"

	"todod/cmd/localnode"
)

//go:embed testdata/harness.js
var harnessJS string

// beforeEachPage runs a script in each later document of the tab, before the document's own scripts.
func (b *tab) beforeEachPage(js string) {
	b.t.Helper()
	devTools(b, page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{Source: js})
}

// installHarness gives a new tab the idle signal and the clock. A benchmark measures the page without them.
func (b *tab) installHarness() {
	b.t.Helper()
	if _, isBenchmark := b.t.(*testing.B); isBenchmark {
		return
	}
	script := page.AddScriptToEvaluateOnNewDocumentParams{Source: lateRepliesScript(b.t) + harnessJS}
	b.shared.harness = devTools(b, page.AddScriptToEvaluateOnNewDocument, script).Identifier
}

// removeHarness loads later documents as a benchmark does, so their actions do not wait.
func (b *tab) removeHarness() {
	b.t.Helper()
	if b.shared.harness == "" {
		return
	}
	script := page.RemoveScriptToEvaluateOnNewDocumentParams{Identifier: b.shared.harness}
	devTools(b, page.RemoveScriptToEvaluateOnNewDocument, script)
	b.shared.harness = ""
}

// expectHeldReplies makes the tab's actions stop waiting for requests. Call it before a proxy or a node holds a reply.
// A reply that a script holds in a wrapper of fetch needs no such call.
func (b *tab) expectHeldReplies() { b.shared.repliesAreHeld = true }

// idle waits until the page has no unfinished request, transaction, step back, frame or immediate timer, and ends its
// animations. Actions do that by themselves. Call it where a step would be wrong without it, also in the run with late replies.
func (b *tab) idle() {
	b.t.Helper()
	b.waitIdle(!b.shared.repliesAreHeld)
}

// settle is the wait before each action. The run with late replies acts on a busy page instead.
func (b *tab) settle() {
	b.t.Helper()
	if lateLimit == 0 {
		b.idle()
		return
	}
	_, _ = b.try(`window.harness?.endAnimations()`) // fails while the page loads
}

// settleBeforeLeaving is settle before a load. Each run waits for a step back, which would cancel that load.
func (b *tab) settleBeforeLeaving() {
	b.t.Helper()
	b.waitIdle(lateLimit == 0 && !b.shared.repliesAreHeld)
}

// progress returns a text that changes while the page gets its work done.
func (b *tab) progress() string {
	text, _ := b.tryWithin(3*time.Second, `window.harness?.progress()`) // fails while the page loads
	return text
}

func (b *tab) waitIdle(withRequests bool) {
	b.t.Helper()
	for patience := localnode.NewPatience(waitTimeout); ; time.Sleep(5 * time.Millisecond) {
		// The question fails while the page loads, and may get no answer if the document leaves meanwhile.
		work, err := b.tryWithin(3*time.Second, fmt.Sprintf(`window.harness?.idle(%t) ?? ""`, withRequests))
		if err == nil && work == "" {
			return
		}
		if patience.HasRunOut(b.progress()) {
			b.t.Fatalf("the page stays busy with %q (last error: %v); if the test holds a reply, call expectHeldReplies", work, err)
		}
	}
}

// Each action waits for each kind of work, also for work that other work begins.
func TestActionsWaitUntilThePageIsIdle(t *testing.T) {
	t.Parallel()
	if lateLimit > 0 {
		t.Skip("this run does not wait")
	}
	b := open(t, start(t, 1)[0], "/trash")
	const work = `async () => {
		const when = (target, type) => new Promise((done) => target.addEventListener(type, done, {once: true}));
		await (await fetch("/v1/lists")).json();
		const upload = new XMLHttpRequest();
		upload.open("GET", "/livez");
		upload.send();
		await when(upload, "loadend");
		const {target: {result: db}} = await when(indexedDB.open("todod"), "success");
		await when(db.transaction("changes"), "complete");
		await caches.match("/nothing");
		history.pushState(null, "");
		history.back();
		await when(window, "popstate");
		await new Promise(requestAnimationFrame);
		await new Promise((done) => setTimeout(done));
		await document.body.animate({opacity: [1, 1]}, 3_600_000).finished;
	}`
	b.eval(`["keydown", "pointerdown"].forEach((type) => addEventListener(type, () => (window.seen ??= state), true))`)
	for name, act := range map[string]func(){
		"eval":  func() { b.eval(`seen = state`) },
		"keys":  func() { b.keys("~") },
		"click": func() { b.click("h1") },
	} {
		b.eval(`seen = null, state = "busy", void (` + work + `)().then(() => (state = "idle"))`)
		act()
		if got := b.evalNow(`seen`); got != "idle" {
			t.Errorf("%s met a page that was %s", name, got)
		}
	}
}
