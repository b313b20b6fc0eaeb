// Package filter implements the one-line query language that selects entries, and their sort orders.
//
//	due<today+7 & #home & !done | p1
//
// The operators, highest precedence first: ! (not), & or nothing (and), | (or). Parentheses group. The terms:
//
//	done  open  overdue                    overdue: open, and due before now
//	due<today+7  date>=2026-11-28          also <= = != >; a day is a date, today, tomorrow, yesterday or the next
//	created<monday  updated  completed     monday ... sunday (today if it is one), and + or - days (7) or weeks (1w)
//	start<=today                           the start date, compared in the same way
//	today  tomorrow  yesterday             due on that day
//	p1 ... p9  p0  p<=3  priority>5        1 is the highest; p0 has none
//	#home  #"next week"  tag:home          a tag
//	has:notes  no:date                     date due time tag priority notes repeat remind parent sub completed uid start
//	assignee:me  assignee:eve              assigned to the caller, or to a person; also has: and no: assignee or rotation
//	section:Dairy  no:section              in that section, or in none
//	key:gh-12  key:gh-*  key:"a b"*        that stored key, or keys with that prefix; byte for byte. In quotes, * is a character
//	parent:7  parent:0  id<=20             subtasks of entry 7; top-level entries
//	milk  "oat milk"  title:milk  notes:x  a text anywhere in title, notes and tags, or in one of them
//	done:true  done:false                  as done and open
//
// A colon is equivalent to =. An unset field is never less than, greater than or equal to a value. Texts and tags
// ignore case and accents, and field names and days ignore case. Days are in the caller's time zone. date is the
// entry's stored date, and due is the day on which it is due in the caller's zone. For created, updated and completed, a
// weekday is the last one, unless the filter subtracts days from such a weekday.
//
// Apply must not use this package, because it depends on time zone data and Unicode tables.
package filter

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"todod/fsm/todo"
)

// The limits of a filter. They bound the cost per scanned entry and are far above any handwritten filter.
const (
	MaxBytes = 4 << 10 // of a filter, and of its canonical spelling
	MaxTerms = 100
	MaxDepth = 32 // of nested operators
)

// Expr is a parsed filter. It is immutable and safe for concurrent use.
type Expr struct{ root *node }

// Error is a syntax error in a filter, with its position. It unwraps to a *todo.Invalid.
type Error struct {
	Field  string // the parameter or flag that has the text: filter, due, ...
	Column int    // in characters, from 1
	Reason string // a sentence
}

func (e *Error) Error() string { return fmt.Sprintf("%s, column %d: %s", e.Field, e.Column, e.Reason) }

func (e *Error) Unwrap() error {
	return &todo.Invalid{Field: fmt.Sprintf("%s, column %d:", e.Field, e.Column), Reason: e.Reason}
}

type kind uint8

const (
	isAnd kind = iota
	isOr
	isNot
	isDone
	isOverdue
	isTag      // text
	isText     // text, and an optional field to search
	isHas      // field
	isParent   // num
	isDay      // field op day
	isNumber   // field op num
	isAssignee // text
	isLabel    // field text
	isKey      // text
	isKeyStart // text, which may be empty
)

// node is a node of the syntax tree: an operator or a term. AND and OR nodes are flattened, so they have at least two
// children and none of the same kind.
type node struct {
	kind     kind
	field    field
	op       op
	children []*node
	depth    int
	terms    int
	text     string
	num      uint64
	day      day
}

// field identifies the entry field that a term tests.
type field uint8

const (
	anywhere field = iota
	fieldID
	fieldTitle
	fieldNotes
	fieldDate
	fieldDue
	fieldTime
	fieldDone
	fieldPriority
	fieldTag
	fieldParent
	fieldSub
	fieldRepeat
	fieldRemind
	fieldUID
	fieldCreated
	fieldUpdated
	fieldCompleted
	fieldOrder
	fieldAssignee
	fieldRotation
	fieldComments
	fieldAttachments
	fieldKey
	fieldHas
	fieldNo
)

// The fields in tableRows are numbered consecutively from tableField.
const tableField field = 64

// tableRows has the fields that todo.FieldTable defines for filters: labels and plain fields.
var tableRows = append(todo.Labels(), todo.Plain()...)

