package browser_test

import (
	"fmt"
	"net/http"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/chromedp/cdproto/page"

	"todod/cmd/localnode"
)

// rollback is a single node with the to-do Old, and an image of it. Then come Lost, Gone and Past, which the page shows.
type rollback struct {
	t     *testing.T
	node  *localnode.Node
	image string
	b     *tab
}

func newRollback(t *testing.T, hasAccounts bool) *rollback {
	nodes := start(t, 1)
	r := &rollback{t: t, node: nodes[0], image: t.TempDir()}
	if hasAccounts {
		r.b = withAccounts(t, nodes)["eve"]
	} else {
		r.b = open(t, r.node, "/")
	}
	add(t, r.node, "home", "Old")

	r.must(r.node.Stop(t.Context()))
	r.must(localnode.CopyFolder(filepath.Join(r.image, r.node.ID), filepath.Join(r.node.Data, r.node.ID)))
	r.startNode()
	for _, title := range []string{"Lost", "Gone", "Past"} {
		add(t, r.node, "home", title)
	}
	r.b.visit("/list/home")
	r.b.waitRows("Old", "Lost", "Gone", "Past")
	r.b.waitSaved(4)
	return r
}

func (r *rollback) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

func (r *rollback) startNode() {
	r.t.Helper()
	r.must(r.node.Start())
	r.must(r.node.Ready(r.t.Context()))
}

// stopAndRestoreImage kills the node, and gives it the image for its next start.
func (r *rollback) stopAndRestoreImage() {
	r.node.Kill()
	r.node.Data = r.image
}

// tickLost ticks the second row, whose id the next new to-do will have.
func (r *rollback) tickLost() {
	r.b.eval(`[...document.querySelectorAll("li.row")][1].querySelector(".tick input").click()`)
	r.b.waitQueue(1)
}

// tryAgain presses the second button of the first prompt.
func (r *rollback) tryAgain() {
	r.b.click(".conflicts:not(.dropped) .conflict button:last-of-type")
}

// recoverWithNewToDos gives the ids of Lost, Gone and Past to A, B and C, while the page is offline.
func (r *rollback) recoverWithNewToDos() {
	r.stopAndRestoreImage()
	r.must(exec.Command(todod, "recover", "--yes", "--data", r.image).Run())
	r.startNode()
	r.addPastLostRevs()
	r.b.setOffline(false)
}

// addPastLostRevs makes more changes than the image has lost.
func (r *rollback) addPastLostRevs() {
	for _, title := range []string{"A", "B", "C", "D"} {
		add(r.t, r.node, "home", title)
	}
}

// wantHeld checks that the page shows the node's to-dos, and asks about the tick instead of sending it.
func (r *rollback) wantHeld(titles ...string) {
	r.t.Helper()
	r.b.waitText(".conflict", "The lists were restored")
	r.b.waitRows(titles...)
	if done := stored(r.t, r.node, "home", "done"); strings.Contains(done, "true") {
		r.t.Errorf("the tick of a lost to-do has completed another: %s", done)
	}
}

// holdTrashReplyJS keeps the reply to the next read of the trash from the page, until releaseReply is called.
const holdTrashReplyJS = `(() => {
	const send = fetch;
	window.fetch = async (what, init) => {
		const reply = await send(what, init);
		if (window.releaseReply || !String(what).includes("/v1/trash")) return reply;
		const body = await reply.text();
		await new Promise((release) => (window.releaseReply = release));
		return new Response(body, reply);
	};
	history.pushState(null, "", "/trash");
	dispatchEvent(new PopStateEvent("popstate"));
})()`

// holdUploadReplyJS does the same with the reply to the next upload, which does not use fetch.
const holdUploadReplyJS = `(() => {
	const send = XMLHttpRequest.prototype.send;
	XMLHttpRequest.prototype.send = function (body) {
		XMLHttpRequest.prototype.send = send;
		const deliver = this.onload;
		this.onload = () => (window.releaseReply = deliver);
		this.onloadend = null;
		this.abort = () => {}; // the page would give up the upload four seconds after it has reconnected
		send.call(this, body);
	};
})()`

// A reply from before a rollback has a rev that the cluster has lost. No later read may wait for that rev.
func TestLateReplyFromBeforeARollback(t *testing.T) {
	t.Parallel()
	for name, holdReply := range map[string]func(*tab){
		"to a read": func(b *tab) { b.evalNow(holdTrashReplyJS) },
		"to an upload": func(b *tab) {
			b.click("li.row .content a")
			b.evalNow(holdUploadReplyJS)
			b.attach("note.txt", "a note")
			b.waitText("li.row .said", "1") // the page holds back events for a moment after a click on a row
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRollback(t, false)
			holdReply(r.b)
			r.b.wait(`window.releaseReply`)
			r.b.evalNow(`history.back()`)
			r.b.waitRows("Old", "Lost", "Gone", "Past")

			r.b.setOffline(true)
			r.tickLost()
			r.stopAndRestoreImage()
			r.startNode()
			r.b.setOffline(false)
			r.wantHeld("Old")

			r.b.evalNow(`releaseReply()`)
			r.tryAgain()
			r.b.waitText(".dropped", "This to-do is not there any more.")
		})
	}
}

