// Manual copies the README, and the pages and files that it leads to, into the folder of a package's documentation.
// Run it in the repository root:
//
//	go run ./deploy/release/internal/manual FOLDER
//
// The files of deploy go to the top of that folder, so their links are rewritten. A link to source code becomes plain text.
package main

import (
	"log"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

var (
	// link matches a relative link of Markdown. Its groups are the text, the file and the anchor.
	link = regexp.MustCompile(`\[([^\[\]]*)\]\(([^)#: ]+)(#[^)]*)?\)`)
	// picture matches the relative address of a picture in HTML. Its groups are the attribute and the file.
	picture = regexp.MustCompile(`\b(src|srcset)="([^": ]+)"`)
)

func main() {
	if len(os.Args) != 2 {
		log.Fatal("give the folder for the manual")
	}
	if err := copyManual(".", os.Args[1]); err != nil {
		log.Fatal(err)
	}
}

// copier copies files of a repository. It names them by their paths in the repository.
type copier struct {
	repo    string
	pending []string
	seen    map[string]bool
}

func copyManual(repo, folder string) error {
	c := &copier{repo: repo, seen: map[string]bool{}}
	c.add("README.md")
	for i := 0; i < len(c.pending); i++ { // rewrite adds files
		file := c.pending[i]
		content, err := os.ReadFile(filepath.Join(repo, file))
		if err != nil {
			return err
		}
		if filepath.Ext(file) == ".md" {
			content = []byte(c.rewrite(file, string(content)))
		}

		to := filepath.Join(folder, installedPath(file))
		if err := os.MkdirAll(filepath.Dir(to), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(to, content, 0o644); err != nil {
			return err
		}
	}
	return nil
}

func (c *copier) add(file string) {
	if !c.seen[file] {
		c.seen[file] = true
		c.pending = append(c.pending, file)
	}
}

// installedPath returns the path of a file in the documentation's folder.
func installedPath(file string) string {
	if file == "deploy/README.md" { // the main README is at the top
		return file
	}
	return strings.TrimPrefix(file, "deploy/")
}

// rewrite returns the text of a page with the links of its copy.
func (c *copier) rewrite(page, text string) string {
	text = link.ReplaceAllStringFunc(text, func(whole string) string {
		m := link.FindStringSubmatch(whole)
		words, anchor := m[1], m[3]
		address, copied := c.follow(page, m[2])
		if !copied {
			return words
		}
		return "[" + words + "](" + address + anchor + ")"
	})
	return picture.ReplaceAllStringFunc(text, func(whole string) string {
		m := picture.FindStringSubmatch(whole)
		address, _ := c.follow(page, m[2])
		return m[1] + `="` + address + `"`
	})
}

// follow adds the file that a page links to, and returns its address from the page's copy. It returns false for source code.
func (c *copier) follow(page, address string) (string, bool) {
	file := filepath.Join(filepath.Dir(page), address)
	info, err := os.Stat(filepath.Join(c.repo, file))
	if err != nil { // an example that only looks like a link
		return address, true
	}
	isPage := filepath.Ext(file) == ".md"
	isSample := strings.HasPrefix(file, "deploy/") && filepath.Ext(file) != ".go" && !info.IsDir() // or a picture
	if !isPage && !isSample {
		return address, false
	}

	c.add(file)
	installed, _ := filepath.Rel(filepath.Dir(installedPath(page)), installedPath(file)) // both are relative
	return installed, true
}
