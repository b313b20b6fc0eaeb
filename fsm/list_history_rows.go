package fsm

import (
	"encoding/binary"
	"errors"
	"iter"
	"math"

	"todod/fsm/boltstore"
	"todod/fsm/todo"
)

// A change of an entry is stored in one of two layouts. Only the files list_history_*.go know them.
//
//	          tabTraces, by rev                         tabHistory, by entry
//	indexed   its count                                 the change
//	linked    its count, links back, and the change     its rev, only if it has an anchor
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
type tracePlace struct{ rev, listNum, entryID uint64 }

func (p tracePlace) key() string { return numKey(tabTraces, p.rev, p.listNum, p.entryID) }

// placeOfTrace parses a key of tabTraces.
func placeOfTrace(key string) tracePlace {
	if len(key) != keyLen(3) {
		boltstore.PanicCorrupt(errShort)
	}
	return tracePlace{firstNum(key), secondNum(key), lastNum(key)}
}

func historyKey(num, id, count uint64) string { return numKey(tabHistory, num, id, ^count) }

// countInKey returns the count in a key of tabHistory. The key has its complement, so that the newest change sorts first.
func countInKey(key string) uint64 { return ^lastNum(key) }

// storedTrace is a change in either layout.
type storedTrace struct {
	tracePlace
	count       uint64 // its place in the history of the entry, from 1
	body        []byte // as appendTrace writes it
	linked      bool
	previousRev uint64 // the rev of the linked change with the count before, which may be gone by now; 0 for none
	skipTo      uint64 // the list has no change between this rev and the change's own; 0 if that is not known
}

func (t storedTrace) decode() todo.Trace { return decodeTrace(t.body) }

func (t storedTrace) historyKey() string { return historyKey(t.listNum, t.entryID, t.count) }

// isPointer reports whether a row of tabTraces or tabHistory is one number, which leads to the other table. A change is longer.
func isPointer(payload []byte) bool { return len(payload) <= binary.MaxVarintLen64 }

var errMissingTrace = errors.New("the history names a missing change")

// scannedTrace returns the checked payload of a row of tabTraces whose key a scan has found.
func (r rows) scannedTrace(at tracePlace) []byte {
	payload := r.Get(at.key())
	if payload == nil { // a damaged key is not where a search finds it
		boltstore.PanicCorrupt(errMissingTrace)
	}
	return payload
}

// traceByRev returns the change of a row of tabTraces.
func (r rows) traceByRev(at tracePlace, payload []byte) storedTrace {
	if !isPointer(payload) {
		return decodeLinked(at, payload)
	}
	t := storedTrace{tracePlace: at, count: decodeID(payload)}
	t.body = r.Get(t.historyKey())
	if t.body == nil {
		boltstore.PanicCorrupt(errMissingTrace)
	}
	return t
}

// traceByEntry returns the change for a row of tabHistory, whose key has the list number, the entry ID and the count.
// The row holds the change itself, or is an anchor: only the rev under which tabTraces has the change.
func (r rows) traceByEntry(key string, payload []byte) storedTrace {
	if len(key) != keyLen(3) {
		boltstore.PanicCorrupt(errShort)
	}
	in := reader{unread: payload}
	at := tracePlace{in.uvarint(), firstNum(key), secondNum(key)} // an anchor and a change both begin with the rev
	if !isPointer(payload) {
		return storedTrace{tracePlace: at, count: countInKey(key), body: payload}
	}
	t, ok := r.linkedTrace(at)
	if !ok {
		boltstore.PanicCorrupt(errMissingTrace)
	}
	return t
}

// appendLinks appends the part of a linked row that precedes the change. A link is the distance between two revs.
func appendLinks(b []byte, t *storedTrace) []byte {
	return appendUvarints(b, t.count, t.rev-t.previousRev, t.rev-t.skipTo)
}

