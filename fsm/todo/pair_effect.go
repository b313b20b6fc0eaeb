package todo

import "slices"

// PairEffect says what a command did to the key and the value of an entry, which its new state does not show.
type PairEffect uint8

// The effects. They are stored in place of a true Item.Changed: never renumber them.
const (
	PairMayDiffer PairEffect = 0
	PairKept      PairEffect = 2 // the key, the value and the TTL are as before, as after a renewal or a tick
	PairLostKey   PairEffect = 3 // an undo took back the key that the entry was given
)

// WithPairEffects returns a copy of the command's changes, in which Pair is set.
func (tx *Txn) WithPairEffects(changes []Item) []Item {
	changes = slices.Clone(changes)
	for i := range changes {
		item := &changes[i]
		at, staged := tx.entryIndex[entryKey{tx.list(item.List).Num, item.Entry.ID}]
		entersOrLeaves := item.Kind == Move || item.Kind == Delete || item.Kind == Untrash
		if staged && item.Changed && !entersOrLeaves {
			item.Pair = tx.Entries[at].pairEffect()
		}
	}
	return changes
}

func (e *TxnEntry) pairEffect() PairEffect {
	was, is := e.Old.More.Get(), e.Entry.More.Get()
	switch {
	case !e.Existed || was.UID == "":
	case is.UID != was.UID:
		return PairLostKey
	case !e.Gone && was.Notes == is.Notes && was.Bytes == is.Bytes && was.TTL == is.TTL:
		return PairKept
	}
	return PairMayDiffer
}
