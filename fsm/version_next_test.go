//go:build next

package fsm

import (
	"strings"
	"testing"

	"todod/fsm/todo"
)

// The format of the next release can be used once the cluster is at its version, with the same effect as version 1.
func TestNextFormat(t *testing.T) {
	n := newNode(t)
	add := TodoCommand(&todo.Command{Ops: []todo.Op{addOp("bob", "next: x")}})
	if plain := TodoCommand(&todo.Command{Ops: []todo.Op{addOp("bob", "x")}}); plain.Version != 1 || add.Version != releaseVersion+1 {
		t.Fatalf("versions %d and %d", plain.Version, add.Version)
	}
	if err := n.r.CanPropose(&add); err == nil || !strings.Contains(err.Error(), "of the cluster, which is at 1") {
		t.Errorf("CanPropose gave %v, want a refusal that names version 1 of the cluster", err)
	}
	n.do(versionCommand(MaxVersion))
	if err := n.r.CanPropose(&add); err != nil {
		t.Error(err)
	}
	n.do(&add)
	if n.titles("bob") != "next: x" {
		t.Error(n.titles("bob"))
	}
	n.flushAndCheck()
}
