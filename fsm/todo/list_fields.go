package todo

// ListSet is a set of fields of a list.
type ListSet uint8

// The first eight settable fields of a list. Further ones are in ListSet2.
const (
	ListTitle ListSet = 1 << iota
	ListColour
	ListArchived
	ListSort
	ListTZ
	ListProps
	ListSections
	ListView
)

// ListSet2 is a set of the fields of a list for which ListSet has no room.
type ListSet2 uint32

// The further settable fields of a list. Their order is stored in the log: add new ones at the end.
const (
	ListTZChosen ListSet2 = 1 << iota
	ListValues

	listSet2End
)

// ListFields are the settable fields of a list. Set and Set2 name those that a PatchList changes. Only an AddList uses the address.
type ListFields struct {
	Set ListSet
	ListMore
	Set2 ListSet2
}

// ListField is a row of ListTable. It has one bit, in Set or in Set2.
type ListField struct {
	Set   ListSet
	Set2  ListSet2
	Since uint8               // the cluster version that introduced it
	Name  string              // in JSON
	Of    func(*ListMore) any // returns a pointer to the value: *string or *bool
	DAV   bool                // only CalDAV clients set it: it is not in the API
}

// ListTable has the settable fields of a list, in the order of their bits. The JSON export has the same order.
var ListTable = []ListField{
	{Set: ListTitle, Since: 1, Name: "title", Of: func(m *ListMore) any { return &m.Title }},
	{Set: ListColour, Since: 1, Name: "colour", Of: func(m *ListMore) any { return &m.Colour }},
	{Set: ListArchived, Since: 1, Name: "archived", Of: func(m *ListMore) any { return &m.Archived }},
	{Set: ListSort, Since: 1, Name: "sort", Of: func(m *ListMore) any { return &m.Sort }},
	{Set: ListTZ, Since: 1, Name: "tz", Of: func(m *ListMore) any { return &m.TZ }},
	{Set: ListProps, Since: 1, Name: "props", Of: func(m *ListMore) any { return &m.Props }, DAV: true},
	{Set: ListSections, Since: 2, Name: "sections", Of: func(m *ListMore) any { return &m.Sections }},
	{Set: ListView, Since: 2, Name: "view", Of: func(m *ListMore) any { return &m.View }},
	{Set2: ListTZChosen, Since: 3, Name: "tz_chosen", Of: func(m *ListMore) any { return &m.TZChosen }},
	{Set2: ListValues, Since: 10, Name: "values", Of: func(m *ListMore) any { return &m.Values }},
}

// Include adds a field to those that f changes.
func (f *ListFields) Include(row *ListField) { f.Set, f.Set2 = f.Set|row.Set, f.Set2|row.Set2 }

func (f *ListFields) includes(row *ListField) bool { return f.Set&row.Set != 0 || f.Set2&row.Set2 != 0 }

// same reports whether the field is equal in a and b.
func (row *ListField) same(a, b *ListMore) bool {
	if text, ok := row.Of(a).(*string); ok {
		return *text == *row.Of(b).(*string)
	}
	return *row.Of(a).(*bool) == *row.Of(b).(*bool)
}

func (row *ListField) copy(to, from *ListMore) {
	if text, ok := row.Of(to).(*string); ok {
		*text = *row.Of(from).(*string)
	} else {
		*row.Of(to).(*bool) = *row.Of(from).(*bool)
	}
}

// set returns m with the fields that f names replaced. f may be nil.
func (f *ListFields) set(m ListMore) ListMore {
	for i := range ListTable {
		if row := &ListTable[i]; f != nil && f.includes(row) {
			row.copy(&m, &f.ListMore)
		}
	}
	if f != nil && f.Set2&ListValues != 0 {
		m.Undecided = false
	}
	return m
}

// since returns the lowest cluster version that can express f, which may be nil. Both the bits and the values are logged.
func (f *ListFields) since() (since uint8) {
	if f == nil {
		return 0
	}
	for i := range ListTable {
		if row := &ListTable[i]; f.includes(row) || !row.same(&f.ListMore, &ListMore{}) {
			since = max(since, row.Since)
		}
	}
	return since
}

// revert returns m with the fields that c changed set back. It skips those that were changed again, and then complete is false.
func (c *ListChange) revert(m ListMore) (_ ListMore, complete bool) {
	complete = true
	for i := range ListTable {
		switch row := &ListTable[i]; {
		case row.same(&c.From, &c.To): // c did not change this field
		case row.same(&m, &c.To):
			row.copy(&m, &c.From)
		default:
			complete = false
		}
	}
	return m, complete
}
