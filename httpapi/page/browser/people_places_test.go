package browser_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// The page gets the files that test the cleaner of todo. Their names say what must happen to them.
func TestNoPlaceIsSentUnasked(t *testing.T) {
	t.Parallel()
	const place = "Secretville"
	paths, err := filepath.Glob("../../../cmd/todo/internal/photo/testdata/*")
	if err != nil || len(paths) == 0 {
		t.Fatalf("found no files: %v", err)
	}
	node, _, eve := sharedHome(t)
	call(t, node, "POST", "/v1/lists/home/entries", map[string]any{"title": "Tap"})
	eve.visit("/list/home/1")

	sent := 0
	for _, path := range paths {
		name := filepath.Base(path)
		original, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		eve.attach(name, string(original))
		isUndecodable := name == "gps_video_without_end.jpg" // the page cleans a JPEG by drawing it
		if strings.HasPrefix(name, "ask") || isUndecodable {
			eve.waitText("dialog.ask", name)
			eve.press("Cancel")
			eve.wait(`!document.querySelector("dialog.ask")`)
			continue
		}

		sent++
		waitFor(t, fmt.Sprint(sent), func() string {
			return eve.eval(`fetch("/v1/lists/home/entries/1/comments").then((r) => r.json()).then((page) => page.comments.length)`)
		})
		stored := eve.eval(fmt.Sprintf(`fetch("/v1/lists/home/entries/1/attachments/%d").then((r) => r.text())`, sent))
		if hasPlace, isPlain := strings.Contains(stored, place), strings.HasPrefix(name, "plain"); hasPlace != isPlain {
			t.Errorf("the stored %s has the place: %v, want %v", name, hasPlace, isPlain)
		}
	}
}
