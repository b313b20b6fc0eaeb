package datadir

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// A data folder holds three nodes. A start without an ID opens the node that has the default ID, the host's name. An
// offline command refuses to choose.
func TestSeveralNodesInOneFolder(t *testing.T) {
	data := t.TempDir()
	create := func(id string) string {
		f, err := Open(data, id)
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		if err := f.Change(func(*State) {}); err != nil { // writes node.json
			t.Fatal(err)
		}
		return f.Dir
	}
	hostNode := create("")
	create("second-node")
	create("third-node")

	f, err := Open(data, "")
	if err != nil {
		t.Fatal(err)
	}
	f.Close()
	if f.Dir != hostNode || Find(data, "") != hostNode {
		t.Errorf("a start without an ID opens %s and finds %s, want %s", f.Dir, Find(data, ""), hostNode)
	}
	if got := f.Neighbours(); !slices.Equal(got, []string{"second-node", "third-node"}) {
		t.Errorf("the neighbours are %q", got)
	}
	if _, err := OpenStopped(data, ""); err == nil || !strings.Contains(err.Error(), filepath.Base(hostNode)) {
		t.Errorf("a command on a stopped node must list the nodes and choose none: %v", err)
	}

	// Without the host's node, a start does not choose either.
	if err := os.RemoveAll(hostNode); err != nil {
		t.Fatal(err)
	}
	if _, err := Open(data, ""); err == nil || !strings.Contains(err.Error(), "(second-node, third-node)") {
		t.Errorf("without the host's node: %v", err)
	}
}
