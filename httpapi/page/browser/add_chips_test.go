package browser_test

import (
	"fmt"
	"testing"

	"github.com/chromedp/chromedp/kb"
)

// hiddenChipsJS lists the chips of the add field that are shortened, or not wholly in view.
const hiddenChipsJS = `[...document.querySelectorAll(".preview .chips > span")].filter((chip) => {
	const box = chip.getBoundingClientRect(), row = chip.parentElement.getBoundingClientRect();
	const isCut = [...chip.querySelectorAll("bdi")].some((e) => e.scrollWidth > e.clientWidth);
	return chip.checkVisibility() && (isCut || box.left < 0 || box.right > innerWidth || box.bottom > row.bottom);
}).map((chip) => chip.innerText).join("|")`

func TestChipsAndNames(t *testing.T) {
	t.Parallel()
	node, ann, b := sharedHome(t)
	ann.send("POST", "/v1/people", `{"name":"zm","display_name":"Zoë Miller"}`)
	ann.send("POST", "/v1/people", `{"name":"tom"}`)
	ann.end()
	b.send("PUT", "/v1/lists/home/shares/zm", `{"may":"write"}`)
	b.send("PUT", "/v1/lists/home/shares/tom", `{"may":"read"}`)
	add(t, node, "Mine", "Scarf")
	b.asPhone().visit("/")
	b.touchMiddle(addInput)

	b.step(t, "a person who does not see the list, and all chips in view", func(t *testing.T) {
		b.write(far("Bins 4 March 2040 8pm every 2 weeks after done remind me 1 hour before #outside @zoe"))
		b.waitText(".outsider", "Zoë Miller does not see Mine.")
		b.waitAll(".outsider button", "home")
		b.saveScreenshot("outsider")
		b.touchMiddle(".outsider button")
		b.waitAll(".chips .set bdi", far("Sun 4 Mar 2040, 20:00"), "every 2 weeks after completion", "1 hour before", "Zoë Miller")
		b.checkLooks(axeCore(t), "chips")
		for _, width := range []int64{320, 390} {
			b.size(width, 844, "light")
			if got := b.eval(hiddenChipsJS); got != "" {
				t.Errorf("%d wide, out of view: %s", width, got)
			}
		}
		b.holdInHand()
		b.touchText(".add button", "Add")
		for field, want := range map[string]string{"title": "Bins", "assignee": "zm", "tags": "[outside]", "remind": "[-PT1H]", "repeat_from": "done"} {
			waitStored(t, node, "home", field, want)
		}
	})
	b.step(t, "on the screen of a private list", func(t *testing.T) {
		b.waitQueue(0)
		b.visit("/list/Mine")
		b.touchMiddle(addInput)
		b.write("Gate @Ann")
		b.touchMiddle(".outsider button")
		b.keys(kb.Enter)
		waitStored(t, node, "home", "assignee", "zm|ann")
		b.waitText(".toasts", "Added to home: Gate")
		b.write("Gloves")
		b.keys(kb.Enter)
		waitStored(t, node, "Mine", "title", "Scarf|Gloves")
	})
	b.step(t, "a reader is named, also after Enter", func(t *testing.T) {
		b.waitQueue(0)
		b.visit("/list/home")
		b.touchMiddle(addInput)
		b.write("Fence @Tom")
		b.waitText(".outsider", "Tom can only read home. Share a list")
		b.keys(kb.Enter)
		b.waitText(".toasts", "Added, but not assigned. Tom can only read home.")
		waitStored(t, node, "home", "tags", "[outside]|<nil>|[Tom]")
	})
}

func TestRemindersAndRepeatsOfNewToDos(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "First")
	b := open(t, node, "/").asPhone()
	b.visit("/")
	b.touchMiddle(addInput)
	id := 1
	added := func(t *testing.T, want string) {
		t.Helper()
		id++
		waitFor(t, want, func() string {
			e, _ := try(t, node, "GET", fmt.Sprint("/v1/lists/home/entries/", id), nil)
			return fmt.Sprintf("%v %v %v %v %v", e["title"], e["date"], e["repeat"], e["repeat_from"], e["remind"])
		})
		b.waitQueue(0)
	}

	b.step(t, "a reminder counts from the day of the screen", func(t *testing.T) {
		b.write("Vet remind me 2 hours before")
		b.waitAll(".chips .set bdi", "Today", "2 hours before")
		b.waitAll(".preview > p.remark", "")
		b.keys(kb.Enter)
		added(t, "Vet "+day(0)+" <nil> <nil> [-PT2H]")
	})
	b.step(t, "and from a picked day", func(t *testing.T) {
		b.touchText(".chip button", "Remove: When")
		b.write("Tax remind me a week before")
		b.waitText(".preview > p.remark", "a reminder needs a date")
		b.touchText(".chip button", "When")
		b.enterWords(far("4 March 2040"))
		b.waitAll(".chips .set bdi", far("Sun 4 Mar 2040"), "1 week before")
		b.touchText(".add button", "Add")
		added(t, far("Tax 2040-03-04 <nil> <nil> [-P1W]"))
	})
	b.step(t, "a picked repeat follows a later day", func(t *testing.T) {
		b.write(far("Rent 31 Jan 2040"))
		b.waitText(".chips", far("31 Jan 2040"))
		b.touchText(".chip button", "Repeat")
		b.touchText("dialog button", "Months")
		b.touchMiddle("dialog .main")
		b.waitText(".chips", "every month on the last day")
		b.touchText(".chip button", "When")
		b.enterWords(far("2040-02-05"))
		b.touchText(".add button", "Add")
		added(t, far("Rent 2040-02-05 FREQ=MONTHLY <nil> <nil>"))
	})
	b.step(t, "lines that waited offline", func(t *testing.T) {
		b.setOffline(true)
		for _, line := range []string{far("Insurance every year on 14 March 2040 remind me a week before"),
			"Sheets every 2 weeks after done", "Call remind me 1 hour before"} {
			b.write(line)
			b.keys(kb.Enter)
		}
		b.waitQueue(3)
		b.setOffline(false)
		added(t, far("Insurance 2040-03-14 FREQ=YEARLY <nil> [-P1W]"))
		added(t, "Sheets "+day(0)+" FREQ=WEEKLY;INTERVAL=2 done <nil>")
		added(t, "Call "+day(0)+" <nil> <nil> [-PT1H]")
	})
}

// Words that were typed offline are read when the connection returns.
func TestTypedWordsAreReadAfterAReconnection(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk")
	b := open(t, node, "/list/home")
	b.wait(query(".arrivals"))
	b.goToAddField()

	b.setOffline(true)
	b.write("Pie tomorrow 5pm")
	b.waitText(".add .preview", "Dates are read once there is a connection")
	b.setOffline(false)
	b.waitText(".add .chips", "Tomorrow, 17:00")
	b.expect("the remark", query(".add .preview")+`.innerText.includes("connection")`, "false")
	b.saveInAllLooks("read")
}
