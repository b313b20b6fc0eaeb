package lint_test

import (
	"go/ast"
	"go/token"
	"slices"
	"strings"
	"testing"
)

const (
	hiddenCall = "a call whose result is not tested stands in the head of an if or a switch: put it on a line before"
	boolMap    = "a map[bool] literal hides a condition: write an if"
)

// A step is easy to miss in the head of a condition, and a condition is easy to miss in a map.
func TestConditionsArePlain(t *testing.T) {
	set := token.NewFileSet()
	walkFiles(t, func(path string, content []byte) {
		if !strings.HasSuffix(path, ".go") {
			return
		}
		checkConditions(parseTest(t, set, path, content), func(at token.Pos, problem string) {
			t.Errorf("%s: %s", set.Position(at), problem)
		})
	})
}

func TestConditionRule(t *testing.T) {
	for statement, want := range map[string][]string{
		"if r.Close(); old {}":                  {hiddenCall},
		"if a {} else if r.Close(); old {}":     {hiddenCall},
		"if <-done; old {}":                     {hiddenCall},
		"switch r.Close(); {}":                  {hiddenCall},
		"switch r.Close(); v.(type) {}":         {hiddenCall},
		`s := map[bool]string{true: "on"}[on]`:  {boolMap},
		"if err := r.Close(); err != nil {}":    nil,
		"if r.Close() != nil {}":                nil,
		"switch v.(type) {}":                    nil,
		`seen := map[string]bool{"milk": true}`: nil,
	} {
		file := parseTest(t, token.NewFileSet(), "p.go", []byte("package p\nfunc f() {"+statement+"}"))
		var got []string
		checkConditions(file, func(_ token.Pos, problem string) { got = append(got, problem) })
		if !slices.Equal(got, want) {
			t.Errorf("the rule says %q about %s, want %q", got, statement, want)
		}
	}
}

// checkConditions reports each bare call in the head of an if or a switch, and each map[bool] literal.
func checkConditions(file *ast.File, report func(at token.Pos, problem string)) {
	ast.Inspect(file, func(n ast.Node) bool {
		if call, ok := initOf(n).(*ast.ExprStmt); ok {
			report(call.Pos(), hiddenCall)
		}
		if literal, ok := n.(*ast.CompositeLit); ok && isBoolMap(literal.Type) {
			report(literal.Pos(), boolMap)
		}
		return true
	})
}

// initOf returns the statement before the semicolon in the head of an if or a switch, or nil.
func initOf(n ast.Node) ast.Stmt {
	switch n := n.(type) {
	case *ast.IfStmt:
		return n.Init
	case *ast.SwitchStmt:
		return n.Init
	case *ast.TypeSwitchStmt:
		return n.Init
	}
	return nil
}

func isBoolMap(typ ast.Expr) bool {
	m, ok := typ.(*ast.MapType)
	if !ok {
		return false
	}
	key, ok := m.Key.(*ast.Ident)
	return ok && key.Name == "bool"
}
