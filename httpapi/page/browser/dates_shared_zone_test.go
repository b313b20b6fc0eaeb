package browser_test

import (
	"fmt"
	"testing"

	"github.com/chromedp/cdproto/emulation"
)

// Kathmandu is 5:45 ahead of UTC and Tokyo 9:00, all year.
func TestTimesOfAListInAnotherZone(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	call(t, node, "POST", "/v1/lists", map[string]any{"name": "home", "tz": "Asia/Kathmandu"})
	call(t, node, "POST", "/v1/lists/home/entries", map[string]any{"title": "Bins", "date": far("2040-03-02"), "time": "23:45"})
	call(t, node, "POST", "/v1/lists/own/entries?tz=Asia/Kathmandu", map[string]any{"title": "Walk", "date": far("2040-03-02"), "time": "07:00"})
	b := open(t, node, "/")
	devTools(b, emulation.SetTimezoneOverride, emulation.SetTimezoneOverrideParams{TimezoneID: "Asia/Tokyo"})
	shows := func(text string) {
		b.t.Helper()
		b.wait(factJS("date") + `?.endsWith("` + text + `")`)
	}
	b.step(t, "a time is shown when it rings, and typed in the user's zone", func(t *testing.T) {
		b.visit("/list/home/1")
		shows(far("3 Mar 2040, 03:00"))
		b.replace("date", "18:00")
		waitStored(t, node, "home", "tz", "Asia/Tokyo")
		waitStored(t, node, "home", "date", far("2040-03-03"))
		waitStored(t, node, "home", "time", "18:00")
		b.visit("/list/home")
		b.addLine(far("Call 2040-03-04 6pm"))
		waitStored(t, node, "home", "tz", "Asia/Tokyo|Asia/Tokyo")
	})
	b.step(t, "a row follows the zone of its list", func(t *testing.T) {
		call(t, node, "POST", "/v1/lists", map[string]any{"name": "pets", "tz": "Asia/Kathmandu"})
		call(t, node, "POST", "/v1/lists/pets/entries", map[string]any{"title": "Dog", "date": day(3), "time": "07:00"})
		rowShows := func(text string) {
			b.t.Helper()
			b.wait(`document.querySelector('li.row:has(a[href="/list/pets/1"]) time')?.textContent === "` + text + `"`)
		}
		b.visit("/upcoming")
		rowShows("10:15")
		call(t, node, "PATCH", "/v1/lists/pets", map[string]any{"tz": "UTC"})
		rowShows("16:00")
	})
	b.step(t, "a private list stays in its zone, and a new date keeps the time that was shown", func(t *testing.T) {
		call(t, node, "POST", "/v1/lists/own/entries?tz=UTC", map[string]any{"title": "Elsewhere"})
		b.visit("/list/own/1")
		shows(far("2 Mar 2040, 10:15"))
		b.replace("date", far("2040-03-05"))
		shows(far("5 Mar 2040, 10:15"))
		waitFor(t, far("2040-03-05")+" 07:00 Asia/Kathmandu", func() string {
			walk := call(t, node, "GET", "/v1/lists/own/entries/1", nil)
			return fmt.Sprint(walk["date"], " ", walk["time"], " ", call(t, node, "GET", "/v1/lists/own", nil)["tz"])
		})
	})
}
