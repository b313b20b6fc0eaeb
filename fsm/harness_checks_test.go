package fsm

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
)

// flushAndCheck flushes the store and checks its counts and hashes.
func (n *node) flushAndCheck() {
	n.tb.Helper()
	bytes := 0
	counted := n.r.store.Waiting(func(key string, row []byte) bool {
		bytes += len(key) + len(row)
		return true
	})
	if counted != bytes {
		n.tb.Fatalf("unflushed bytes: got %d, want %d", counted, bytes)
	}
	n.flush()
	if tx, _, err := n.r.store.BeginChecked(); err != nil {
		n.tb.Fatal(err)
	} else if err := tx.Rollback(); err != nil {
		n.tb.Fatal(err)
	}
	if len(n.fatal) > 0 {
		n.tb.Fatalf("the replica reported the fatal errors %v, want none", n.fatal)
	}
}

// wantSameState checks that two nodes have the same rev and hashes.
func wantSameState(tb tester, a, b *node) {
	tb.Helper()
	ha, hb := a.r.Hash(), b.r.Hash()
	_, ra := a.r.Applied()
	_, rb := b.r.Applied()
	if ha.Chain != hb.Chain || ha.Set != hb.Set || ra != rb {
		tb.Fatalf("states differ: rev %d %+v and rev %d %+v", ra, ha, rb, hb)
	}
}

// revAndHashes formats a node's rev and hashes for comparison with recorded ones.
func revAndHashes(n *node) string {
	h := n.r.Hash()
	_, rev := n.r.Applied()
	return fmt.Sprint(rev, " ", h.Chain, " ", h.Set)
}

// checkUsage finishes all sweeps. It then recounts from the rows what each account uses of the three pools (storage,
// idempotency keys and history), and compares the result with the replica's running counts.
func (n *node) checkUsage() {
	n.tb.Helper()
	n.finishSweeps()
	v := n.view()
	defer v.Close()
	each := func(prefix string, visit func(key string)) {
		v.rows.Scan(prefix, prefixEnd(prefix), func(key string, _ []byte) bool { visit(key); return true })
	}
	var want [poolCount]pool
	for id := range want {
		want[id].held = map[string]usage{}
	}
	payers := -1 // without the cursor
	each(string(tabPayer), func(string) { payers++ })
	each(string(tabList), func(key string) {
		payers--
		payer, num := payerOf(key[1:]), v.rows.list(key[1:]).Num
		want[poolStorage].add(payer, 1, len(key)+len(v.rows.Raw(key))+100)
		for _, table := range []byte{tabEntry, tabTrash} {
			each(numKey(table, num), func(key string) { want[poolStorage].add(payer, 1, len(v.rows.Raw(key))+100) })
		}
		each(numKey(tabComment, num), func(key string) {
			want[poolStorage].add(payer, 1, len(v.rows.Raw(key))+100+new(decodeComment(key, v.rows.Get(key))).FileSize())
		})
	})
	each(string(tabKey), func(key string) {
		if row := decodeKeyRow(v.rows.Get(key)); row.holder != nobody {
			want[poolKeys].add(row.holder, 1, len(row.result))
		}
	})
	each(string([]byte{tabHeld, poolHistory}), func(key string) {
		_, item, _ := strings.Cut(key, "/")
		row := v.rows.traceByRev(placeOfTrace(item), v.rows.Get(item)).body
		want[poolHistory].add(decodeTrace(row).Who, 1, len(row)+64)
	})
	for id := range want {
		if got := n.r.pools[id].held; !maps.Equal(got, want[id].held) || payers != 0 {
			n.tb.Fatalf("pool %d: got %v, want %v; %d payers too many", id, got, want[id].held, payers)
		}
	}
}

// checkHistory checks that each stored change is found in its entry's history, also from a cursor, and that the indexes
// of the history agree with the stored changes.
func (n *node) checkHistory() {
	n.tb.Helper()
	v := n.view()
	defer v.Close()
	byEntry, spans := map[tracePlace][]uint64{}, map[string]uint64{}
	v.rows.ScanBack(prefixEnd(string(tabTraces)), string(tabTraces), func(key string, payload []byte) bool {
		t := v.rows.traceByRev(placeOfTrace(key), payload)
		e, _ := v.rows.entry(t.listNum, t.entryID)
		entry := tracePlace{e.Rev, t.listNum, t.entryID}
		byEntry[entry] = append(byEntry[entry], t.count)
		if t.linked {
			spans[spanKey(t.tracePlace)]++
		}
		if from := v.rows.firstTraceRev(t.listNum); t.rev < from {
			n.tb.Fatalf("the activity of list %d ends at %d, before the change %v", t.listNum, from, t.tracePlace)
		}
		return true
	})

	for entry, want := range byEntry {
		for _, skip := range []int{0, len(want) / 2, len(want) - 1} {
			upto, got := want[skip], []uint64(nil)
			if skip == 0 {
				upto = math.MaxUint64
			}
			for t := range v.rows.history(entry, upto) {
				got = append(got, t.count)
			}
			if !slices.Equal(got, want[skip:]) {
				n.tb.Fatalf("entry %v stores the changes %v, and up to %d shows %v", entry, want, upto, got)
			}
		}
	}

	counted := map[string]uint64{}
	v.rows.Scan(string(tabSpans), prefixEnd(string(tabSpans)), func(key string, payload []byte) bool {
		counted[key] = decodeSpan(payload).changes
		return true
	})
	if !maps.Equal(counted, spans) {
		n.tb.Fatalf("the spans count %v, want %v", counted, spans)
	}
	v.rows.Scan(string(tabHistory), prefixEnd(string(tabHistory)), func(key string, payload []byte) bool {
		if t := v.rows.traceByEntry(key, payload); t.historyKey() != key {
			n.tb.Fatalf("the anchor %q leads to the count %d", key, t.count)
		}
		return true
	})
}
