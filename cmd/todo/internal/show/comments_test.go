package show

import (
	"strings"
	"testing"

	"todod/cmd/internal/cli"
	"todod/httpapi/api"
)

func TestThreadAlwaysNamesTheImporter(t *testing.T) {
	for _, author := range []string{"ann", "ann" + strings.Repeat(" ", 110) + ".", strings.Repeat("引", 42), "Ann\u202e", "ann" + strings.Repeat("\u2800", 40)} {
		for _, width := range []int{0, 30, 50, 80} {
			lines := Thread([]api.Comment{{ID: 1, By: "eve", Author: author, Time: now, Text: "I agree"}}, Options{Now: now, Width: width})
			heading := lines[:len(lines)-1]
			if last := heading[len(heading)-1]; !strings.HasSuffix(last, "imported by eve") || strings.Contains(heading[0], "\u202e") || width > 0 && cli.Width(last) > width {
				t.Errorf("%q in %d columns: %q", author, width, lines)
			}
		}
	}
}
