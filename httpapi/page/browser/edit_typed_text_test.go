package browser_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"todod/cmd/localnode"
)

// paste pastes text into the field that has the focus.
func (b *tab) paste(text string) {
	b.t.Helper()
	b.eval(fmt.Sprintf(`(() => { const data = new DataTransfer(); data.setData("text/plain", %q);
		document.activeElement.dispatchEvent(new ClipboardEvent("paste", {clipboardData: data, bubbles: true, cancelable: true})) })()`, text))
}

// refresh reloads the page as the browser's button does.
func (b *tab) refresh() {
	b.t.Helper()
	b.settleBeforeLeaving()
	b.eval(`window.stale = true`)
	devTools(b, page.Reload, page.ReloadParams{})
	b.wait(`!window.stale && document.querySelector("h1") && ` + settledJS + ` && !document.querySelector(".panel[aria-busy]")`)
	b.settle()
}

func (b *tab) waitValue(selector, want string) {
	b.t.Helper()
	waitFor(b.t, want, func() string { return b.eval(fmt.Sprintf(`document.querySelector(%q)?.value`, selector)) })
}

// step runs a subtest in this tab. Steps share a node and a tab, because starting them costs more than most steps.
func (b *tab) step(t *testing.T, name string, f func(t *testing.T)) {
	t.Run(name, func(sub *testing.T) {
		b.t = sub
		defer func() { b.t = t }()
		f(sub)
	})
}

func waitStored(t testing.TB, node *localnode.Node, list, field, want string) {
	t.Helper()
	waitFor(t, want, func() string { return stored(t, node, list, field) })
}

const addInput = "main .add input"

func TestTypedTextIsKept(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk")
	b := open(t, node, "/list/home/1")
	b.step(t, "notes survive a reload and Escape, and are saved while typing", func(t *testing.T) {
		b.click("aside .notes")
		b.write("Oat")
		b.refresh()
		waitStored(t, node, "home", "notes", "Oat")
		b.click("aside .notes")
		b.write(" or soy")
		b.keys(kb.Escape)
		waitStored(t, node, "home", "notes", "Oat or soy")
		b.click("aside .notes")
		b.write(", two")
		waitStored(t, node, "home", "notes", "Oat or soy, two")
		b.wait(`document.activeElement.matches(".notes")`)
	})
	b.step(t, "notes that are too long stay in the field", func(t *testing.T) {
		b.write(strings.Repeat("ä", 9000)) // 18,000 bytes
		b.keys(kb.Escape)
		b.waitText(".notes + .unsaved", "Shorten them")
		b.wait(`document.querySelector(".notes").value.length > 9000`)
		b.click(".notes + .unsaved button")
		b.waitValue(".notes", "Oat or soy, two")
	})
	b.step(t, "half a date waits after a reload", func(t *testing.T) {
		b.click(factButton("date"))
		b.write("in 3")
		b.refresh()
		b.click(factButton("date"))
		b.waitValue(wordsInput, "in 3")
		waitStored(t, node, "home", "date", "<nil>")
		b.keys(kb.End)
		b.write(" days")
		b.keys(kb.Enter)
		waitStored(t, node, "home", "date", day(3))
	})
	b.step(t, "half a to-do survives another screen and a reload", func(t *testing.T) {
		b.click(addInput)
		b.write("Half a li")
		b.click(`.side a[href="/"]`)
		b.waitValue(addInput, "")
		b.eval(`history.back()`)
		b.waitValue(addInput, "Half a li")
		b.refresh()
		b.click(addInput)
		b.write("ne")
		b.keys(kb.Enter)
		waitStored(t, node, "home", "title", "Milk|Half a line")
		b.refresh()
		b.waitValue(addInput, "")
	})
	b.step(t, "the Enter of an input method runs no command", func(t *testing.T) {
		b.visit("/list/home")
		b.waitRows("Milk", "Half a line")
		b.keys(kb.ArrowDown + "m")
		b.wait(`document.querySelector("dialog input")`)
		devTools(b, input.ImeSetComposition, input.ImeSetCompositionParams{Text: "かいもの", SelectionStart: 4, SelectionEnd: 4})
		devTools(b, input.DispatchKeyEvent, input.DispatchKeyEventParams{Type: "rawKeyDown", Key: "Enter", WindowsVirtualKeyCode: 229})
		b.write("買い物")
		b.waitValue("dialog[open] input", "買い物")
		b.keys(kb.Enter)
		waitStored(t, node, "買い物", "title", "Milk")
	})
	b.step(t, "a refused date stays in its dialog", func(t *testing.T) {
		b.waitRows("Half a line")
		b.keys(kb.ArrowDown + "t")
		b.wait(`document.querySelector("dialog input")`)
		b.write("some day")
		b.keys(kb.Enter)
		b.waitText(".when-words .late", "is not a date")
		b.waitValue("dialog[open] input", "some day")
	})
}

func TestBackAndShortcuts(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Renovate")
	add(t, node, "home", "Milk")
	call(t, node, "POST", "/v1/lists/home/entries", map[string]any{"title": "Tiles", "parent": 1})
	b := open(t, node, "/trash")
	at := func(path, layers string) {
		b.t.Helper()
		waitFor(b.t, path+" "+layers, func() string {
			return b.eval(`location.pathname + " " + (history.state?.layers ?? 0) + document.querySelectorAll("aside, dialog").length`)
		})
	}
	b.step(t, "Back does not reopen closed to-dos", func(t *testing.T) {
		b.click(`.side a[href="/list/home"]`)
		for _, path := range []string{"/list/home/1", "/list/home/2"} {
			b.click(fmt.Sprintf(`li.row a[href=%q]`, path))
			at(path, "11")
			b.click(`aside button[aria-label="Close"]`)
			at("/list/home", "00")
		}
		b.eval(`history.back()`)
		at("/trash", "00")
	})
	b.step(t, "Back closes the top layer", func(t *testing.T) {
		b.click(`.side a[href="/list/home"]`)
		b.click(`li.row a`)
		b.fromListMenu("Edit list")
		b.click(orderButton)
		at("/list/home/1", "33")
		for _, want := range [][2]string{{"/list/home/1", "22"}, {"/list/home/1", "11"}, {"/list/home", "00"}, {"/trash", "00"}} {
			b.eval(`history.back()`)
			at(want[0], want[1])
		}
	})
	b.step(t, "a command of the palette leaves no entry behind", func(t *testing.T) {
		b.keysWith(chromedp.ModifierCtrl, "k")
		b.wait(`document.querySelector("dialog input")`)
		b.write("home")
		b.keys(kb.Enter)
		at("/list/home", "00")
		b.eval(`history.back()`)
		at("/trash", "00")
	})
	b.step(t, "Delete deletes the subtask that the panel shows", func(t *testing.T) {
		b.click(`.side a[href="/list/home"]`)
		b.click(`li.row .tick + .content a[href="/list/home/1"]`)
		b.wait(query("aside .sub a"))
		b.eval(query("aside .sub a") + ".focus()")
		b.keys(kb.Enter)
		b.waitValue("aside .title", "Tiles")
		b.keys(kb.Delete)
		waitStored(t, node, "home", "title", "Renovate|Milk")
	})
}
