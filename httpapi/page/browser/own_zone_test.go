package browser_test

import (
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp/kb"
)

// The first visit sets the person's time zone. A visit from another zone only offers to change it.
func TestOwnZone(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	b := open(t, node, invite(t, node, "ann"))
	moveTo := func(name string) {
		devTools(b, emulation.SetTimezoneOverride, emulation.SetTimezoneOverrideParams{TimezoneID: name})
	}
	stored := func(name string) {
		b.wait(`(fetch("/v1/preferences").then((r) => r.json()).then((p) => (window.storedZone = p.tz)), window.storedZone === "` + name + `")`)
	}
	moveTo("America/Los_Angeles")
	b.wait(`document.activeElement.id === "password"`)
	b.keys(password + kb.Enter)
	b.wait(`document.querySelector(".add")`)
	stored("America/Los_Angeles")
	moveTo("Asia/Tokyo")
	b.visit("/account")
	b.waitText(".own-zone", "America/Los_Angeles")
	b.saveScreenshot("account")
	b.click(".own-zone button")
	stored("Asia/Tokyo")
}

// A browser that hides its time zone reports UTC. Its user gets the default reminder, and the zone of the next device.
func TestHiddenZoneIsNotStored(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	b := open(t, node, invite(t, node, "ann"))
	devTools(b, emulation.SetTimezoneOverride, emulation.SetTimezoneOverrideParams{TimezoneID: "UTC"})
	b.waitFocusOn("#password")
	b.keys(password + kb.Enter)
	b.wait(query(".add"))
	b.waitDefaultReminder("PT0S")
	b.addLine("Milk")
	b.wait(`fetch("/v1/entries").then((r) => r.json()).then((page) => page.entries.length === 1)`)

	devTools(b, emulation.SetTimezoneOverride, emulation.SetTimezoneOverrideParams{TimezoneID: "Asia/Tokyo"})
	b.visit("/")
	waitFor(t, "Asia/Tokyo", func() string {
		return b.eval(`fetch("/v1/preferences").then((r) => r.json()).then((p) => p.tz)`)
	})
}
