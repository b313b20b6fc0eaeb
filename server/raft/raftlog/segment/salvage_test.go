package segment

import (
	"errors"
	"os"
	"testing"

	"github.com/hashicorp/raft"
)

// One zeroed block can hold the header and all entries of a young segment. Only a clean stop tells where such a log ended.
func TestSalvageOfZeroedSegment(t *testing.T) {
	dir := t.TempDir()
	l, err := Open(dir, Options{Owner: "n1", Create: true, NoSync: true, Size: 64 << 10})
	if err != nil {
		t.Fatal(err)
	}
	err = l.StoreLogs([]*raft.Log{{Index: 1, Term: 1, Type: raft.LogNoop}, {Index: 2, Term: 1, Type: raft.LogNoop}})
	end, path := l.End(), l.path(l.newestNumber)
	if err := errors.Join(err, l.Close()); err != nil {
		t.Fatal(err)
	}
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	clear(b[:4096])
	writeFile(t, path, b)

	if r, err := Salvage(dir, 1, Options{Owner: "n1"}); err != nil || !r.Open {
		t.Errorf("after a crash: %+v, %v; want an unknown end", r, err)
	}
	if r, err := Salvage(dir, 1, Options{Owner: "n1", End: &end}); err != nil || r.Open || r.Last != 2 {
		t.Errorf("after a clean stop: %+v, %v; want the end at entry 2", r, err)
	}
}
