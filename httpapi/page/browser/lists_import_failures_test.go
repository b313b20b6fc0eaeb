package browser_test

import (
	"os"
	"testing"
	"time"

	"github.com/chromedp/cdproto/input"
)

func TestAFailedImportSaysWhy(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	b := open(t, node, "/settings/import")
	b.waitText(".import", "Choose a file")

	b.step(t, "a corrected file is chosen again", func(t *testing.T) {
		path := tempFile(t, "jobs.csv", "Task,Notes\nPaint,\"white\n")
		x, y := b.centre(".import")
		data := &input.DragData{Items: []*input.DragDataItem{}, Files: []string{path}, DragOperationsMask: 1}
		for _, kind := range []input.DispatchDragEventType{"dragEnter", "dragOver", "drop"} {
			devTools(b, input.DispatchDragEvent, input.DispatchDragEventParams{Type: kind, X: x, Y: y, Data: data})
		}
		b.waitText(".import", "This file cannot be read")

		const corrected = "Task,Notes\nPaint,white\n"
		if err := os.WriteFile(path, []byte(corrected), 0o644); err != nil {
			t.Fatal(err)
		}
		if err := os.Chtimes(path, time.Time{}, time.Now().Add(time.Minute)); err != nil {
			t.Fatal(err)
		}
		b.press("Try again")
		b.waitText(".import", "Choose it again.")
		b.saveInAllLooks("changed")
		b.chooseFile("jobs.csv", corrected)
		b.waitText(".import", "Import 1 to-do")
	})
	b.step(t, "a picture gets advice that the screen can follow", func(t *testing.T) {
		b.dropFile("plate.png", string(plainPNG(t, 40, 30)))
		b.waitText(".import .late", "This kind of file cannot be imported.")
		b.expect("an option of the API", query(".import")+`.innerText.includes("encoding=")`, "false")
		b.saveInAllLooks("picture")
		b.chooseFile("walls.csv", "Task\nPaint\n")
		b.waitText(".import", "Import 1 to-do")
	})
	b.step(t, "the first click after typing a name imports", func(t *testing.T) {
		b.dropFile("rooms.csv", "Task\nPaint\n")
		b.pick(`[name="into"]`, "/new")
		b.click(`[name="new-list"]`)
		b.eval(`document.activeElement.select()`)
		b.write("Flat")
		b.press("Import 1 to-do")
		b.waitText(".import", "Imported")
		waitStored(t, node, "Flat", "title", "Paint")
	})
	b.step(t, "an upload that is cut off is not called a lost connection", func(t *testing.T) {
		b.eval(`(() => {
			const plain = fetch;
			window.fetch = (url, init) => (init?.body instanceof File ? Promise.reject(new TypeError("reset")) : plain(url, init));
		})()`)
		b.dropFile("big.csv", "Task\nSand\n")
		b.waitText(".import", "The upload was cut off")
	})
}
