package browser_test

import (
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/cdproto/target"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// pushManagerJS stands in for the browser's push service. As the Push API demands, it refuses another key while a subscription
// exists. Endpoints are numbered and lie on the node itself, which refuses to send there.
const pushManagerJS = `{
	const kept = globalThis.localStorage ?? { pushes: 100 };
	const own = () => {
		if (!kept.pushKey) return null;
		const endpoint = "https://" + location.host + "/" + kept.pushes;
		const keys = { p256dh: "BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4", auth: "BTBZMqHH6r4Tts7J_aSIgg" };
		const key = Uint8Array.from(atob(kept.pushKey.replaceAll("-", "+").replaceAll("_", "/")), (c) => c.charCodeAt(0));
		const unsubscribe = async () => (globalThis.name = "unsubscribed", delete kept.pushKey);
		return { endpoint, options: { applicationServerKey: key.buffer }, toJSON: () => ({ endpoint, keys }), unsubscribe };
	};
	PushManager.prototype.getSubscription = async () => own();
	PushManager.prototype.subscribe = async ({ applicationServerKey: key }) => {
		if (kept.pushKey && kept.pushKey !== key) throw new DOMException("another key", "InvalidStateError");
		if (!kept.pushKey) Object.assign(kept, { pushKey: key, pushes: Number(kept.pushes ?? 0) + 1 });
		return own();
	};
}`

func TestPushSubscription(t *testing.T) {
	useWholeBrowser(t)
	t.Parallel()
	nodes := start(t, 1)
	b := withAccounts(t, nodes)["eve"]
	endpoints := func() string {
		var all []string
		for _, one := range call(t, nodes[0], "GET", "/v1/reminders", nil)["targets"].([]any) {
			all = append(all, path.Base(one.(map[string]any)["address"].(string)))
		}
		slices.Sort(all)
		return strings.Join(all, " ")
	}
	command := func(name string) {
		b.keysWith(chromedp.ModifierCtrl, "k")
		b.wait(`document.querySelector("dialog input")`)
		b.keys(name + kb.Enter)
	}
	devTools(b, page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{Source: pushManagerJS})
	allowNotifications(t, b)
	add(t, nodes[0], "home", "Milk")
	b.visit("/list/home")
	b.waitRows("Milk")

	// Push fails. The page says why, and rings itself.
	command("Show reminders on")
	b.waitText("body", "--private-targets")
	b.eval(recordNotificationsJS)
	remindSoon(t, nodes[0], "home")
	waitFor(t, "Milk /list/home/1", func() string { return b.eval(`window.shown`) })
	waitFor(t, "1", endpoints)

	// The subscription has another key than the cluster.
	b.eval(`localStorage.pushKey = "b2xk"`)
	b.visit("/list/home")
	waitFor(t, "2", endpoints)

	// The push service ends the subscription. The old target stays until the service answers 410.
	own := devTools(b, target.GetTargetInfo, target.GetTargetInfoParams{}).TargetInfo.BrowserContextID
	for _, info := range devTools(b, target.GetTargets, target.GetTargetsParams{}).TargetInfos {
		if info.Type == "service_worker" && info.BrowserContextID == own {
			ctx, cancel := chromedp.NewContext(b.ctx, chromedp.WithTargetID(info.TargetID))
			defer cancel()
			if _, err := chromedp.Run(ctx, chromedp.Evaluate[bool](pushManagerJS+`dispatchEvent(new ExtendableEvent("pushsubscriptionchange"))`)); err != nil {
				t.Fatal(err)
			}
		}
	}
	waitFor(t, "101 2", endpoints)

	// The event stream learns that the session has ended before the reply to the sign-out arrives.
	b.eval(`window.name = ""`)
	b.eval(`((send) => window.fetch = async (url, init) => {
		const reply = await send(url, init);
		if (reply.status === 401) window.wasRefused = true;
		if (init?.method === "DELETE") await new Promise((done) => (window.deliver = done));
		return reply;
	})(fetch)`)
	command("Sign out")
	b.wait(`window.wasRefused && window.deliver`)
	b.eval(`deliver()`)
	b.wait(`location.pathname === "/signin" && window.name === "unsubscribed"`)
}
