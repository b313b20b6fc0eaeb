package browser_test

import (
	"fmt"
	"testing"

	"github.com/chromedp/chromedp/kb"
)

// Ann shares a list with four people. Eve may only read it.
func TestAGuestIsToldTheTruth(t *testing.T) {
	t.Parallel()
	people := withAccounts(t, start(t, 1))
	ann, eve := people["ann"], people["eve"]
	ann.send("POST", "/v1/lists/Renovation/entries", `{"title":"Bins"}`)
	ann.send("POST", "/v1/lists/Renovation/links", `{"name":"Grandma"}`)
	ann.send("PUT", "/v1/lists/Renovation/shares/eve", `{"may":"read"}`)
	for _, name := range []string{"kim", "sam", "tom"} {
		ann.send("POST", "/v1/people", fmt.Sprintf(`{"name":%q}`, name))
		ann.send("PUT", "/v1/lists/Renovation/shares/"+name, `{"may":"write"}`)
	}
	closeDialog := func() {
		eve.keys(kb.Escape)
		eve.wait("!" + query("dialog"))
	}

	eve.step(t, "a phone says that the list is read-only, and breaks no word of its title", func(t *testing.T) {
		eve.size(390, 844, "light")
		eve.visit("/list/ann%2FRenovation")
		eve.waitText("h1", "Read only")
		eve.wait(`document.querySelectorAll(".list-tools .av").length === 4`)
		eve.expect("the lines of the title", `(() => {
			const range = document.createRange();
			range.selectNodeContents(document.querySelector("h1").firstChild);
			range.setEnd(range.endContainer, "Renovation".length);
			return range.getClientRects().length;
		})()`, "1")
		eve.saveInAllLooks("reader")
	})
	eve.step(t, "the details say so too", func(t *testing.T) {
		eve.visit("/list/ann%2FRenovation/1")
		eve.waitText(".details .top", "Read only")
		eve.saveInAllLooks("details")
		ann.visit("/list/Renovation/1")
		ann.waitText(".details .top", "Renovation")
		ann.expect("the owner's details", query(".details")+`.innerText.includes("Read only")`, "false")
	})
	eve.step(t, "no key opens a picker", func(t *testing.T) {
		for _, key := range []string{"t", "m", "@", "e"} {
			eve.visit("/list/ann%2FRenovation")
			eve.waitRows("Bins")
			eve.eval(`document.querySelector("li.row input").focus()`)
			eve.keys(key)
			eve.waitText(".toasts", "You may only read this list.")
			eve.wait("!" + query("dialog"))
		}
	})
	eve.step(t, "Who sees names the public link", func(t *testing.T) {
		eve.click(sharingButton)
		eve.wait(`document.querySelector("dialog")?.innerText.includes("Anybody with the link")`)
		eve.saveInAllLooks("who")
		closeDialog()
	})
	eve.step(t, "the activity says where it begins", func(t *testing.T) {
		eve.fromListMenu("Activity")
		eve.waitText("dialog", "since this list was shared with you")
		eve.waitAll(".activity [role=status]", "No changes.")
		eve.saveInAllLooks("activity")
		closeDialog()
	})
	ann.step(t, "a whole name assigns, and leaves the title", func(t *testing.T) {
		eve.send("PUT", "/v1/session/name", `{"display_name":"Eve Müller"}`)
		ann.send("PUT", "/v1/lists/Renovation/shares/eve", `{"may":"write"}`)
		ann.visit("/list/Renovation")
		ann.goToAddField()
		ann.write("Cake @Eve Müller")
		ann.waitText("main .add .chip.set", "Eve Müller")
		ann.keys(kb.Enter)
		ann.waitStored("Renovation", "title", "Bins|Cake")
		ann.waitStored("Renovation", "assignee", "|eve")
	})
}
