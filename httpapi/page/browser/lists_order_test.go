package browser_test

import (
	"fmt"
	"testing"

	"github.com/chromedp/chromedp/kb"
)

func TestOrderChangesOnlyWhereItIsShown(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addItems(t, node, "home", []object{{"title": "Jumper"}, {"title": "Rent", "date": day(0)}, {"title": "Lunch"}})
	revs := stored(t, node, "home", "rev")
	b := open(t, node, "/")
	for _, path := range []string{"/", "/upcoming?by=week", "/list/home?by=day", "/search?q=Rent"} {
		b.followLink(path)
		b.keyOn("Rent", "JK]"+kb.Enter)
		b.click(detailsMenuButton)
		b.waitAll(".details-menu .item:not([hidden])", "Remind me in an hour", "Move to tomorrow", "Delete")
		b.keys(kb.Escape + kb.Escape)
	}
	b.waitQueue(0)
	waitStored(t, node, "home", "rev", revs)

	b.followLink("/list/home/2")
	b.fromDetailsMenu("Move down")
	b.fromDetailsMenu("Make it a subtask of “Lunch”")
	b.waitRows("Jumper", "Lunch", "Rent")
	waitStored(t, node, "home", "parent", "<nil>|<nil>|3")
}

// The details of a parent show the order of its subtasks on any screen.
func TestSubtasksAreReorderedFromToday(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Trip today")
	addItems(t, node, "home", []object{{"title": "Pack", "parent": 1}, {"title": "Book", "parent": 1}})
	b := open(t, node, "/")
	b.keyOn("Trip", kb.Enter)
	b.clickOn(withText("aside .sub a", "Book"))
	b.waitValue("aside .title", "Book")
	b.click(detailsMenuButton)
	b.clickOn(withText(".details-menu .item", "Move up"))
	b.click("aside .parent")
	b.waitAll("aside .sub a", "Book", "Pack")
}

func TestSidebarRemembersTabs(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk")
	add(t, node, "work", "Report")
	call(t, node, "PATCH", "/v1/lists/work", object{"view": "board"})
	b := open(t, node, "/")
	const shown = "header nav [aria-current]"
	link := func(path string) string { return fmt.Sprintf(`.side a[href^=%q]`, path) }
	for _, c := range []struct{ path, chosen, remembered string }{
		{"/upcoming", "Month", "Month"},
		{"/upcoming", "List", "List"},
		{"/upcoming", "Week", "Week"},
		{"/list/home", "Done", "List"},
		{"/list/home", "By day", "By day"},
		{"/list/work", "By day", "By day"},
		{"/list/work", "List", "Board"},
	} {
		b.click(link(c.path))
		b.clickOn(withText("header nav a", c.chosen))
		b.click(`.side a[href="/"]`)
		b.click(link(c.path))
		b.waitAll(shown, c.remembered)
	}

	for path, remembered := range map[string]string{"/upcoming": "Week", "/list/home": "By day"} {
		b.visit(path)
		b.waitAll(shown, "List")
		b.click(link(path))
		b.waitAll(shown, remembered)
	}
}

// Somebody else deletes done to-dos while the page shows Today.
func TestDoneCountIsReadOnOpening(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addItems(t, node, "shop", []object{{"title": "Milk"}, {"title": "Tea"}, {"title": "Jam"}}, 1, 2, 3)
	b := open(t, node, "/")
	b.idle()
	call(t, node, "DELETE", "/v1/lists/shop/entries/1", nil)
	call(t, node, "DELETE", "/v1/lists/shop/entries/2", nil)
	add(t, node, "shop", "Soap today")
	b.wait(rowJS("Soap"))
	b.followLink("/list/shop")
	b.waitAll("header p", "1 to do, 1 done")
}

// The page's clock is stopped from the start, so no time passes between loading and the tap.
func TestTapJustAfterLoadingCounts(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addItems(t, node, "shop", []object{{"title": "Milk"}, {"title": "Tea"}})
	b := open(t, node, "/docs").asPhone()
	b.beforeEachPage(`harness.stop("test")`)
	for _, c := range []struct{ title, done string }{{"Tea", "false|true"}, {"Milk", "true|true"}} {
		b.visitByFinger("/list/shop")
		b.wait(query(".arrivals"))
		b.tapAt(b.centre(boxOf(c.title)))
		waitStored(t, node, "shop", "done", c.done)
	}
}

func TestMenusOpenAtTheirButtons(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk")
	b := open(t, node, "/list/home/1")
	for _, button := range []string{detailsMenuButton, listMenuButton} {
		b.click(button)
		for _, size := range [][2]int64{{1800, 300}, {1280, 800}} {
			b.size(size[0], size[1], "light")
			b.wait(fmt.Sprintf(`((menu, button) => Math.hypot(menu.right - button.right, menu.top - button.bottom) < 8 &&
				menu.bottom <= innerHeight)(...[%s, %s].map((e) => e.getBoundingClientRect()))`, query("dialog"), query(button)))
		}
		b.keys(kb.Escape)
		b.waitFocusOn(button)
	}
}