// After a rollback, the page shows the node's to-dos, and a waiting tick completes no other to-do with the same id.
func TestRollbackOfTheOnlyMachine(t *testing.T) {
	t.Parallel()
	stories := map[string]func(r *rollback){
		"an open page": func(r *rollback) {
			r.b.setOffline(true)
			r.tickLost()
			r.stopAndRestoreImage()
			r.startNode()
			add(r.t, r.node, "home", "New")
			r.b.setOffline(false)
			r.wantHeld("Old", "New")
			r.tryAgain()
			r.b.waitText(".dropped", "This to-do is not there any more.")
			waitStored(r.t, r.node, "home", "done", "false|false")

			// A change after the rollback needs no confirmation.
			r.b.addLine("Next")
			waitStored(r.t, r.node, "home", "title", "Old|New|Next")
		},
		"a page that was closed": func(r *rollback) {
			r.stopAndRestoreImage()
			r.tickLost()
			r.b.settleBeforeLeaving()
			devTools(r.b, page.Navigate, page.NavigateParams{URL: "about:blank"})
			r.b.wait(`location.href === "about:blank"`)
			r.startNode()
			add(r.t, r.node, "home", "New")
			r.b.navigate("/list/home")
			r.wantHeld("Old", "New")
		},
		"a page that was closed, while a program keeps writing": func(r *rollback) {
			r.stopAndRestoreImage()
			r.tickLost()
			r.b.settleBeforeLeaving()
			devTools(r.b, page.Navigate, page.NavigateParams{URL: "about:blank"})
			r.b.wait(`location.href === "about:blank"`)
			r.startNode()
			r.addPastLostRevs()
			r.b.navigate("/list/home")
			r.wantHeld("Old", "A", "B", "C", "D")
		},
		"an open page, while a program keeps writing": func(r *rollback) {
			r.b.setOffline(true)
			r.tickLost()
			r.stopAndRestoreImage()
			r.startNode()
			r.addPastLostRevs()
			r.b.setOffline(false)
			r.wantHeld("Old", "A", "B", "C", "D")
		},
		"a tick just before the node returns": func(r *rollback) {
			r.stopAndRestoreImage()
			r.b.waitText(".toast.off.on", "No connection")
			r.tickLost()
			r.startNode()
			r.wantHeld("Old")
		},
		"a recovery": func(r *rollback) {
			r.b.setOffline(true)
			r.tickLost()
			r.recoverWithNewToDos()
			r.wantHeld("Old", "A", "B", "C", "D")
		},
	}
	for name, story := range stories {
		for suffix, hasAccounts := range map[string]bool{" without accounts": false, " with accounts": true} {
			t.Run(name+suffix, func(t *testing.T) {
				t.Parallel()
				story(newRollback(t, hasAccounts))
			})
		}
	}
}

// An ordinary restart lets the rev jump too, but a waiting tick needs no confirmation.
func TestRestartIsNoRollback(t *testing.T) {
	t.Parallel()
	for name, closesPage := range map[string]bool{"an open page": false, "a page that was closed": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newRollback(t, false)
			r.must(r.node.Stop(t.Context()))
			r.tickLost()
			if closesPage {
				r.b.settleBeforeLeaving()
				devTools(r.b, page.Navigate, page.NavigateParams{URL: "about:blank"})
				r.b.wait(`location.href === "about:blank"`)
			}
			r.startNode()
			if closesPage {
				r.b.navigate("/list/home")
			}
			waitStored(t, r.node, "home", "done", "false|true|false|false")
		})
	}
}

