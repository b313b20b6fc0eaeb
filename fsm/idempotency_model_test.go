package fsm

import (
	"fmt"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"todod/deploy/testseed"
	"todod/fsm/todo"
)

// modelKey is an idempotency key as the contract describes it.
type modelKey struct {
	key, request string
	time         int64
	first        Result
}

// keyTable compares a replica's keys with the contract.
type keyTable struct {
	n    *node
	now  int64
	kept []modelKey // in arrival order
}

// rows returns the keys of the replica, in arrival order.
func (k *keyTable) rows() (keys []string) {
	v := k.n.view()
	defer v.Close()
	v.rows.Scan(string(tabKeyOrder), prefixEnd(string(tabKeyOrder)), func(_ string, row []byte) bool {
		in := &reader{unread: row}
		in.int()
		keys = append(keys, string(in.unread))
		return true
	})
	return keys
}

// send sends a request with a key, and checks the result and the table.
func (k *keyTable) send(t *rapid.T, key, request string, c *Command) {
	limits := k.n.r.limits
	before := k.n.r.meta
	res := k.n.doAt(k.now, keyed(c, key))
	m := k.n.r.meta
	at := slices.IndexFunc(k.kept, func(e modelKey) bool { return e.key == key })
	young := at >= 0 && k.now-k.kept[at].time < limits.keyLife
	switch {
	case young && k.kept[at].request == request:
		want := k.kept[at].first
		want.Replayed = true
		if !reflect.DeepEqual(res, want) {
			t.Fatalf("replay: got %+v, want %+v", res, want)
		}
	case young:
		if res.Code != KeyReused {
			t.Fatalf("different request with the same key: got %+v, want KeyReused", res)
		}
	case res.Replayed || res.Code == KeyReused:
		t.Fatalf("new or expired key: got %+v, want a fresh result", res)
	}
	if young && (m.Rev != before.Rev || m.Keys != before.Keys || m.Set != before.Set) {
		t.Fatal("a replay, or another request under the key, changed something")
	}
	if young {
		return
	}
	if at >= 0 {
		k.kept = slices.Delete(k.kept, at, at+1)
	}
	k.checkEvictions(t)
	if res.Code == KeysFull {
		full := m.Keys >= limits.keys || m.KeyBytes >= limits.keyBytes
		if !full || m.Rev != before.Rev {
			t.Fatalf("refused with %d keys of %d bytes, rev %d after %d", m.Keys, m.KeyBytes, m.Rev, before.Rev)
		}
		return
	}
	k.kept = append(k.kept, modelKey{key, request, k.now, res})
}

// checkEvictions checks which keys were deleted: the oldest, two at most, and none before its time.
func (k *keyTable) checkEvictions(t *rapid.T) {
	limits := k.n.r.limits
	rows := k.rows()
	gone := 0
	for gone < len(k.kept) && !slices.Contains(rows, keyHash("", k.kept[gone].key)) {
		e := k.kept[gone]
		full := uint64(len(k.kept)-gone) >= limits.keys || limits.keyBytes < 1<<20
		if age := k.now - e.time; age < limits.keyMinLife || age < limits.keyLife && !full {
			t.Fatalf("%s was evicted early, after %d ms and with %d keys stored", e.key, age, len(k.kept)-gone)
		}
		gone++
	}
	if gone > 2 {
		t.Fatalf("one command evicted %d keys, want at most 2", gone)
	}
	k.kept = k.kept[gone:]
	for _, e := range k.kept {
		if !slices.Contains(rows, keyHash("", e.key)) {
			t.Fatalf("%s was evicted before an older key", e.key)
		}
	}
}

// The table of keys follows the contract and its limits, for any sequence and timing of requests.
func TestIdempotencyKeyModel(t *testing.T) {
	dir := t.TempDir()
	testseed.Check(t, func(t *rapid.T) {
		n := rapidNode(t, dir)
		l := defaultLimits
		l.keys, l.keyBytes, l.keyLife, l.keyMinLife = rapid.Uint64Range(2, 8).Draw(t, "keys"), 1<<20, 1000, 100
		if rapid.Bool().Draw(t, "few bytes") {
			l.keys, l.keyBytes = 1000, 1500
		}
		n.limit, n.r.limits = &l, l
		defer func() { n.r.Abandon() }()
		k := &keyTable{n: n}
		n.do(addCommand("bob", "x"))
		t.Repeat(map[string]func(*rapid.T){
			"send": func(t *rapid.T) {
				key := fmt.Sprint("k", rapid.IntRange(0, 14).Draw(t, "key"))
				what := rapid.SampledFrom([]string{"add", "patch", "missing", "condition"}).Draw(t, "request")
				title := strings.Repeat("x", rapid.SampledFrom([]int{1, 300}).Draw(t, "length"))
				op := addOp("bob", title)
				switch what {
				case "patch":
					op = todo.Op{Kind: todo.Patch, List: "bob", ID: 1, Fields: todo.Fields{Set: todo.FieldTitle, Title: title}}
				case "missing":
					op = deleteOp("bob", 9999)
				case "condition":
					op = todo.Op{Kind: todo.Delete, List: "bob", ID: 1, If: todo.Condition{Match: []todo.ETag{{Epoch: 9, Rev: 9}}}}
				}
				k.send(t, key, string(todoCommand(op).Payload), todoCommand(op))
			},
			"time":  func(t *rapid.T) { k.now += rapid.SampledFrom([]int64{1, 40, 100, 999, 1000}).Draw(t, "ms") },
			"flush": func(*rapid.T) { n.flushAndCheck() },
			"crash": func(*rapid.T) { n.crash() },
			"": func(t *rapid.T) {
				m := n.r.meta
				if m.Keys > l.keys || m.KeyBytes > l.keyBytes+uint64(l.keyBody)+64 || m.Keys != uint64(len(k.kept)) {
					t.Fatalf("%d keys of %d bytes, of %d and %d, and %d were kept", m.Keys, m.KeyBytes, l.keys, l.keyBytes, len(k.kept))
				}
			},
		})
		n.flushAndCheck()
		if err := os.RemoveAll(n.dir); err != nil {
			t.Fatal(err)
		}
	})
}

// The limits are those of the contract.
func TestKeyLimits(t *testing.T) {
	if l := defaultLimits; l.keys != 1_000_000 || l.keyBytes != 128<<20 || l.keyLife != 24*3600_000 || l.keyMinLife != 60_000 || l.keyBody != 4096 {
		t.Errorf("the default limits are %+v, want 1,000,000 keys of 128 MiB, kept from a minute to a day, with bodies of 4096 bytes",
			l)
	}
}
