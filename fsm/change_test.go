package fsm

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"todod/deploy/testseed"
	"todod/fsm/machine"
	"todod/fsm/todo"
)

// The limits of size and age decide which changes are kept. A node that was restarted in between keeps the same ones.
func TestChangeRetention(t *testing.T) {
	testseed.Check(t, func(rt *rapid.T) {
		n := newNode(t)
		n.tb = rt
		n.r.limits.changeBytes, n.r.limits.changeLife = 3000, 100   // the usual limits, in bytes and ms
		n.r.limits.minChanges, n.r.limits.minChangesBytes = 5, 6000 // the newest five have only this size limit
		lim := n.r.limits
		type row struct {
			time int64
			size uint64
		}
		var rows []row // of all revs
		firstKept := 1 // the oldest rev that the model keeps
		now := int64(0)
		for range rapid.IntRange(1, 60).Draw(rt, "commands") {
			// Add a to-do. The size of its change is the growth of the total, plus what was trimmed.
			now += rapid.Int64Range(0, 40).Draw(rt, "later")
			title := strings.Repeat("x", rapid.IntRange(1, 2000).Draw(rt, "long"))
			bytesBefore, trimmedBytes := n.r.meta.ChangeBytes, uint64(0)
			n.doAt(now, addCommand("bob", title))
			m := n.r.meta
			for i := firstKept; i < int(m.FirstChange); i++ {
				trimmedBytes += rows[i-1].size
			}
			rows = append(rows, row{now, m.ChangeBytes + trimmedBytes - bytesBefore})
			if rapid.IntRange(0, 9).Draw(rt, "restart") == 0 {
				n.r.oldestChange = oldestChange{} // as after a restart
			}

			// The model drops the oldest changes until the rest may stay. The newest change always stays.
			keptBytes := uint64(0)
			for _, r := range rows[firstKept-1:] {
				keptBytes += r.size
			}
			for ; firstKept < len(rows); firstKept++ {
				expired := now-rows[firstKept-1].time >= lim.changeLife
				amongNewest := len(rows)-firstKept+1 <= int(lim.minChanges)
				withinUsualLimits := keptBytes <= lim.changeBytes && !expired
				if keptBytes <= lim.minChangesBytes && (amongNewest || withinUsualLimits) {
					break
				}
				keptBytes -= rows[firstKept-1].size
			}
			if int(m.FirstChange) != firstKept || m.ChangeBytes != keptBytes {
				rt.Fatalf("%d bytes from rev %d on are kept, want %d from %d on",
					m.ChangeBytes, m.FirstChange, keptBytes, firstKept)
			}
		}

		// A reader can continue after exactly the revs from First-1 to Rev.
		v := n.view()
		defer v.Close()
		w := v.Window()
		changes, _, ok := v.Changes("", w.First-1, 1000, 1<<20)
		hasBothEnds := w.Has(w.First-1) && w.Has(w.Rev)
		hasTrimmed := w.First > 1 && w.Has(w.First-2)
		if !ok || !hasBothEnds || hasTrimmed || w.Has(w.Rev+1) || uint64(len(changes)) != w.Rev-w.First+1 {
			rt.Fatalf("got %d changes, %v, want exactly those of the window %+v", len(changes), ok, w)
		}
	})
}

// One command deletes at most maxTrim changes. Later commands continue.
func TestTrimIsBounded(t *testing.T) {
	n := newNode(t)
	cmds := make([]*machine.Command, 2*maxTrim)
	for i := range cmds {
		cmds[i] = addCommand("bob", "x")
	}
	n.do(cmds...)

	// All have expired. One more command deletes maxTrim of them, and a second all but the newest minChanges.
	later := n.r.limits.changeLife
	lastRev := uint64(len(cmds)) + 2
	for _, want := range []uint64{1 + maxTrim, lastRev - n.r.limits.minChanges + 1} {
		n.doAt(later, addCommand("bob", "x"))
		if first := n.r.meta.FirstChange; first != want {
			t.Errorf("the first change is %d, want %d", first, want)
		}
	}
	n.flushAndCheck()
}

