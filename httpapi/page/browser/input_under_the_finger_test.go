package browser_test

import (
	"fmt"
	"strconv"
	"testing"
	"time"

	"github.com/chromedp/cdproto/input"
)

// sheetControlsJS lists the controls of the open sheet, except those that close it at once. Two days stand for all.
const sheetControlsJS = `[...document.querySelectorAll("dialog .body :is(button, input)")].filter((e) => e.checkVisibility() &&
	!e.matches(".main, .when-common :has(small), .when-days :nth-child(n + 9):not(:last-child), .repeat-sheet .when-foot *"))`

// After a tap on any control of the When and Repeat sheets, that control is still in its place.
func TestNothingMovesUnderAFinger(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	addItems(t, node, "home", []object{{"title": "Bank"}, {"title": "Bins", "date": far("2040-12-01"), "repeat": "FREQ=WEEKLY"}})
	b := open(t, node, "/docs").asPhone()
	for _, c := range []struct {
		language, id, field string
		width, height       int64
	}{{"en-GB", "1", "date", 390, 844}, {"de-DE", "2", "date", 360, 740}, {"fr-FR", "1", "repeat", 390, 844}} {
		b.step(t, c.language+"-"+c.field, func(t *testing.T) {
			b.size(c.width, c.height, "light")
			b.show(phoneScreen{"", "/list/home/" + c.id, touching(factButton(c.field), ".when-picker")}, c.language)
			count, err := strconv.Atoi(b.eval(`(window.controls = ` + sheetControlsJS + `).length`))
			if err != nil || count < 12 {
				t.Fatalf("the sheet has %d controls: %v", count, err)
			}
			for i := range count {
				control := fmt.Sprintf("controls[%d]", i)
				if b.eval(control+`.disabled || !`+control+`.isConnected`) == "true" {
					continue
				}
				x, y := b.centreOf(control, "center")
				top := b.eval(control + `.getBoundingClientRect().top`)
				b.fingerDown(x, y)
				b.fingerAt(input.DispatchTouchEventTypeTouchEnd)
				b.idle()
				if got := b.eval(fmt.Sprintf(`((e) => !e.isConnected || e.contains(document.elementFromPoint(%f, %f)) &&
					Math.abs(e.getBoundingClientRect().top - %s) < 1 || e.outerHTML)(%s)`, x, y, top, control)); got != "true" {
					t.Errorf("a tap has moved %s", got)
				}
			}
		})
	}
}

// Ann ticks an item every two seconds, and somebody else ticks one too. No row leaves until she stops.
func TestTickedRowsLeaveTogether(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	titles := []string{"Soap", "Milk", "Eggs", "Bread", "Tea", "Rice", "Salt"}
	for _, title := range titles {
		addItems(t, node, "shop", []object{{"title": title}})
	}
	b := open(t, node, "/docs").asPhone()
	b.visitByFinger("/list/shop")
	b.wait(`document.querySelector(".arrivals")`)
	b.advance(500 * time.Millisecond) // the rows have just appeared
	b.stopClock()
	const shown = `document.querySelectorAll(".sections li.row").length`

	call(t, node, "PATCH", "/v1/lists/shop/entries/1", object{"done": true})
	b.wait(tickedJS + ` === "Soap"`)
	for _, title := range titles[1:6] {
		b.tapAt(b.centre(boxOf(title)))
		b.advance(2 * time.Second)
		b.expect(title, shown, "7")
	}
	b.expect("ticked", tickedJS, "Soap,Milk,Eggs,Bread,Tea,Rice")

	b.advance(3 * time.Second)
	b.wait(shown + ` < 7`)
	b.expect("left", shown, "1")
}
