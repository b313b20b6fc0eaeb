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
	b.visit("/")
	b.waitText(".zone-offer", "Tokyo")
	stored("America/Los_Angeles")
	b.click(".zone-offer .main")
	stored("Asia/Tokyo")
}

// Without accounts, the first zone is New York, and a list is in Berlin. The list moves only when the user asks.
func TestZoneIsOfferedAndChosen(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	call(t, node, "POST", "/v1/lists/pills/entries?tz=Europe/Berlin", object{"title": "Pills", "date": day(0), "time": "08:00"})
	call(t, node, "POST", "/v1/lists/pills/entries", object{"title": "Call", "date": day(2), "time": "09:00", "tz": "Asia/Kathmandu"})
	call(t, node, "POST", "/v1/lists/pills/entries", object{"title": "Refill", "date": day(2)})
	call(t, node, "PATCH", "/v1/preferences", object{"first_tz": "America/New_York"})
	listZone := func() string { return call(t, node, "GET", "/v1/lists/pills", nil)["tz"].(string) }
	b := open(t, node, "/")
	b.size(390, 844, "light")
	visitFrom := func(name, path string) {
		devTools(b, emulation.SetTimezoneOverride, emulation.SetTimezoneOverrideParams{TimezoneID: name})
		b.visit(path)
	}
	lastToast := func() string { // its text stays after the toast has gone
		return b.eval(`[...document.querySelectorAll(".toast span")].map((e) => e.textContent).find((s) => s.includes("time zone")) ?? ""`)
	}
	const isOffered = `Boolean(document.querySelector(".zone-offer")?.checkVisibility())`

	visitFrom("America/New_York", "/")
	b.waitText(".zone-offer", "Move your times to New York? 1 to-do moves")
	b.saveScreenshot("offer")
	b.click(".zone-offer .plain")
	b.wait("!" + isOffered)
	waitFor(t, "Europe/Berlin", listZone)

	// The no holds after a reload, until the device has been in another zone.
	visitFrom("America/New_York", "/")
	b.idle()
	b.wait("!" + isOffered)
	visitFrom("Asia/Tokyo", "/")
	b.waitText(".zone-offer", "Tokyo")
	devTools(b, emulation.SetTimezoneOverride, emulation.SetTimezoneOverrideParams{TimezoneID: "America/New_York"})
	b.eval(`document.dispatchEvent(new Event("visibilitychange"))`)
	b.waitText(".zone-offer", "New York")

	visitFrom("Asia/Tokyo", "/")
	b.wait(isOffered)
	b.click(".zone-offer .main")
	waitFor(t, "Your time zone is Asia/Tokyo.", lastToast)
	b.wait("!" + isOffered)
	waitFor(t, "Asia/Tokyo", listZone)

	b.visit("/settings")
	const menu = `document.querySelector('select[aria-label="Time zone"]')`
	b.wait(menu + `?.value === "Asia/Tokyo"`)
	choose := func() {
		b.eval(menu + `.value = "America/Los_Angeles", ` + menu + `.dispatchEvent(new Event("change"))`)
		b.waitText("dialog", "1 to-do moves")
	}
	choose()
	b.saveInAllLooks("question")
	b.press("Cancel")
	b.wait(menu + `.value === "Asia/Tokyo"`)
	waitFor(t, "Asia/Tokyo", listZone)
	choose()
	b.press("Change")
	waitFor(t, "Your time zone is America/Los Angeles.", lastToast)
	b.saveScreenshot("settings")
	waitFor(t, "America/Los_Angeles", listZone)

	// That choice was made before a trip. The offer comes on the way back.
	visitFrom("America/Los_Angeles", "/list/pills/2")
	b.waitText(`aside [data-field="date"]`, "09:00 in Asia/Kathmandu")
	b.saveInAllLooks("details")
	visitFrom("Asia/Tokyo", "/")
	b.waitText(".zone-offer", "Tokyo")
	b.saveInAllLooks("return")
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
