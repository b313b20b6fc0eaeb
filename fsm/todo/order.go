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
	is := Item{Kind: op.Kind, List: op.List, Entry: old}
	o := order{tx: tx, num: list.Num, self: old.ID, end: Position{Place: Place{Hi: list.LastID + 1}}}
	left, right, code := o.gap(op.Where)
	if code != OK {
		return is, code
	}
	if at := old.Position(); left.Compare(at) < 0 && at.Compare(right) < 0 {
		return is, OK // it is there already
	}

	place, ok := middle(left.Place, right.Place)
	if !ok {
		if place, ok = o.spread(left, right); !ok {
			return is, OrderFull
		}
	}

	e := old
	more := *old.More.Get()
	more.Place = place
	e.More, e.Rev, e.Updated = &more, rev, now
	list.Rev = rev
	tx.setList(list)
	tx.setEntry(list.Num, e, old, true)

	is.Entry, is.Changed = e, true
	return is, OK
}

// order reads the order of a list without the entry that is being moved.
type order struct {
	tx   *Txn
	num  uint64
	self uint64
	end  Position // the position of the next entry that is added
}

// gap returns the two neighboring positions between which the entry goes.
func (o *order) gap(w Where) (left, right Position, code Code) {
	var neighbor Entry
	if w.Rel == Before || w.Rel == After {
		var ok bool
		if neighbor, ok = o.tx.entry(o.num, w.Neighbor); !ok || w.Neighbor == o.self {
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
	default:
		return at, o.next(at), OK
	}
}

func (o *order) next(at Position) Position {
	found, edge := o.around(at, false, 1)
	if len(found) > 0 {
		return found[0]
	}
	return edge
}

func (o *order) previous(at Position) Position {
	found, edge := o.around(at, true, 1)
	if len(found) > 0 {
		return found[0]
	}
	return edge
}

// around returns the positions after at, or before it if back is true, including the changes of this command. The
// nearest come first, and most limits their number. The result is complete up to edge.
func (o *order) around(at Position, back bool, most int) (found []Position, edge Position) {
	edge = o.end
	if back {
		edge = Position{}
	}
	for limit := most + 8; ; limit *= 4 {
		stored, stop, more := o.tx.view.Around(o.num, at, back, limit)
		found = found[:0]
		for _, p := range stored {
			if _, touched := o.tx.entryAt[entryKey{o.num, p.ID}]; !touched && p.ID != o.self {
				found = append(found, p)
			}
		}
		if !more || len(found) >= most {
			if more {
				edge = stop
			}
			break
		}
		if limit > maxSpread {
			edge = stop
			break
		}
	}

	for i := range o.tx.Entries {
		e := &o.tx.Entries[i]
		if p := e.Entry.Position(); e.Num == o.num && !e.Gone && p.ID != o.self && beyond(at, p, back) && beyond(p, edge, back) {
			found = append(found, p)
		}
	}

	slices.SortFunc(found, func(a, b Position) int {
		if back {
			a, b = b, a
		}
		return a.Compare(b)
	})
	if len(found) > most {
		found, edge = found[:most], found[most]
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
func (o *order) spread(left, right Position) (Place, bool) {
	for size := 8; ; size *= 4 {
		size = min(size, maxSpread/2)
		before, low := o.around(right, true, size)
		behind, high := o.around(left, false, size)
		before = slices.DeleteFunc(before, func(p Position) bool { return p.Compare(left) > 0 })
		behind = slices.DeleteFunc(behind, func(p Position) bool { return p.Compare(right) < 0 })

		step := divide(minus(high.Place, low.Place), uint64(len(before)+len(behind)+2))
		last := size == maxSpread/2
		if step.Hi == 0 && (step.Lo == 0 || step.Lo < minGap && !last) {
			if last {
				return Place{}, false
			}
			continue
		}

		at := low.Place
		for i := range before {
			at = plus(at, step)
			o.shift(before[len(before)-1-i], at)
		}
		at = plus(at, step)
		place := at
		for i := range behind {
			at = plus(at, step)
			o.shift(behind[i], at)
		}
		return place, true
	}
}

// shift changes the place of an entry, but not its rev.
func (o *order) shift(p Position, to Place) {
	old, ok := o.tx.entry(o.num, p.ID)
	if !ok {
		return
	}
	e, more := old, *old.More.Get()
	more.Place = to
	e.More = &more
	o.tx.setEntry(o.num, e, old, true)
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
