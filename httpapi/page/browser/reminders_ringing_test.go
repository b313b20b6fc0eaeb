package browser_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	permission "github.com/chromedp/cdproto/browser"
	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/serviceworker"
	"github.com/chromedp/cdproto/target"
	"github.com/chromedp/chromedp"

	"todod/cmd/localnode"
)

// allowNotifications grants the notification permission and waits for the service worker.
func allowNotifications(t *testing.T, b *tab) {
	t.Helper()
	requireWholeBrowser(t)
	about := devTools(b, target.GetTargetInfo, target.GetTargetInfoParams{})
	devTools(b, permission.SetPermission, permission.SetPermissionParams{Permission: &permission.PermissionDescriptor{Name: "notifications"},
		Setting: permission.PermissionSettingGranted, Origin: b.url, BrowserContextID: about.TargetInfo.BrowserContextID})
	waitFor(t, "activated", func() string { return b.eval(`navigator.serviceWorker.ready.then((r) => r.active.state)`) })
}

// notificationsJS lists the displayed notifications, with the paths that they open.
const notificationsJS = `navigator.serviceWorker.ready.then((r) => r.getNotifications()).then((all) => all.map((n) => n.title + " " + n.data).sort().join("|"))`

// recordNotificationsJS collects the notifications that the browser has accepted from the page. Polling for them instead is not reliable:
// Chromium forgets a notification if somebody asks for all of them while it appears.
const recordNotificationsJS = `(() => {
	const all = ServiceWorkerRegistration.prototype, show = all.showNotification;
	window.shown = [];
	all.showNotification = function (title, options) { return show.call(this, title, options).then(() => shown.push(title + " " + options.data)) };
})()`

// remindSoon gives the first to-do of each list one reminder in the near future. A reminder that is past when it is stored stays
// silent. So if the node's own timestamp shows that the request came too late, the next one aims further ahead.
func remindSoon(t *testing.T, node *localnode.Node, lists ...string) {
	t.Helper()
	for lead := time.Second; ; lead *= 2 {
		at := time.Now().Add(lead).UTC().Truncate(time.Second).Add(time.Second)
		var commands []any
		for _, list := range lists {
			commands = append(commands, map[string]any{"op": "patch", "list": list, "id": 1, "remind": []string{at.Format(time.RFC3339)}})
		}
		first := call(t, node, "POST", "/v1/batch", map[string]any{"commands": commands})["results"].([]any)[0]
		updated, err := time.Parse(time.RFC3339, first.(map[string]any)["entry"].(map[string]any)["updated"].(string))
		if err != nil {
			t.Fatal(err)
		}
		if updated.Before(at) {
			return
		}
	}
}

// A reminder appears as a notification while the page is open, even in a hidden tab, unless its list is muted.
func TestOpenPageShowsReminders(t *testing.T) {
	useWholeBrowser(t)
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk")
	add(t, node, "work", "Report")
	b := open(t, node, "/list/work")
	allowNotifications(t, b)
	b.eval(recordNotificationsJS)
	b.fromListMenu("Edit list")
	b.click(`dialog label.check input`)
	b.click(`dialog button.main`)
	waitFor(t, `[work]`, func() string { return fmt.Sprint(call(t, node, "GET", "/v1/reminders", nil)["muted"]) })
	b.openTab("/docs")
	b.wait(`document.hidden`)
	b.advance(2500 * time.Millisecond) // after 2 s a hidden tab ends a stream that it does not need
	remindSoon(t, node, "work", "home")
	waitFor(t, "Milk /list/home/1", func() string { return b.eval(`window.shown`) })
}

// Ann has no target, so the reminder of her to-do goes to everybody.
func TestReminderSaysWhoseTodoItIs(t *testing.T) {
	t.Parallel()
	nodes := start(t, 1)
	node, people := nodes[0], withAccounts(t, nodes)
	people["ann"].eval(`fetch("/v1/lists/family/shares/eve", {method: "PUT", headers: {"Content-Type": "application/json"}, body: '{"may":"write"}'}).then(r => r.status)`)
	call(t, node, "POST", "/v1/lists/ann%2Ffamily/entries", map[string]any{"title": "Pick up Tom", "assignee": "ann"})
	eve := people["eve"]
	eve.visit("/list/ann%2Ffamily")
	eve.waitText("main", "Pick up Tom")
	remindSoon(t, node, "ann/family")
	eve.waitText(".ring strong", "Pick up Tom")
	eve.waitText(".ring", "Ann's to-do")
}

