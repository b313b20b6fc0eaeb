package browser_test

import (
	"strings"
	"testing"

	"github.com/chromedp/chromedp/kb"
)

func TestSharedListsSayWhatIsTrue(t *testing.T) {
	t.Parallel()
	node, ann, eve := sharedHome(t)
	chore := object{"title": "Bins", "date": day(0), "repeat": "FREQ=WEEKLY", "assignee": "eve", "rotation": []string{"eve", "ann"}}
	addItems(t, node, "home", []object{chore})

	eve.step(t, "a swap can be undone", func(t *testing.T) {
		eve.visit("/list/home/1")
		eve.click(factButton("rotation"))
		eve.click(`[data-action="swap"]`)
		ann.followLink("/news")
		ann.waitText(".news", "Eve assigned this to you")
		eve.waitToast("Swapped with Ann: Bins")
		eve.press("Undo")
		waitStored(t, node, "home", "assignee", "eve")
	})
	eve.step(t, "a list names its public link", func(*testing.T) {
		eve.send("POST", "/v1/lists/home/links", `{"name":"Grandma"}`)
		eve.visit("/list/home")
		eve.waitText("main header", "Public link")
		eve.saveInAllLooks("link")
	})
	ann.step(t, "a reader's tap gets an answer", func(*testing.T) {
		eve.send("PUT", "/v1/lists/home/shares/ann", `{"may":"read"}`)
		ann.visit("/list/eve%2Fhome")
		ann.waitText("h1", "Read only")
		ann.click(boxOf("Bins"))
		ann.waitToast("You may only read this list.")
	})
	eve.step(t, "the admins own the list of a removed person", func(t *testing.T) {
		link := ann.post("/v1/people", `{"name":"tom"}`, "link")
		tom := open(t, node, strings.TrimPrefix(link, ann.url))
		tom.waitFocusOn("#password")
		tom.write(password)
		tom.keys(kb.Enter)
		tom.wait(query(".side"))
		tom.send("PUT", "/v1/lists/shed/shares/eve", `{"may":"write"}`)
		tom.end()
		ann.send("DELETE", "/v1/people/tom", "")

		eve.visit("/list/tom%2Fshed")
		eve.click(sharingButton)
		eve.waitText(`.share [data-person="ann"]`, "Owner")
		eve.saveInAllLooks("owners")
	})
}

// loseNextPutJS lets the next PUT reach the node, and loses its reply.
const loseNextPutJS = `void (window.fetch = ((send) => async (url, init) => {
	const reply = await send(url, init);
	if (init?.method !== "PUT") return reply;
	window.fetch = send;
	throw new TypeError("lost");
})(fetch))`

func TestSettingsSayWhatIsTrue(t *testing.T) {
	t.Parallel()
	b := withAccounts(t, start(t, 1))["eve"]

	b.step(t, "another zone than that of the device", func(*testing.T) {
		defer b.closeSheets()
		b.send("POST", "/v1/lists/home/entries", `{"title":"Run","date":"`+day(1)+`","time":"08:00"}`)
		b.visit("/settings")
		b.pick(`select:has([value="America/New_York"])`, "America/New_York")
		b.waitText("dialog", "That is the time in America/New York. This device still shows times in ")
		b.saveInAllLooks("zone")
		b.press("Change")
		b.waitToast("Your time zone is America/New York.")
	})
	for _, room := range []string{"kitchen", "office"} {
		b.send("POST", "/v1/reminders/targets", `{"kind":"webhook","address":"`+b.url+`/`+room+`/hook"}`)
	}
	b.visit("/settings/reminders")
	b.step(t, "webhooks that end alike", func(*testing.T) {
		b.waitText(".targets", "/kitchen…hook)")
		b.waitText(".targets", "/office…hook)")
	})
	b.step(t, "the same address again", func(*testing.T) {
		b.pick(`.target [name="kind"]`, "webhook")
		b.retype(`.target [name="address"]`, b.url+"/office/hook")
		b.waitText("form.target", "Reminders already go to this address.")
		b.saveInAllLooks("targets")
	})
	b.step(t, "a lost reply to a new password", func(*testing.T) {
		b.visit("/account")
		b.eval(loseNextPutJS)
		b.click(`[autocomplete="current-password"]`)
		b.write(password)
		b.retype(`[autocomplete="new-password"]`, "four other words here")
		b.press("Change the password") // Eve has a token
		b.waitText(".settings", "may have been changed")
		b.retype(`[autocomplete="new-password"]`, "four other words here")
		b.waitText(".settings", "has probably changed it")
		b.saveInAllLooks("password")
	})
}

func TestKeysAndMessagesOfAList(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addItems(t, node, "home", []object{{"title": "Bins", "date": day(1), "repeat": "FREQ=WEEKLY"}, {"title": "Bank", "date": day(1)}})
	addItems(t, node, "shop", []object{{"title": "Pears", "section": "Produce"}, {"title": "Milk", "section": "Dairy"}})
	addItems(t, node, "far", []object{{"title": "Visa", "date": far("2040-08-15")}})
	putValue(t, node, "config", "host", "a")
	putValue(t, node, "config", "port", "80")
	b := open(t, node, "/list/home")

	b.step(t, "no date for several", func(*testing.T) {
		b.keyOn("Bins", "v")
		b.keyOn("Bank", "v")
		b.press("When")
		b.clickOn(withText("dialog button", "No date"))
		b.press("Remove the date") // a repeat takes a second press
		b.waitToast("Date removed: 2 to-dos. No longer repeats: Bins")
	})
	b.step(t, "the palette with Caps Lock", func(*testing.T) {
		defer b.closeSheets()
		b.eval(`document.body.dispatchEvent(new KeyboardEvent("keydown", {key: "K", ctrlKey: true, bubbles: true}))`)
		b.wait(query("dialog [role=combobox]"))
	})
	b.step(t, "a card is dragged out of all sections", func(t *testing.T) {
		b.followLink("/list/shop?by=board")
		b.wait(query(".board .new-section"))
		drop := b.holdOver(cardOf("shop", 2), cardOf("shop", 1), 0)
		defer drop()
		x, y := b.centre(`section[data-section=""]`)
		b.mouseAt("mouseMoved", x, y)
		b.saveScreenshot("drag")
		b.mouseAt("mouseReleased", x, y)
		waitStored(t, node, "shop", "section", "Produce|<nil>")
	})
	b.step(t, "the only section that fits", func(t *testing.T) {
		b.visit("/list/shop")
		b.click(addInput)
		b.write("Kiwi /p")
		b.waitOptions("Produce")
		b.keys(kb.Enter)
		waitStored(t, node, "shop", "title", "Pears|Milk|Kiwi")
		b.wait(query(`[data-section="Produce"] [aria-label="Kiwi"]`))
	})
	b.step(t, "values take no priority and no subtask", func(*testing.T) {
		b.followLink("/list/config")
		b.keyOn("port", "1")
		b.waitToast("“port” is a program's value, and takes none of a to-do's fields.")
		b.advance(attemptsEnd)
		b.keyOn("port", "]")
		b.wait(query(".toasts .toast.on"))
		b.waitQueue(0)
	})
	b.step(t, "a far date in French", func(*testing.T) {
		b.setLanguage("fr-FR")
		b.visit("/list/far")
		b.waitText("li.row time", "15 août "+far("2040-08-15")[:4])
	})
}
