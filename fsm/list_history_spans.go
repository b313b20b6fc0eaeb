package fsm

import (
	"cmp"
	"math"

	"todod/fsm/boltstore"
)

// spanRevs is how many revs share a row of tabSpans. It is part of the format.
const spanRevs = 1 << 14

// span is a row of tabSpans. It describes the linked changes of a list among spanRevs revs.
type span struct {
	first, last uint64 // the revs of the oldest and the newest, which may be gone by now
	changes     uint64 // that are kept; a span without any has no row
}

func spanKey(at tracePlace) string { return numKey(tabSpans, at.listNum, at.rev/spanRevs) }

func decodeSpan(payload []byte) span {
	in := reader{unread: payload}
	s := span{in.uvarint(), in.uvarint(), in.uvarint()}
	in.mustEnd()
	return s
}

func (r *Replica) storeSpan(key string, s span) {
	if s.changes == 0 {
		r.store.Delete(key)
		return
	}
	r.store.Put(key, appendUvarints(boltstore.NewRow(16), s.first, s.last, s.changes))
}

// addToSpan counts a new linked change, and returns its skipTo. Of a command's changes in a list, only the first gets one.
func (r *Replica) addToSpan(at tracePlace) (skipTo uint64) {
	key := spanKey(at)
	s, ok := decodeRow(r.rows().Get(key), decodeSpan)
	if !ok {
		s = span{first: at.rev, last: r.rows().lastLinked(at.listNum)}
	}
	if s.last != at.rev {
		skipTo = s.last
	}
	r.storeSpan(key, span{s.first, at.rev, s.changes + 1})
	return skipTo
}

func (r *Replica) removeFromSpan(at tracePlace) {
	key := spanKey(at)
	s := decodeSpan(r.rows().Get(key))
	s.changes--
	r.storeSpan(key, s)
}

// firstLinked returns a rev that no linked change of a list precedes, or math.MaxUint64 if the list has none.
func (r rows) firstLinked(num uint64) uint64 {
	key := r.firstKey(numKey(tabSpans, num))
	if key == "" {
		return math.MaxUint64
	}
	return decodeSpan(r.Get(key)).first
}

// lastLinked returns a rev that no change of a list follows, or 0 if the list has no linked change.
func (r rows) lastLinked(num uint64) (rev uint64) {
	prefix := numKey(tabSpans, num)
	r.ScanBack(prefixEnd(prefix), prefix, func(_ string, payload []byte) bool {
		rev = decodeSpan(payload).last
		return false
	})
	return rev
}

// fewChanges is how many rows of tabHistory are read to find the first change of a list.
const fewChanges = 2000

// firstTraceRev returns a lower bound for the revs in the histories of a list, at which a backward scan can stop. It
// returns math.MaxUint64 if the histories are empty. After fewChanges rows it gives up and returns 0, which is always
// safe.
func (r rows) firstTraceRev(listNum uint64) uint64 {
	first := r.firstLinked(listNum) // covers the linked changes; those of the older layout are in tabHistory
	count := 0
	prefix := numKey(tabHistory, listNum)
	r.ScanShared(prefix, prefixEnd(prefix), func(_ string, payload []byte) bool {
		in := reader{unread: payload}
		first = min(first, in.uvarint()) // every row begins with a rev
		count++
		if count > fewChanges {
			first = 0
		}
		return first != 0
	})
	return first
}

// scanTraces visits the changes of a list below a key of tabTraces, newest first, until visit returns false. That table
// holds the changes of all lists by rev. Where a link names the list's previous change, the scan jumps there. Otherwise
// it also visits the rows of other lists, with a nil payload, so that the caller can limit the work.
func (r rows) scanTraces(listNum uint64, below string, visit func(at tracePlace, payload []byte) bool) {
	end := numKey(tabTraces, r.firstTraceRev(listNum))
	// Unless skipTo is 0, the list has no change between that rev and the scan's position, so the scan can restart there.
	skipTo := r.lastLinked(listNum)
	for skipped := true; skipped; {
		skipped = false
		r.ScanKeysBack(below, end, func(key string) bool {
			at := placeOfTrace(key)
			if at.listNum != listNum && skipTo != 0 && at.rev > skipTo {
				below = numKey(tabTraces, skipTo, listNum+1) // just above the list's rows of that rev
				skipped = true
				return false
			}
			if at.listNum != listNum {
				return visit(at, nil)
			}

			payload := r.scannedTrace(at)
			// A row of the old layout only points into tabHistory. A newer row may name the previous change of its list.
			if !isPointer(payload) {
				skipTo = cmp.Or(decodeLinked(at, payload).skipTo, skipTo)
			}
			return visit(at, payload)
		})
	}
}