// A cluster that is set to keep fewer changes deletes them in steps, identically on all nodes.
func TestEventsMiB(t *testing.T) {
	n := newNode(t)
	other := newNode(t)
	n.r.limits.minChanges, other.r.limits.minChanges = 10, 10
	const oneMiB, slack = 1 << 20, 1000 // trimming stops within slack bytes below the limit
	setLimit := func(mib uint64) *machine.Command {
		return &machine.Command{Type: TypeSettings, Version: 1, Payload: Settings{EventsMiB: mib}.Encode()}
	}
	cmds := make([]*machine.Command, 4*maxTrim)
	for i := range cmds {
		cmds[i] = addCommand("bob", strings.Repeat("x", 200))
	}
	b := n.backup()

	// Lowering the limit deletes nothing. Each later write deletes at most maxTrim changes.
	n.do(cmds...)
	n.do(setLimit(1))
	if got := n.r.meta.FirstChange; got != 1 {
		t.Errorf("the settings command trimmed %d changes, want none", got-1)
	}
	steps := 0
	for ; n.r.meta.ChangeBytes > oneMiB; steps++ {
		first := n.r.meta.FirstChange
		n.do(addCommand("bob", "x"))
		if trimmed := n.r.meta.FirstChange - first; trimmed == 0 || trimmed > maxTrim {
			t.Fatalf("a command trimmed %d changes, want 1 to maxTrim", trimmed)
		}
	}
	if kept := n.r.meta.ChangeBytes; steps < 3 || kept < oneMiB-slack {
		t.Errorf("%d bytes are kept after %d commands, want just under 1 MiB after at least 3", kept, steps)
	}

	// The limit survives a restart.
	n.flushAndCheck()
	n.crash()
	n.r.limits.minChanges = 10
	n.do(addCommand("bob", "x"))
	if kept := n.r.meta.ChangeBytes; kept > oneMiB || kept < oneMiB-slack {
		t.Errorf("%d bytes are kept after a crash, want just under 1 MiB", kept)
	}

	// A node that starts from a snapshot trims alike. A limit of 0 leaves the setting unchanged.
	if err := errors.Join(n.r.Flush(), installSnapshot(n, other)); err != nil {
		t.Fatal(err)
	}
	other.log = slices.Clone(n.log)
	for _, n := range []*node{n, other} {
		n.do(setLimit(2), addCommand("bob", "y"), setLimit(0))
		n.do(cmds[:2*maxTrim]...)
		if m := n.r.meta; m.EventsMiB != 2 || m.ChangeBytes < 2*oneMiB-slack || m.ChangeBytes > 2*oneMiB {
			t.Errorf("got %d bytes of changes, want just under 2 MiB", m.ChangeBytes)
		}
	}
	if n.r.Hash() != other.r.Hash() {
		t.Error("the nodes differ")
	}

	// After a restore the limit can still be set. Too high a value is cut to the maximum.
	n.stageBackup(b)
	n.do(restoreCommand(b, restoredEpoch))
	n.do(setLimit(2000))
	v := n.view()
	defer v.Close()
	if got := v.Settings(); got != (Settings{TrashDays: todo.TrashDays, EventsMiB: todo.MaxEventsMiB}) {
		t.Errorf("the settings are %+v, want the default days of the trash and MaxEventsMiB", got)
	}
}

// A client that reads deltas of a list between writes ends with the same list. An entry comes at most once in deltas
// without a write between them.
func TestDeltas(t *testing.T) {
	testseed.Check(t, func(rt *rapid.T) {
		n := newNode(t)
		n.tb = rt
		clientCopy := map[uint64]string{} // the entries of the list bob, by ID
		since := uint64(0)                // the rev up to which the client has read
		lists := []string{"bob", "ann", "bo"}
		kinds := []todo.Kind{todo.Add, todo.Put, todo.Patch, todo.Delete, todo.Move, todo.Copy}
		write := func() {
			op := todo.Op{Kind: rapid.SampledFrom(kinds).Draw(rt, "kind"),
				List: rapid.SampledFrom(lists).Draw(rt, "list"), ID: rapid.Uint64Range(1, 6).Draw(rt, "id"),
				Fields: todo.Fields{Set: todo.FieldTitle, Title: rapid.StringMatching("[a-d]").Draw(rt, "title")}}
			if op.Kind == todo.Move || op.Kind == todo.Copy {
				op.To, op.Fields = rapid.SampledFrom(lists).Draw(rt, "to"), todo.Fields{}
			}
			ops := []todo.Op{op}
			if rapid.Bool().Draw(rt, "batch") {
				ops = append(ops, addOp("bob", "x"), addOp("ann", "bob"))
			}
			n.do(todoCommand(ops...))
		}
		n.do(addCommand("bob", "a"))

		// readDelta applies one delta of a random size to the client's copy, and returns the IDs in it.
		readDelta := func() (ids []uint64, more bool) {
			v := n.view()
			defer v.Close()
			limit := rapid.IntRange(1, 4).Draw(rt, "limit")
			size := rapid.SampledFrom([]int{1, 100, 1 << 20}).Draw(rt, "size")
			d, ok := v.Delta("bob", since, limit, size)
			changedWithoutRev := d.Upto == since && len(d.Entries)+len(d.Gone) > 0
			if !ok || d.Replaced || d.Upto < since || changedWithoutRev {
				rt.Fatalf("Delta gave %+v, %v, want one that continues the list from rev %d", d, ok, since)
			}
			for _, e := range d.Entries {
				clientCopy[e.ID] = entryText(e)
				ids = append(ids, e.ID)
			}
			for _, id := range d.Gone {
				delete(clientCopy, id)
				ids = append(ids, id)
			}
			since = d.Upto
			return ids, since < v.Rev()
		}
		for range rapid.IntRange(1, 40).Draw(rt, "steps") {
			write()
			if rapid.Bool().Draw(rt, "take") {
				readDelta()
			}
		}

		// The writes have ended, and the client catches up. Only a deletion may be reported again.
		seen := map[uint64]bool{}
		for more := true; more; {
			var ids []uint64
			ids, more = readDelta()
			for _, id := range ids {
				if seen[id] && clientCopy[id] != "" {
					rt.Fatalf("got entry %d twice", id)
				}
				seen[id] = true
			}
		}
		v := n.view()
		defer v.Close()
		want := map[uint64]string{}
		page, _ := v.Entries("bob", Query{Limit: todo.MaxPage})
		for _, e := range page {
			want[e.ID] = entryText(e)
		}
		if !maps.Equal(clientCopy, want) {
			rt.Fatalf("after all deltas: got %v, want %v", clientCopy, want)
		}
	})
}

