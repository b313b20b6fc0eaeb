package todo

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"todod/deploy/testseed"
)

// inOrder returns the IDs of a list in its manual order.
func (m *memory) inOrder(list string) (ids []uint64) {
	var at []Position
	for key, e := range m.entries {
		if key.num == m.lists[list].Num {
			at = append(at, e.Position())
		}
	}
	slices.SortFunc(at, Position.Compare)
	for _, p := range at {
		ids = append(ids, p.ID)
	}
	return ids
}

func arrange(id uint64, rel Rel, neighbor uint64) Op {
	return Op{Kind: Arrange, List: "bob", ID: id, Where: Where{rel, neighbor}}
}

// arrangeSlice does with a slice what Arrange does with a list.
func arrangeSlice(ids []uint64, id uint64, w Where) []uint64 {
	ids = slices.DeleteFunc(slices.Clone(ids), func(i uint64) bool { return i == id })
	at := len(ids)
	switch w.Rel {
	case First:
		at = 0
	case Before:
		at = slices.Index(ids, w.Neighbor)
	case After:
		at = slices.Index(ids, w.Neighbor) + 1
	}
	return slices.Insert(ids, at, id)
}

// drawWhere draws a new place for the entry self: an end of the list, or a side of another entry.
func drawWhere(t *rapid.T, ids []uint64, self uint64) Where {
	others := slices.DeleteFunc(slices.Clone(ids), func(i uint64) bool { return i == self })
	w := Where{Rel: rapid.SampledFrom([]Rel{First, Last, Before, After}).Draw(t, "rel")}
	if w.Rel == Before || w.Rel == After {
		if len(others) == 0 {
			return Where{Rel: First}
		}
		w.Neighbor = rapid.SampledFrom(others).Draw(t, "neighbor")
	}
	return w
}

// After random adds, deletes and rearrangements, the manual order of a list equals that of a plain slice of IDs.
// That holds for commands of one operation and for batches.
func TestOrder(t *testing.T) {
	testseed.Check(t, func(t *rapid.T) {
		m := newMemory()
		var ids []uint64 // the expected order
		for range rapid.IntRange(1, 30).Draw(t, "commands") {
			var ops []Op
			for range rapid.IntRange(1, 4).Draw(t, "operations") {
				switch kind := rapid.IntRange(0, 9).Draw(t, "kind"); {
				case kind < 3 || len(ids) == 0:
					ops = append(ops, Op{Kind: Add, List: "bob", Fields: Fields{Title: "x"}})
					newID := m.lists["bob"].LastID + uint64(countAdds(ops)) // the batch is not applied yet
					ids = append(ids, newID)
				case kind == 3:
					id := rapid.SampledFrom(ids).Draw(t, "id")
					ops = append(ops, Op{Kind: Delete, List: "bob", ID: id})
					ids = slices.DeleteFunc(ids, func(i uint64) bool { return i == id })
				default:
					id := rapid.SampledFrom(ids).Draw(t, "id")
					w := drawWhere(t, ids, id)
					ops = append(ops, Op{Kind: Arrange, List: "bob", ID: id, Where: w})
					ids = arrangeSlice(ids, id, w)
				}
			}

			out := m.do(command(ops...))
			if out.Code != OK {
				t.Fatalf("%+v: code %d", ops, out.Code)
			}
			if got := m.inOrder("bob"); !slices.Equal(got, ids) {
				t.Fatalf("after %+v: %v, want %v", ops, got, ids)
			}
		}
	})
}

func countAdds(ops []Op) (n int) {
	for _, op := range ops {
		if op.Kind == Add {
			n++
		}
	}
	return n
}

// Moving entries to the front again and again uses up the free positions there, so other entries must be shifted.
// That is rare, affects few entries, and leaves the rev of an entry that nobody moved as it is.
func TestArrangeShiftsFewEntries(t *testing.T) {
	m := newMemory()
	for range 400 {
		m.do(command(addUnder(0)))
	}
	bystander := entryKey{num: 1, id: 2}

	mostWritten, shiftingCommands := 0, 0
	for i := range 1000 {
		id := uint64(3 + i%38) // the entries 3 to 40 take turns
		front := m.inOrder("bob")[0]
		if front == id {
			continue
		}
		toFront := command(arrange(id, Before, front))
		revBefore := m.entries[bystander].Rev

		// A dry run shows how many entries the command writes.
		dryRun := NewTxn(m)
		if out := dryRun.Do(toFront, 1, m.rev+1); out.Code != OK {
			t.Fatalf("command %d: got code %d, want OK", i, out.Code)
		}
		mostWritten = max(mostWritten, len(dryRun.Entries))
		if len(dryRun.Entries) > 1 {
			shiftingCommands++
		}

		m.do(toFront)
		if m.entries[bystander].Rev != revBefore {
			t.Fatalf("command %d changed another entry's rev", i)
		}
	}
	if shiftingCommands == 0 || shiftingCommands > 40 || mostWritten > 129 {
		t.Errorf("%d commands shifted others and wrote up to %d entries, want 1 to 40 and at most 129",
			shiftingCommands, mostWritten)
	}
}

// An entry can be placed only beside another live entry. The list has entry 1, and entry 2 is deleted.
func TestInvalidPlaces(t *testing.T) {
	m := newMemory()
	m.do(command(addUnder(0), addUnder(0), Op{Kind: Delete, List: "bob", ID: 2}))
	for name, w := range map[string]Where{
		"itself":           {Before, 1},
		"a deleted entry":  {After, 2},
		"an unknown entry": {After, 9},
	} {
		out := m.do(command(arrange(1, w.Rel, w.Neighbor)))
		if out.Code != NoNeighbor {
			t.Errorf("beside %s: got code %d, want NoNeighbor", name, out.Code)
		}
	}
	out := m.do(command(arrange(1, First, 0)))
	if out.Code != OK || out.Changed() {
		t.Errorf("arranging to the current place: got %+v, want no change", out)
	}
}
