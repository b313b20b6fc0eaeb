package todo

import (
	"cmp"
	"math/bits"
	"slices"
)

// Rel is a way to name a place in a list.
type Rel uint8

// The ways to name a place. They are stored: never renumber them.
const (
	First  Rel = 1 // before all others
	Last   Rel = 2 // after all others, but before entries that are added later
	Before Rel = 3 // directly before a neighbor
	After  Rel = 4 // directly after a neighbor
)

// Where is the new place of an entry. The zero value means no move. Clients name neighbors and not positions, so two
// clients that move entries at the same time both get what they asked for.
type Where struct {
	Rel      Rel
	Neighbor uint64 // of Before and After: the ID of an entry in the list
}

// Position is the place of an entry. The ID breaks ties between entries with the same place.
type Position struct {
	Place
	ID uint64
}

// Position returns the position of e in its list.
func (e *Entry) Position() Position {
	if p := e.More.Get().Place; p != (Place{}) {
		return Position{p, e.ID}
	}
	return Position{Place{Hi: e.ID}, e.ID}
}

// Compare returns -1, 0 or +1, as cmp.Compare does.
func (p Position) Compare(o Position) int {
	return cmp.Or(cmp.Compare(p.Hi, o.Hi), cmp.Compare(p.Lo, o.Lo), cmp.Compare(p.ID, o.ID))
}

// maxSpread is the approximate limit on the entries that one command respaces. minGap is the minimum gap that it tries
// to leave between them, enough for 16 insertions at the same spot.
const (
	maxSpread = 1000
	minGap    = 1 << 16
)

// arrange moves an entry to another place in its list.
func (tx *Txn) arrange(op *Op, list List, old Entry, now int64, rev uint64) (Item, Code) {
	item := Item{Kind: op.Kind, List: op.List, Entry: old}
	end := Position{Place: Place{Hi: list.LastID + 1}} // where the next new entry would go
	o := order{tx: tx, listNum: list.Num, movingID: old.ID, end: end}
	left, right, code := o.gap(op.Where)
	if code != OK {
		return item, code
	}
	if at := old.Position(); left.Compare(at) < 0 && at.Compare(right) < 0 {
		return item, OK // it is there already
	}

	place, ok := middle(left.Place, right.Place)
	if !ok { // no place is free between the neighbors
		place, ok = o.spread(left, right)
		if !ok {
			return item, OrderFull
		}
	}

	e := old
	more := *old.More.Get()
	more.Place = place
	e.More = &more
	e.Rev = rev
	e.Updated = now
	list.Rev = rev
	tx.setList(list)
	tx.setEntry(list.Num, e, old, wasInList)

	item.Entry, item.Changed = e, true
	return item, OK
}

// order reads the order of a list without the entry that is being moved.
type order struct {
	tx       *Txn
	listNum  uint64
	movingID uint64
	end      Position // the position of the next entry that is added
}

// gap returns the two neighboring positions between which the moving entry goes. The zero Position is the start of the
// list.
func (o *order) gap(w Where) (left, right Position, code Code) {
	var neighbor Entry
	if w.Rel == Before || w.Rel == After {
		var ok bool
		neighbor, ok = o.tx.entry(o.listNum, w.Neighbor)
		if !ok || w.Neighbor == o.movingID {
			return left, right, NoNeighbor
		}
	}
	switch at := neighbor.Position(); w.Rel {
	case First:
		return Position{}, o.next(Position{}), OK
	case Last:
		return o.previous(o.end), o.end, OK
	case Before:
		return o.previous(at), at, OK
	default: // After
		return at, o.next(at), OK
	}
}

// The directions of order.around.
const (
	towardsEnd   = false
	towardsStart = true
)

func (o *order) next(at Position) Position {
	found, edge := o.around(at, towardsEnd, 1)
	if len(found) > 0 {
		return found[0]
	}
	return edge
}

func (o *order) previous(at Position) Position {
	found, edge := o.around(at, towardsStart, 1)
	if len(found) > 0 {
		return found[0]
	}
	return edge
}