type fieldName struct {
	name  string
	field field
}

// fieldNames lists the field names of the language. The first name of each field is canonical.
var fieldNames = append(tableNames(), []fieldName{
	{"id", fieldID}, {"title", fieldTitle}, {"notes", fieldNotes}, {"date", fieldDate}, {"due", fieldDue}, {"time", fieldTime},
	{"done", fieldDone}, {"p", fieldPriority}, {"tag", fieldTag}, {"parent", fieldParent}, {"sub", fieldSub}, {"repeat", fieldRepeat},
	{"remind", fieldRemind}, {"uid", fieldUID}, {"created", fieldCreated}, {"updated", fieldUpdated}, {"completed", fieldCompleted},
	{"assignee", fieldAssignee}, {"rotation", fieldRotation}, {"comments", fieldComments}, {"attachments", fieldAttachments},
	{"key", fieldKey}, {"has", fieldHas}, {"no", fieldNo},
	{"priority", fieldPriority}, {"tags", fieldTag}, {"subs", fieldSub},
}...)

func tableNames() (names []fieldName) {
	for i, f := range tableRows {
		names = append(names, fieldName{f.Name, tableField + field(i)})
	}
	return names
}

// tableRow returns the row of a label or a plain field, nil for the others.
func (f field) tableRow() *todo.Field {
	if f < tableField {
		return nil
	}
	return tableRows[f-tableField]
}

// isLabel reports whether the field is compared with a text as a whole.
func (f field) isLabel() bool { return f >= tableField && f.tableRow().Label != "" }

// isDay reports whether the field is compared with a day.
func (f field) isDay() bool {
	switch f {
	case fieldDate, fieldDue, fieldCreated, fieldUpdated, fieldCompleted:
		return true
	}
	return f >= tableField && f.tableRow().Day
}

// HasNames returns the fields that has: and no: accept.
func HasNames() []string {
	names := strings.Fields("date due time tag priority notes repeat remind parent sub completed uid assignee rotation comments attachments")
	for _, f := range tableRows {
		names = append(names, f.Name)
	}
	return names
}

// DayNames returns the fields that can be compared with a day.
func DayNames() []string {
	names := strings.Fields("due date created updated completed")
	for _, f := range tableRows {
		if f.Day {
			names = append(names, f.Name)
		}
	}
	return names
}

// SortNames returns the fields that ParseOrder accepts.
func SortNames() []string { return append(DayNames(), "priority", "title", "order", "id") }

func fieldNamed(name string) (field, bool) {
	name = strings.ToLower(name)
	for _, f := range fieldNames {
		if f.name == name {
			return f.field, true
		}
	}
	return 0, false
}

func (f field) String() string {
	for _, n := range fieldNames {
		if n.field == f {
			return n.name
		}
	}
	return ""
}

// has reports whether has: and no: accept the field.
func (f field) has() bool {
	switch f {
	case fieldDate, fieldDue, fieldTime, fieldTag, fieldPriority, fieldNotes,
		fieldRepeat, fieldRemind, fieldParent, fieldSub, fieldCompleted, fieldUID,
		fieldAssignee, fieldRotation, fieldComments, fieldAttachments:
		return true
	}
	return f >= tableField
}

// op is a comparison.
type op uint8

const (
	equal op = iota
	unequal
	less
	lessEqual
	greater
	greaterEqual
)

// ops lists longer spellings first, so that the first match is the longest.
var ops = []struct {
	text string
	op   op
}{{"<=", lessEqual}, {">=", greaterEqual}, {"!=", unequal}, {"<", less}, {">", greater}, {"=", equal}, {":", equal}}

func (o op) String() string {
	for _, n := range ops {
		if n.op == o {
			return n.text
		}
	}
	return ""
}

// holds reports whether the comparison is true, given a three-way comparison of its operands.
func (o op) holds(cmp int) bool {
	switch o {
	case equal:
		return cmp == 0
	case unequal:
		return cmp != 0
	case less:
		return cmp < 0
	case lessEqual:
		return cmp <= 0
	case greater:
		return cmp > 0
	default:
		return cmp >= 0
	}
}

func leaf(n node) *node {
	n.depth, n.terms = 1, 1
	return &n
}

func not(n *node) *node {
	return &node{kind: isNot, children: []*node{n}, depth: n.depth + 1, terms: n.terms}
}

