package fsm

import "todod/fsm/todo"

// The field numbers of todo.More: first the fields of todo.FieldTable in order, then the read-only fields. They are stored:
// never renumber.
const (
	moreFirst     = 1
	moreCompleted = 100
	morePlace     = 101
	moreAdder     = 102
	moreCompleter = 103
	moreAddedBy   = 104 // only in results
	moreThread    = 105
)

// appendMore appends the optional fields of an entry that are set, each with its number. A 0 ends them. The editable fields
// come first: each row of todo.FieldTable gives a pointer to one field of m. The read-only fields follow.
func appendMore(b []byte, m *todo.More) []byte {
	if m == nil {
		return b
	}

	for i := range todo.FieldTable {
		number := byte(moreFirst + i)
		switch v := todo.FieldTable[i].Of(m).(type) {
		case *string:
			b = appendText(b, number, *v)
		case *[]string:
			b = appendTexts(b, number, *v)
		case *uint64:
			b = appendNumber(b, number, *v)
		case *uint8:
			b = appendNumber(b, number, uint64(*v))
		case *todo.From:
			b = appendNumber(b, number, uint64(*v))
		}
	}

	b = appendNumber(b, moreCompleted, uint64(m.Completed))
	if m.Place != (todo.Place{}) {
		b = appendText(b, morePlace, string(appendUvarints(nil, m.Place.Hi, m.Place.Lo)))
	}
	b = appendText(b, moreAdder, m.Adder)
	b = appendText(b, moreCompleter, m.Completer)
	b = appendText(b, moreAddedBy, m.AddedBy)
	if t := m.Thread; t != (todo.Thread{}) {
		b = appendText(b, moreThread, string(appendUvarints(nil, uint64(t.Texts), uint64(t.Files), t.Last)))
	}

	return append(b, 0)
}

// more reads the optional fields of an entry, into the reader's buffer if it has one. The low field numbers are the rows of
// todo.FieldTable. An unknown field marks the input as written by a newer program.
func (r *reader) more() *todo.More {
	var m *todo.More
	if r.buf != nil {
		m = &r.buf.more
		*m = todo.More{}
	} else {
		m = new(todo.More)
	}
	r.require(len(r.unread) == 0 || r.unread[0] != 0) // an empty todo.More is not stored

	r.fields(func(number byte, in *reader) {
		switch i := int(number) - moreFirst; {
		case i < len(todo.FieldTable):
			in.value(todo.FieldTable[i].Of(m))
		case number == moreCompleted:
			m.Completed = int64(in.nonzero())
		case number == morePlace:
			m.Place = todo.Place{Hi: in.uvarint(), Lo: in.uvarint()}
			in.require(m.Place != todo.Place{})
		case number == moreAdder:
			m.Adder = in.rest()
		case number == moreCompleter:
			m.Completer = in.rest()
		case number == moreAddedBy:
			m.AddedBy = in.rest()
		case number == moreThread:
			m.Thread = in.thread()
		default:
			r.unknown = true
			in.unread = nil // skip the value
		}
	})

	return m
}

// value reads a field of an entry into the variable that to points to.
func (r *reader) value(to any) {
	switch v := to.(type) {
	case *string:
		*v = r.rest()
	case *[]string:
		*v = r.texts()
	case *uint64:
		*v = r.nonzero()
	case *uint8:
		*v = r.nonzeroByte()
	case *todo.From:
		*v = todo.From(r.nonzeroByte())
	}
}
