package cli

import (
	"strings"
	"testing"
)

// Each text has a | in place of the space at which it must break, followed by the indent of the next line.
func TestWrap(t *testing.T) {
	const width = 40
	for _, marked := range []string{
		"a line of exactly forty columns is whole",
		"a line that has more than forty columns|is wrapped\nand the next one stays",
		"日本語 日本語 日本語 日本語 日本語|日本語",
		"\x1b[31ma colour takes none of the forty columns|here\x1b[0m",
		"the address|https://todo.example/welcome#mfrggzdfmy2tqnrzgezdgnbvgy|stays whole",
		"the node's folder is old, so run|'todod reset --id n3' and the others'|too",
		"a quoted command stays whole (see|'todo add --help')",
		"to kill the second node, type:|kill -9 12345",
		"and it reaches the keys too:|curl http://127.0.0.1:5454/v1",
		"to reach this very node, add|--server n2:5454 to it",
		"There is no list shopping. Create|it? [y/N] ",
		"  todod serve --id n2 --http 127.0.0.1:5455 --raft 127.0.0.1:7455",
		"  log   print the last entries of all|        logs",
		"- an item of a list continues below its|  text",
		"12. and so does a step that has its own|    number",
	} {
		var text strings.Builder
		for i, row := range strings.Split(marked, "|") {
			if i > 0 {
				row = " " + strings.TrimLeft(row, " ")
			}
			text.WriteString(row)
		}
		if got, want := Wrap(text.String(), width, 0), strings.ReplaceAll(marked, "|", "\n"); got != want {
			t.Errorf("got\n%s\nwant\n%s", got, want)
		}
		if got := Wrap(text.String(), 0, 0); got != text.String() {
			t.Errorf("without a width, got\n%s", got)
		}
	}
}

// Wrapping changes only the space between words.
func FuzzWrap(f *testing.F) {
	f.Add("todo: run 'todo ls' first: todo add  Milk --list a/b? [y/N] ", 12)
	f.Add("todod: 'todod a. To B' 'todod c', then 'todod d: e'. F", 30)
	f.Fuzz(func(t *testing.T, text string, width int) {
		text = SafeLines(text)
		got := Wrap(text, width%200, 2)
		if strings.Join(strings.Fields(got), " ") != strings.Join(strings.Fields(text), " ") {
			t.Errorf("Wrap(%q, %d) = %q", text, width%200, got)
		}
	})
}

func TestFoldedTable(t *testing.T) {
	for width, want := range map[int]string{
		0:  "ID  ROLE    HTTP\nn1  leader  n1:5454\n",
		19: "ID  ROLE    HTTP\nn1  leader  n1:5454\n",
		18: "ID  ROLE\nn1  leader\n\nID  HTTP\nn1  n1:5454\n",
		1:  "ID  ROLE\nn1  leader\n\nID  HTTP\nn1  n1:5454\n",
	} {
		var out strings.Builder
		err := FoldedTable(&out, [][]string{{"ID", "ROLE", "HTTP"}, {"n1", "leader", "n1:5454"}}, width)
		if err != nil || out.String() != want {
			t.Errorf("%d columns: %v\n%s", width, err, &out)
		}
	}
}
