package browser_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chromedp/cdproto/target"
	"github.com/chromedp/chromedp"

	"todod/cmd/localnode"
)

// Eve chooses her notices, her summary and snoozes by the page alone. The calls of the test are hers too.
func TestNoticesAndSnoozes(t *testing.T) {
	useWholeBrowser(t)
	t.Parallel()
	var last atomic.Value
	last.Store("")
	hook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var in struct{ Type, Title string }
		if err := json.NewDecoder(r.Body).Decode(&in); err == nil && in.Type == "notice" {
			last.Store(in.Title)
		}
	}))
	t.Cleanup(hook.Close)
	nodes := start(t, 1, func(n *localnode.Node) { n.Args = append(n.Args, "--private-targets") })
	node, people, axe := nodes[0], withAccounts(t, nodes), axeCore(t)
	ann, eve := people["ann"], people["eve"]
	ann.eval(`fetch("/v1/lists/home/shares/eve", {method: "PUT", headers: {"Content-Type": "application/json"}, body: '{"may":"write"}'}).then(r => r.status)`)
	call(t, node, "POST", "/v1/reminders/targets", map[string]any{"kind": "webhook", "address": hook.URL})
	field := func(path, name string) func() string {
		return func() string { return fmt.Sprint(call(t, node, "GET", path, nil)[name]) }
	}

	eve.visit("/list/ann%2Fhome")
	eve.fromListMenu("Edit list")
	eve.press("Notices …")
	eve.wait(`document.querySelector("dialog [name=assigned]")?.checked`)
	eve.click(`dialog [name=done]`)
	waitFor(t, "[assigned done]", field("/v1/lists/ann%2Fhome/notify", "on"))
	eve.checkLook(axe, "notices")
	eve.click(`dialog .note a`)

	eve.wait(`document.querySelector("[name=summary]")?.checkVisibility()`)
	eve.eval(`document.querySelector("[name=summary]").scrollIntoView({block: "center"})`)
	eve.click(`[name=summary]`)
	waitFor(t, "07:00", field("/v1/preferences", "summary_at"))
	eve.waitText("main", "Nothing is sent until")
	eve.eval(`document.querySelector("[name=notices]").scrollIntoView({block: "center"})`)
	eve.click(`[name=notices]`)
	eve.wait(`!document.querySelector("main").innerText.includes("Nothing is sent until")`)
	ann.post("/v1/lists/home/entries", fmt.Sprintf(`{"title":"Bins","date":%q,"assignee":"eve"}`, day(-1)), "id")
	waitFor(t, "Bins", func() string { return last.Load().(string) })

	const entry = "/v1/lists/ann%2Fhome/entries/1"
	snoozed := func() string { return fmt.Sprint(call(t, node, "GET", "/v1/reminders", nil)["snoozed"] != nil) }
	eve.visit("/list/ann%2Fhome/1")
	eve.fromDetailsMenu("Remind me in an hour")
	eve.waitText(".toasts", "Only you are reminded: ")
	eve.waitDetailsMenu("Cancel reminder")
	waitFor(t, "true", snoozed)
	eve.checkLook(axe, "snoozed")
	eve.fromDetailsMenu("Move to tomorrow")
	waitFor(t, day(1), field(entry, "date"))
	eve.waitDetailsMenu("Remind me in an hour") // the new date has ended the snooze

	// The buttons of a notification. Headless Chromium has nothing to click, so the service worker gets synthetic events.
	allowNotifications(t, eve)
	weekly := inKiritimati(t, day(0))
	weekly["repeat"] = "FREQ=WEEKLY"
	call(t, node, "PATCH", entry, weekly)
	own := devTools(eve, target.GetTargetInfo, target.GetTargetInfoParams{}).TargetInfo.BrowserContextID
	for _, info := range devTools(eve, target.GetTargets, target.GetTargetsParams{}).TargetInfos {
		if info.Type != "service_worker" || info.BrowserContextID != own {
			continue
		}
		ctx, cancel := chromedp.NewContext(eve.ctx, chromedp.WithTargetID(info.TargetID))
		defer cancel()
		for _, action := range []string{"tomorrow", "snooze"} {
			click := `new Promise((done) => dispatchEvent(Object.assign(new Event("notificationclick"),
				{action: "ACTION", notification: {data: "/list/ann%2Fhome/1", close() {}}, waitUntil: (work) => work.then(() => done(true))})))`
			if _, err := chromedp.Run(ctx, chromedp.Evaluate[bool](strings.Replace(click, "ACTION", action, 1), chromedp.EvalAwaitPromise)); err != nil {
				t.Fatal(err)
			}
		}
	}
	waitFor(t, inKiritimati(t, day(1))["date"].(string), field(entry, "date"))
	waitFor(t, "true", snoozed)
	eve.visit("/settings/reminders")
	eve.waitText(".snoozes", "Bins")
	eve.checkLook(axe, "summary")

	// The open page rings a snooze by itself. A slow machine may load the page too late, so the test repeats the snooze, further ahead.
	call(t, node, "PATCH", entry, map[string]any{"done": true})                // this ends the snooze
	waitFor(t, inKiritimati(t, day(7))["date"].(string), field(entry, "date")) // the button has moved only one occurrence
	var ahead time.Duration
	waitFor(t, "Bins /list/ann%2Fhome/1", func() string {
		ended := snoozed() == "false"
		shown := eve.eval(`new Promise((done) => setTimeout(done, 300)).then(() => String(window.shown ?? ""))`)
		if ended && shown == "" {
			ahead = min(ahead+3*time.Second, 15*time.Second)
			call(t, node, "PUT", entry+"/snooze", map[string]any{"until": time.Now().Add(ahead)})
			eve.visit("/settings/reminders")
			eve.eval(recordNotificationsJS)
		}
		return cmp.Or(shown, fmt.Sprint("nothing after a snooze of ", ahead))
	})
}
