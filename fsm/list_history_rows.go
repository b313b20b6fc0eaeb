package fsm

import (
	"encoding/binary"
	"errors"
	"iter"
	"math"

	"todod/fsm/boltstore"
	"todod/fsm/todo"
)

// A change of an entry is stored in one of two layouts. Only this file and list_history_store.go know them.
//
//	          tabTraces, by rev                         tabHistory, by entry
//	indexed   its count                                 the change
//	linked    its count, a link back, and the change    its rev, only if it has an anchor
//
// Clusters before version 6 and restores write the indexed layout. The linked layout appends to the file, where the indexed one
// rewrites a page for each entry. A linked change is found by following links, from the rev of a live entry or from an anchor.
// These changes have an anchor:
//
//   - the newest change of an entry that is not in its list
//   - a change whose successor was deleted
//   - one in anchorEvery, so that any count is reached in fewer than anchorEvery steps

// anchorEvery is the distance between the regular anchors of an entry. It is a power of two, and part of the format.
const anchorEvery = 32

// nextAnchor returns the first count from the given one that gets a regular anchor.
func nextAnchor(count uint64) uint64 { return count | (anchorEvery - 1) }

// tracePlace names a change. It sorts as tabTraces does.
type tracePlace struct{ rev, num, id uint64 }

func (p tracePlace) key() string { return numKey(tabTraces, p.rev, p.num, p.id) }

// placeOfTrace parses a key of tabTraces.
func placeOfTrace(key string) tracePlace {
	if len(key) != 1+3*8 {
		boltstore.PanicCorrupt(errShort)
	}
	return tracePlace{lastNum(key[:1+8]), lastNum(key[:1+2*8]), lastNum(key)}
}

func historyKey(num, id, count uint64) string { return numKey(tabHistory, num, id, ^count) }

// storedTrace is a change in either layout.
type storedTrace struct {
	tracePlace
	count  uint64 // its place in the history of the entry, from 1
	body   []byte // as appendTrace writes it
	linked bool
	before uint64 // the rev of the linked change with the count before, which may be gone by now; 0 for none
}

func (t storedTrace) decode() todo.Trace { return decodeTrace(t.body) }

func (t storedTrace) historyKey() string { return historyKey(t.num, t.id, t.count) }

// isPointer reports whether a row of tabTraces or tabHistory is one number, which leads to the other table. A change is longer.
func isPointer(payload []byte) bool { return len(payload) <= binary.MaxVarintLen64 }

var errMissingTrace = errors.New("the history names a missing change")

// traceByRev returns the change of a row of tabTraces.
func (r rows) traceByRev(at tracePlace, payload []byte) storedTrace {
	if !isPointer(payload) {
		return decodeLinked(at, payload)
	}
	t := storedTrace{tracePlace: at, count: decodeID(payload)}
	if t.body = r.Get(t.historyKey()); t.body == nil {
		boltstore.PanicCorrupt(errMissingTrace)
	}
	return t
}

// traceByEntry returns the change of a row of tabHistory.
func (r rows) traceByEntry(key string, payload []byte) storedTrace {
	if len(key) != 1+3*8 {
		boltstore.PanicCorrupt(errShort)
	}
	in := reader{b: payload}
	at := tracePlace{in.uvarint(), lastNum(key[:1+8]), lastNum(key[:1+2*8])} // an anchor and a change both begin with the rev
	if !isPointer(payload) {
		return storedTrace{tracePlace: at, count: ^lastNum(key), body: payload}
	}
	t, ok := r.linkedTrace(at)
	if !ok {
		boltstore.PanicCorrupt(errMissingTrace)
	}
	return t
}

// appendLink appends the part of a linked row that precedes the change. The link is the distance between the revs.
func appendLink(b []byte, t *storedTrace) []byte { return appendUvarints(b, t.count, t.rev-t.before) }

func decodeLinked(at tracePlace, payload []byte) storedTrace {
	in := reader{b: payload}
	count, distance := in.uvarint(), in.uvarint()
	if in.bad || distance == 0 || distance > at.rev {
		boltstore.PanicCorrupt(errShort)
	}
	return storedTrace{tracePlace: at, count: count, body: in.b, linked: true, before: at.rev - distance}
}

// traceAt returns a change, if it is kept.
func (r rows) traceAt(at tracePlace) (storedTrace, bool) {
	payload := r.Get(at.key())
	if payload == nil {
		return storedTrace{}, false
	}
	return r.traceByRev(at, payload), true
}

