package fsm

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"todod/fsm/todo"
)

func TestShrink(t *testing.T) {
	n := newFamily(t)
	n.do(as("ann", addOp("l", "stays"), addOp("l", "goes")))
	n.attach("ann", "l", 1, randomBytes(1<<20))
	n.attach("ann", "l", 2, randomBytes(6<<20))
	n.flush()
	full := n.r.Space()
	if err := n.r.Shrink(); err != nil || full.Size < 7<<20 || n.r.Space() != full {
		t.Fatalf("a full file of %+v became %+v, %v", full, n.r.Space(), err)
	}
	n.want(todo.OK, as("ann", deleteAndPurgeOps("l", 2)...))
	n.finishSweeps()
	n.flush()
	if n.r.Space().Reclaimable() < 6<<20 {
		t.Fatalf("after the purge: %+v", n.r.Space())
	}
	hash := n.r.Hash()
	n.r.Abandon()

	crashes := map[string]string{}
	r, err := Open(Config{Dir: n.dir, Group: "g1", NoSync: true, Step: func(step string) { crashes[step] = copyDir(t, n.dir) }})
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(r.Shrink(), r.Close()); err != nil || len(crashes) != 5 {
		t.Fatalf("%d steps, %v", len(crashes), err)
	}
	crashes["the end"] = n.dir
	for step, dir := range crashes {
		if _, err := Open(Config{Dir: dir, Group: "g2", NoSync: true}); !errors.Is(err, ErrForeign) {
			t.Fatalf("%s: another cluster opens the file: %v", step, err)
		}
		again := openNode(t, dir, n.log)
		err := again.r.Shrink()
		files, _ := filepath.Glob(filepath.Join(dir, "*"))
		if info, _ := os.Stat(again.r.Path()); err != nil || again.r.Hash() != hash || len(files) != 1 || info.Size() > 3<<20 {
			t.Errorf("%s: %v, the hashes %+v, the files %q, %d bytes", step, err, again.r.Hash(), files, info.Size())
		}
		again.want(todo.OK, as("ann", commentOp("l", 1, "afterwards")))
		again.checkComments()
		again.flushAndCheck()
	}
}
