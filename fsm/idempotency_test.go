package fsm

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/hashicorp/raft"

	"todod/fsm/todo"
)

func limitKeys(n *node, keys, bytes uint64) {
	l := defaultLimits
	l.keys, l.keyBytes = keys, bytes
	n.limit, n.r.limits = &l, l
}

// A request that is sent twice with an idempotency key gets the first result, also after a restart.
func TestKeyReplay(t *testing.T) {
	n := newNode(t)
	long := strings.Repeat("x", 900)
	requests := map[string]*Command{
		"add":                 addCommand("bob", "one"),
		"refused":             todoCommand(deleteOp("bob", 99)),
		"precondition":        todoCommand(todo.Op{Kind: todo.Delete, List: "bob", ID: 1, If: todo.Condition{Match: []todo.ETag{{Epoch: 9, Rev: 9}}}}),
		"patch":               todoCommand(todo.Op{Kind: todo.Patch, List: "bob", ID: 1, Fields: todo.Fields{Set: todo.FieldDone, Done: true}}),
		"batch":               todoCommand(addOp("bob", "x"), addOp("bob", "y")),
		"a batch beyond 4 KB": todoCommand(addOp("bob", long), addOp("bob", long), addOp("bob", long), addOp("bob", long), addOp("bob", long)),
	}
	first := map[string]Result{}
	for _, name := range []string{"add", "refused", "precondition", "patch", "batch", "a batch beyond 4 KB"} {
		first[name] = n.do(keyed(requests[name], "key of "+name))[0]
	}
	_, rev := n.r.Applied()
	n.do(todoCommand(deleteListOp("bob"))) // a replay still returns the original result
	check := func(t *testing.T, n *node) {
		for name, c := range requests {
			got, want := n.do(c)[0], first[name]
			want.Replayed = true
			if name == "a batch beyond 4 KB" {
				want.Elided, want.Items = true, nil
			}
			if !reflect.DeepEqual(got, want) {
				t.Errorf("%s: got %+v, want %+v", name, got, want)
			}
		}
		if _, now := n.r.Applied(); now != rev+1 {
			t.Errorf("replays took revs: %d, want %d", now, rev+1)
		}
		other := keyed(addCommand("bob", "another"), "key of add")
		if got := n.do(other)[0].Code; got != KeyReused {
			t.Errorf("different request with the same key: got code %d, want KeyReused", got)
		}
		n.flushAndCheck()
	}
	n.flush()
	restored := newNode(t)
	if err := installSnapshot(n, restored); err != nil {
		t.Fatal(err)
	}
	restored.log = []*raft.Log{{Index: 100}}
	t.Run("at a node that received the replica", func(t *testing.T) { check(t, restored) })
	n.crash()
	t.Run("after a crash", func(t *testing.T) { check(t, n) })
}

func TestKeysExpire(t *testing.T) {
	n := newNode(t)
	day := defaultLimits.keyLife
	n.doAt(0, keyed(addCommand("bob", "one"), "k1"))
	n.doAt(5, keyed(addCommand("bob", "two"), "k2"))
	if got := n.doAt(day-1, keyed(addCommand("bob", "one"), "k1")); !got.Replayed {
		t.Errorf("key before its expiry: got %+v, want a replay", got)
	}
	if got := n.doAt(day, keyed(addCommand("bob", "one"), "k1")); got.Replayed || got.Code != todo.OK {
		t.Errorf("expired key: got %+v, want a fresh result", got)
	}
	if got := n.doAt(day+1, keyed(addCommand("bob", "one"), "k1")); !got.Replayed {
		t.Errorf("key reused after its expiry: got %+v, want a replay", got)
	}
	if got := n.doAt(0, keyed(addCommand("bob", "one"), "k1")); !got.Replayed {
		t.Errorf("time ran backwards: %+v", got)
	}
	n.doAt(day+5, keyed(addCommand("bob", "three"), "k3")) // evicts k2
	if m := n.r.meta; m.Keys != 2 || n.titles("bob") != "one two one three" {
		t.Errorf("%d keys, bob has %q", m.Keys, n.titles("bob"))
	}
	n.flushAndCheck()
}

