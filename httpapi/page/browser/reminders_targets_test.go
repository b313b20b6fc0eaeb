package browser_test

import (
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/chromedp/chromedp/kb"

	"todod/cmd/localnode"
)

// A person adds a webhook that fails at first, tests it, gets a reminder there and removes it. The default reminder follows them
// to another device.
func TestReminderSettings(t *testing.T) {
	t.Parallel()
	node := start(t, 1, func(n *localnode.Node) { n.Args = append(n.Args, "--private-targets") })[0]
	var works atomic.Bool
	var mu sync.Mutex
	var arrived []string
	hook := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var m struct {
			Type string
			Data struct{ Reminders []struct{ Title string } }
		}
		if err := json.NewDecoder(r.Body).Decode(&m); err != nil || !works.Load() {
			http.Error(w, "<b>no</b>", http.StatusForbidden)
			return
		}
		mu.Lock()
		defer mu.Unlock()
		arrived = append(arrived, fmt.Sprint(m.Type, m.Data.Reminders))
	}))
	defer hook.Close()
	messages := func() string {
		mu.Lock()
		defer mu.Unlock()
		return strings.Join(arrived, " ")
	}
	axe := axeCore(t)
	b := open(t, node, "/settings/reminders")
	b.waitText(".settings", "No reminder is set")
	b.checkLook(axe, "start")

	b.pick(`[name="default-remind"]`, "-PT15M")
	b.waitText(".toast.on", "Saved for all your devices")
	b.pick(`[name="remind-at"]`, "07:30")
	waitFor(t, "07:30", func() string { return fmt.Sprint(call(t, node, "GET", "/v1/preferences", nil)["remind_at"]) })
	phone := open(t, node, "/list/home")
	phone.click("main .add input")
	phone.write(far("Dentist 2040-03-04 9am"))
	phone.keys(kb.Enter)
	waitFor(t, "[-PT15M]", func() string { return stored(t, node, "home", "remind") })

	b.pick(`[name="kind"]`, "mail")
	b.pick(`[name="address"]`, "ann")
	b.press("Add and send a test")
	b.waitText(".target", "Give a mail address like")
	b.checkLook(axe, "mail")
	b.pick(`[name="kind"]`, "webhook")
	b.wait(`!document.querySelector('[name="server"]')`)
	b.pick(`[name="address"]`, hook.URL+"/mistyped")
	b.press("Add and send a test")
	b.waitText(".targets", "The last message did not arrive")

	// The form keeps its fields, and the corrected target takes the place of the first, with its notices.
	b.waitValue(`[name="address"]`, hook.URL+"/mistyped")
	b.pick(`[name="address"]`, hook.URL+"/secret-path")
	b.press("Add and send a test")
	waitFor(t, hook.URL+"/secret-path true", func() string {
		var all []string
		for _, target := range call(t, node, "GET", "/v1/reminders", nil)["targets"].([]any) {
			all = append(all, fmt.Sprint(target.(map[string]any)["address"], " ", target.(map[string]any)["notices"]))
		}
		return strings.Join(all, "|")
	})
	b.idle()
	b.waitText(".target", "whsec_")
	b.waitText(".targets", "The last message did not arrive")
	b.waitText(".failed", "403")
	b.waitText(".next", "Dentist")
	b.waitText(".next", "08:45")
	b.checkLook(axe, "failed")

	works.Store(true)
	b.press("Test")
	b.waitText(".targets", "Last message arrived")
	b.waitValue(`[name="address"]`, "")
	b.press("Send again")
	waitFor(t, "test[] test[]", messages)
	b.wait(`!document.querySelector(".failed li")`)
	remindSoon(t, node, "home")
	phone.setLanguage("de-DE")
	phone.visit("/settings/reminders")
	phone.waitText(".targets", "Letzte Nachricht angekommen")
	phone.wait(`document.querySelector('[name="default-remind"]').selectedOptions[0].text.startsWith("15 Minuten")`)
	phone.checkLook(axe, "german")
	waitFor(t, "test[] test[] reminder[{Dentist}]", messages)

	b.press("Remove")
	b.waitText(".settings", "only while this page is open")
	if got := fmt.Sprint(call(t, node, "GET", "/v1/reminders", nil)["targets"]); got != "[]" {
		t.Errorf("targets after the removal: %s", got)
	}
}

// A mail server that begins with TLS never answers a client that waits for its greeting.
func TestSilentMailServerIsNamed(t *testing.T) {
	t.Parallel()
	node := start(t, 1, func(n *localnode.Node) { n.Args = append(n.Args, "--private-targets") })[0]
	silent, err := net.Listen("tcp", "127.0.0.1:0") // the kernel accepts connections
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()

	b := open(t, node, "/settings/reminders")
	b.waitText(".settings", "No reminder is set")
	b.pick(`[name="kind"]`, "mail")
	b.pick(`[name="address"]`, "ann@example.org")
	b.pick(`[name="server"]`, silent.Addr().String())
	b.pick(`[name="scheme"]`, "smtp")
	b.press("Add and send a test")

	b.waitText(".targets", "is silent so far. If you chose STARTTLS (smtp://), it may need TLS (smtps://).")
}
