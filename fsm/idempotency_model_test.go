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
	"todod/fsm/machine"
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
		in.int() // skip the time
		keys = append(keys, string(in.unread))
		return true
	})
	return keys
}

// send applies the command c with an idempotency key, checks the outcome against the model, and updates the model.
// request identifies the contents of c. k.kept holds the keys that the replica must have, with their first results.
func (k *keyTable) send(t *rapid.T, key, request string, c *machine.Command) {
	limits := k.n.r.limits
	before := k.n.r.meta
	res := k.n.doAt(k.now, keyed(c, key))
	after := k.n.r.meta

	// Until a key expires, the same request gets its first result, and any other request is refused.
	at := slices.IndexFunc(k.kept, func(e modelKey) bool { return e.key == key })
	live := at >= 0 && k.now-k.kept[at].time < limits.keyLife
	switch {
	case live && k.kept[at].request == request:
		want := k.kept[at].first
		want.Replayed = true
		if !reflect.DeepEqual(res, want) {
			t.Fatalf("replay: got %+v, want %+v", res, want)
		}
	case live:
		if res.Code != KeyReused {
			t.Fatalf("different request with the same key: got %+v, want KeyReused", res)
		}
	case res.Replayed || res.Code == KeyReused:
		t.Fatalf("new or expired key: got %+v, want a fresh result", res)
	}
	if live {
		if after.Rev != before.Rev || after.Keys != before.Keys || after.Set != before.Set { // Set hashes all rows
			t.Fatal("a replay, or another request under the key, changed something")
		}
		return
	}

	// The key is stored anew, which may evict others. Only a full table may refuse it, and then nothing is written.
	if at >= 0 { // it had expired
		k.kept = slices.Delete(k.kept, at, at+1)
	}
	k.checkEvictions(t)
	if res.Code == KeysFull {
		full := after.Keys >= limits.keys || after.KeyBytes >= limits.keyBytes
		if !full || after.Rev != before.Rev {
			t.Fatalf("refused with %d keys of %d bytes, rev %d after %d",
				after.Keys, after.KeyBytes, after.Rev, before.Rev)
		}
		return
	}
	k.kept = append(k.kept, modelKey{key, request, k.now, res})
}

// checkEvictions checks which idempotency keys the last command has deleted from the replica, and drops them from the
// model's list k.kept, which is ordered by age. Only the two oldest may go. A key must stay for keyLife, or for the
// shorter keyMinLife if the table is full.
func (k *keyTable) checkEvictions(t *rapid.T) {
	limits := k.n.r.limits
	rows := k.rows() // the hashes of the keys that the replica still has

	gone := 0
	for gone < len(k.kept) && !slices.Contains(rows, keyHash("", k.kept[gone].key)) {
		e := k.kept[gone]
		// The model does not count bytes, so a table with a small limit in bytes may be full at any time.
		limitedByBytes := limits.keyBytes < 1<<20
		mayBeFull := uint64(len(k.kept)-gone) >= limits.keys || limitedByBytes
		minAge := limits.keyLife
		if mayBeFull {
			minAge = limits.keyMinLife
		}
		if age := k.now - e.time; age < minAge {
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

// The table of idempotency keys agrees with a model and keeps its limits, for any sequence of requests, pauses, flushes
// and crashes. model.send checks that a retry gets its first result, that another request with a stored key is refused,
// and that keys are evicted oldest first and never early.
func TestIdempotencyKeyModel(t *testing.T) {
	dir := t.TempDir()
	testseed.Check(t, func(t *rapid.T) {
		n := rapidNode(t, dir)

		// The table soon fills up, either by its number of keys or by the bytes of their results.
		small := defaultLimits
		small.keys = rapid.Uint64Range(2, 8).Draw(t, "keys")
		small.keyBytes = 1 << 20
		small.keyLife, small.keyMinLife = 1000, 100 // ms
		if rapid.Bool().Draw(t, "few bytes") {
			small.keys, small.keyBytes = 1000, 1500
		}
		n.limit, n.r.limits = &small, small
		defer func() { n.r.Abandon() }()

		model := &keyTable{n: n}
		n.do(addCommand("bob", "x"))
		t.Repeat(map[string]func(*rapid.T){
			"send": func(t *rapid.T) {
				key := fmt.Sprint("k", rapid.IntRange(0, 14).Draw(t, "key"))
				what := rapid.SampledFrom([]string{"add", "patch", "missing", "condition"}).Draw(t, "request")
				title := strings.Repeat("x", rapid.SampledFrom([]int{1, 300}).Draw(t, "length"))
				op := addOp("bob", title)
				switch what {
				case "patch":
					op = titleOp("bob", 1, title)
				case "missing": // refused: no such entry
					op = deleteOp("bob", 9999)
				case "condition": // refused: a wrong ETag
					op = deleteOp("bob", 1)
					op.If.Match = []todo.ETag{{Epoch: 9, Rev: 9}}
				}
				model.send(t, key, string(todoCommand(op).Payload), todoCommand(op))
			},
			"time":  func(t *rapid.T) { model.now += rapid.SampledFrom([]int64{1, 40, 100, 999, 1000}).Draw(t, "ms") },
			"flush": func(*rapid.T) { n.flushAndCheck() },
			"crash": func(*rapid.T) { n.crash() },
			"": func(t *rapid.T) { // runs after each action
				m := n.r.meta
				maxBytes := small.keyBytes + uint64(small.keyBody) + 64 // the last result may cross the limit
				if m.Keys > small.keys || m.KeyBytes > maxBytes || m.Keys != uint64(len(model.kept)) {
					t.Fatalf("got %d keys of %d bytes, want the model's %d, and at most %d keys of %d bytes",
						m.Keys, m.KeyBytes, len(model.kept), small.keys, maxBytes)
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
	l := defaultLimits
	if l.keys != 1_000_000 || l.keyBytes != 128<<20 || l.keyBody != 4096 {
		t.Errorf("the default limits are %+v, want 1,000,000 keys of 128 MiB, with bodies of 4096 bytes", l)
	}
	if l.keyMinLife != 60_000 || l.keyLife != 24*3600_000 {
		t.Errorf("keys are kept from %d to %d ms, want from a minute to a day", l.keyMinLife, l.keyLife)
	}
}
