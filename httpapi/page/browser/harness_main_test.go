// Package browser_test uses the page in a real browser, with real nodes: one Chromium for all tests, a profile for each.
package browser_test

import (
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"image"
	"image/png"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/css"
	"github.com/chromedp/cdproto/dom"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/cdproto/target"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"todod/cmd/localnode"
	"todod/deploy/need"
)

// waitTimeout is how long a test waits without seeing any progress. On an idle machine all of it happens within milliseconds.
const waitTimeout = 20 * time.Second

var (
	todod   string          // the program
	tokens  sync.Map        // API tokens for nodes with accounts, by address
	browser context.Context // the browser that all tests share
)

// zone is the time zone of the browser. It is noon there, so the day does not change while the tests run.
var zone = localnode.Noon()

// day returns the date that is some days from today in the browser.
func day(days int) string { return time.Now().In(zone).AddDate(0, 0, days).Format(time.DateOnly) }

func TestMain(m *testing.M) {
	flag.Parse()
	os.Exit(func() int {
		if _, err := exec.LookPath("chromium"); err != nil {
			return m.Run() // start skips each test
		}
		dir, err := os.MkdirTemp("", "browser")
		if err == nil {
			defer os.RemoveAll(dir)
			err = localnode.Build(dir)
		}
		if err != nil {
			fmt.Println(err)
			return 1
		}
		todod = filepath.Join(dir, "todod")
		var end func()
		browser, end, err = startBrowser(usualChromium(), filepath.Join(dir, "profile"))
		defer end()
		defer func() { endWholeBrowser() }()
		if err != nil {
			fmt.Println("start chromium:", err)
			return 1
		}
		return m.Run()
	}())
}

