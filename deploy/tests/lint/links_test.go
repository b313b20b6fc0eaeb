package lint_test

import (
	"io/fs"
	"path/filepath"
	"testing"
)

// A clone on Windows turns a symbolic link into a text file, and a module zip omits it.
func TestNoSymbolicLinks(t *testing.T) {
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		switch path {
		case filepath.Join(root, ".git"), filepath.Join(root, "bin"), filepath.Join(root, "data"):
			if d.IsDir() {
				return fs.SkipDir
			}
			return nil
		}
		if d.Type()&fs.ModeSymlink != 0 {
			t.Errorf("%s is a symbolic link, which some clones cannot hold: use an ordinary file", path)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}
