package filter

import (
	"maps"
	"slices"
	"testing"
)

// Help texts and error messages list exactly the fields that the parser accepts.
func TestNameListsMatchTheParser(t *testing.T) {
	if got, want := slices.Sorted(slices.Values(SortNames())), slices.Sorted(maps.Keys(sortable)); !slices.Equal(got, want) {
		t.Errorf("SortNames: got %v, want %v", got, want)
	}
	listed := map[field]bool{}
	for _, name := range HasNames() {
		f, ok := fieldNamed(name)
		if !ok {
			t.Errorf("HasNames has the unknown field %s", name)
		}
		listed[f] = true
	}
	for _, n := range fieldNames {
		if got, want := listed[n.field], n.field.has(); got != want {
			t.Errorf("%s is in HasNames: got %v, want %v", n.name, got, want)
		}
	}
}
