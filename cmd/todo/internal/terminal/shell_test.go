package terminal

import (
	"slices"
	"testing"
)

func TestSplitWords(t *testing.T) {
	for line, want := range map[string][]string{
		" code  --wait ":                     {"code", "--wait"},
		`"/opt/My Editor/edit" -w`:           {"/opt/My Editor/edit", "-w"},
		`vim -c 'set tw=72' -c "echo 'a b'"`: {"vim", "-c", "set tw=72", "-c", "echo 'a b'"},
		`emacsclient -a "" --eval='(a b)'`:   {"emacsclient", "-a", "", "--eval=(a b)"},
		`/home/o'neil/vi -u /home/o'neil/rc`: {"/home/o'neil/vi", "-u", "/home/o'neil/rc"},
		`C:\bin\vim.exe`:                     {`C:\bin\vim.exe`},
		`sed -i s/a/"b"/;$HOME`:              {"sed", "-i", `s/a/"b"/;$HOME`},
		`less 'unclosed quote`:               {"less", "'unclosed", "quote"},
	} {
		if got := splitWords(line); !slices.Equal(got, want) {
			t.Errorf("splitWords(%q) = %q, want %q", line, got, want)
		}
	}
}
