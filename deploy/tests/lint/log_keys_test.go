package lint_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"slices"
	"strings"
	"testing"
)

// betterLogKeys maps the keys that log lines must not use to those that they should.
var betterLogKeys = map[string]string{
	`"error"`: "err", `"id"`: "node or peer", `"member"`: "peer", `"server"`: "peer", `"peers"`: "peer or addr", `"from"`: "peer or client",
}

func TestLogKeys(t *testing.T) {
	walkFiles(t, func(path string, content []byte) {
		if !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return
		}
		set := token.NewFileSet()
		file, err := parser.ParseFile(set, path, content, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for n := range ast.Preorder(file) {
			call, ok := n.(*ast.CallExpr)
			if !ok {
				continue
			}
			if sel, ok := call.Fun.(*ast.SelectorExpr); !ok || !slices.Contains([]string{"Debug", "Info", "Warn", "Error"}, sel.Sel.Name) {
				continue
			}
			for i := 1; i < len(call.Args); i += 2 {
				if key, ok := call.Args[i].(*ast.BasicLit); ok && betterLogKeys[key.Value] != "" {
					t.Errorf("%s: got the log key %s, want %s", set.Position(key.Pos()), key.Value, betterLogKeys[key.Value])
				}
			}
		}
	})
}
