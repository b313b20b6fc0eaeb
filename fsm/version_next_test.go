//go:build next

package fsm

import (
	"strings"
	"testing"

	"todod/fsm/todo"
)

// The format of the next release can be used once the cluster is at its version, with the same effect as version 1.
// In a build with the tag "next", a title that begins with "next:" needs that format.
func TestNextFormat(t *testing.T) {
	n := newNode(t)
	add := TodoCommand(&todo.Command{Ops: []todo.Op{addOp("bob", "next: x")}})
	plain := TodoCommand(&todo.Command{Ops: []todo.Op{addOp("bob", "x")}})
	if plain.Version != 1 || add.Version != releaseVersion+1 {
		t.Fatalf("got the versions %d and %d, want 1 and %d", plain.Version, add.Version, releaseVersion+1)
	}
	if err := n.r.CanPropose(&add); err == nil || !strings.Contains(err.Error(), "of the cluster, which is at 1") {
		t.Errorf("CanPropose gave %v, want a refusal that names version 1 of the cluster", err)
	}

	n.do(versionCommand(MaxVersion))
	if err := n.r.CanPropose(&add); err != nil {
		t.Error(err)
	}
	n.do(&add)
	if got := n.titles("bob"); got != "next: x" {
		t.Errorf("got the titles %q, want \"next: x\"", got)
	}
	n.flushAndCheck()
}
