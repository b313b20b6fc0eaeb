package browser_test

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	permission "github.com/chromedp/cdproto/browser"
	"github.com/chromedp/cdproto/dom"
	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/cdproto/target"
	"github.com/chromedp/chromedp"

	"todod/cmd/localnode"
)

// dropFile drags a file from the desktop onto the import.
func (b *tab) dropFile(name, content string) {
	b.t.Helper()
	path := filepath.Join(b.t.TempDir(), name)
	if err := os.WriteFile(path, []byte(content), 0o644); err != nil {
		b.t.Fatal(err)
	}
	x, y := b.centre(".import")
	data := &input.DragData{Items: []*input.DragDataItem{}, Files: []string{path}, DragOperationsMask: 1}
	for _, kind := range []input.DispatchDragEventType{"dragEnter", "dragOver", "drop"} {
		devTools(b, input.DispatchDragEvent, input.DispatchDragEventParams{Type: kind, X: x, Y: y, Data: data})
	}
	b.waitText(".import", name)
}

// answerChooser runs an action that opens the browser's dialog for files, and answers that with a file.
func (b *tab) answerChooser(act func(), name, content string) {
	b.t.Helper()
	path := tempFile(b.t, name, content)
	devTools(b, page.Enable, page.EnableParams{})
	devTools(b, page.SetInterceptFileChooserDialog, page.SetInterceptFileChooserDialogParams{Enabled: true})
	ctx, cancel := context.WithTimeout(b.ctx, waitTimeout)
	defer cancel()
	opened := chromedp.Events(ctx, page.FileChooserOpened)
	act()
	for event, err := range opened {
		if err != nil {
			b.t.Fatal(err)
		}
		devTools(b, dom.SetFileInputFiles, dom.SetFileInputFilesParams{Files: []string{path}, BackendNodeID: event.BackendNodeID})
		break
	}
}

// chooseFile chooses a file with the button of the import.
func (b *tab) chooseFile(name, content string) {
	b.t.Helper()
	b.answerChooser(func() { b.press("Choose a file") }, name, content)
	b.waitText(".import", name)
}

// pick chooses a value in a menu once that offers it, or types it into a field.
func (b *tab) pick(selector, value string) {
	b.t.Helper()
	got := b.poll(fmt.Sprintf(`((e, value) => {
		if (!e?.checkVisibility() || e.disabled || e.options && ![...e.options].some((o) => o.value === value)) return;
		e.value = value;
		const got = e.value;
		e.dispatchEvent(new Event("change", {bubbles: true}));
		return "=" + got;
	})(%s, %q)`, query(selector), value))
	if got != "="+value {
		b.t.Fatalf("%s does not take the value %q", selector, value)
	}
}

// press clicks the enabled button that has a text.
func (b *tab) press(text string) {
	b.t.Helper()
	b.clickOn(fmt.Sprintf(`[...([...document.querySelectorAll("dialog")].at(-1) ?? document.querySelector("main")).querySelectorAll("button:enabled")].find(e => e.textContent === %q && e.checkVisibility())`, text))
}

// saved presses a button and returns the name and the content of the file that the browser saves.
func (b *tab) saved(button string) (name, content string) {
	b.t.Helper()
	return b.savedBy(func() { b.press(button) })
}

// savedBy returns the file that the page saves after an action.
func (b *tab) savedBy(act func()) (name, content string) {
	b.t.Helper()
	dir := b.t.TempDir()
	about := devTools(b, target.GetTargetInfo, target.GetTargetInfoParams{})
	devTools(b, permission.SetDownloadBehavior, permission.SetDownloadBehaviorParams{Behavior: "allow", DownloadPath: dir, BrowserContextID: about.TargetInfo.BrowserContextID})
	act()
	waitFor(b.t, "saved", func() string {
		files, _ := os.ReadDir(dir)
		if len(files) != 1 || strings.HasSuffix(files[0].Name(), ".crdownload") || strings.HasPrefix(files[0].Name(), ".") {
			return fmt.Sprint(files)
		}
		data, _ := os.ReadFile(filepath.Join(dir, files[0].Name()))
		if name, content = files[0].Name(), string(data); content == "" {
			return "empty"
		}
		return "saved"
	})
	return name, content
}

