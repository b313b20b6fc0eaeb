package browser_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/cdproto/performance"
	"github.com/chromedp/chromedp/kb"

	"todod/cmd/localnode"
)

// addMany adds to-dos in batches of 1,000.
func addMany(t testing.TB, node *localnode.Node, list string, n int, fields map[string]any) {
	t.Helper()
	for from := 0; from < n; from += 1000 {
		var commands []map[string]any
		for i := from; i < min(n, from+1000); i++ {
			c := map[string]any{"op": "add", "list": list, "title": fmt.Sprintf("To-do %05d", i)}
			maps.Copy(c, fields)
			commands = append(commands, c)
		}
		call(t, node, "POST", "/v1/batch", map[string]any{"commands": commands})
	}
}

// The first list costs little CPU, also on a node with 10,000 to-dos.
func TestFirstRenderBudget(t *testing.T) {
	node := start(t, 1)[0]
	addMany(t, node, "big", 10_000, nil)
	addSampleData(t, node)
	b := open(t, node, "/group")
	waitFor(t, "true", func() string {
		return b.eval(readStoreJS("picture") + `.then((all) => all.some((one) => one?.list === ""))`)
	})
	script := devTools(b, page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{Source: rowsPaintedJS})
	fromCopy := b.cpuUntilRows()
	for try := 1; try < 5 && fromCopy > 150; try++ {
		fromCopy = b.cpuUntilRows()
	}
	if fromCopy > 150 {
		t.Errorf("the first list of the copy took %.0f ms of CPU, want at most 150", fromCopy)
	}
	devTools(b, page.RemoveScriptToEvaluateOnNewDocument, page.RemoveScriptToEvaluateOnNewDocumentParams(script))

	b.bypassWorker() // as over plain HTTP
	devTools(b, performance.Enable, performance.EnableParams{})
	cpu := func() (seconds float64) {
		for _, m := range devTools(b, performance.GetMetrics, cdp.Empty{}).Metrics {
			if m.Name == "ThreadTime" {
				seconds = m.Value
			}
		}
		return seconds
	}
	least := 10.0 // best of several tries, because the machine may be busy
	for range 5 {
		b.visit("/")
		b.wait(`document.querySelectorAll("li.row:not(.done)").length === 9`)
		least = min(least, cpu())
	}
	if least > 0.15 {
		t.Errorf("the first list took %.0f ms of CPU, want at most 150", least*1000)
	}
	t.Logf("%.0f ms of CPU from the document, and %.0f from the copy", least*1000, fromCopy)
}

// A line is parsed while it is typed, and stored as previewed.
func TestQuickAdd(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	b := open(t, node, "/")
	b.waitText(".empty", "first to-do")
	b.goToAddField()
	b.write("Dentist tomorrow 9am #health p1")
	b.wait(`[...document.querySelectorAll(".typed mark")].map(m => m.textContent).join() === "tomorrow 9am,#health,p1"`)
	b.waitText(".preview", "Tomorrow, 09:00")
	b.saveScreenshot("typed")
	b.keys(kb.Enter)
	waitFor(t, "Dentist", func() string { return stored(t, node, "home", "title") })
	e := call(t, node, "GET", "/v1/lists/home/entries/1", nil)
	if got := fmt.Sprint(e["date"], e["time"], e["tags"], e["priority"]); got != day(1)+"09:00[health] 1" {
		t.Errorf("got %s, want %s09:00[health] 1", got, day(1))
	}
	b.click(`a[href="/upcoming"]`)
	b.waitRows("Dentist")
}

// Clicking a recognised part returns it to the title.
func TestKeepDateAsLiteralText(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	b := open(t, node, "/list/films")
	b.goToAddField()
	b.write("The 5th Wave on friday")
	b.click(".typed mark")
	b.wait(`!document.querySelector(".typed mark") && document.querySelector(".preview strong").textContent === "The 5th Wave on friday"`)
	b.keys(kb.Enter)
	waitFor(t, "The 5th Wave on friday", func() string { return stored(t, node, "films", "title") })
	if e := call(t, node, "GET", "/v1/lists/films/entries/1", nil); e["date"] != nil {
		t.Errorf("got date %v, want none", e["date"])
	}
}