// The service worker shows a Web Push message while the page is closed. The test uses a message as a node sends it.
func TestWebPushShowsReminders(t *testing.T) {
	useWholeBrowser(t)
	t.Parallel()
	node := start(t, 1)[0]
	b := open(t, node, "/")
	allowNotifications(t, b)
	found := make(chan serviceworker.RegistrationID, 8)
	updates := chromedp.Events(b.ctx, serviceworker.WorkerRegistrationUpdated)
	go func() {
		for event, err := range updates {
			if err != nil {
				return
			}
			for _, r := range event.Registrations {
				if strings.HasPrefix(r.ScopeURL, b.url) && len(found) == 0 {
					found <- r.RegistrationID
				}
			}
		}
	}()
	devTools(b, serviceworker.Enable, cdp.Empty{})
	var id serviceworker.RegistrationID
	select {
	case id = <-found:
	case <-time.After(waitTimeout):
		t.Fatal("the page has no service worker")
	}
	// The browser sometimes drops a push from DevTools, so resend it. Notifications of the same reminder replace each other.
	push := func(data, want string) {
		waitFor(t, want, func() string {
			devTools(b, serviceworker.DeliverPushMessage, serviceworker.DeliverPushMessageParams{Origin: b.url, RegistrationID: id, Data: data})
			shown := b.eval(`new Promise((done) => setTimeout(done, 500)).then(() => ` + notificationsJS + `)`)
			return strings.Replace(shown, "Thu, Dec 24", "Thu 24 Dec", 1) // the service worker has the locale of the machine
		})
	}
	push(`{"type":"reminder","timestamp":"2026-12-24T07:00:00Z","data":{"reminders":[{"list":"at home","id":7,"title":"Dentist","date":"2026-12-24","time":"08:00","at":"2026-12-24T07:00:00Z"}]}}`, "Dentist /list/at%20home/7")
	push(`{"type":"test","timestamp":"2026-12-24T07:00:00Z","data":{"reminders":[]}}`, "Dentist /list/at%20home/7|todod /")
	b.eval(`navigator.serviceWorker.ready.then((r) => r.getNotifications()).then((all) => all.forEach((n) => n.close()))`)
	const bins = `{"list":"ann/home","id":3,"title":"Bins","what":"assigned","by":"ann"}`
	push(`{"type":"notice","data":{"notices":[`+bins+`]}}`, "Bins /list/ann%2Fhome/3")
	push(`{"type":"notice","data":{"notices":[`+bins+`,{"list":"ann/home","id":4,"title":"Milk","what":"done","by":"eve"}]}}`, "2 changes in your lists /list/ann%2Fhome")
	push(`{"type":"summary","data":{"date":"2026-12-24","notices":[{"list":"home","id":4,"title":"Milk","what":"overdue","date":"2026-12-20"}],"more":2}}`,
		"2 changes in your lists /list/ann%2Fhome|Thu 24 Dec: 3 to do /")
}

// Clicking a notification closes it and opens its to-do in the existing tab. Headless Chromium has nothing to click, so the test
// sends the service worker a synthetic event. Such an event cannot open a new tab.
func TestNotificationClickOpensToDo(t *testing.T) {
	useWholeBrowser(t)
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk")
	b := open(t, node, "/")
	allowNotifications(t, b)
	waitFor(t, "Milk /list/home/1", func() string { // again if Chromium forgot it: see recordNotificationsJS
		b.eval(`navigator.serviceWorker.ready.then((r) => r.showNotification("Milk", { tag: "milk", data: "/list/home/1" }))`)
		return b.eval(`new Promise((done) => setTimeout(done, 500)).then(() => ` + notificationsJS + `)`)
	})
	var worker target.ID
	for _, info := range devTools(b, target.GetTargets, target.GetTargetsParams{}).TargetInfos {
		if info.Type == "service_worker" && strings.HasPrefix(info.URL, b.url) {
			worker = info.TargetID
		}
	}
	ctx, cancel := chromedp.NewContext(b.ctx, chromedp.WithTargetID(worker))
	defer cancel()
	click := `registration.getNotifications().then(([n]) => dispatchEvent(new NotificationEvent("notificationclick", { notification: n })))`
	if _, err := chromedp.Run(ctx, chromedp.Evaluate[bool](click, chromedp.EvalAwaitPromise)); err != nil {
		t.Fatal(err)
	}
	b.wait(`location.pathname === "/list/home/1"`)
	waitFor(t, "", func() string { return b.eval(notificationsJS) })
}
