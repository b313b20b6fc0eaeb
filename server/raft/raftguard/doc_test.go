package raftguard

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// Each source file of this package works around a fault of the Raft library. It must name an existing test that shows
// it.
func TestEachFileNamesItsTest(t *testing.T) {
	var tests strings.Builder
	for _, pattern := range []string{"*_test.go", "../../*_test.go", "../consensus/*_test.go"} {
		paths, err := filepath.Glob(pattern)
		if err != nil {
			t.Fatal(err)
		}
		for _, path := range paths {
			b, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			tests.Write(b)
		}
	}

	paths, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range paths {
		if path == "doc.go" || path == "transport.go" || strings.HasSuffix(path, "_test.go") {
			continue // these files hold no workaround
		}
		b, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		names := regexp.MustCompile(`\bTest[A-Z]\w+`).FindAllString(string(b), -1)
		if len(names) == 0 {
			t.Errorf("%s names no test", path)
		}
		for _, name := range names {
			if !strings.Contains(tests.String(), "func "+name+"(") {
				t.Errorf("%s names %s, which does not exist", path, name)
			}
		}
	}
}
