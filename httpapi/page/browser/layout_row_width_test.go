package browser_test

import (
	"strings"
	"testing"
)

// Long notes and a long name of a list leave the title the width of its row, and stay inside the row.
func TestTitleKeepsItsRoom(t *testing.T) {
	t.Parallel()
	node := start(t, 1)[0]
	long := strings.Repeat("Call the plumber ", 9) + "again"
	add(t, node, "home", "Milk")
	addItems(t, node, strings.Repeat("renovation", 4), []object{{"title": long, "notes": long, "date": day(0), "time": "23:00", "repeat": "FREQ=DAILY", "remind": []string{"PT0S"}}})
	b := open(t, node, "/")
	b.waitRows(long)
	for _, width := range []int64{1280, 1000, 768, 701, 390, 320} {
		b.size(width, 800, "light")
		got := b.eval(`(() => {
			const box = (selector) => document.querySelector("main li.row " + selector).getBoundingClientRect();
			if (box(".content a").width < box("").width - 100) return "the title has " + box(".content a").width;
			return [".noted", ".in"].filter((fact) => box(fact).right > box("").right || box(fact).width < 20).join();
		})()`)
		if got != "" {
			t.Errorf("at a width of %d: %s", width, got)
		}
	}
}
