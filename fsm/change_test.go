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
	"todod/fsm/todo"
)

// The limits of size and age decide which changes are kept. A node that was restarted in between keeps the same ones.
func TestChangeRetention(t *testing.T) {
	testseed.Check(t, func(rt *rapid.T) {
		n := newNode(t)
		n.tb = rt
		n.r.limits.changeBytes, n.r.limits.minChangesBytes, n.r.limits.minChanges, n.r.limits.changeLife = 3000, 6000, 5, 100
		lim := n.r.limits
		type row struct {
			time int64
			size uint64
		}
		var rows []row // of all revs
		first, now := 1, int64(0)
		for range rapid.IntRange(1, 60).Draw(rt, "commands") {
			now += rapid.Int64Range(0, 40).Draw(rt, "later")
			title := strings.Repeat("x", rapid.IntRange(1, 2000).Draw(rt, "long"))
			before, gone := n.r.meta.ChangeBytes, uint64(0)
			n.doAt(now, addCommand("bob", title))
			m := n.r.meta
			for i := first; i < int(m.FirstChange); i++ {
				gone += rows[i-1].size
			}
			rows = append(rows, row{now, m.ChangeBytes + gone - before})
			if rapid.IntRange(0, 9).Draw(rt, "restart") == 0 {
				n.r.oldestChange = oldestChange{} // as after a restart
			}

			sum := uint64(0)
			for _, r := range rows[first-1:] {
				sum += r.size
			}
			for ; first < len(rows); first++ {
				old := now-rows[first-1].time >= lim.changeLife
				few := len(rows)-first+1 <= int(lim.minChanges)
				if sum <= lim.minChangesBytes && (few || sum <= lim.changeBytes && !old) {
					break
				}
				sum -= rows[first-1].size
			}
			if int(m.FirstChange) != first || m.ChangeBytes != sum {
				rt.Fatalf("%d bytes from rev %d on are kept, want %d from %d on", m.ChangeBytes, m.FirstChange, sum, first)
			}
		}
		v := n.view()
		defer v.Close()
		w := v.Window()
		changes, _, ok := v.Changes("", w.First-1, 1000, 1<<20)
		if !ok || !w.Has(w.First-1) || !w.Has(w.Rev) || w.Has(w.Rev+1) || w.First > 1 && w.Has(w.First-2) || uint64(len(changes)) != w.Rev-w.First+1 {
			rt.Fatalf("%d changes of %+v, %v", len(changes), w, ok)
		}
	})
}

