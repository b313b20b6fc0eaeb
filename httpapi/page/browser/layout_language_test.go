package browser_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"sync/atomic"
	"testing"

	"github.com/chromedp/chromedp/kb"

	"todod/cmd/localnode"
)

// A French or Spanish page reads lines, days and repeats in its language.
func TestFrenchAndSpanishLines(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	for locale, c := range map[string][4]string{
		"fr-FR": {"maison", far("Dentiste le 3 mars 2040 à 9h"), far("6 mars 2040 à 14h30"), "tous les mardis"},
		"es-ES": {"casa", far("Dentista el 3 de marzo de 2040 a las 9"), far("6 de marzo de 2040 a las 14:30"), "cada martes"},
	} {
		b := open(t, node, "/docs")
		b.setLanguage(locale)
		b.visit("/list/" + c[0])
		b.click(addInput)
		b.write(c[1])
		b.keys(kb.Enter)
		waitStored(t, node, c[0], "date", far("2040-03-03"))
		b.click(`li.row a[href="/list/` + c[0] + `/1"]`)
		b.replace("date", c[2])
		waitStored(t, node, c[0], "time", "14:30")
		b.replace("repeat", c[3])
		waitStored(t, node, c[0], "repeat", "FREQ=WEEKLY;BYDAY=TU")
	}
}

// A French page shows French dates and reads them back. 3 March 2040 is a Saturday.
func TestFrenchDatesAreReadBack(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	b := open(t, node, "/docs")
	b.setLanguage("fr-FR")
	b.visit("/list/maison")
	b.wait(`document.documentElement.lang === "fr"`)
	b.click(addInput)
	b.write(far("Dentiste 3/3/2040 9:00"))
	b.keys(kb.Enter)
	waitStored(t, node, "maison", "date", far("2040-03-03"))
	b.click(`li.row a[href="/list/maison/1"]`)
	b.waitFact("date", far("sam. 3 mars 2040, 09:00"))
	for _, c := range [][2]string{
		{far("sam. 3 mars 2040, 10:00"), far("sam. 3 mars 2040, 10:00")},
		{far("mar. 6 mars 2040, 11:00"), far("mar. 6 mars 2040, 11:00")}, // in English, "mar" is March
		{far("1 août 2040"), far("mer. 1 août 2040, 11:00")},
		{far("2 Aug 2040"), far("jeu. 2 août 2040, 11:00")},
	} {
		b.replace("date", c[0])
		b.waitFact("date", c[1])
	}
	waitStored(t, node, "maison", "date", far("2040-08-02"))
}

// The language screen sets the language of messages. It stays when a client that does not know it writes other preferences.
func TestLanguageOfMessages(t *testing.T) {
	t.Parallel()
	node := start(t, 1, func(n *localnode.Node) { n.Args = append(n.Args, "--private-targets") })[0]
	var title atomic.Value
	hook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var m struct{ Title string }
		_ = json.NewDecoder(r.Body).Decode(&m)
		title.Store(m.Title)
	}))
	defer hook.Close()
	wantTitle := func(path, want string) {
		t.Helper()
		call(t, node, "POST", "/v1/reminders/targets", map[string]string{"kind": "webhook", "address": hook.URL + path})
		waitFor(t, want, func() string { return fmt.Sprint(title.Load()) })
	}
	b := open(t, node, "/settings/language")
	b.waitText(".language", "are in English")
	wantTitle("/first", "Reminders from todod")
	b.pick(`[name="language"]`, "de")
	b.click(".language .main")
	b.waitText(".language", "sind auf Deutsch")
	call(t, node, "PATCH", "/v1/preferences", map[string]any{"lists": []string{"home"}, "remind_at": "08:00"})
	wantTitle("/second", "Erinnerungen von todod")

	// Somebody who never chose a language gets that of the page with the next target.
	call(t, node, "PATCH", "/v1/preferences", map[string]any{"language": ""})
	title.Store("")
	b.visit("/settings/reminders")
	b.idle()
	b.pick(`[name="kind"]`, "webhook")
	b.pick(`[name="address"]`, hook.URL+"/third")
	b.eval(`document.querySelector('[name="address"]').form.requestSubmit()`)
	waitFor(t, "Erinnerungen von todod", func() string { return fmt.Sprint(title.Load()) })
}

// On a slow link, the service worker is still copying the English page when the user chooses German.
func TestLateCopyKeepsTheNewLanguage(t *testing.T) {
	t.Parallel()
	var isHeld atomic.Bool
	release := make(chan struct{})
	node := &url.URL{Scheme: "http", Host: start(t, 1)[0].HTTP}
	proxy := &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		r.SetURL(node)
		r.Out.Host = r.In.Host
	}}
	proxy.ModifyResponse = func(reply *http.Response) error {
		if reply.Request.URL.Path == "/shell" && isHeld.CompareAndSwap(false, true) {
			select {
			case <-release:
			case <-t.Context().Done():
			}
		}
		return nil
	}
	link := httptest.NewServer(proxy)
	t.Cleanup(link.Close)
	t.Cleanup(link.CloseClientConnections)

	b := openIn(t, browser, link.URL, "/settings/language")
	waitFor(t, "true", func() string { return fmt.Sprint(isHeld.Load()) })
	b.pick(`[name="language"]`, "de")
	b.click(".language .main")
	b.waitText(".language", "sind auf Deutsch")
	close(release)
	b.waitSaved(0)

	b.visit("/settings/language")
	b.waitText(".language", "sind auf Deutsch")
}
