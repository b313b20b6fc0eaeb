package datadir

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestSeveralNodesInOneFolder(t *testing.T) {
	data := t.TempDir()
	create := func(id string) string {
		f, err := Open(data, id)
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		if err := f.Change(func(*State) {}); err != nil {
			t.Fatal(err)
		}
		return f.Dir
	}
	first := create("")
	create("second-node")
	create("third-node")

	f, err := Open(data, "")
	if err != nil {
		t.Fatal(err)
	}
	f.Close()
	if f.Dir != first || Find(data, "") != first {
		t.Errorf("a start without an ID opens %s and finds %s, want %s", f.Dir, Find(data, ""), first)
	}
	if got := f.Neighbours(); !slices.Equal(got, []string{"second-node", "third-node"}) {
		t.Errorf("the neighbours are %q", got)
	}
	if _, err := OpenStopped(data, ""); err == nil || !strings.Contains(err.Error(), filepath.Base(first)) {
		t.Errorf("a command on a stopped node must list the nodes and choose none: %v", err)
	}

	if err := os.RemoveAll(first); err != nil {
		t.Fatal(err)
	}
	if _, err := Open(data, ""); err == nil || !strings.Contains(err.Error(), "(second-node, third-node)") {
		t.Errorf("without the host's node: %v", err)
	}
}