// linkedTrace returns a change, if it is kept in the linked layout.
func (r rows) linkedTrace(at tracePlace) (storedTrace, bool) {
	if at.rev == 0 {
		return storedTrace{}, false
	}
	payload := r.Get(at.key())
	if isPointer(payload) {
		return storedTrace{}, false
	}
	return decodeLinked(at, payload), true
}

// history yields the kept changes of an entry whose counts are at most upto, newest first. The rev in entry is that of the
// entry in its list, or 0 if it is not there.
func (r rows) history(entry tracePlace, upto uint64) iter.Seq[storedTrace] {
	return func(yield func(storedTrace) bool) {
		next := nextAnchor(upto) // the highest count that was not passed yet
		follow := func(t storedTrace) bool {
			for ok := true; ok; t, ok = r.linkedTrace(tracePlace{t.before, t.num, t.id}) {
				if t.count <= upto && !yield(t) {
					return false
				}
				next = t.count - 1
			}
			return next > 0
		}

		if newest, ok := r.linkedTrace(entry); ok && newest.count <= next && !follow(newest) {
			return
		}
		from, end := historyKey(entry.num, entry.id, next), after(numKey(tabHistory, entry.num, entry.id))
		r.ScanShared(from, end, func(key string, payload []byte) bool {
			return ^lastNum(key) > next || follow(r.traceByEntry(key, payload))
		})
	}
}

// historiesOf calls visit for each entry of a list that may have a history, in the order of IDs, until it returns false.
// The argument is that of rows.history.
func (r rows) historiesOf(num uint64, visit func(entry tracePlace) bool) {
	indexedAfter := func(id uint64) uint64 {
		keys := r.Keys(after(numKey(tabHistory, num, id)), after(numKey(tabHistory, num)), 1)
		if len(keys) == 0 {
			return math.MaxUint64
		}
		return lastNum(keys[0][:1+2*8])
	}
	indexed, goOn := indexedAfter(0), true
	visitAbsent := func(below uint64) {
		for ; goOn && indexed < below; indexed = indexedAfter(indexed) {
			goOn = visit(tracePlace{num: num, id: indexed})
		}
	}

	firstLinked, prefix := r.firstLinked(num), numKey(tabEntry, num)
	r.ScanShared(prefix, after(prefix), func(key string, payload []byte) bool {
		entry := placeOfEntry(key, payload)
		visitAbsent(entry.id)
		if entry.id == indexed {
			indexed = indexedAfter(indexed)
		} else if entry.rev < firstLinked || r.Raw(entry.key()) == nil {
			return goOn
		}
		goOn = goOn && visit(entry)
		return goOn
	})
	visitAbsent(math.MaxUint64)
}

// placeOfEntry returns where the newest change of a row of tabEntry is, if it is kept.
func placeOfEntry(key string, payload []byte) tracePlace {
	in := reader{b: payload}
	id, rev := in.uvarint(), in.uvarint()
	return tracePlace{rev, lastNum(key[:1+8]), id}
}

// spanRevs is how many revs share a row of tabSpans. It is part of the format.
const spanRevs = 1 << 14

// firstLinked returns a rev that no linked change of a list precedes, or math.MaxUint64 if the list has none. Unless the
// list's oldest changes were deleted, it is the rev of the oldest.
func (r rows) firstLinked(num uint64) uint64 {
	key := r.first(numKey(tabSpans, num))
	if key == "" {
		return math.MaxUint64
	}
	first, _ := decodeSpan(r.Get(key))
	return first
}

func decodeSpan(payload []byte) (first, changes uint64) {
	in := reader{b: payload}
	first, changes = in.uvarint(), in.uvarint()
	in.must()
	return first, changes
}

// fewChanges is how many rows of tabHistory are read to find the first change of a list.
const fewChanges = 2000

// firstChange returns a rev that no change in the histories of a list precedes. It returns math.MaxUint64 if they are empty,
// and 0 if they have more than fewChanges rows in tabHistory.
func (r rows) firstChange(num uint64) uint64 {
	first, count, prefix := r.firstLinked(num), 0, numKey(tabHistory, num)
	r.ScanShared(prefix, after(prefix), func(_ string, payload []byte) bool {
		in := reader{b: payload}
		if first, count = min(first, in.uvarint()), count+1; count > fewChanges {
			first = 0
		}
		return first != 0
	})
	return first
}