// join combines nodes with AND or OR. It flattens children of the same kind.
func join(k kind, parts []*node) *node {
	if len(parts) == 1 {
		return parts[0]
	}
	out := &node{kind: k}
	for _, n := range parts {
		if n.kind == k {
			out.children = append(out.children, n.children...)
		} else {
			out.children = append(out.children, n)
		}
		out.terms += n.terms
	}
	for _, n := range out.children {
		out.depth = max(out.depth, n.depth+1)
	}
	return out
}

// All returns the conjunction of the non-nil filters, or nil if there are none. It fails with *todo.Invalid if the
// result exceeds the limits.
func All(exprs ...*Expr) (*Expr, error) {
	var parts []*node
	for _, e := range exprs {
		if e != nil {
			parts = append(parts, e.root)
		}
	}
	if len(parts) == 0 {
		return nil, nil
	}
	e := &Expr{join(isAnd, parts)}
	if e.root.terms > MaxTerms || e.root.depth > MaxDepth || len(e.String()) > MaxBytes {
		return nil, &todo.Invalid{Field: "filter", Reason: "must be shorter together with the other parameters"}
	}
	return e, nil
}

// String returns the canonical form, which parses to an equal filter. It returns "" for nil.
func (e *Expr) String() string {
	if e == nil {
		return ""
	}
	return string(e.root.append(nil))
}

// append appends the canonical text of a syntax tree, such as "due<today+7 & #home".
func (n *node) append(b []byte) []byte {
	switch n.kind {
	case isAnd, isOr:
		for i, child := range n.children {
			if i > 0 {
				b = append(b, map[kind]string{isAnd: " & ", isOr: " | "}[n.kind]...)
			}
			b = child.appendWithin(b, n.kind)
		}
	case isNot:
		return n.children[0].appendWithin(append(b, '!'), isNot)
	case isDone:
		return append(b, "done"...)
	case isOverdue:
		return append(b, "overdue"...)
	case isTag:
		return appendText(append(b, '#'), n.text)
	case isText, isLabel:
		if n.field == anywhere {
			if reserved(n.text) { // without quotes it would be a keyword
				return appendQuoted(b, n.text)
			}
			return appendText(b, n.text)
		}
		return appendText(fmt.Appendf(b, "%s:", n.field), n.text)
	case isAssignee:
		return appendText(append(b, "assignee:"...), n.text)
	case isKey:
		return appendText(append(b, "key:"...), n.text)
	case isKeyStart:
		return append(appendText(append(b, "key:"...), n.text), '*')
	case isHas:
		return fmt.Appendf(b, "has:%s", n.field)
	case isParent:
		return fmt.Appendf(b, "parent:%d", n.num)
	case isDay:
		return n.day.append(fmt.Appendf(b, "%s%s", n.field, n.op))
	case isNumber:
		if n.field == fieldPriority && n.op == equal {
			return fmt.Appendf(b, "p%d", n.num)
		}
		return fmt.Appendf(b, "%s%s%d", n.field, n.op, n.num)
	}
	return b
}

// appendWithin appends n, in parentheses if its precedence is lower than that of outer.
func (n *node) appendWithin(b []byte, outer kind) []byte {
	if n.kind == isOr || n.kind == isAnd && outer == isNot {
		return append(n.append(append(b, '(')), ')')
	}
	return n.append(b)
}

// appendText appends s, quoted if any of its characters needs that.
func appendText(b []byte, s string) []byte {
	if strings.ContainsFunc(s, func(r rune) bool { return !isPlain(r) }) {
		return appendQuoted(b, s)
	}
	return append(b, s...)
}

// appendQuoted appends s in quotes, with a backslash before each quote and backslash.
func appendQuoted(b []byte, s string) []byte {
	b = append(b, '"')
	for i := range len(s) {
		if s[i] == '"' || s[i] == '\\' {
			b = append(b, '\\')
		}
		b = append(b, s[i])
	}
	return append(b, '"')
}

// isPlain reports whether r never needs quoting in a filter.
func isPlain(r rune) bool {
	return r >= '0' && r <= '9' || r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' ||
		r == '_' || r >= 0xa1 && !isSpace(r) && r != utf8.RuneError
}
