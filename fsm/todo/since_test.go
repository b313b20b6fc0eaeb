package todo

import (
	"reflect"
	"slices"
	"strings"
	"testing"
)

// Raft logs of cluster version 1 store fields and kinds of operations as numbers, so these numbers must never change.
func TestVersion1Numbers(t *testing.T) {
	// Each field of a to-do or a list has its bit.
	if AllFields != 0x7fff || davFields != 0x38000 {
		t.Errorf("the masks are %#x and %#x, want 0x7fff and 0x38000", AllFields, davFields)
	}
	for i, field := range []FieldSet{
		FieldTitle, FieldDate, FieldDone, FieldTime, FieldTZ, FieldPriority, FieldTags, FieldNotes, FieldParent,
		FieldRepeat, FieldRepeatFrom, FieldRemind, FieldUID, FieldX, FieldStart, FieldFile, FieldAbove, FieldCompleted,
	} {
		if field != 1<<i {
			t.Errorf("field %d has the bit %#x, want %#x", i, field, 1<<i)
		}
	}
	got := []ListSet{ListTitle, ListColour, ListArchived, ListSort, ListTZ, ListProps}
	if !slices.Equal(got, []ListSet{1, 2, 4, 8, 16, 32}) {
		t.Errorf("the list fields are %v", got)
	}

	// Each kind has its number. In kindSince, exactly the kinds 1 to 16 have version 1.
	kinds := []Kind{
		Add, Put, Patch, Delete, DeleteList, Untrash, Purge, Undo, Move, Copy, PatchList, Arrange, UntrashList,
		PurgeList, Share, AddList, Ring,
	}
	if !slices.Equal(kinds, []Kind{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 30}) {
		t.Errorf("the kinds are %v", kinds)
	}
	for kind, since := range kindSince {
		if (since == 1) != (kind >= 1 && kind <= 16) {
			t.Errorf("kind %d is of version %d", kind, since)
		}
	}

	// FieldTable begins with the fields of version 1, in this order.
	names := strings.Fields("time tz priority tags notes parent repeat repeat_from remind uid x start file above")
	for i, f := range FieldTable {
		inPlace := f.Since >= 2
		if i < len(names) {
			inPlace = f.Name == names[i] && f.Since == 1
		}
		if !inPlace {
			t.Errorf("row %d of FieldTable is %s of version %d: a new field goes last and needs Since", i, f.Name, f.Since)
		}
	}
}

// A field that is missing from KeptFields would be erased by clients and files that do not know it.
func TestKeptFieldsAreThoseAfterVersion1(t *testing.T) {
	for _, f := range FieldTable {
		if got, want := KeptFields&f.Set != 0, f.Since > 1 && !f.DAV; got != want {
			t.Errorf("%s of version %d is in KeptFields: got %v, want %v", f.Name, f.Since, got, want)
		}
	}
}

// Each struct field of a command either existed in cluster version 1 or has its version in the table laterParts.
// Otherwise a command could use a new field while older nodes cannot apply it.
func TestEveryPartHasAVersion(t *testing.T) {
	for typ, version1 := range map[reflect.Type]string{
		reflect.TypeFor[Command]():   "Ops Batch Choice Zone Accounts Names", // the last two are only for Check
		reflect.TypeFor[Op]():        "Kind List ID Fields If To May Where ListFields IDOf ParentOf At Next Rev",
		reflect.TypeFor[Fields]():    "Set Title Date Done More",
		reflect.TypeFor[Next]():      "Date Repeat Shift",
		reflect.TypeFor[Where]():     "Rel Neighbor",
		reflect.TypeFor[Condition](): "Match NoneMatch",
	} {
		for _, field := range reflect.VisibleFields(typ) {
			name := typ.Name() + "." + field.Name
			isLater := slices.ContainsFunc(laterParts, func(p laterPart) bool { return p.name == name && p.since > 1 })
			isOriginal := slices.Contains(strings.Fields(version1), field.Name)
			if isLater == isOriginal {
				t.Errorf("%s must be either of version 1 or in laterParts", name)
			}
		}
	}
}

// Version 3 decodes an Add with Derived but ignores that part, so its nodes would store other rows.
func TestDerivedNeedsALaterVersionInAnAdd(t *testing.T) {
	for kind, want := range map[Kind]uint8{Put: 2, Patch: 2, Add: 4} {
		c := Command{Ops: []Op{{Kind: kind, Derived: &Fields{Set: FieldCompleted}}}}
		if got := c.Since(); got != want {
			t.Errorf("kind %d needs version %d, want %d", kind, got, want)
		}
	}
}

// Each field of a list that a client can set has a row in ListTable. A read-only field has none.
func TestEveryListFieldHasARow(t *testing.T) {
	readOnly := []string{"Address", "Deleted", "Was", "Former", "Undecided"}
	var m ListMore
	for _, field := range reflect.VisibleFields(reflect.TypeOf(m)) {
		value := reflect.ValueOf(&m).Elem().FieldByIndex(field.Index).Addr().Interface()
		listed := slices.ContainsFunc(ListTable, func(row ListField) bool { return row.Of(&m) == value })
		settable := !slices.Contains(readOnly, field.Name)
		if listed != settable {
			t.Errorf("ListMore.%s must be either read-only or in ListTable", field.Name)
		}
	}
}

// A patch of a list needs the cluster version that introduced its fields.
func TestListFieldsNeedTheirVersion(t *testing.T) {
	for want, all := range map[uint8][]ListFields{
		1: {{Set: ListTZ | ListProps, ListMore: ListMore{TZ: "UTC"}}},
		2: {{Set: ListView}, {ListMore: ListMore{Sections: "a"}}},
		3: {{Set2: ListTZChosen}, {ListMore: ListMore{TZChosen: true}}},
	} {
		for _, f := range all {
			if got := (&Command{Ops: []Op{{Kind: PatchList, ListFields: &f}}}).Since(); got != want {
				t.Errorf("%+v needs version %d, want %d", f, got, want)
			}
		}
	}
}

// An operation that sets or clears a newer field needs that field's cluster version. An operation that does not know
// the field needs only version 1, and keeps its value. The test pretends that start came with version 3 and a new bit.
func TestLaterField(t *testing.T) {
	const later = fieldsEnd // the first unused bit
	start := &FieldTable[11]
	defer func(was Field) { *start = was }(*start)
	start.Set, start.Since = later, 3

	old := Entry{Title: "x", More: &More{Start: "2430-01-01"}}
	for name, c := range map[string]struct {
		op    Op
		since uint8 // the version that the command needs
		keeps bool  // the entry still has a start afterwards
	}{
		"an add with a value":   {Op{Kind: Add, Fields: Fields{More: old.More}}, 3, true},
		"a patch that clears":   {Op{Kind: Patch, Fields: Fields{Set: later}}, 3, false},
		"a put that names it":   {Op{Kind: Put, Fields: Fields{Set: later}}, 3, false},
		"an older client's put": {Op{Kind: Put}, 1, true},
		"an import or a phone":  {Op{Kind: Patch, Fields: Fields{Set: AllFields | davFields}}, 1, true},
	} {
		cmd := Command{Ops: []Op{{Kind: Delete}, c.op}} // a delete needs only version 1
		since := cmd.Since()
		hasStart := Changed(&c.op, &old, 0).More.Get().Start != ""
		if since != c.since || hasStart != c.keeps {
			t.Errorf("%s needs version %d and keeps the start: %t, want %d and %t", name, since, hasStart, c.since, c.keeps)
		}
	}
}
