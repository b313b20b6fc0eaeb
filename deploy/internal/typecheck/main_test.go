package main

import (
	"os"
	"strings"
	"testing"
)

func TestErrorsOfOneSystemAreFound(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, text := range map[string]string{
		"go.mod":      "module m\ngo 1.24",
		"a.go":        "package m\nfunc a() int { return 1 << 40 }",
		"b_darwin.go": "package m\nfunc b() { missing() }",
	} {
		if err := os.WriteFile(name, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if err := check("linux/amd64", true, []string{"."}); err != nil {
		t.Error(err)
	}
	for system, want := range map[string]string{"linux/arm": "overflows", "darwin/arm64": "undefined: missing"} {
		if err := check(system, true, []string{"."}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", system, err, want)
		}
	}
}
