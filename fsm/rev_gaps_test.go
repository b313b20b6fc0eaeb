package fsm

import (
	"math"
	"slices"
	"testing"

	"todod/fsm/todo"
)

// skip lets the rev jump, and returns the gap.
func (n *node) skip(random uint64) gap {
	from := n.r.meta.Rev
	return gap{from, n.want(todo.OK, new(SkipRevs{random}.Command())).Rev}
}

func (n *node) undoOf(rev uint64) todo.Code { return n.codeOf(todo.Op{Kind: todo.Undo, Rev: rev}) }

func goldenSkippedRevs(n *node) {
	skipped := n.skip(12345)
	n.do(addCommand("skipped", "after the gap"))
	n.undoOf(skipped.from + 1)
}

// Both ends of each gap are positions from which all later changes follow. No rev between them is one.
func TestGapsKeepTheirEnds(t *testing.T) {
	n := newCurrentNode(t)
	n.do(addCommand("bob", "before"))
	one, two := n.skip(5), n.skip(math.MaxUint64)
	after := n.want(todo.OK, addCommand("bob", "after")).Rev
	if want := (gap{1, 1 + MinSkip + 5}); one != want || after != two.to+1 {
		t.Fatalf("got the gaps %v and %v and then rev %d, want %v first and no rev left out", one, two, after, want)
	}
	n.flushAndCheck()
	n.crash()

	v := n.view()
	for _, since := range []uint64{one.from, one.to, two.to} {
		changes, upto, ok := v.Changes("bob", since, 10, 1<<20)
		if !ok || len(changes) != 1 || changes[0].Rev != after || upto != after || v.Window().Skipped(since) {
			t.Errorf("after rev %d: got %d changes up to %d, %v, want that of rev %d", since, len(changes), upto, ok, after)
		}
		if delta, ok := v.Delta("bob", since, 10, 1<<20); !ok || len(delta.Entries) != 1 {
			t.Errorf("after rev %d: got the delta %+v, %v, want one entry", since, delta, ok)
		}
	}
	inGaps := []uint64{one.from + 1, one.to - 1, two.from + 1, two.to - 1}
	for _, since := range inGaps {
		_, _, hasChanges := v.Changes("", since, 10, 1<<20)
		_, hasDelta := v.Delta("bob", since, 10, 1<<20)
		if hasChanges || hasDelta || v.Window().Has(since) || !v.Window().Skipped(since) {
			t.Errorf("the skipped rev %d counts as a position", since)
		}
	}
	v.Close()

	for _, rev := range append(inGaps, after+1) {
		if code := n.undoOf(rev); code != todo.SkippedRev {
			t.Errorf("the undo of rev %d gave the code %d, want SkippedRev", rev, code)
		}
	}
	if code := n.undoOf(one.from); code != todo.OK {
		t.Errorf("the undo of the change before the gaps gave the code %d, want OK", code)
	}
}

// The newest changes are kept by their number, however many revs lie between them. A gap outlasts the changes around it.
func TestTrimCountsChangesAcrossGaps(t *testing.T) {
	n := newCurrentNode(t)
	n.r.limits.minChanges = 3
	oldest := n.skip(0) // before the first change
	var revs []uint64
	for i := range uint64(8) {
		revs = append(revs, n.doAt(int64(i+1)*n.r.limits.changeLife, addCommand("bob", "x")).Rev)
		for range i % 3 {
			n.skip(i)
		}

		v := n.view()
		changes, _, _ := v.Changes("", v.Window().First-1, 10, 1<<20)
		v.Close()
		var kept []uint64
		for _, c := range changes {
			kept = append(kept, c.Rev)
		}
		if want := revs[max(0, len(revs)-3):]; !slices.Equal(kept, want) {
			t.Fatalf("the revs %v are kept, want %v", kept, want)
		}
	}
	if window, _ := n.r.Window(); !window.Skipped(oldest.from+1) || window.Skipped(revs[0]) {
		t.Error("after trimming, a skipped rev and an expired one are not told apart")
	}
	n.flushAndCheck()
}

func TestGapsAreBounded(t *testing.T) {
	m := newMeta()
	for range maxGaps + 2 {
		m.skipRevs(0)
	}
	if m.gaps.count() != maxGaps || !m.gaps.contain(1) || m.gaps.contain(0) || m.gaps.contain(3*MinSkip) || !m.isEmpty() {
		t.Errorf("got %d gaps, the first %v, want %d and the three oldest as one", m.gaps.count(), m.gaps.at(0), maxGaps)
	}

	m.Rev = maxSkipTo - 1
	if m.skipRevs(0) || m.Rev != maxSkipTo-1 {
		t.Errorf("the rev jumped to %d, beyond its limit", m.Rev)
	}
}

// A node that was only restarted may still join a cluster, and its backups replace none with data.
func TestSkippedRevsAreNoData(t *testing.T) {
	n := newCurrentNode(t)
	n.skip(1)
	if !n.r.meta.isEmpty() {
		t.Error("a cluster without a change is not empty")
	}
	n.do(addCommand("bob", "x"))
	if n.r.meta.isEmpty() {
		t.Error("a cluster with a change is empty")
	}
}

func TestOnlyARestoreElsewhereSkipsRevs(t *testing.T) {
	old := newCurrentNode(t)
	old.do(new(NewCommand(TypeTerm, Term{"n1", 7}.Encode())), addCommand("bob", "kept"))
	backup := old.backup()
	old.do(addCommand("bob", "lost"), addCommand("bob", "lost"), addCommand("bob", "lost"))
	const lostRev = 4

	// The new cluster is already past the rev of the backup.
	n := newCurrentNode(t)
	n.do(new(NewCommand(TypeTerm, Term{"n1", 11}.Encode())), addCommand("eve", "x"), addCommand("eve", "y"))
	n.restoreFrom(backup)
	v := n.view()
	if !v.Window().Has(v.DataRev()) {
		t.Errorf("after the restore, the data's rev %d is no valid position", v.DataRev())
	}
	v.Close()
	if rev := n.want(todo.OK, addCommand("bob", "new")).Rev; rev <= MinSkip || n.undoOf(lostRev) != todo.SkippedRev {
		t.Errorf("the first change on the new cluster has rev %d, want a gap with rev %d before it", rev, lostRev)
	}
	n.flushAndCheck()

	old.restoreFrom(backup)
	if rev := old.r.meta.Rev; rev != lostRev+1 {
		t.Errorf("a restore on the same cluster led to rev %d, want %d", rev, lostRev+1)
	}
}