// checkLook runs axe-core on a desktop and on a phone, where it also checks the layout. With PICTURES it takes all four screenshots.
func (b *tab) checkLook(axe, name string) {
	b.t.Helper()
	for i, colours := range []string{"dark", "light", "light", "dark"} {
		if i > 1 && os.Getenv("PICTURES") == "" {
			break
		}
		width := []int64{390, 1280}[i%2]
		b.size(width, []int64{844, 800}[i%2], colours)
		b.saveScreenshot(fmt.Sprintf("%s-%d-%s", name, width, colours))
		if got := b.violations(axe); got != "" {
			b.t.Errorf("%s, %d wide, %s: %s", name, width, colours, got)
		}
		b.checkUncovered(name)
		if got := b.eval(layoutProblemsJS); width < 400 && got != "" {
			b.t.Errorf("%s on a phone: %s", name, got)
		}
	}
}

// listNames returns the names of the lists that a query finds.
func listNames(t testing.TB, node *localnode.Node, query string) string {
	t.Helper()
	var names []string
	for _, l := range call(t, node, "GET", "/v1/lists"+query, nil)["lists"].([]any) {
		names = append(names, l.(map[string]any)["name"].(string))
	}
	return strings.Join(names, "|")
}

// Eve, who is no admin, imports, undoes and exports by the page alone.
func TestImportAndExport(t *testing.T) {
	t.Parallel()
	nodes := start(t, 1)
	node, people, axe := nodes[0], withAccounts(t, nodes), axeCore(t)
	b := people["eve"]
	add(t, node, "Money", "Pay rent")
	b.waitText(".side .lists", "Money") // it moves the links below it
	b.openSetting("/settings/import")
	b.waitText(".import", "Choose a file")
	b.checkLook(axe, "start")

	// A table with two lists, a column that is not recognised, and dates that can be read in two ways.
	b.dropFile("plan.csv", far("Task,Review by,Project,Colour\n<b>Paint</b> the fence,5/6/2040,Garden,green\nMow,,Garden,\nFile taxes,7/8/2040,Money,\n"))
	b.waitText(".summary", "3 new")
	b.pick(`.mapping [aria-label="Review by"]`, "date")
	b.waitText(".import", "can be read in two ways")
	b.pick(`[name="date-order"]`, "mdy")
	b.waitText(".read", far("2040"))
	b.waitText(".read", "<b>Paint</b> the fence")
	b.waitText(".receiving", "2 to-dos, new list")
	b.waitText(".receiving", "1 to-do, you have this list already")
	b.checkLook(axe, "preview")
	if got := listNames(t, node, ""); got != "Money" {
		t.Fatalf("the preview changed the lists to %s", got)
	}
	b.press("Import 3 to-dos")
	b.waitText(".import", "Imported: 3 new")
	b.checkLook(axe, "report")
	if got := stored(t, node, "Garden", "date"); !strings.HasPrefix(got, far("2040-05-06|")) {
		t.Errorf("5/6 with the month first became %s", got)
	}

	// The import can still be undone after a look at the list. What was there before stays.
	b.click(`.receiving a[href="/list/Garden"]`)
	b.waitRows("<b>Paint</b> the fence", "Mow")
	b.waitText(".side .lists", "Garden")
	b.openSetting("/settings/import")
	b.press("Undo the import")
	b.waitText(".import", "The import was undone.")
	if got := listNames(t, node, "") + ": " + stored(t, node, "Money", "title"); got != "Money: Pay rent" {
		t.Errorf("after the undo: %s", got)
	}

	// Plain text needs a confirmation. This one goes into a list that exists.
	b.dropFile("notes.txt", "Call the bank\nCancel the gym\n")
	b.press("Read each line as a to-do")
	b.pick(`[name="into"]`, "Money")
	b.waitText(".receiving", "Money")
	b.press("Import 2 to-dos")
	waitFor(t, "Pay rent|Call the bank|Cancel the gym", func() string { return stored(t, node, "Money", "title") })
	b.waitText(".import", "Imported")

	// A file that is no list of to-dos is refused, and a table without clear titles can be corrected.
	b.dropFile("photo.png", "\x89PNG\r\n\x1a\n\x00\x00\x00\rIHDR\x00\x00")
	b.waitText(".import", "This kind of file cannot be imported")
	b.dropFile("odd.csv", "Alpha,Beta\nred,Buy paint\nblue,Buy brushes\n")
	b.waitText(".import", "No column clearly holds the titles")
	b.pick(`.mapping [aria-label="Beta"]`, "title")
	b.waitText(".read", "Buy brushes")

	// Todoist's RESPONSIBLE is not lost.
	b.dropFile("Küche.csv", "TYPE,CONTENT,DESCRIPTION,PRIORITY,INDENT,AUTHOR,RESPONSIBLE,DATE,DATE_LANG,TIMEZONE\ntask,Descale the kettle,,4,1,Ann (1),Oma Erna (2),,en,UTC\n")
	b.waitText(".import", "read as an export of Todoist")
	b.waitText(".import", "Oma Erna")
	b.press("Import 1 to-do")
	b.waitText(".import", "Imported: 1 new")
	if got := stored(t, node, "K%C3%BCche", "notes"); !strings.Contains(got, "Oma Erna") {
		t.Errorf("the notes lack who is responsible: %q", got)
	}

	b.pick(`.export [name="format"]`, "json")
	name, content := b.saved("Download")
	var all struct{ Lists []struct{ List string } }
	if err := json.Unmarshal([]byte(content), &all); err != nil || name != "lists.json" || fmt.Sprint(all.Lists) != "[{Küche} {Money}]" {
		t.Errorf("the export of all lists is %s: %v, %v", name, all, err)
	}
	b.pick(`.export [name="list"]`, "Küche")
	b.pick(`.export [name="format"]`, "ical")
	if name, content := b.saved("Download"); name != "Küche.ics" || !strings.Contains(content, "SUMMARY:Descale the kettle\r\n") {
		t.Errorf("the export of a list is %s: %s", name, content)
	}
	if b.eval(`document.querySelector(".backup")`) != "null" {
		t.Error("a backup is offered to somebody who is no admin")
	}

	// The admin, in German, downloads a backup that the cluster can restore.
	ann := people["ann"]
	ann.setLanguage("de-DE")
	ann.visit("/settings/import")
	ann.waitText(".import", "Datei wählen")
	name, content = ann.saved("Sicherung herunterladen")
	ann.checkLook(axe, "german")
	add(t, node, "Later", "After the backup")
	bytes, _ := json.Marshal([]byte(content))
	status := ann.eval(`fetch("/v1/restore", {method: "POST", headers: {"Content-Type": "application/octet-stream"}, body: Uint8Array.from(atob(` + string(bytes) + `), c => c.charCodeAt(0))}).then(r => r.status)`)
	if got := listNames(t, node, ""); status != "200" || got != "Küche|Money" || !strings.HasSuffix(name, ".backup") {
		t.Errorf("restoring %s gave %s and the lists %s", name, status, got)
	}
}

