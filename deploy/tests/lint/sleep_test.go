package lint_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// maySleep matches the functions that poll for a condition, and those of benchmarks.
var maySleep = regexp.MustCompile(`^(?i)(wait|poll|eventually|bench)`)

// Tests that sleep are slow on a fast machine and fail on a slow one. Sleeping is allowed in files that run in virtual time, and
// in the functions that maySleep matches.
func TestNoSleeping(t *testing.T) {
	set, packages := token.NewFileSet(), map[string][]*ast.File{}
	walkFiles(t, func(path string, content []byte) {
		if isTestCode(path) {
			packages[filepath.Dir(path)] = append(packages[filepath.Dir(path)], parseTest(t, set, path, content))
		}
	})
	for _, files := range packages {
		for _, at := range sleeps(set, files) {
			t.Errorf("%s: a test sleeps: wait for a condition", at)
		}
	}
}

func TestSleepRule(t *testing.T) {
	set := token.NewFileSet()
	var files []*ast.File
	for name, body := range map[string]string{
		"harness_test.go": "func inBubble(t *T, f func(*T)) { synctest.Test(t, f) }",
		"direct_test.go":  "func TestA(t *T) { synctest.Test(t, func(*T) { time.Sleep(1) }) }",
		"helped_test.go":  "func TestB(t *T) { inBubble(t, func(*T) { time.Sleep(1) }) }",
		"sleep_test.go":   "func TestC(t *T) { time.Sleep(1) }",
		"after_test.go":   "func TestD(t *T) { <-time.After(1) }",
		"timeout_test.go": "func TestE(t *T) { select { case <-done: case <-time.After(1): } }",
		"poll_test.go":    "func waitFor(t *T) { time.Sleep(1) }",
	} {
		files = append(files, parseTest(t, set, name, []byte("package p\n"+body)))
	}
	var got []string
	for _, at := range sleeps(set, files) {
		got = append(got, at.Filename)
	}
	slices.Sort(got)
	if !slices.Equal(got, []string{"after_test.go", "sleep_test.go"}) {
		t.Errorf("the rule refuses %v", got)
	}
}

func parseTest(t *testing.T, set *token.FileSet, path string, content []byte) *ast.File {
	t.Helper()
	file, err := parser.ParseFile(set, path, content, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	return file
}

// sleeps returns where the test files of one package sleep in real time. A file runs in virtual time if it names synctest.Test
// or a function that calls it. The files sim_*_test.go are the parts of the simulator, which always does.
func sleeps(set *token.FileSet, files []*ast.File) (found []token.Position) {
	virtual := map[string]bool{"synctest": true}
	for _, file := range files {
		for _, decl := range file.Decls {
			if fn, ok := decl.(*ast.FuncDecl); ok && fn.Recv == nil && names(fn, map[string]bool{"synctest": true}) {
				virtual[fn.Name.Name] = true
			}
		}
	}
	for _, file := range files {
		if names(file, virtual) || strings.HasPrefix(filepath.Base(set.Position(file.Pos()).Filename), "sim_") {
			continue
		}
		for _, decl := range file.Decls {
			if fn, ok := decl.(*ast.FuncDecl); !ok || !maySleep.MatchString(fn.Name.Name) {
				for _, pos := range sleepsIn(decl) {
					found = append(found, set.Position(pos))
				}
			}
		}
	}
	return found
}

// sleepsIn finds time.Sleep, and <-time.After unless it is one of several cases of a select.
func sleepsIn(decl ast.Decl) (found []token.Pos) {
	timeouts := map[ast.Stmt]bool{}
	for n := range ast.Preorder(decl) {
		switch n := n.(type) {
		case *ast.SelectStmt:
			for _, c := range n.Body.List {
				timeouts[c.(*ast.CommClause).Comm] = len(n.Body.List) > 1
			}
		case *ast.ExprStmt:
			if receive, ok := n.X.(*ast.UnaryExpr); ok && !timeouts[n] {
				if call, ok := receive.X.(*ast.CallExpr); ok && isTimeFunc(call.Fun, "After") {
					found = append(found, n.Pos())
				}
			}
		case *ast.SelectorExpr:
			if isTimeFunc(n, "Sleep") {
				found = append(found, n.Pos())
			}
		}
	}
	return found
}

func isTimeFunc(e ast.Expr, name string) bool {
	sel, ok := e.(*ast.SelectorExpr)
	return ok && sel.Sel.Name == name && names(sel.X, map[string]bool{"time": true})
}

// names reports whether one of the identifiers occurs in a node.
func names(in ast.Node, idents map[string]bool) bool {
	for n := range ast.Preorder(in) {
		if id, ok := n.(*ast.Ident); ok && idents[id.Name] {
			return true
		}
	}
	return false
}
