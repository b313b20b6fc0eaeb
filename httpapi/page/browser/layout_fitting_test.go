package browser_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"
)

// baseFont sets the browser's font size for the next visit.
func (b *tab) baseFont(pixels int64) {
	devTools(b, page.SetFontSizes, page.SetFontSizesParams{FontSizes: &page.FontSizes{Standard: pixels}})
}

// expect compares the value of a script, and saves a screenshot under the same name.
func (b *tab) expect(name, js, want string) {
	b.t.Helper()
	if got := b.eval(js); got != want {
		b.t.Errorf("%s: got %q, want %q", name, got, want)
	}
	b.saveScreenshot(name)
}

// Five actions of a selection share one row of a phone. With more, Delete stays away from Done.
func TestSelectionBarOnAPhone(t *testing.T) {
	t.Parallel()
	_, b := eveAtHome(t)
	const buttons = `[...document.querySelectorAll(".selection div button:not([hidden])")]`
	const boxes = buttons + `.map((e) => e.getBoundingClientRect())`
	selectOne := func(path string) {
		b.visit(path)
		b.wait(query("li.row"))
		b.eval(`document.querySelector("li.row a").dispatchEvent(new MouseEvent("click", {ctrlKey: true, bubbles: true, cancelable: true}))`)
		b.waitText(".selection", "1 selected")
	}
	selectOne("/list/Chores?by=day")
	b.expect("names", buttons+`.map((e) => e.textContent).join()`, "Done,When,Who,List,Delete")
	b.expect("rows", `new Set(`+boxes+`.map((box) => box.top)).size`, "1")
	selectOne("/")
	b.expect("apart", boxes+`.at(-1).left > innerWidth / 2`, "true")
	b.keysWith(chromedp.ModifierCtrl, "k")
	b.waitText("dialog li", "Done")
	b.expect("palette", query("dialog li")+`.querySelector("kbd")`, "null") // Space does not complete a selection
}

// Large German text leaves a list its name and its menu beside an open to-do, and fits the sheets of a phone.
func TestLargeGermanFits(t *testing.T) {
	t.Parallel()
	_, b := eveAtHome(t)
	b.baseFont(28)
	b.show(phoneScreen{"edit", "/list/Shopping", touching(".list-tools > :last-child", ".list-menu .item:last-child", ".colours")}, "de")
	b.expect("edit", brokenTextJS, "")
	b.show(phoneScreen{"when", "/list/Chores/1", touching(`aside [data-field="date"] button`, ".when-days")}, "de")
	b.expect("when", `[...document.querySelectorAll(".when-days button")].every((e) => getComputedStyle(e, "::before").content === "none")`, "true")
	b.size(1280, 800, "dark")
	b.visit("/list/Chores/1")
	b.wait(query("aside .title"))
	b.expect("head", `(() => {
		const head = document.querySelector("main header"), name = head.querySelector("h1");
		const inside = (e) => e.getBoundingClientRect().right <= head.getBoundingClientRect().right;
		return name.clientWidth >= name.scrollWidth && [...head.querySelectorAll("a, button")].every(inside);
	})()`, "true")
}

// The sign-in page has equal margins on a phone, and follows the browser's font size.
func TestSignInFitsAPhone(t *testing.T) {
	t.Parallel()
	nodes := start(t, 1)
	withAccounts(t, nodes)
	b := open(t, nodes[0], "/signin")
	b.size(390, 844, "light")
	b.baseFont(28)
	b.wait(`getComputedStyle(document.documentElement).fontSize === "28px"`)
	b.expect("margins", `(({left, right}) => [left, innerWidth - right].join())(`+query("form")+`.getBoundingClientRect())`, "20,20")
	b.expect("small", `[...document.querySelectorAll("h1, label, input, button, p, code")]
		.filter((e) => parseFloat(getComputedStyle(e).fontSize) < 21).length`, "0")
}

// The heading of a week names each month that it touches.
func TestWeekNamesItsMonths(t *testing.T) {
	t.Parallel()
	b := open(t, start(t, 1)[0], "/upcoming?by=week")
	b.size(390, 844, "light")
	first, err := time.Parse(time.DateOnly, day(0))
	if err != nil {
		t.Fatal(err)
	}
	for range 6 {
		want := first.Format("January 2006")
		if last := first.AddDate(0, 0, 6); last.Month() != first.Month() {
			want = fmt.Sprint(first.Month(), " and ", last.Month())
			b.saveScreenshot("two")
		}
		b.waitText(".turn h2", want)
		b.click(`.turn [aria-label="Later"]`)
		first = first.AddDate(0, 0, 7)
	}
}

// A row whose facts take several lines keeps its height when it is ticked, and while the tick waits.
func TestTickKeepsWrappedFacts(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	for _, font := range []int64{16, 28} {
		list := fmt.Sprint("font", font)
		tags := []string{"household", "neighbours", "wintertime", "appointments", "errands"}
		addItems(t, node, list, []object{{"title": "Sweep", "date": day(0), "tags": tags}, {"title": "Milk"}})
		b := open(t, node, "/docs")
		b.size(390, 844, "light")
		b.baseFont(font)
		b.visit("/list/" + list)
		b.waitRows("Sweep", "Milk")
		b.wait(query(".row .meta") + `.clientHeight > 2 * ` + query(".row time") + `.offsetHeight - 2`)
		const heights = `[...document.querySelectorAll("li.row")].map((e) => e.offsetHeight).join()`
		before := b.eval(heights)
		b.setOffline(true)
		b.stopClock()
		b.click(boxOf("Sweep"))
		b.wait(query(".row.done"))
		b.expect(list+"-ticked", heights, before)
		b.shiftDate(2 * time.Second)
		b.advance(2 * time.Second)
		b.wait(query(".row.pending"))
		b.expect(list+"-waiting", heights, before)
	}
}