// A full table evicts the oldest idempotency keys, but none that is less than 60 s old.
func TestKeysFull(t *testing.T) {
	n := newNode(t)
	limitKeys(n, 10, 1<<20)
	for i := range 10 {
		n.doAt(int64(i), keyed(addCommand("bob", "x"), fmt.Sprint("k", i)))
	}
	_, rev := n.r.Applied()
	young := defaultLimits.keyMinLife - 1
	if got := n.doAt(young, keyed(addCommand("bob", "x"), "new")); got.Code != KeysFull {
		t.Errorf("table full of recent keys: got %+v, want KeysFull", got)
	}
	if _, now := n.r.Applied(); now != rev {
		t.Error("a refused command took a rev")
	}
	if got := n.doAt(young, addCommand("bob", "x")); got.Code != todo.OK {
		t.Errorf("without a key: %+v", got)
	}
	if got := n.doAt(young, keyed(addCommand("bob", "x"), "k3")); !got.Replayed {
		t.Errorf("a replay needs no room: %+v", got)
	}
	if got := n.doAt(young+1, keyed(addCommand("bob", "x"), "new")); got.Code != todo.OK {
		t.Errorf("when the oldest is 60 s old: %+v", got)
	}
	if m := n.r.meta; m.Keys != 10 || m.FirstKey != 2 {
		t.Errorf("got %d keys from %d on, want 10 from 2 on", m.Keys, m.FirstKey)
	}
	for i := range 20 { // each evicts at most two keys, and no more than necessary
		before := n.r.meta.Keys
		n.doAt(young*2+int64(i)*100_000_000, keyed(addCommand("bob", "x"), fmt.Sprint("late", i)))
		if after := n.r.meta.Keys; before-after > 1 && after < before-1 {
			t.Errorf("%d keys became %d", before, after)
		}
	}
	n.flushAndCheck()
	n.crash()
	n.flushAndCheck()
}

// Writes with idempotency keys are refused once their stored results reach the limit in bytes.
func TestKeyResultBytesAreBounded(t *testing.T) {
	n := newNode(t)
	limitKeys(n, 1000, 2000)
	n.do(addCommand("bob", "x"))
	long := strings.Repeat("x", 400)
	stored := 0
	for i := range 50 {
		c := todoCommand(todo.Op{Kind: todo.Patch, List: "bob", ID: 1, Fields: todo.Fields{Set: todo.FieldTitle, Title: fmt.Sprint(i, long)}})
		switch n.do(keyed(c, fmt.Sprint("k", i)))[0].Code {
		case todo.OK:
			stored++
		case KeysFull:
		default:
			t.Fatal("refused for another reason")
		}
	}
	if stored == 0 || stored > 6 {
		t.Errorf("%d bodies of 400 bytes were kept in 2,000", stored)
	}
	n.flushAndCheck()
}

// A request with a key stays the same request when its command is computed again. Outdated is not kept as its result.
func TestKeysOfComputedCommands(t *testing.T) {
	n := newNode(t)
	n.do(todoCommand(todo.Op{Kind: todo.Add, List: "bob", Fields: todo.Fields{Title: "Bins", Date: "2026-11-28", More: &todo.More{Repeat: "FREQ=WEEKLY"}}}))
	doing := func(at uint64, next *todo.Next) *Command {
		op := doneOp("bob", 1)
		op.At, op.Next = at, next
		return keyed(todoCommand(op), "done")
	}
	for _, c := range []*Command{doing(0, nil), doing(9, &todo.Next{Date: "2026-12-04", Repeat: "FREQ=WEEKLY"})} {
		if res := n.do(c)[0]; res.Code != todo.Outdated || res.Replayed {
			t.Fatalf("%d, replayed %v", res.Code, res.Replayed)
		}
	}
	first := n.do(doing(1, &todo.Next{Date: "2026-12-05", Repeat: "FREQ=WEEKLY"}))[0]
	if first.Code != todo.OK || first.Items[0].Entry.Date != "2026-12-05" {
		t.Fatalf("the first completion gave %+v, want OK and the date 2026-12-05", first)
	}
	first.Replayed = true
	for _, c := range []*Command{doing(0, nil), doing(2, &todo.Next{Date: "2026-12-12", Repeat: "FREQ=WEEKLY"}), doing(1, &todo.Next{})} {
		if res := n.do(c)[0]; !reflect.DeepEqual(res, first) {
			t.Errorf("%+v, want %+v", res, first)
		}
	}
	if res := n.do(keyed(todoCommand(doneOp("bob", 2)), "done"))[0]; res.Code != KeyReused {
		t.Errorf("another request: %d", res.Code)
	}
}