// decodeLinked decodes a history row of the linked layout: the change's number in its entry's history, two links, and
// the change itself. The links lead to the previous change of the entry and of the list. Each is a distance in revs: at
// rev 90, the link 33 means rev 57, and the link 90 means none. It panics if the row is corrupt.
func decodeLinked(at tracePlace, payload []byte) storedTrace {
	in := reader{unread: payload}
	count, entryLink, listLink := in.uvarint(), in.uvarint(), in.uvarint()
	// A link must lead backwards, and not below rev 0.
	if in.malformed || min(entryLink, listLink) == 0 || max(entryLink, listLink) > at.rev {
		boltstore.PanicCorrupt(errShort)
	}
	return storedTrace{
		tracePlace:  at,
		count:       count,
		body:        in.unread,
		linked:      true,
		previousRev: at.rev - entryLink,
		skipTo:      at.rev - listLink,
	}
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

// history yields the kept changes of an entry, newest first. A change's count is its number in that history, and only
// those up to maxCount are yielded. entry.rev is the entry's present rev, or 0 if the entry has left its list.
func (r rows) history(entry tracePlace, maxCount uint64) iter.Seq[storedTrace] {
	return func(yield func(storedTrace) bool) {
		// next is the highest count that was not passed yet. Changes link to older ones, and an index row (anchor) leads
		// into that chain at regular counts. So the walk begins at the first anchor at or above maxCount.
		next := nextAnchor(maxCount)
		// follow yields t and the older changes that it links to. It reports whether to look for more.
		follow := func(t storedTrace) bool {
			for ok := true; ok; t, ok = r.linkedTrace(tracePlace{t.previousRev, t.listNum, t.entryID}) {
				if t.count <= maxCount && !yield(t) {
					return false
				}
				next = t.count - 1
			}
			return next > 0
		}

		// Begin at the entry's newest change, unless the anchor is nearer. Where the links end, the rows of tabHistory
		// lead on. They sort by descending count.
		if newest, ok := r.linkedTrace(entry); ok && newest.count <= next && !follow(newest) {
			return
		}
		from := historyKey(entry.listNum, entry.entryID, next)
		end := prefixEnd(numKey(tabHistory, entry.listNum, entry.entryID))
		r.ScanShared(from, end, func(key string, payload []byte) bool {
			passed := countInKey(key) > next
			return passed || follow(r.traceByEntry(key, payload))
		})
	}
}

// historiesOf calls visit for each entry of a list that may have a history, in the order of IDs, until visit returns false.
// entry.rev is the entry's present rev, or 0 if the entry has left the list.
func (r rows) historiesOf(listNum uint64, visit func(entry tracePlace) bool) {
	// indexedAfter returns the next ID that has rows in tabHistory.
	indexedAfter := func(id uint64) uint64 {
		keys := r.Keys(prefixEnd(numKey(tabHistory, listNum, id)), prefixEnd(numKey(tabHistory, listNum)), 1)
		if len(keys) == 0 {
			return math.MaxUint64
		}
		return secondNum(keys[0])
	}
	indexed := indexedAfter(0)
	goOn := true
	// visitAbsent visits those IDs, below a limit, whose entries have left the list.
	visitAbsent := func(below uint64) {
		for ; goOn && indexed < below; indexed = indexedAfter(indexed) {
			goOn = visit(tracePlace{listNum: listNum, entryID: indexed})
		}
	}

	// Merge them with the live entries. One without such rows has a history only if its newest change is in tabTraces.
	firstLinked := r.firstLinked(listNum)
	prefix := numKey(tabEntry, listNum)
	r.ScanShared(prefix, prefixEnd(prefix), func(key string, payload []byte) bool {
		entry := placeOfEntry(key, payload)
		visitAbsent(entry.entryID)
		if entry.entryID == indexed {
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
	in := reader{unread: payload}
	id, rev := in.uvarint(), in.uvarint()
	return tracePlace{rev, firstNum(key), id}
}
