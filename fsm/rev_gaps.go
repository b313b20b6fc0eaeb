package fsm

import (
	"encoding/binary"
	"errors"

	"todod/fsm/boltstore"
	"todod/fsm/machine"
	"todod/fsm/todo"
)

// A data folder does not show whether it is an old image. If it is one, clients hold the revs of changes that it lacks. So the
// only voter skips a random number of revs at each restart, and those revs never name another change.

const (
	// MinSkip is the least number of revs that a cluster skips at once. The revs of that many lost changes are all in the gap.
	MinSkip = 1 << 24
	// skipRange is the range of the random part. It makes it unlikely that two starts of one image skip to the same revs.
	skipRange = 1 << 30
	// maxSkipTo ends all skipping, after millions of restarts. Revs thus stay below 2^53, where JSON numbers are exact.
	maxSkipTo = 1 << 52
	// maxGaps limits the stored gaps. Beyond it the two oldest become one, and the revs between them count as skipped.
	maxGaps = 1000
)

// SkipRevs is the payload of TypeSkipRevs. It raises the rev without a change.
type SkipRevs struct{ Random uint64 } // decides by how much

// Command returns the command, which only a leader proposes.
func (p SkipRevs) Command() machine.Command {
	return NewCommand(TypeSkipRevs, appendUvarints(nil, p.Random))
}

func (r *Replica) applySkipRevs(p SkipRevs) Result {
	if r.meta.skipRevs(p.Random) {
		r.store.Put(string(tabGaps), r.meta.gaps.row())
	}
	return r.result(todo.OK)
}

// skipRevs raises the rev and records the gap. It reports whether there was room for that.
func (m *meta) skipRevs(random uint64) bool {
	skipped := gap{from: m.Rev, to: m.Rev + MinSkip + random%skipRange}
	if skipped.to > maxSkipTo {
		return false
	}
	m.gaps = m.gaps.with(skipped)
	m.Rev = skipped.to
	return true
}

// isEmpty reports whether the state has had neither a change nor a restore.
func (m *meta) isEmpty() bool { return m.ChangeBytes == 0 && m.Rev == m.gaps.skippedAfter(0) }

// gap is one jump of the rev. Both ends are valid positions with the same data, and to names no change.
type gap struct{ from, to uint64 }

// gaps holds the gaps of an epoch, oldest first, as they are stored. It is a string so that windows can be compared.
type gaps string

const gapSize = 2 * numSize

func (r rows) gaps() gaps {
	payload := r.Get(string(tabGaps))
	if len(payload)%gapSize != 0 {
		boltstore.PanicCorrupt(errors.New("the row of skipped revs has a wrong size"))
	}
	return gaps(payload)
}

func (g gaps) row() []byte { return append(boltstore.NewRow(len(g)), g...) }

func (g gaps) count() int { return len(g) / gapSize }

func (g gaps) at(i int) gap {
	end := (i + 1) * gapSize
	return gap{from: lastNum(string(g[:end-numSize])), to: lastNum(string(g[:end]))}
}

// with returns the gaps and a newer one.
func (g gaps) with(newest gap) gaps {
	if g.count() >= maxGaps {
		g = g[:numSize] + g[numSize+gapSize:] // drops the end of the first and the start of the second
	}
	b := binary.BigEndian.AppendUint64([]byte(g), newest.from)
	return gaps(binary.BigEndian.AppendUint64(b, newest.to))
}

// contain reports whether a rev is between the ends of a gap.
func (g gaps) contain(rev uint64) bool {
	for i := g.count() - 1; i >= 0; i-- {
		if skipped := g.at(i); rev > skipped.from {
			return rev < skipped.to
		}
	}
	return false
}

// skippedAfter returns by how much the rev has jumped since it had a value.
func (g gaps) skippedAfter(rev uint64) (sum uint64) {
	for i := g.count() - 1; i >= 0 && g.at(i).from >= rev; i-- {
		sum += g.at(i).to - g.at(i).from
	}
	return sum
}

// beforeJumps returns the value of the rev before the jumps that led straight to rev, or rev if a change led to it.
func (g gaps) beforeJumps(rev uint64) uint64 {
	oldest := 0
	if g.count() == maxGaps { // the first gap may have changes in it
		oldest = 1
	}
	for i := g.count() - 1; i >= oldest && g.at(i).to == rev; i-- {
		rev = g.at(i).from
	}
	return rev
}

// DataRev returns the oldest valid position that has the view's data. Unlike Rev, it stays the same when the rev jumps.
func (v *View) DataRev() uint64 {
	return max(v.meta.gaps.beforeJumps(v.meta.Rev), v.meta.FirstChange-1)
}

// AfterGaps returns the end of the newest gap, or 0 if the epoch has none. All later revs are consecutive.
func (w Window) AfterGaps() uint64 {
	if w.gaps == "" {
		return 0
	}
	return w.gaps.at(w.gaps.count() - 1).to
}

// Skipped reports whether a rev of the window's epoch can only come from changes that the cluster has lost. Such a rev is in a
// gap, or above the newest rev, since the lost changes may have followed a longer jump. The window must not lag behind the leader's.
func (w Window) Skipped(rev uint64) bool {
	return w.gaps.contain(rev) || w.gaps != "" && rev > w.Rev
}
