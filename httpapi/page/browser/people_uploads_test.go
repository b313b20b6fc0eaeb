package browser_test

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/chromedp/cdproto/network"

	"todod/cmd/localnode"
)

// badLink is a proxy on which a test spoils uploads and the stream.
type badLink struct {
	*meter
	uploads atomic.Int32
	streams atomic.Int32
	silence sync.RWMutex
}

// openOnBadLink opens a to-do on a phone. spoil gets the first upload, and reports whether it has dealt with it.
func openOnBadLink(t *testing.T, node *localnode.Node, spoil func(http.ResponseWriter, *http.Request) bool) (*badLink, *tab) {
	add(t, node, "home", "Eggs")
	link := &badLink{meter: newMeter(t, node)}
	link.transmit.Store(new(func(int) { link.silence.RLock(); defer link.silence.RUnlock() }))
	link.answer(func(w http.ResponseWriter, r *http.Request) bool {
		if r.URL.Path == "/v1/events" {
			link.streams.Add(1)
		}
		return strings.HasSuffix(r.URL.Path, "/attachments") && link.uploads.Add(1) == 1 && spoil(w, r)
	})
	b := openIn(t, browser, link.URL, "/docs").asPhone()
	b.visit("/list/home/1")
	b.expectHeldReplies()
	return link, b
}

// hangForAWhile delivers no responses until the page has given up its stream.
func (link *badLink) hangForAWhile(t *testing.T) {
	link.silence.Lock()
	defer link.silence.Unlock()
	before := link.streams.Load()
	waitFor(t, "true", func() string { return fmt.Sprint(link.streams.Load() > before) })
}

// swallow reads a request, and stays silent until the browser gives it up.
func swallow(_ http.ResponseWriter, r *http.Request) bool {
	_, _ = io.Copy(io.Discard, r.Body)
	<-r.Context().Done()
	return true
}

// An upload whose connection died without a reset holds up no text. It starts again when the link is back.
func TestStalledUploadStartsAgain(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	link, b := openOnBadLink(t, node, swallow)
	b.attach("eggs.png", plainPNG(t, 400, 300))
	b.waitText(".comments .waits", "being sent, 100%")
	b.comment("These or the brown ones?")
	waitThread(t, node, "home/entries/1", "These or the brown ones?")
	link.hangForAWhile(t)
	waitThread(t, node, "home/entries/1", "These or the brown ones?", "eggs.png")
	b.waitCommentStore("outbox", 0)
}

func TestUploadWithALostReplyIsStoredOnce(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	link, b := openOnBadLink(t, node, func(w http.ResponseWriter, r *http.Request) bool {
		again := r.Clone(r.Context())
		again.RequestURI, again.Host, again.URL.Scheme, again.URL.Host = "", "", "http", node.HTTP
		again.Header.Del("Origin")
		if res, err := http.DefaultClient.Do(again); err == nil {
			res.Body.Close()
		}
		return swallow(w, r)
	})
	b.attach("eggs.png", plainPNG(t, 400, 300))
	waitThread(t, node, "home/entries/1", "eggs.png")
	link.hangForAWhile(t)
	b.waitCommentStore("outbox", 0)
	waitThread(t, node, "home/entries/1", "eggs.png")
}

// The node gives up an upload that has stalled. The page sends it again, and does not ask the user.
func TestUploadThatTheNodeGaveUp(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	_, b := openOnBadLink(t, node, func(_ http.ResponseWriter, r *http.Request) bool {
		_, _ = io.Copy(io.Discard, r.Body)
		r.Body, r.ContentLength = http.NoBody, 0 // the node refuses an empty file as it does a cut one
		return false
	})
	b.attach("eggs.png", plainPNG(t, 400, 300))
	waitThread(t, node, "home/entries/1", "eggs.png")
}

func TestDiscardAnUpload(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	_, b := openOnBadLink(t, node, swallow)
	b.attach("wrong.png", plainPNG(t, 400, 300))
	b.waitText(".comments .waits", "being sent, 100%")
	b.attach("right.png", plainPNG(t, 300, 400))
	b.wait(`document.querySelectorAll(".waits .photo img[src]").length === 2`)
	b.tapOn(".comments .waits:first-child .link:last-child")
	waitThread(t, node, "home/entries/1", "right.png")
	b.waitCommentStore("outbox", 0)
}

// A slow upload shows its progress, and goes on although the stream breaks.
func TestSlowUploadGoesOn(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	link, b := openOnBadLink(t, node, func(http.ResponseWriter, *http.Request) bool { return false })
	limit := func(bytesPerSecond float64) {
		devTools(b, network.EmulateNetworkConditionsByRule, network.EmulateNetworkConditionsByRuleParams{MatchedNetworkConditions: []*network.Conditions{
			{DownloadThroughput: -1, UploadThroughput: bytesPerSecond}}})
	}
	devTools(b, network.Enable, network.EnableParams{})
	limit(50e3)
	b.attach("plan.txt", strings.Repeat(" ", 1e6))
	const share = `document.querySelector(".waits progress")?.value`
	b.wait(share + ` > 0`)
	link.hangForAWhile(t)
	b.wait(share + ` > ` + b.eval(share) + ` + 0.3 || !document.querySelector(".waits")`) // 6 s, longer than a silent one may take
	b.saveScreenshot("progress")
	limit(-1)
	waitThread(t, node, "home/entries/1", "plan.txt")
	if got := link.uploads.Load(); got != 1 {
		t.Errorf("the upload began %d times", got)
	}
}
