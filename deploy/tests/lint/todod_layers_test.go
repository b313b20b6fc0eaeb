package lint_test

import (
	"slices"
	"strings"
	"testing"
)

const tododInternal = "todod/cmd/todod/internal/"

// tododImports has the imports that are allowed between the packages of todod. Each of them may import operator too.
var tododImports = map[string][]string{
	"demo":   {"bench", "logtable"},
	"repair": {"setup"},
	"serve":  {"demo", "setup"},
}

func TestLayersOfTodod(t *testing.T) {
	for _, line := range goList(t, `{{.ImportPath}}:{{join .Imports ","}}`, tododInternal+"...") {
		pkg, imports, _ := strings.Cut(strings.TrimPrefix(line, tododInternal), ":")
		for imp := range strings.SplitSeq(imports, ",") {
			name, isInternal := strings.CutPrefix(imp, tododInternal)
			if isInternal && name != "operator" && !slices.Contains(tododImports[pkg], name) {
				t.Errorf("%s imports %s, but may import only operator and %v", pkg, name, tododImports[pkg])
			}
		}
	}
}