// around returns the positions of up to wanted entries after from, or before it if backwards is true, nearest first. It
// includes the changes of this command, and leaves out the moving entry. No entry between from and edge is missing.
// edge is where the search stopped: the first position that is not covered, or the end of the list in that direction.
func (o *order) around(from Position, backwards bool, wanted int) (found []Position, edge Position) {
	edge = o.end
	if backwards {
		edge = Position{}
	}

	// Read the stored positions. Those of changed entries are dropped, so read some spare ones, and more if too few
	// remain.
	for limit := wanted + 8; ; limit *= 4 {
		stored, storedEdge, hasMore := o.tx.view.Around(o.listNum, from, backwards, limit)
		found = found[:0]
		for _, p := range stored {
			if _, touched := o.tx.entryIndex[entryKey{o.listNum, p.ID}]; !touched && p.ID != o.movingID {
				found = append(found, p)
			}
		}
		if !hasMore {
			break
		}
		if len(found) >= wanted || limit > maxSpread { // maxSpread bounds the work of one command
			edge = storedEdge
			break
		}
	}

	// Add the entries that this command changed, at their new positions.
	for i := range o.tx.Entries {
		e := &o.tx.Entries[i]
		p := e.Entry.Position()
		otherInList := e.Num == o.listNum && !e.Gone && p.ID != o.movingID
		if otherInList && beyond(from, p, backwards) && beyond(p, edge, backwards) {
			found = append(found, p)
		}
	}

	slices.SortFunc(found, func(a, b Position) int {
		if backwards {
			a, b = b, a
		}
		return a.Compare(b)
	})
	if len(found) > wanted {
		found, edge = found[:wanted], found[wanted]
	}
	return found, edge
}

// beyond reports whether p is after at, or before it if back is true.
func beyond(at, p Position, back bool) bool {
	if back {
		at, p = p, at
	}
	return at.Compare(p) < 0
}

// spread makes room between two neighbors by spacing the entries around them evenly. It starts with a few entries and
// takes more if that is not enough. It returns the free place in the middle. The entries get no new rev, because
// clients do not see places.
// The result is false if even maxSpread entries leave no room.
func (o *order) spread(left, right Position) (Place, bool) {
	for perSide := 8; ; perSide *= 4 {
		perSide = min(perSide, maxSpread/2)
		// before and after are the entries to respace, nearest first. low and high are the fixed positions beyond them.
		before, low := o.around(right, towardsStart, perSide)
		after, high := o.around(left, towardsEnd, perSide)
		before = slices.DeleteFunc(before, func(p Position) bool { return p.Compare(left) > 0 })
		after = slices.DeleteFunc(after, func(p Position) bool { return p.Compare(right) < 0 })

		// Places are 128-bit numbers. These entries and the free place divide the range from low to high.
		gaps := len(before) + len(after) + 2
		step := divide(minus(high.Place, low.Place), uint64(gaps))
		lastTry := perSide == maxSpread/2
		crowded := step.Hi == 0 && step.Lo < minGap // a few more insertions would use up such gaps
		if crowded && !lastTry {
			continue
		}
		if step == (Place{}) {
			return Place{}, false
		}

		at := low.Place
		for i := range before {
			at = plus(at, step)
			o.shift(before[len(before)-1-i], at)
		}
		at = plus(at, step)
		freePlace := at
		for i := range after {
			at = plus(at, step)
			o.shift(after[i], at)
		}
		return freePlace, true
	}
}

// shift changes the place of an entry, but not its rev.
func (o *order) shift(p Position, to Place) {
	old, ok := o.tx.entry(o.listNum, p.ID)
	if !ok {
		return
	}
	e, more := old, *old.More.Get()
	more.Place = to
	e.More = &more
	o.tx.setEntry(o.listNum, e, old, wasInList)
}

// middle returns the place halfway between a and b. It returns false if they are too close.
func middle(a, b Place) (Place, bool) {
	d := minus(b, a)
	half := Place{Hi: d.Hi >> 1, Lo: d.Lo>>1 | d.Hi<<63}
	return plus(a, half), half != Place{}
}

func plus(a, b Place) Place {
	lo, carry := bits.Add64(a.Lo, b.Lo, 0)
	hi, _ := bits.Add64(a.Hi, b.Hi, carry)
	return Place{hi, lo}
}

func minus(a, b Place) Place {
	lo, borrow := bits.Sub64(a.Lo, b.Lo, 0)
	hi, _ := bits.Sub64(a.Hi, b.Hi, borrow)
	return Place{hi, lo}
}

func divide(a Place, n uint64) Place {
	hi, rest := a.Hi/n, a.Hi%n
	lo, _ := bits.Div64(rest, a.Lo, n)
	return Place{hi, lo}
}
