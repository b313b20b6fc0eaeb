package fsm

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"todod/fsm/todo"
)

// Shrink rewrites a replica's file only if it is mostly free. A crash at any step of the rewrite loses nothing.
func TestShrink(t *testing.T) {
	const mib = 1 << 20
	n := newFamily(t)
	n.do(as("ann", addOp("l", "stays"), addOp("l", "goes")))
	n.attach("ann", "l", 1, randomBytes(1*mib))
	n.attach("ann", "l", 2, randomBytes(6*mib))
	n.flush()

	// A full file stays as it is.
	full := n.r.Space()
	if err := n.r.Shrink(); err != nil || full.Size < 7*mib || n.r.Space() != full {
		t.Fatalf("a full file of %+v became %+v, %v", full, n.r.Space(), err)
	}

	// Purging the larger attachment frees most of the file.
	n.want(todo.OK, as("ann", deleteAndPurgeOps("l", 2)...))
	n.finishSweeps()
	n.flush()
	if n.r.Space().Reclaimable() < 6*mib {
		t.Fatalf("after the purge: got %+v, want 6 MiB to reclaim", n.r.Space())
	}
	hash := n.r.Hash()
	n.r.Abandon()

	// Shrink it, and copy the folder at each step as a crash would leave it.
	crashes := map[string]string{}
	saveCrash := func(step string) { crashes[step] = copyDir(t, n.dir) }
	r, err := Open(Config{Dir: n.dir, ClusterID: "g1", NoSync: true, Step: saveCrash})
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(r.Shrink(), r.Close()); err != nil || len(crashes) != 5 {
		t.Fatalf("got %d steps and the error %v, want 5 steps", len(crashes), err)
	}
	crashes["the end"] = n.dir

	// Each copy still belongs to the cluster g1, shrinks to one small file with the same state, and takes writes.
	for step, dir := range crashes {
		if _, err := Open(Config{Dir: dir, ClusterID: "g2", NoSync: true}); !errors.Is(err, ErrForeign) {
			t.Fatalf("%s: another cluster opens the file: %v", step, err)
		}
		again := openNode(t, dir, n.log)
		err := again.r.Shrink()
		files, _ := filepath.Glob(filepath.Join(dir, "*"))
		info, _ := os.Stat(again.r.Path())
		if err != nil || again.r.Hash() != hash || len(files) != 1 || info.Size() > 3*mib {
			t.Errorf("%s: got %v, the hashes %+v, the files %q and %d bytes, want %+v and one file within 3 MiB",
				step, err, again.r.Hash(), files, info.Size(), hash)
		}
		again.want(todo.OK, as("ann", commentOp("l", 1, "afterwards")))
		again.checkComments()
		again.flushAndCheck()
	}
}
