package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// Without a list among its arguments, an import or an export uses a typed -l. Only a person gets the default list.
func TestImportAndExportWithoutAList(t *testing.T) {
	h := newHousehold(t, "add home Tap", "add work Report")
	h.env["TODO_LIST"] = "home"
	file := filepath.Join(t.TempDir(), "tasks.md")
	must(t, os.WriteFile(file, []byte("- [ ] Milk\n"), 0o600))

	for _, line := range []string{"export", "import " + file, "export -l ''", "import -l '' " + file} {
		if out, code := h.try(line); code != 2 || !strings.Contains(out, "no list is named") {
			t.Errorf("in a script, todo %s exits with %d: %s", line, code, out)
		}
	}
	h.want("export -l ''", nil, 2, "no list is named")
	h.want("export | cat", nil, 2, "no list is named")

	h.want("export", nil, 0, "using the default list home", "Tap")
	h.want("export -l work", nil, 0, "Report", "!default list", "!no effect")
	h.want("export work", nil, 0, "Report", "!default list")
	h.want("export -l home work", nil, 0, "Report", "--list has no effect")
	h.want("import "+file, nil, 0, "using the default list home")
	h.want("import -l work "+file, nil, 0, "!default list", "!no effect")
	if out := h.script("export -l work"); !strings.Contains(out, "Report") {
		t.Errorf("in a script, export -l work prints %s", out)
	}
	if got, want := h.todos(), []string{"home: Milk", "home: Tap", "work: Milk", "work: Report"}; !slices.Equal(got, want) {
		t.Errorf("the imports led to %q, want %q", got, want)
	}
}

func TestLoginWithoutAccountsAsksNothing(t *testing.T) {
	h := newHousehold(t)
	h.want("login "+h.node.HTTP, nil, 4, "'todo config server "+h.node.HTTP+"'", "!Name:")
}
