package browser_test

import (
	"fmt"
	"testing"

	"github.com/chromedp/chromedp/kb"
)

const commentField = "aside .say textarea"

// Open details follow a to-do that somebody else moves, and a half-typed comment follows every move.
func TestDetailsAndDraftsFollowAMove(t *testing.T) {
	t.Parallel()
	node, ann, eve := sharedHome(t)
	for _, title := range []string{"Milk", "Parcel", "Keys", "Tyres", "Gift", "Rules"} {
		add(t, node, "home", title)
	}
	eve.send("PUT", "/v1/lists/errands/shares/ann", `{"may":"write"}`)
	eve.send("PUT", "/v1/lists/notices/shares/ann", `{"may":"read"}`)
	eve.navigate("/docs")
	eveMoves := func(list string, id int, to string) {
		call(ann.t, node, "POST", fmt.Sprintf("/v1/lists/%s/entries/%d/move", list, id), object{"to": to})
	}
	annTypes := func(id int, text string) {
		ann.visit(fmt.Sprint("/list/eve%2Fhome/", id))
		ann.click(commentField)
		ann.write(text)
	}

	ann.step(t, "Ann types on while Eve moves the to-do", func(t *testing.T) {
		annTypes(2, "The code")
		eveMoves("home", 2, "errands")
		ann.wait(`location.pathname === "/list/eve%2Ferrands/1"`)
		ann.waitText("aside .in-list", "errands")
		ann.write(" is 4471")
		ann.waitValue(commentField, "The code is 4471")

		// The keys go on from the row's old place.
		ann.keys(kb.Escape + "j")
		ann.waitValue("aside .title", "Keys")
	})
	ann.step(t, "the old address leads to the to-do and its draft", func(t *testing.T) {
		ann.visit("/list/eve%2Fhome/2")
		ann.wait(`location.pathname === "/list/eve%2Ferrands/1"`)
		ann.waitValue(commentField, "The code is 4471")
		ann.click(".say .send")
		waitThread(t, node, "errands/entries/1", "The code is 4471")
		ann.expect("drafts", draftKeysJS, "")
	})
	ann.step(t, "typed notes are saved at the new place", func(t *testing.T) {
		ann.click("aside .notes")
		ann.write("At the")
		eveMoves("errands", 1, "home")
		ann.waitText("aside .in-list", "home")
		ann.write(" kiosk")
		ann.keys(kb.Escape)
		waitStored(t, node, "home", "title", "Milk|Keys|Tyres|Gift|Rules|Parcel")
		waitFor(t, "At the kiosk", func() string {
			return fmt.Sprint(call(t, node, "GET", "/v1/lists/home/entries/7", nil)["notes"])
		})
	})
	ann.step(t, "her own move closes the details, and only that to-do has the draft", func(t *testing.T) {
		annTypes(4, "Winter ones")
		ann.pick("aside .in-list select", "eve/errands")
		ann.wait(`!document.querySelector("aside")`)
		waitStored(t, node, "errands", "title", "Tyres")
		ann.visit("/list/eve%2Ferrands/2")
		ann.waitValue(commentField, "Winter ones")
		ann.visit("/list/eve%2Fhome/7")
		ann.waitValue(commentField, "")
	})
	ann.step(t, "the text can be copied if she cannot see or write the new list", func(t *testing.T) {
		for id, list := range map[int]string{5: "private", 6: "notices"} {
			annTypes(id, "Too late for "+list)
			eveMoves("home", id, list)
			ann.waitFocusOn(".unsent textarea")
			ann.waitValue(".unsent textarea", "Too late for "+list)
			ann.checkLook(axeCore(t), list)
		}
	})
}