// A file of several parts is imported and undone at another node, after the page's own has died. What somebody changed since stays.
func TestLargeImportAtAnotherNode(t *testing.T) {
	t.Parallel()
	nodes := start(t, 3)
	b := open(t, nodes[0], "/settings/import")
	b.waitText(".import", "Choose a file")
	nodes[0].Kill()
	var file strings.Builder
	for i := range 2100 {
		fmt.Fprintf(&file, "- [ ] Box %d\n", i+1)
	}
	waitFor(t, "<nil>", func() string { _, err := try(t, nodes[1], "GET", "/v1/lists", nil); return fmt.Sprint(err) })
	b.chooseFile("Move.md", file.String())
	b.waitText(".import", "the first 20 of 2,100 to-dos")
	b.eval(`new MutationObserver(() => window.sawProgress ||= Boolean(document.querySelector('progress[aria-label="Importing …"]'))).observe(document.body, {childList: true, subtree: true})`)
	b.press("Import 2,100 to-dos")
	b.waitText(".import", "Imported: 2,100 new")
	b.wait(`window.sawProgress`)
	call(t, nodes[1], "PATCH", "/v1/lists/Move/entries/7", map[string]string{"title": "Books"})
	b.press("Undo the import")
	b.waitText(".import", "The import was undone.")
	if got := stored(t, nodes[1], "Move", "title"); got != "Books" {
		t.Errorf("after the undo: %.100s", got)
	}
}