// One command deletes at most maxTrim changes. Later commands continue.
func TestTrimIsBounded(t *testing.T) {
	n := newNode(t)
	cmds := make([]*Command, 2*maxTrim)
	for i := range cmds {
		cmds[i] = addCommand("bob", "x")
	}
	n.do(cmds...)
	later := n.r.limits.changeLife
	for _, want := range []uint64{1 + maxTrim, uint64(len(cmds)) + 2 - n.r.limits.minChanges + 1} {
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
	sized := func(mib uint64) *Command {
		return &Command{Type: TypeSettings, Version: 1, Payload: Settings{EventsMiB: mib}.Encode()}
	}
	cmds := make([]*Command, 4*maxTrim)
	for i := range cmds {
		cmds[i] = addCommand("bob", strings.Repeat("x", 200))
	}
	b := n.backup()
	n.do(cmds...)
	n.do(sized(1))
	if got := n.r.meta.FirstChange; got != 1 {
		t.Errorf("the settings command trimmed %d changes, want none", got-1)
	}
	steps := 0
	for ; n.r.meta.ChangeBytes > 1<<20; steps++ {
		first := n.r.meta.FirstChange
		n.do(addCommand("bob", "x"))
		if went := n.r.meta.FirstChange - first; went == 0 || went > maxTrim {
			t.Fatalf("a command trimmed %d changes, want 1 to maxTrim", went)
		}
	}
	if kept := n.r.meta.ChangeBytes; steps < 3 || kept < 1<<20-1000 {
		t.Errorf("%d bytes are kept after %d commands", kept, steps)
	}
	n.flushAndCheck()
	n.crash()
	n.r.limits.minChanges = 10
	n.do(addCommand("bob", "x"))
	if kept := n.r.meta.ChangeBytes; kept > 1<<20 || kept < 1<<20-1000 {
		t.Errorf("%d bytes are kept after a crash", kept)
	}
	if err := errors.Join(n.r.Flush(), installSnapshot(n, other)); err != nil {
		t.Fatal(err)
	}
	other.log = slices.Clone(n.log)
	for _, n := range []*node{n, other} {
		n.do(sized(2), addCommand("bob", "y"), sized(0))
		n.do(cmds[:2*maxTrim]...)
		if m := n.r.meta; m.EventsMiB != 2 || m.ChangeBytes < 2<<20-1000 || m.ChangeBytes > 2<<20 {
			t.Errorf("got %d bytes of changes, want just under 2 MiB", m.ChangeBytes)
		}
	}
	if n.r.Hash() != other.r.Hash() {
		t.Error("the nodes differ")
	}
	n.stageBackup(b)
	n.do(restoreCommand(b, restoredEpoch))
	n.do(sized(2000))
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
		has, since := map[uint64]string{}, uint64(0)
		lists := []string{"bob", "ann", "bo"}
		write := func() {
			op := todo.Op{Kind: rapid.SampledFrom([]todo.Kind{todo.Add, todo.Put, todo.Patch, todo.Delete, todo.Move, todo.Copy}).Draw(rt, "kind"),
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
		take := func() (ids []uint64, more bool) {
			v := n.view()
			defer v.Close()
			d, ok := v.Delta("bob", since, rapid.IntRange(1, 4).Draw(rt, "limit"), rapid.SampledFrom([]int{1, 100, 1 << 20}).Draw(rt, "size"))
			if !ok || d.Replaced || d.Upto < since || d.Upto == since && len(d.Entries)+len(d.Gone) > 0 {
				rt.Fatalf("Delta gave %+v, %v, want one that continues the list from rev %d", d, ok, since)
			}
			for _, e := range d.Entries {
				has[e.ID], ids = entryText(e), append(ids, e.ID)
			}
			for _, id := range d.Gone {
				delete(has, id)
				ids = append(ids, id)
			}
			since = d.Upto
			return ids, since < v.Rev()
		}
		for range rapid.IntRange(1, 40).Draw(rt, "steps") {
			write()
			if rapid.Bool().Draw(rt, "take") {
				take()
			}
		}
		seen := map[uint64]bool{}
		for more := true; more; {
			var ids []uint64
			ids, more = take()
			for _, id := range ids {
				if seen[id] && has[id] != "" {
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
		if !maps.Equal(has, want) {
			rt.Fatalf("after all deltas: got %v, want %v", has, want)
		}
	})
}

func TestDeltaOfRecreatedList(t *testing.T) {
	n := newNode(t)
	small := defaultLimits
	small.changeBytes, small.minChangesBytes = 200, 200
	n.limit, n.r.limits = &small, small
	n.do(addCommand("bob", "a"))
	n.do(todoCommand(deleteListOp("bob")))
	n.do(addCommand("bob", "b"))
	v := n.view()
	if d, ok := v.Delta("bob", 1, 10, 1<<20); !ok || !d.Replaced || d.Upto != 2 {
		t.Errorf("Delta gave %+v, %v, want a replaced list up to rev 2", d, ok)
	}
	v.Close()
	for range 20 {
		n.do(addCommand("bob", "c"))
	}
	v = n.view()
	defer v.Close()
	if d, ok := v.Delta("bob", 3, 10, 1<<20); ok {
		t.Errorf("a delta of changes that are gone: %+v", d)
	}
}

// A renamed list is followed under its new name as if it always had it. Under the old name it is gone.
func TestDeltaOfARenamedList(t *testing.T) {
	n := newNode(t)
	n.do(addCommand("bob", "a"))
	n.do(todoCommand(todo.Op{Kind: todo.PatchList, List: "bob", ListFields: &todo.ListFields{Set: todo.ListColour, ListMore: todo.ListMore{Colour: "#ff0000"}}}))
	n.do(addCommand("bob", "b"))
	n.do(todoCommand(renameListOp("bob", "rob")))
	n.do(addCommand("bob", "of another list"), addCommand("rob", "c"))
	v := n.view()
	defer v.Close()
	if d, ok := v.Delta("bob", 1, 10, 1); !ok || d.Replaced || d.Upto != 2 {
		t.Errorf("coloured: %+v, %v", d, ok)
	}
	if d, ok := v.Delta("bob", 3, 10, 1<<20); !ok || !d.Replaced {
		t.Errorf("renamed, of the old name: %+v, %v", d, ok)
	}
	if d, ok := v.Delta("rob", 1, 10, 1<<20); !ok || d.Replaced || d.Upto != 6 || len(d.Entries) != 2 {
		t.Errorf("renamed: %+v, %v", d, ok)
	}
	for list, revs := range map[string]string{"bob": "3 4 5", "rob": "3 4 6"} {
		changes, _, ok := v.Changes(list, 2, 10, 1<<20)
		if got := revsOf(changes); !ok || got != revs {
			t.Errorf("renamed, %s: %s, %v", list, got, ok)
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