// start starts a cluster that stops with the test. Each function in change may modify a node before it starts.
func start(t testing.TB, n int, change ...func(*localnode.Node)) []*localnode.Node {
	t.Helper()
	need.Target(t, "browser")
	need.Programs(t, "chromium")
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	nodes, err := localnode.StartCluster(ctx, todod, t.TempDir(), n, change...)
	t.Cleanup(func() {
		for _, node := range nodes {
			node.Kill()
			if err := node.Crashed(); err != nil {
				t.Error(err)
			}
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	return nodes
}

// call sends a request to a node as another client does, and returns the answer.
func call(t testing.TB, node *localnode.Node, method, path string, body any) map[string]any {
	t.Helper()
	out, err := try(t, node, method, path, body)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

func try(t testing.TB, node *localnode.Node, method, path string, body any) (out map[string]any, err error) {
	t.Helper()
	text, err := json.Marshal(body)
	if err != nil {
		t.Fatal(err)
	}
	req, err := http.NewRequestWithContext(t.Context(), method, "http://"+node.HTTP+path, bytes.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("Content-Type", "application/json")
	if token, ok := tokens.Load(node.HTTP); ok {
		req.Header.Set("Authorization", "Bearer "+token.(string))
	}
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		return nil, err
	}
	defer res.Body.Close()
	answer, err := io.ReadAll(res.Body)
	if err == nil && res.StatusCode >= 300 {
		err = fmt.Errorf("%s %s: %s", method, path, answer)
	}
	if err == nil && len(answer) > 0 {
		err = json.Unmarshal(answer, &out)
	}
	return out, err
}

// add adds a typed line to a list.
func add(t testing.TB, node *localnode.Node, list, line string) {
	t.Helper()
	call(t, node, "POST", "/v1/lists/"+list+"/entries", map[string]string{"quick": line, "tz": zone.String()})
}

// stored returns one field of each to-do in a list, in order, or the error if the node does not answer.
func stored(t testing.TB, node *localnode.Node, list, field string) string {
	t.Helper()
	page, err := try(t, node, "GET", "/v1/lists/"+list+"/entries?sort=order&limit=1000", nil)
	if err != nil {
		return err.Error()
	}
	var out []string
	for _, e := range page["entries"].([]any) {
		out = append(out, fmt.Sprint(e.(map[string]any)[field]))
	}
	return strings.Join(out, "|")
}

// waitFor waits until get returns want.
func waitFor(t testing.TB, want string, get func() string) {
	t.Helper()
	for patience := localnode.NewPatience(waitTimeout); ; time.Sleep(20 * time.Millisecond) {
		got := get()
		if got == want {
			return
		}
		if patience.HasRunOut(got) {
			t.Fatalf("got  %s\nwant %s", got, want)
		}
	}
}

// tab is a tab of the browser.
type tab struct {
	t   testing.TB
	ctx context.Context
	end context.CancelFunc
	url string

	shared     *tabState
	exceptions atomic.Pointer[string] // the last one
}

// tabState is the state that a tab shares with its copies in subtests.
type tabState struct {
	harness        page.ScriptIdentifier // empty without the harness
	repliesAreHeld bool                  // see expectHeldReplies
	touchLead      time.Duration         // how far the times of touch events are ahead of the machine's
}

// open opens a page in a new profile.
func open(t testing.TB, node *localnode.Node, path string) *tab {
	t.Helper()
	return openIn(t, browser, "http://"+node.HTTP, path)
}

func openIn(t testing.TB, browser context.Context, origin, path string) *tab {
	t.Helper()
	b := newTab(t, browser, origin, chromedp.WithNewBrowserContext())
	b.visit(path)
	return b
}

// openTab opens a tab of the same profile, in the same window: only one of them is visible. It closes with the first.
func (b *tab) openTab(path string) *tab {
	b.t.Helper()
	requireWholeBrowser(b.t)
	other := newTab(b.t, b.ctx, b.url, chromedp.WithNewWindow(false))
	other.visit(path)
	return other
}

func newTab(t testing.TB, parent context.Context, url string, opt ...chromedp.ContextOption) *tab {
	t.Helper()
	ctx, cancel := chromedp.NewContext(parentFor(t, parent), opt...)
	b := &tab{t: t, ctx: ctx, end: cancel, url: url, shared: &tabState{}}
	t.Cleanup(cancel)
	if err := chromedp.Do(ctx); err != nil { // no deadline, because the tab closes with the context of its first run
		t.Fatal(err)
	}
	// A reload can hang while the debugger is attached to a service worker that is being replaced.
	devTools(b, target.SetAutoAttach, target.SetAutoAttachParams{})
	// chromedp follows each document's nodes and style sheets, which no test reads.
	devTools(b, css.Disable, cdp.Empty{})
	devTools(b, dom.Disable, cdp.Empty{})
	console := chromedp.Console(ctx)
	go func() { // an uncaught exception fails the test
		for m, err := range console {
			if err != nil {
				return
			}
			if m.Type == chromedp.ConsoleException {
				b.exceptions.Store(new(fmt.Sprint(m.Text, m.Stack)))
			}
		}
	}()
	t.Cleanup(func() {
		if text := b.exceptions.Load(); text != nil {
			t.Errorf("the page threw %s", *text)
		}
	})
	b.installHarness()
	b.do(chromedp.EmulateViewport(1280, 800))
	devTools(b, emulation.SetTimezoneOverride, emulation.SetTimezoneOverrideParams{TimezoneID: zone.String()})
	return b
}

func (b *tab) do(actions ...chromedp.Action[chromedp.Void]) {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(b.ctx, waitTimeout)
	defer cancel()
	if err := chromedp.Do(ctx, actions...); err != nil {
		b.t.Fatal(err)
	}
}

// devTools sends a command of the DevTools protocol to a tab.
func devTools[P, R any](b *tab, cmd cdp.Command[P, R], params P) R {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(b.ctx, waitTimeout)
	defer cancel()
	res, err := chromedp.Call(ctx, cmd, params)
	if err != nil {
		b.t.Fatalf("the browser refused %s: %v", cmd.Method, err)
	}
	return res
}

// settledJS is false while a page that has started from its copy neither is current nor says why not.
const settledJS = `(document.hidden || document.querySelector("#start")?.text.includes('"last":') || !document.querySelector(".updating:not([hidden])"))`

// visit loads an address and waits until the page has drawn itself and is current and idle.
func (b *tab) visit(path string) {
	b.t.Helper()
	b.navigate(path)
	// A browser gives the focus to a field with autofocus a moment after the field is there.
	b.wait(`document.querySelector("h1") && ` + settledJS + ` && !document.querySelector(".panel[aria-busy]") && [...document.querySelectorAll("[autofocus]")].every(e => !e.checkVisibility() || e === document.activeElement)`)
	b.settle()
}

// navigate loads an address.
func (b *tab) navigate(path string) {
	b.t.Helper()
	b.settleBeforeLeaving()
	res := devTools(b, page.Navigate, page.NavigateParams{URL: b.url + path})
	if res.ErrorText == "net::ERR_ABORTED" { // the page began a navigation of its own meanwhile, for example after a reply
		res = devTools(b, page.Navigate, page.NavigateParams{URL: b.url + path})
	}
	if res.ErrorText != "" {
		b.t.Fatalf("navigate to %s: %s", path, res.ErrorText)
	}
}

// eval evaluates JavaScript in the idle page, and returns the result as text.
func (b *tab) eval(js string) string {
	b.t.Helper()
	b.settle()
	return b.evalNow(js)
}

// evalNow is eval without the wait, for a step inside an action.
func (b *tab) evalNow(js string) string {
	b.t.Helper()
	out, err := b.try(js)
	if err != nil {
		b.t.Fatalf("evaluate %s: %v", js, err)
	}
	return out
}

// try is evalNow for a page that may be loading, which makes the evaluation fail.
func (b *tab) try(js string) (string, error) { return b.tryWithin(waitTimeout, js) }

func (b *tab) tryWithin(limit time.Duration, js string) (string, error) {
	ctx, cancel := context.WithTimeout(b.ctx, limit)
	defer cancel()
	return chromedp.Run(ctx, chromedp.Evaluate[string]("(async () => String(await ("+js+")))()", chromedp.EvalAwaitPromise))
}

// wait waits until an expression, or the promise that it returns, is true in the page.
func (b *tab) wait(js string) {
	b.t.Helper()
	b.poll("Boolean(await (" + js + "))")
}

// poll waits until an expression is neither false nor empty, and returns it as text.
func (b *tab) poll(js string) string {
	b.t.Helper()
	const notYet = "not yet: " // the page's progress follows it, which saves a second question
	question := fmt.Sprintf("(await (%s)) || %q + window.harness?.progress()", js, notYet)
	for patience := localnode.NewPatience(waitTimeout); ; time.Sleep(20 * time.Millisecond) {
		got, err := b.try(question) // fails while the page loads
		if got != "" && !strings.HasPrefix(got, notYet) {
			return got
		}
		if patience.HasRunOut(got) {
			b.saveScreenshot("failed")
			b.t.Fatalf("timed out waiting for %s (last error: %v); page text:\n%s", js, err, b.evalNow(`document.body.innerText`))
		}
	}
}

// waitText waits until an element contains a text.
func (b *tab) waitText(selector, text string) {
	b.t.Helper()
	b.wait(fmt.Sprintf(`document.querySelector(%q)?.innerText.includes(%q)`, selector, text))
}

const rowsJS = `[...document.querySelectorAll("main li.row .content > :first-child")].map(e => e.textContent).join("|")`

// rows returns the titles on the screen.
func (b *tab) rows() string {
	b.t.Helper()
	return b.eval(rowsJS)
}

func (b *tab) waitRows(titles ...string) {
	b.t.Helper()
	waitFor(b.t, strings.Join(titles, "|"), func() string {
		rows, err := b.try(rowsJS)
		if err != nil {
			return err.Error()
		}
		return rows
	})
}

// keys presses keys in sequence. Package kb defines the special keys.
func (b *tab) keys(keys string) { b.t.Helper(); b.keysWith(chromedp.ModifierNone, keys) }

// keysWith presses keys together with Ctrl or Shift.
func (b *tab) keysWith(m chromedp.Modifier, keys string) {
	b.t.Helper()
	for _, r := range keys {
		b.settle()
		events := kb.Encode(r)
		down, up := *events[0], *events[len(events)-1]
		if len(events) == 3 && m != chromedp.ModifierCtrl {
			down.Text = events[1].Text // one event, like a real keyboard, so that the page can suppress the letter
		}
		down.Modifiers |= int64(m)
		up.Modifiers |= int64(m)
		devTools(b, input.DispatchKeyEvent, down)
		devTools(b, input.DispatchKeyEvent, up)
	}
}

// write types text at the cursor.
func (b *tab) write(text string) {
	b.t.Helper()
	b.settle()
	devTools(b, input.InsertText, input.InsertTextParams{Text: text})
}

// size sets the window size and the preferred colour scheme, and waits until the page has adapted.
func (b *tab) size(width, height int64, colours string) {
	b.t.Helper()
	b.do(chromedp.EmulateViewport(width, height))
	devTools(b, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: colours}}})
	b.wait(fmt.Sprint("innerWidth === ", width, " && innerHeight === ", height))
	b.evalNow(`document.hidden || new Promise(requestAnimationFrame)`) // the page sees its new size in a frame
	b.settle()
}

// screenshot returns a screenshot.
func (b *tab) screenshot() image.Image {
	b.t.Helper()
	b.settle()
	ctx, cancel := context.WithTimeout(b.ctx, waitTimeout)
	defer cancel()
	file, err := chromedp.Run(ctx, chromedp.CaptureScreenshot())
	if err != nil {
		b.t.Fatal(err)
	}
	picture, err := png.Decode(bytes.NewReader(file))
	if err != nil {
		b.t.Fatal(err)
	}
	return picture
}

// saveScreenshot saves a screenshot in the folder that PICTURES names.
func (b *tab) saveScreenshot(name string) {
	dir := os.Getenv("PICTURES")
	if dir == "" {
		return
	}
	_, _ = b.try(`window.harness?.endAnimations()`) // fails while the page loads
	ctx, cancel := context.WithTimeout(b.ctx, waitTimeout)
	defer cancel()
	png, err := chromedp.Run(ctx, chromedp.CaptureScreenshot())
	if err == nil {
		err = os.WriteFile(filepath.Join(dir, strings.ReplaceAll(b.t.Name(), "/", "-")+"-"+name+".png"), png, 0o644)
	}
	if err != nil {
		b.t.Error(err)
	}
}
