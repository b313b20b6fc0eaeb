package lint_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var (
	relativeLink = regexp.MustCompile(`\]\(([^)#: ]*)(?:#([^)]+))?\)`)
	codeSpan     = regexp.MustCompile("(?s)```.*?```|`[^`\n]*`")
	heading      = regexp.MustCompile(`(?m)^#+ (.*)$`)
	punctuation  = regexp.MustCompile(`[^\pL\d _-]`)
)

func readFile(t *testing.T, path string) string {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(root, path))
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

// hasAnchor reports whether a heading of the page gets this anchor by GitHub's rules.
func hasAnchor(page, anchor string) bool {
	for _, m := range heading.FindAllStringSubmatch(page, -1) {
		if strings.ReplaceAll(punctuation.ReplaceAllString(strings.ToLower(m[1]), ""), " ", "-") == anchor {
			return true
		}
	}
	return false
}

func TestLinksExist(t *testing.T) {
	walkFiles(t, func(path string, content []byte) {
		if !strings.HasSuffix(path, ".md") || strings.Contains(path, "testdata") {
			return
		}
		for _, m := range relativeLink.FindAllStringSubmatch(codeSpan.ReplaceAllString(string(content), "code"), -1) {
			target := path
			if m[1] != "" {
				target = filepath.Join(filepath.Dir(path), m[1])
			}
			if _, err := os.Stat(filepath.Join(root, target)); err != nil {
				t.Errorf("%s links to %s, which does not exist", path, target)
			} else if m[2] != "" && !hasAnchor(readFile(t, target), m[2]) {
				t.Errorf("%s links to #%s, which is no heading of %s", path, m[2], target)
			}
		}
	})
}

func TestIndexListsEveryPage(t *testing.T) {
	const indexPath = "deploy/docs/README.md"
	index := readFile(t, indexPath)
	walkFiles(t, func(path string, _ []byte) {
		if filepath.Dir(path) != "deploy/docs" || path == indexPath {
			return
		}
		if !strings.Contains(index, "]("+filepath.Base(path)+") |") {
			t.Errorf("the tables of %s lack %s", indexPath, path)
		}
	})
}

// The tour links each function to its file, as in [`Node.Write`](../../server/write.go), and names packages by their folders.
func TestTourNamesWhatExists(t *testing.T) {
	tour := readFile(t, "deploy/docs/tour.md")
	links := regexp.MustCompile("\\[`(?:(\\w+)\\.)?(\\w+)`\\]\\(\\.\\./\\.\\./([^)]+\\.go)\\)").FindAllStringSubmatch(tour, -1)
	if len(links) < 25 || len(links) != strings.Count(tour, ".go)") {
		t.Errorf("%d of %d links to Go files name a function", len(links), strings.Count(tour, ".go)"))
	}
	for _, m := range links {
		receiver, name, file := m[1], m[2], m[3]
		if receiver != "" {
			receiver = `\(\w+ \*?` + receiver + `(\[\w+\])?\) `
		}
		if !regexp.MustCompile(`(?m)^func ` + receiver + name + `[(\[]`).MatchString(readFile(t, file)) {
			t.Errorf("the tour links %s, which that file does not declare", m[0])
		}
	}
	for _, m := range regexp.MustCompile("`((?:httpapi|server|fsm)/[a-z/]+)`").FindAllStringSubmatch(tour, -1) {
		if _, err := os.Stat(filepath.Join(root, m[1])); err != nil {
			t.Errorf("the tour names the package %s: %v", m[1], err)
		}
	}
}

// In a row of the tour's table of files around the core, the first file has its whole path. The others are relative to its folder.
func TestTourNamesTheFilesAroundTheCore(t *testing.T) {
	rows := regexp.MustCompile("(?m)^\\|.*\\.go` \\|$").FindAllString(readFile(t, "deploy/docs/tour.md"), -1)
	if len(rows) == 0 {
		t.Fatal("the tour has no table of the files around the core")
	}
	for _, row := range rows {
		folder := ""
		for _, m := range quotedText.FindAllStringSubmatch(row, -1) {
			path := filepath.Join(folder, m[1])
			if _, err := os.Stat(filepath.Join(root, path)); err != nil {
				t.Errorf("the tour names %s, which does not exist", path)
			}
			if folder == "" {
				folder = filepath.Dir(path)
			}
		}
	}
}