// The preview matches the stored to-do for lines of all kinds.
func TestPreviewMatchesStoredTitle(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	phrases, err := os.ReadFile("../../../httpapi/text/quick/testdata/phrases.txt")
	if err != nil {
		t.Fatal(err)
	}
	var lines []string
	n := 0
	for line := range strings.SplitSeq(string(phrases), "\n") {
		if line == "" || line[0] == '\t' || line[0] == '/' || strings.Contains(line, `\`) {
			continue
		}
		if n++; n%30 == 0 {
			lines = append(lines, line)
		}
	}
	if len(lines) < 10 {
		t.Fatalf("only %d lines", len(lines))
	}
	b := open(t, node, "/list/all")
	b.goToAddField()
	var ids []string
	for i, line := range lines {
		b.write(line)
		text, _ := json.Marshal(strings.TrimSpace(line))
		b.wait(fmt.Sprintf(`document.querySelector(".typed .marks").textContent.trim() === %s`, text))
		shown := b.eval(`document.querySelector(".preview strong").textContent`)
		b.keys(kb.Enter)
		ids = append(ids, fmt.Sprint(i+1))
		waitFor(t, strings.Join(ids, "|"), func() string { return stored(t, node, "all", "id") })
		all := strings.Split(stored(t, node, "all", "title"), "|")
		if got := all[len(all)-1]; got != shown {
			t.Errorf("%s: shown %q, stored %q", line, shown, got)
		}
	}
}

// A completed to-do is marked at once and stays in place briefly. A click or a key undoes it.
func TestDoneAndUndo(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Milk today")
	add(t, node, "home", "Bread today")
	b := open(t, node, "/")
	b.waitRows("Milk", "Bread")
	done := func() string { return stored(t, node, "home", "done") }
	for _, undo := range []func(){func() { b.click(".toast button") }, b.undoByKeys, func() { b.keys(kb.ArrowDown + "u") }} {
		b.click("li.row input")
		b.wait(`document.querySelector("li.row.done")?.innerText.includes("Milk")`)
		waitFor(t, "true|false", done)
		b.waitText(".toast.on", "Done: Milk")
		undo()
		waitFor(t, "false|false", done)
		b.wait(`!document.querySelector("li.row.done")`)
	}
}

// A to-do that repeats moves to its next date, and the page says which.
func TestCompleteRepeatingToDo(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "home", "Filter today every 6 months")
	b := open(t, node, "/")
	b.waitRows("Filter")
	b.click("li.row input")
	b.waitText(".toast.on", "Done: Filter. Next: ")
	b.waitText("main .more:not([hidden]) summary", "1 done today")
	b.waitRows("Filter")
	if got := stored(t, node, "home", "done") + stored(t, node, "home", "date"); !strings.HasPrefix(got, "false") || got == "false"+day(0) {
		t.Errorf("done and date: got %s, want false and a later date", got)
	}
}

// An event may come before the answer to the request that caused it. No to-do is ever shown twice.
func TestAddedToDoIsNeverShownTwice(t *testing.T) {
	t.Parallel()
	const n = 100
	node := start(t, 1)[0]
	add(t, node, "home", "First")
	b := open(t, node, "/list/home")
	b.waitRows("First")
	b.eval(`(() => { window.most = 0; new MutationObserver(() => { const titles = [...document.querySelectorAll("li.row a")].map(a => a.textContent); window.most = Math.max(window.most, titles.length - new Set(titles).size) }).observe(document.body, {childList: true, subtree: true}) })()`)
	b.goToAddField()
	b.wait(`document.querySelector(".add .preview")`) // from here on the field takes its text from input events
	b.eval(fmt.Sprintf(`(field => {
		for (let i = 0; i < %d; i++) {
			field.value = "Number " + i;
			field.dispatchEvent(new Event("input"));
			field.form.requestSubmit();
		}
	})(document.querySelector(".add input"))`, n))
	waitFor(t, fmt.Sprint(n+1), func() string { return fmt.Sprint(len(strings.Split(stored(t, node, "home", "id"), "|"))) })
	b.wait(fmt.Sprintf(`document.querySelectorAll("li.row").length === %d`, n+1))
	if twice := b.eval("window.most"); twice != "0" {
		t.Errorf("%s to-dos were shown twice", twice)
	}
	if got, want := b.rows(), stored(t, node, "home", "title"); got != want {
		t.Errorf("the page shows\n%s, stored is\n%s", got, want)
	}
}

// Ten pasted lines are ten to-dos, and one undo takes all of them back.
func TestPasteLines(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	add(t, node, "shop", "Milk")
	b := open(t, node, "/list/shop")
	b.waitRows("Milk")
	b.goToAddField()
	want := []string{"Milk"}
	lines := ""
	for i := range 10 {
		want = append(want, fmt.Sprint("Thing ", i))
		lines += fmt.Sprintf("Thing %d tomorrow\r\n", i)
	}
	b.paste(lines)
	b.click(`.paste .main[aria-disabled="false"]`)
	b.waitRows(want...)
	waitFor(t, strings.Join(want, "|"), func() string { return stored(t, node, "shop", "title") })
	if got := strings.Count(stored(t, node, "shop", "date"), day(1)); got != 10 {
		t.Errorf("got %d to-dos due tomorrow, want 10", got)
	}
	b.waitText(".toast.on", "Added 10 to-dos")
	b.click(".toast button")
	waitFor(t, "Milk", func() string { return stored(t, node, "shop", "title") })
	b.waitRows("Milk")
}
