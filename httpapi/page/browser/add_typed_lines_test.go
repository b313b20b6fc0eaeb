package browser_test

import (
	"testing"
	"time"
)

func TestTypedReminderAndDayThatHasPassed(t *testing.T) {
	useWholeBrowser(t)
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Party")
	b := open(t, node, "/list/home")
	b.waitRows("Party")
	b.click("main .add input")
	b.write("Vet friday 2:30")
	b.waitText(".compose .remark:not([hidden])", "Write 02:30 or 14:30.")
	b.saveAtBothWidths("early")
	b.click("main .add input")
	b.eval(`document.activeElement.select()`)
	b.write("Vet tomorrow 3pm remind me 2 hours before")
	b.waitText(".chips", "2 hours before")
	b.keys("\r")
	b.waitQueue(0)
	waitFor(t, "-PT2H", func() string {
		return b.eval(`fetch("/v1/lists/home/entries/2").then((r) => r.json()).then((e) => e.remind)`)
	})

	allowNotifications(t, b) // otherwise the browser refuses at once, and that toast replaces the remark
	b.visit("/list/home/1")
	resume := b.stopClock() // a toast ends after six seconds, which a busy machine may need to look at it
	b.replace("date", time.Now().In(zone).AddDate(0, 0, -5).Format("2 Jan")+" remind me a day before")
	waitFor(t, "-P1D", func() string {
		return b.eval(`fetch("/v1/lists/home/entries/1").then((r) => r.json()).then((e) => e.remind)`)
	})
	b.waitQueue(0) // the remark must outlast the node's reply
	b.waitText(".toasts", "has just passed")
	b.saveScreenshot("remark")
	b.press("Undo")
	resume()
	waitFor(t, "undefined", func() string {
		return b.eval(`fetch("/v1/lists/home/entries/1").then((r) => r.json()).then((e) => typeof e.date)`)
	})
}
