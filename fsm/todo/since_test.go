package todo

import (
	"reflect"
	"slices"
	"strings"
	"testing"
)

// These numbers are in logs of version 1.
func TestVersion1Numbers(t *testing.T) {
	if AllFields != 0x7fff || davFields != 0x38000 {
		t.Errorf("the masks are %#x and %#x", AllFields, davFields)
	}
	for i, field := range []FieldSet{FieldTitle, FieldDate, FieldDone, FieldTime, FieldTZ, FieldPriority, FieldTags, FieldNotes, FieldParent,
		FieldRepeat, FieldRepeatFrom, FieldRemind, FieldUID, FieldX, FieldStart, FieldFile, FieldAbove, FieldCompleted} {
		if field != 1<<i {
			t.Errorf("field %d has the bit %#x", i, field)
		}
	}
	if got := []ListSet{ListTitle, ListColour, ListArchived, ListSort, ListTZ, ListProps}; !slices.Equal(got, []ListSet{1, 2, 4, 8, 16, 32}) {
		t.Errorf("the list fields are %v", got)
	}
	kinds := []Kind{Add, Put, Patch, Delete, DeleteList, Untrash, Purge, Undo, Move, Copy, PatchList, Arrange, UntrashList, PurgeList, Share, AddList, Ring}
	if !slices.Equal(kinds, []Kind{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 30}) {
		t.Errorf("the kinds are %v", kinds)
	}
	for kind, since := range kindSince {
		if (since == 1) != (kind >= 1 && kind <= 16) {
			t.Errorf("kind %d is of version %d", kind, since)
		}
	}
	names := strings.Fields("time tz priority tags notes parent repeat repeat_from remind uid x start file above")
	for i, f := range FieldTable {
		if old := i < len(names); old && (f.Name != names[i] || f.Since != 1) || !old && f.Since < 2 {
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

func TestEveryPartHasAVersion(t *testing.T) {
	for typ, version1 := range map[reflect.Type]string{
		reflect.TypeFor[Command]():   "Ops Batch Choice Zone Accounts",
		reflect.TypeFor[Op]():        "Kind List ID Fields If To May Where ListFields IDOf ParentOf At Next Rev",
		reflect.TypeFor[Fields]():    "Set Title Date Done More",
		reflect.TypeFor[Next]():      "Date Repeat Shift",
		reflect.TypeFor[Where]():     "Rel Neighbor",
		reflect.TypeFor[Condition](): "Match NoneMatch",
	} {
		for _, field := range reflect.VisibleFields(typ) {
			name := typ.Name() + "." + field.Name
			listed := slices.ContainsFunc(laterParts, func(p laterPart) bool { return p.name == name && p.since > 1 })
			if listed == slices.Contains(strings.Fields(version1), field.Name) {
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
	readOnly := []string{"Address", "Deleted", "Was", "Former"}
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

// The test turns start into a field of version 3, with a new bit.
func TestLaterField(t *testing.T) {
	const later = fieldsEnd
	start := &FieldTable[11]
	defer func(was Field) { *start = was }(*start)
	start.Set, start.Since = later, 3
	old := Entry{Title: "x", More: &More{Start: "2430-01-01"}}
	for name, c := range map[string]struct {
		op    Op
		since uint8
		keeps bool
	}{
		"an add with a value":   {Op{Kind: Add, Fields: Fields{More: old.More}}, 3, true},
		"a patch that clears":   {Op{Kind: Patch, Fields: Fields{Set: later}}, 3, false},
		"a put that names it":   {Op{Kind: Put, Fields: Fields{Set: later}}, 3, false},
		"an older client's put": {Op{Kind: Put}, 1, true},
		"an import or a phone":  {Op{Kind: Patch, Fields: Fields{Set: AllFields | davFields}}, 1, true},
	} {
		since, e := (&Command{Ops: []Op{{Kind: Delete}, c.op}}).Since(), Changed(&c.op, &old, 0)
		if since != c.since || (e.More.Get().Start != "") != c.keeps {
			t.Errorf("%s needs version %d and leaves %q", name, since, e.More.Get().Start)
		}
	}
}
