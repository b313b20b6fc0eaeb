package filter

import (
	"encoding/binary"
	"slices"
	"strings"
	"time"

	"todod/fsm/todo"
	"todod/httpapi/text/fold"
)

// maxKeys limits the fields of an order, and maxTitleKey the bytes of a folded title in a sort key. Keys must be short
// because they appear in cursors in URLs.
const (
	maxKeys     = 4
	maxTitleKey = 128
)

// MaxKey is the maximum size of a sort key in bytes. The title is the longest field, and no field appears twice.
const MaxKey = 2 + maxTitleKey + (maxKeys-1)*(2+16) + todo.MaxListName + 1 + 8

// Order is a list of sort fields, most significant first. Unset values sort last in either direction. Ties are broken
// by list and ID.
type Order []orderKey

type orderKey struct {
	field      field
	descending bool
}

// sortable has the fields that entries can be sorted by.
var sortable = func() map[string]field {
	all := map[string]field{
		"id": fieldID, "due": fieldDue, "date": fieldDate, "priority": fieldPriority, "title": fieldTitle, "created": fieldCreated,
		"updated": fieldUpdated, "completed": fieldCompleted, "order": fieldOrder,
	}
	for _, f := range tableNames() {
		if f.field.isDay() {
			all[f.name] = f.field
		}
	}
	return all
}()

// ParseOrder parses comma-separated field names. A leading - means descending. It fails with a *todo.Invalid.
func ParseOrder(text string) (Order, error) {
	names := strings.SplitN(text, ",", maxKeys+1)
	if len(names) > maxKeys {
		return nil, &todo.Invalid{Field: "sort", Reason: "must name at most 4 fields"}
	}
	var order Order
	for _, name := range names {
		name, descending := strings.CutPrefix(name, "-")
		f, ok := sortable[name]
		if !ok {
			return nil, &todo.Invalid{Field: "sort", Reason: "must be a comma-separated list of " + strings.Join(SortNames(), ", ") +
				"; put - before a field for descending order"}
		}
		if slices.ContainsFunc(order, func(k orderKey) bool { return k.field == f }) {
			return nil, &todo.Invalid{Field: "sort", Reason: "must name " + name + " once"}
		}
		order = append(order, orderKey{f, descending})
	}
	return order, nil
}

// String returns the order in the syntax of ParseOrder.
func (o Order) String() string {
	var parts []string
	for _, k := range o {
		for name, f := range sortable {
			if f != k.field {
				continue
			}
			if k.descending {
				name = "-" + name
			}
			parts = append(parts, name)
		}
	}
	return strings.Join(parts, ",")
}

// ByDate reports whether the earliest date comes first.
func (o Order) ByDate() bool {
	return len(o) > 0 && !o[0].descending && (o[0].field == fieldDate || o[0].field == fieldDue)
}

// KeyDate returns the date, if any, at the start of a sort key of a ByDate order. For an order by due, the date is in
// the caller's zone and may differ from the entry's by ZoneDays.
func KeyDate(key string) (string, bool) {
	if key == "" || key[0] != 0 || len(key) < 1+len(time.DateOnly) {
		return "", false
	}
	return key[1 : 1+len(time.DateOnly)], true
}

// ByPlace reports whether o is the manual order of a list.
func (o Order) ByPlace() bool { return len(o) == 1 && o[0] == orderKey{field: fieldOrder} }

// KeyPosition returns the position in a sort key of a ByPlace order; zero for "".
func KeyPosition(key string) (p todo.Position) {
	const size = 1 + 8 + 8
	if len(key) < size+8 {
		return p
	}
	b := []byte(key)
	p.Hi = binary.BigEndian.Uint64(b[1:]) // after the byte that marks the field as set
	p.Lo = binary.BigEndian.Uint64(b[1+8:])
	p.ID = binary.BigEndian.Uint64(b[len(b)-8:])
	return p
}

// Sorter builds sort keys for entries. It is not safe for concurrent use.
type Sorter struct {
	clock
	order Order
}

// Bind returns a Sorter for the order in a context.
func (o Order) Bind(c Context) *Sorter { return &Sorter{clock: newClock(c), order: o} }

// Append appends the sort key of an entry. Keys are unique, and their byte order is the order of the entries.
func (s *Sorter) Append(b []byte, list string, e *todo.Entry) []byte {
	for _, k := range s.order {
		b = append(b, 0) // 0: the field is set; 1: unset
		valueStart := len(b)
		b = s.appendField(b, k.field, e)
		if len(b) == valueStart {
			b[valueStart-1] = 1
		}
		if k.descending { // inverted bytes sort in reverse
			for i := valueStart; i < len(b); i++ {
				b[i] = ^b[i]
			}
		}
	}
	b = append(append(b, list...), 0) // terminator; names cannot contain NUL
	return binary.BigEndian.AppendUint64(b, e.ID)
}

// appendField appends one field of a sort key, or nothing if the field is unset. The encoding is prefix-free, and its
// byte order is the ascending order of the values.
func (s *Sorter) appendField(b []byte, f field, e *todo.Entry) []byte {
	more := e.More.Get()
	if row := f.tableRow(); row != nil { // a date that todo.FieldTable defines, such as start
		return append(b, row.Text(more)...)
	}

	switch f {
	case fieldID:
		return binary.BigEndian.AppendUint64(b, e.ID)
	case fieldDate:
		return append(b, e.Date...)
	case fieldDue:
		date, clockTime := s.due(e)
		b = append(b, date...)
		if date != "" && clockTime == "" {
			return append(b, "~~:~~"...) // all-day entries sort after timed ones
		}
		return append(b, clockTime...)
	case fieldPriority:
		if more.Priority == 0 {
			return b
		}
		return append(b, more.Priority)
	case fieldTitle:
		return appendTitle(b, e.Title)
	case fieldCreated:
		return binary.BigEndian.AppendUint64(b, uint64(e.Created))
	case fieldUpdated:
		return binary.BigEndian.AppendUint64(b, uint64(e.Updated))
	case fieldCompleted:
		if more.Completed == 0 {
			return b
		}
		return binary.BigEndian.AppendUint64(b, uint64(more.Completed))
	default: // fieldOrder, the manual order
		place := more.Place
		if place == (todo.Place{}) { // an entry without a place of its own sorts by its ID
			place.Hi = e.ID
		}
		return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(b, place.Hi), place.Lo)
	}
}

// appendTitle appends the folded title, truncated and NUL-terminated.
func appendTitle(b []byte, title string) []byte {
	at := len(b)
	b = fold.Append(b, title)
	b = b[:min(len(b), at+maxTitleKey)]
	for i := at; i < len(b); i++ {
		b[i] = max(b[i], 1)
	}
	return append(b, 0)
}
