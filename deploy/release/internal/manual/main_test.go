package main

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func TestCopyHasNoDeadLinks(t *testing.T) {
	const repo = "../../../.."
	folder := t.TempDir()
	if err := copyManual(repo, folder); err != nil {
		t.Fatal(err)
	}

	code := regexp.MustCompile("(?s)```.*?```|`[^`\n]*`")
	address := regexp.MustCompile(`(?:\]\(|src="|srcset=")([^)"#: ]+)[)"#]`)
	links := 0
	err := filepath.WalkDir(folder, func(page string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(page) != ".md" {
			return err
		}
		text, err := os.ReadFile(page)
		for _, m := range address.FindAllStringSubmatch(code.ReplaceAllString(string(text), "code"), -1) {
			links++
			target := filepath.Join(filepath.Dir(page), m[1])
			if _, err := os.Stat(target); err != nil || !strings.HasPrefix(target, folder) {
				t.Errorf("%s links to %s, which is not in the copy", page, m[1])
			}
		}
		return err
	})
	if err != nil || links == 0 {
		t.Fatalf("found %d links, %v", links, err)
	}

	pages, _ := filepath.Glob(repo + "/deploy/docs/*.md")
	for _, page := range pages {
		if _, err := os.Stat(filepath.Join(folder, "docs", filepath.Base(page))); err != nil {
			t.Error(err)
		}
	}
	for page, want := range map[string]string{
		"README.md":       "[Install](docs/install.md)",
		"docs/install.md": "[README](../README.md#three-nodes-on-one-computer)",
		"docs/tour.md":    " `Node.Write` validates",
	} {
		if text, _ := os.ReadFile(filepath.Join(folder, page)); !strings.Contains(string(text), want) {
			t.Errorf("%s lacks %s", page, want)
		}
	}
}
