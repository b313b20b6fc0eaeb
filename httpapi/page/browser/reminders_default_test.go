package browser_test

import (
	"encoding/base64"
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/chromedp/kb"
)

func (b *tab) waitDefaultReminder(want string) {
	b.t.Helper()
	waitFor(b.t, want, func() string {
		return b.eval(`fetch("/v1/preferences").then((r) => r.json()).then((p) => p.default_remind ?? "")`)
	})
}

// The first to-do of a new cluster rings. Off stays off at the next visit, and for the first account.
func TestFirstToDoRings(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	b := open(t, node, "/")
	b.waitDefaultReminder("PT0S")
	b.addLine("Dentist tomorrow 3pm")
	waitStored(t, node, "home", "remind", "[PT0S]")

	b.waitOwnZone()
	b.send("PATCH", "/v1/preferences", `{"default_remind":""}`)
	b.visit("/")
	b.idle()
	b.addLine("Vet tomorrow 4pm")
	waitStored(t, node, "home", "remind", "[PT0S]|<nil>")
}

// Both new accounts ring from the start. Neither a reset link nor a restore turns on what Eve has turned off.
func TestNewAccountsRing(t *testing.T) {
	t.Parallel()
	people := withAccounts(t, start(t, 1))
	ann, eve := people["ann"], people["eve"]
	ann.waitDefaultReminder("PT0S")
	eve.waitDefaultReminder("PT0S")

	eve.send("PATCH", "/v1/preferences", `{"default_remind":"","tz":""}`)
	eve.visit("/docs")
	file, err := base64.StdEncoding.DecodeString(ann.eval(`fetch("/v1/backup").then((r) => r.bytes()).then((all) => btoa(String.fromCharCode(...all)))`))
	if err != nil {
		t.Fatal(err)
	}
	eve.visit(strings.TrimPrefix(ann.post("/v1/people/eve/reset", "", "link"), ann.url))
	eve.waitFocusOn("#password")
	eve.write(password)
	eve.keys(kb.Enter)
	eve.wait(query(".side"))
	eve.waitOwnZone()
	eve.waitDefaultReminder("")

	fresh := start(t, 1)[0]
	backup(t, fresh, string(file))
	restored := open(t, fresh, "/signin")
	restored.signInAs("eve")
	restored.waitOwnZone() // the page stores it after it has decided on the reminder
	restored.waitDefaultReminder("")
}

// A cluster that a script has used stays silent until the user agrees. Past and untimed to-dos get no reminder then.
func TestAllowingOffersTheDefaultReminder(t *testing.T) {
	useWholeBrowser(t)
	t.Parallel()
	node := start(t, 1)[0]
	addItems(t, node, "home", []object{{"title": "Dentist", "date": day(2), "time": "15:00"}, {"title": "Past", "date": day(-2), "time": "15:00"},
		{"title": "Untimed", "date": day(2)}, {"title": "Early", "date": day(2), "time": "15:00", "remind": []string{"-PT1H"}}})
	b := open(t, node, "/list/home")
	b.waitOwnZone()
	b.waitDefaultReminder("")
	b.eval("(() => {" + pushManagerJS + "})()")
	allowNotifications(t, b)
	b.followLink("/settings/reminders")
	b.press("Show reminders on this device")
	b.waitText("dialog.ask", "so does 1 coming to-do of yours")
	b.saveScreenshot("offer")
	b.click("dialog.ask .main")
	b.waitDefaultReminder("PT0S")
	waitStored(t, node, "home", "remind", "[PT0S]|<nil>|<nil>|[-PT1H]")
}

// Eve's answer leaves alone what would also ring for Ann. She is asked although it was another device that turned her default off.
func TestOfferLeavesOthersToDos(t *testing.T) {
	useWholeBrowser(t)
	t.Parallel()
	node, _, eve := sharedHome(t)
	for _, assignee := range []string{"eve", "ann", ""} {
		call(t, node, "POST", "/v1/lists/home/entries", object{"title": "For " + assignee, "date": day(2), "time": "15:00", "assignee": assignee})
	}
	eve.visit("/list/home")
	eve.idle()
	eve.send("PATCH", "/v1/preferences", `{"default_remind":""}`)
	eve.eval("(() => {" + pushManagerJS + "})()")
	allowNotifications(t, eve)
	eve.followLink("/settings/reminders")
	eve.press("Show reminders on this device")
	eve.click("dialog.ask .main")
	waitStored(t, node, "home", "remind", "[PT0S]|<nil>|<nil>")
}

func TestImportGivesTheDefaultReminder(t *testing.T) {
	t.Parallel()
	const box = "[name=default-reminder]"
	const rows = "title,date,time,remind,done\nA,%[1]s,15:00,,\nRings,%[1]s,15:00,-PT1H,\n" +
		"Untimed,%[1]s,,,\nDone,%[1]s,15:00,,true\nPast,%[2]s,15:00,,\n"
	file := fmt.Sprintf(rows, day(2), day(-2))
	node := start(t, 1)[0]
	call(t, node, "PATCH", "/v1/preferences", object{"default_remind": "-PT15M"})
	b := open(t, node, "/settings/import")
	b.waitText(".import", "Choose a file")
	preview := func(name string) {
		t.Helper()
		b.dropFile(name, file)
		b.waitText(".summary", "5 new")
	}
	finish := func() {
		t.Helper()
		b.press("Import 5 to-dos")
		b.press("Import another file")
	}

	preview("Trip.csv")
	b.waitText(".import .check", "15 minutes before")
	finish()
	waitStored(t, node, "Trip", "remind", "[-PT15M]|[-PT1H]|<nil>|<nil>|<nil>")

	preview("Quiet.csv")
	b.click(box)
	finish()
	waitStored(t, node, "Quiet", "remind", "<nil>|[-PT1H]|<nil>|<nil>|<nil>")

	// todod's own export gets no reminder, so it has no box.
	b.dropFile("Own.csv", "TYPE,CONTENT,DESCRIPTION,PRIORITY,INDENT,AUTHOR,RESPONSIBLE,DATE,DATE_LANG,TIMEZONE\r\n"+
		"task,Vet,,4,1,,,"+day(2)+" 15:00,en,UTC\r\n")
	b.waitText(".summary", "1 new")
	b.wait("!" + query(box) + ".checkVisibility()")
	b.press("Import 1 to-do")
	b.press("Import another file")
	waitStored(t, node, "Own", "remind", "<nil>")

	call(t, node, "PATCH", "/v1/preferences", object{"default_remind": ""})
	preview("Off.csv")
	b.wait("!" + query(box) + ".checkVisibility()")
	finish()
	waitStored(t, node, "Off", "remind", "<nil>|[-PT1H]|<nil>|<nil>|<nil>")
}