// A held change applies only to the to-do for which it was made, and not to one that has its id after a recovery.
func TestRollbackKeepsChangesFromOtherToDos(t *testing.T) {
	t.Parallel()
	const gone = "is not there any more."
	writeNotes := func(r *rollback) {
		r.b.eval(`(() => {
			const field = document.querySelector("aside textarea.notes");
			field.value = "Mine";
			field.dispatchEvent(new Event("input"));
			field.dispatchEvent(new Event("blur"));
		})()`)
	}
	retryHeld := func(r *rollback) {
		r.b.waitQueue(1)
		r.recoverWithNewToDos()
		r.b.waitText(".conflict", "The lists were restored")
		r.b.visit("/list/home")
		r.wantHeld("Old", "A", "B", "C", "D")
		r.tryAgain()
	}
	stories := map[string]func(r *rollback){
		"notes": func(r *rollback) {
			writeNotes(r)
			retryHeld(r)
			r.b.waitText(".conflict", "Put back with your change")
			r.tryAgain()
			waitStored(r.t, r.node, "home", "title", "Old|A|B|C|D|Lost")
			waitStored(r.t, r.node, "home", "notes", "<nil>|<nil>|<nil>|<nil>|<nil>|Mine")
		},
		"a delete": func(r *rollback) {
			r.b.fromDetailsMenu("Delete")
			retryHeld(r)
			r.b.waitText(".dropped", gone)
		},
		"a move": func(r *rollback) {
			r.b.pick("aside .in-list select", "work")
			retryHeld(r)
			r.b.waitText(".dropped", gone)
		},
		"a subtask": func(r *rollback) {
			r.b.eval(`(() => {
				const field = document.querySelector("aside form.small input");
				field.value = "Part";
				field.form.requestSubmit();
			})()`)
			retryHeld(r)
			r.b.waitText(".conflict", gone)
			r.tryAgain()
			waitStored(r.t, r.node, "home", "title", "Old|A|B|C|D|Part")
			waitStored(r.t, r.node, "home", "parent", "<nil>|<nil>|<nil>|<nil>|<nil>|<nil>")
		},
		"a comment": func(r *rollback) {
			r.b.comment("Mine")
			r.b.waitCommentStore("outbox", 1)
			r.recoverWithNewToDos()
			r.b.clickOn(`[...document.querySelectorAll(".toast button")].find((b) => b.textContent === "Show")`)
			r.b.click("dialog .waits button.link")
			r.b.wait(`!document.querySelector("dialog[open] .waits")`)
			r.b.visit("/list/home")
			r.b.clickOn(`[...document.querySelectorAll(".toast button")].find((b) => b.textContent === "Show")`)
			r.b.waitText("dialog .waits", gone)
		},
		"an unsent comment": func(r *rollback) {
			r.b.click(commentField)
			r.b.write("Mine")
			r.recoverWithNewToDos()
			r.b.waitRows("Old", "A", "B", "C", "D")
			r.b.waitText("aside", gone)
			r.b.waitValue(".unsent textarea", "Mine")
			r.b.visit("/list/home/2")
			r.b.waitValue("aside textarea.title", "A")
			r.b.waitValue(commentField, "")
		},
	}
	for name, story := range stories {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newRollback(t, false)
			add(t, r.node, "work", "Other")
			r.b.visit("/list/home/2")
			r.b.waitValue("aside textarea.title", "Lost")
			r.b.setOffline(true)
			story(r)

			if e := call(t, r.node, "GET", "/v1/lists/home/entries/2", nil); e["title"] != "A" || e["comment_count"] != nil {
				t.Errorf("the to-do that has the id of the lost one was changed: %v", e)
			}
		})
	}
}

// A node that lags shows a lower rev too. The cluster has not skipped the page's rev, so the page sends its waiting change.
func TestLaggingNodeIsNoRollback(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk")
	add(t, node, "home", "Bread")
	m := newMeter(t, node)
	b := openIn(t, browser, m.URL, "/list/home")
	b.waitRows("Milk", "Bread")
	b.waitSaved(2) // the rows may come before the page knows its position
	epoch, _, _ := strings.Cut(call(t, node, "GET", "/v1/lists/home/entries/1", nil)["etag"].(string), ".")

	// The proxy refuses streams until the page has asked about its rev, because the page may drop the answer to an attempt.
	// Its reads of the position give rev 1.
	b.setOffline(true)
	b.addLine("Eggs")
	var confirmed atomic.Bool
	m.answer(func(w http.ResponseWriter, r *http.Request) bool {
		switch {
		case r.URL.Path == "/v1/events" && r.Method == http.MethodHead:
			confirmed.Store(true)
		case r.URL.Path == "/v1/events" && !confirmed.Load():
			w.WriteHeader(http.StatusGone)
			return true
		case r.URL.Path == "/v1/entries" && r.URL.Query().Get("limit") == "1":
			w.Header().Set("ETag", `"`+strings.Trim(epoch, `"`)+`.1"`)
			return true
		}
		return false
	})
	r := &rollback{t: t, node: node}
	r.must(node.Stop(t.Context())) // that ends the page's stream
	r.startNode()
	b.setOffline(false)

	waitStored(t, node, "home", "title", "Milk|Bread|Eggs")
	b.waitRows("Milk", "Bread", "Eggs")
	waitFor(t, "the node was asked: true", func() string { return fmt.Sprint("the node was asked: ", confirmed.Load()) })
}
