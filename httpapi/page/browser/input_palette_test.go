package browser_test

import (
	"fmt"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

func TestPaletteAndPickers(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	for _, line := range []string{"Milk #Shop", "Homework of the year, with a title that is far too long for one row #school", "Tea"} {
		add(t, node, "home", line)
	}
	for i := range 13 {
		call(t, node, "POST", "/v1/lists", object{"name": fmt.Sprintf("work %02d", i+1)})
	}
	b := open(t, node, "/list/home/2")
	openPalette := func() {
		b.keysWith(chromedp.ModifierCtrl, "k")
		b.waitFocusOn("dialog input")
	}
	closeDialog := func() {
		b.keys(kb.Escape)
		b.wait("!" + query("dialog"))
	}

	b.step(t, "an action names its to-do, but is not found by that name", func(t *testing.T) {
		openPalette()
		b.waitText("dialog li", "Done: Homework")
		b.saveAtBothWidths("palette")
		b.write("work")
		b.waitText("dialog li", "work 01")
		closeDialog()
	})
	b.step(t, "the add field has no such action", func(t *testing.T) {
		b.click("aside .top > .icon:last-child")
		b.click("main .add input")
		openPalette()
		b.waitText("dialog li", "Edit list")
		closeDialog()
	})
	b.step(t, "a selection gets a tag, with one undo", func(t *testing.T) {
		b.click(cardOf("home", 1) + " a")
		for id := 1; id <= 3; id++ {
			b.click(cardOf("home", id)+" .content", chromedp.ButtonModifiers(chromedp.ModifierCtrl))
		}
		b.waitText(".selection", "3 selected")
		b.keys("#")
		b.waitAll("dialog li", "school", "Shop")
		b.write("#shop")
		b.saveAtBothWidths("tags")
		b.keys(kb.Enter)
		waitStored(t, node, "home", "tags", "[Shop]|[Shop school]|[Shop]")
		b.wait("!" + query("dialog"))
		b.wait(`document.querySelector(".selection").checkVisibility()`)
		b.waitText(".selection", "3 selected")
		b.keysWith(chromedp.ModifierCtrl, "z")
		waitStored(t, node, "home", "tags", "[Shop]|[school]|<nil>")
	})
	b.step(t, "a picker counts the rest, and makes a list with a slash", func(t *testing.T) {
		b.visit("/list/home")
		b.click(cardOf("home", 3)+" .content", chromedp.ButtonModifiers(chromedp.ModifierCtrl))
		b.saveAtBothWidths("bar")
		b.press("Tags")
		b.waitText("dialog li", "school")
		closeDialog()
		b.press("List")
		b.waitText("dialog li:last-child", "2 more")
		b.saveAtBothWidths("picker")
		b.retype("dialog input", "Aldi/Lidl")
		b.waitStored("Aldi-Lidl", "title", "Tea")
		b.waitText(".side .lists", "Aldi/Lidl")
	})
	b.step(t, "the board, the selection and the time zone are found", func(t *testing.T) {
		b.visit("/list/home")
		for _, c := range [][2]string{
			{"board", `location.search === "?by=board"`},
			{"select", query("main.selecting")},
			{"zone", query(`select[aria-label="Time zone"]`)},
		} {
			openPalette()
			b.keys(c[0] + kb.Enter)
			b.wait(c[1])
		}
	})
}