// A delta, which tells what changed in a list after a rev, reports that the list was deleted and made anew. It is
// refused once the changes after that rev are no longer kept.
func TestDeltaOfRecreatedList(t *testing.T) {
	n := newNode(t)
	small := defaultLimits
	small.changeBytes, small.minChangesBytes = 200, 200
	n.limit, n.r.limits = &small, small
	n.do(addCommand("bob", "a"))
	n.do(todoCommand(deleteListOp("bob"))) // rev 2
	n.do(addCommand("bob", "b"))
	const maxEntries, maxBytes = 10, 1 << 20
	v := n.view()
	if d, ok := v.Delta("bob", 1, maxEntries, maxBytes); !ok || !d.Replaced || d.Upto != 2 {
		t.Errorf("Delta gave %+v, %v, want a replaced list up to rev 2", d, ok)
	}
	v.Close()

	// More adds push the early changes out of the 200 bytes that are kept.
	for range 20 {
		n.do(addCommand("bob", "c"))
	}
	v = n.view()
	defer v.Close()
	if d, ok := v.Delta("bob", 3, maxEntries, maxBytes); ok {
		t.Errorf("a delta of changes that are gone: %+v", d)
	}
}

// A renamed list is followed under its new name as if it always had it. Under the old name it is gone.
func TestDeltaOfARenamedList(t *testing.T) {
	n := newNode(t)
	const maxEntries, maxBytes = 10, 1 << 20
	red := &todo.ListFields{Set: todo.ListColour, ListMore: todo.ListMore{Colour: "#ff0000"}}
	n.do(addCommand("bob", "a"))                                                   // rev 1
	n.do(todoCommand(todo.Op{Kind: todo.PatchList, List: "bob", ListFields: red})) // rev 2
	n.do(addCommand("bob", "b"))                                                   // rev 3
	n.do(todoCommand(renameListOp("bob", "rob")))                                  // rev 4
	n.do(addCommand("bob", "of another list"), addCommand("rob", "c"))             // revs 5 and 6
	v := n.view()
	defer v.Close()

	// A limit of one byte ends the delta after the new colour, which does not replace the list.
	if d, ok := v.Delta("bob", 1, maxEntries, 1); !ok || d.Replaced || d.Upto != 2 {
		t.Errorf("coloured: got %+v, %v, want the same list up to rev 2", d, ok)
	}
	if d, ok := v.Delta("bob", 3, maxEntries, maxBytes); !ok || !d.Replaced {
		t.Errorf("renamed, of the old name: got %+v, %v, want a replaced list", d, ok)
	}
	if d, ok := v.Delta("rob", 1, maxEntries, maxBytes); !ok || d.Replaced || d.Upto != 6 || len(d.Entries) != 2 {
		t.Errorf("renamed: got %+v, %v, want the same list with two new entries up to rev 6", d, ok)
	}

	// Both names have the changes up to the rename. After it, each has those of its present list.
	for list, revs := range map[string]string{"bob": "3 4 5", "rob": "3 4 6"} {
		changes, _, ok := v.Changes(list, 2, maxEntries, maxBytes)
		if got := revsOf(changes); !ok || got != revs {
			t.Errorf("renamed, %s: got the revs %s, %v, want %s", list, got, ok, revs)
		}
	}
}

func revsOf(changes []Change) string {
	var revs []string
	for i := range changes {
		revs = append(revs, fmt.Sprint(changes[i].Rev))
	}
	return strings.Join(revs, " ")
}
