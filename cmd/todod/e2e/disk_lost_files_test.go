package e2e_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"todod/cmd/localnode"
)

// waitVerdict waits until the output of 'todod status' at a node begins with a text.
func (n *node) waitVerdict(begin string) {
	n.t.Helper()
	waitFor(n.t, "the verdict "+begin, func() error {
		if out, _, _ := command(n.t, "status", "--server", n.HTTP); !strings.HasPrefix(out, begin) {
			return fmt.Errorf("%s says\n%s", n.ID, out)
		}
		return nil
	})
}

// A leader whose files are gone would acknowledge writes that it no longer has at its next start.
func TestE2ELeaderWithoutFilesExits(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 3)
	leader := g.leader()
	rest := g.others(leader)
	leader.add("bob", "before")
	gone := filepath.Join(leader.Data, "gone") // at its own path, the node could add a file to the folder during its removal
	must(t, os.Rename(filepath.Join(leader.Data, leader.ID), gone))
	must(t, os.RemoveAll(gone))
	leader.wantExit(74)
	g.leader(rest...).add("bob", "after")
	rest[0].wantTitles("bob", []string{"before", "after"})
}

// A node also exits if its folder is swapped for a copy, or lacks one file. With its own files back in place it has lost nothing.
func TestE2EMovedFilesStopANode(t *testing.T) {
	t.Parallel()
	skipInShortRace(t)
	n := newNode(t, "n1")
	folder, aside := filepath.Join(n.Data, n.ID), filepath.Join(t.TempDir(), "aside")
	var titles []string
	for _, name := range []string{"raft.db", "log", ""} {
		n.start()
		waitReady(t, n)
		titles = append(titles, "moved "+name)
		n.add("bob", "moved "+name)
		path, duplicate := filepath.Join(folder, name), filepath.Join(t.TempDir(), "copy")
		if name == "" { // only a first start writes temporary files, which would fail the copy
			must(t, localnode.CopyFolder(duplicate, folder))
		}
		must(t, os.Rename(path, aside))
		if name == "" {
			must(t, os.Rename(duplicate, folder))
		}
		n.wantExit(74)
		must(t, os.RemoveAll(path))
		must(t, os.Rename(aside, path))
	}
	n.start()
	waitReady(t, n)
	n.wantTitles("bob", titles)
}
