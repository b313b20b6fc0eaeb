package fsm

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/hashicorp/raft"

	"todod/fsm/machine"
	"todod/fsm/todo"
)

// limitKeys limits the number of a node's idempotency keys and the bytes of their results, also after a restart.
func limitKeys(n *node, keys, bytes uint64) {
	l := defaultLimits
	l.keys, l.keyBytes = keys, bytes
	n.limit, n.r.limits = &l, l
}

// A request that is sent twice with an idempotency key gets the first result, also after a restart.
func TestKeyReplay(t *testing.T) {
	n := newNode(t)
	long := addOp("bob", strings.Repeat("x", 900))
	wrongETag := todo.Condition{Match: []todo.ETag{{Epoch: 9, Rev: 9}}}
	requests := map[string]*machine.Command{
		"add":                 addCommand("bob", "one"),
		"refused":             todoCommand(deleteOp("bob", 99)),
		"precondition":        todoCommand(todo.Op{Kind: todo.Delete, List: "bob", ID: 1, If: wrongETag}),
		"patch":               todoCommand(doneOp("bob", 1)),
		"batch":               todoCommand(addOp("bob", "x"), addOp("bob", "y")),
		"a batch beyond 4 KB": todoCommand(long, long, long, long, long),
	}
	first := map[string]Result{}
	for _, name := range []string{"add", "refused", "precondition", "patch", "batch", "a batch beyond 4 KB"} {
		first[name] = n.do(keyed(requests[name], "key of "+name))[0] // the command keeps its key
	}
	_, rev := n.r.Applied()
	n.do(todoCommand(deleteListOp("bob"))) // a replay still returns the original result

	// check sends all requests again.
	check := func(t *testing.T, n *node) {
		for name, c := range requests {
			got, want := n.do(c)[0], first[name]
			want.Replayed = true
			if name == "a batch beyond 4 KB" { // too large to be stored with its items
				want.Elided, want.Items = true, nil
			}
			if !reflect.DeepEqual(got, want) {
				t.Errorf("%s: got %+v, want %+v", name, got, want)
			}
		}
		if _, now := n.r.Applied(); now != rev+1 { // only the deletion of the list took a rev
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
	restored.log = []*raft.Log{{Index: 100}} // its next log entry must come after the snapshot
	t.Run("at a node that received the replica", func(t *testing.T) { check(t, restored) })
	n.crash()
	t.Run("after a crash", func(t *testing.T) { check(t, n) })
}

// An idempotency key expires after a day of the cluster's time. Its request then runs again, and is stored anew.
func TestKeysExpire(t *testing.T) {
	n := newNode(t)
	day := defaultLimits.keyLife
	n.doAt(0, keyed(addCommand("bob", "one"), "k1"))
	n.doAt(5, keyed(addCommand("bob", "two"), "k2"))
	retryAt := func(ms int64) Result { return n.doAt(ms, keyed(addCommand("bob", "one"), "k1")) }

	got := retryAt(day - 1)
	if !got.Replayed {
		t.Errorf("key before its expiry: got %+v, want a replay", got)
	}
	got = retryAt(day)
	if got.Replayed || got.Code != todo.OK {
		t.Errorf("expired key: got %+v, want a fresh result", got)
	}
	got = retryAt(day + 1)
	if !got.Replayed {
		t.Errorf("key reused after its expiry: got %+v, want a replay", got)
	}
	got = retryAt(0)
	if !got.Replayed {
		t.Errorf("after the leader's clock went back: got %+v, want a replay", got)
	}

	// A new key evicts k2, which has just expired.
	n.doAt(day+5, keyed(addCommand("bob", "three"), "k3"))
	if m := n.r.meta; m.Keys != 2 || n.titles("bob") != "one two one three" {
		t.Errorf("got %d keys and the titles %q, want 2 and one two one three", m.Keys, n.titles("bob"))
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

	// Just before the oldest key may go, a new key is refused. Requests that need no room still work.
	_, rev := n.r.Applied()
	tooEarly := defaultLimits.keyMinLife - 1
	got := n.doAt(tooEarly, keyed(addCommand("bob", "x"), "new"))
	if got.Code != KeysFull {
		t.Errorf("table full of recent keys: got %+v, want KeysFull", got)
	}
	if _, now := n.r.Applied(); now != rev {
		t.Error("a refused command took a rev")
	}
	got = n.doAt(tooEarly, addCommand("bob", "x"))
	if got.Code != todo.OK {
		t.Errorf("without a key: got %+v, want OK", got)
	}
	got = n.doAt(tooEarly, keyed(addCommand("bob", "x"), "k3"))
	if !got.Replayed {
		t.Errorf("with a stored key: got %+v, want a replay", got)
	}

	// A millisecond later, the new key replaces the oldest. Keys are numbered from 1.
	got = n.doAt(tooEarly+1, keyed(addCommand("bob", "x"), "new"))
	if got.Code != todo.OK {
		t.Errorf("when the oldest is 60 s old: got %+v, want OK", got)
	}
	if m := n.r.meta; m.Keys != 10 || m.FirstKey != 2 {
		t.Errorf("got %d keys from %d on, want 10 from 2 on", m.Keys, m.FirstKey)
	}

	// Even when all keys have expired, a command adds one key and evicts at most two.
	const overADay = 100_000_000 // ms
	for i := range 20 {
		before := n.r.meta.Keys
		n.doAt(tooEarly*2+int64(i)*overADay, keyed(addCommand("bob", "x"), fmt.Sprint("late", i)))
		if after := n.r.meta.Keys; after < before-1 {
			t.Errorf("%d keys became %d, want at most one fewer", before, after)
		}
	}
	n.flushAndCheck()
	n.crash()
	n.flushAndCheck()
}

// Writes with idempotency keys are refused once their stored results reach the limit in bytes.
func TestKeyResultBytesAreBounded(t *testing.T) {
	n := newNode(t)
	const maxKeys, maxBytes = 1000, 2000
	limitKeys(n, maxKeys, maxBytes)
	n.do(addCommand("bob", "x"))

	long := strings.Repeat("x", 400)
	stored := 0
	for i := range 50 {
		c := todoCommand(titleOp("bob", 1, fmt.Sprint(i, long)))
		code := n.do(keyed(c, fmt.Sprint("k", i)))[0].Code
		switch code {
		case todo.OK:
			stored++
		case KeysFull:
		default:
			t.Fatalf("got code %d, want OK or KeysFull", code)
		}
	}
	if stored == 0 || stored > 6 { // at most five fit, and one more may cross the limit
		t.Errorf("%d bodies of 400 bytes were kept in 2,000, want 1 to 6", stored)
	}
	n.flushAndCheck()
}

// To complete a repeating to-do, the receiving node reads it at some rev and computes its next date. A retry may
// compute other values, and is still the same request for its idempotency key.
func TestKeysOfComputedCommands(t *testing.T) {
	n := newNode(t)
	n.do(todoCommand(todo.Op{Kind: todo.Add, List: "bob",
		Fields: todo.Fields{Title: "Bins", Date: "2026-11-28", More: &todo.More{Repeat: "FREQ=WEEKLY"}}}))
	complete := func(readRev uint64, next *todo.Next) *machine.Command {
		op := doneOp("bob", 1)
		op.At, op.Next = readRev, next
		return keyed(todoCommand(op), "done")
	}

	// The to-do is at rev 1. Any other rev is refused as Outdated, and the key does not keep that refusal.
	for _, c := range []*machine.Command{complete(0, nil), complete(9, &todo.Next{Date: "2026-12-04", Repeat: "FREQ=WEEKLY"})} {
		res := n.do(c)[0]
		if res.Code != todo.Outdated || res.Replayed {
			t.Fatalf("got code %d, replayed %v, want Outdated and no replay", res.Code, res.Replayed)
		}
	}
	first := n.do(complete(1, &todo.Next{Date: "2026-12-05", Repeat: "FREQ=WEEKLY"}))[0]
	if first.Code != todo.OK || first.Items[0].Entry.Date != "2026-12-05" {
		t.Fatalf("the first completion gave %+v, want OK and the date 2026-12-05", first)
	}

	// Each retry now gets that result, whatever was computed for it.
	first.Replayed = true
	for _, c := range []*machine.Command{
		complete(0, nil),
		complete(2, &todo.Next{Date: "2026-12-12", Repeat: "FREQ=WEEKLY"}),
		complete(1, &todo.Next{}),
	} {
		res := n.do(c)[0]
		if !reflect.DeepEqual(res, first) {
			t.Errorf("a retry gave %+v, want %+v", res, first)
		}
	}

	res := n.do(keyed(todoCommand(doneOp("bob", 2)), "done"))[0]
	if res.Code != KeyReused {
		t.Errorf("another to-do with the same key: got code %d, want KeyReused", res.Code)
	}
}
