package filter

import (
	"maps"
	"slices"
	"testing"

	"todod/fsm/todo"
)

// Help texts and error messages list exactly the fields that the parser accepts.
func TestNameListsMatchTheParser(t *testing.T) {
	if got, want := slices.Sorted(slices.Values(SortNames())), slices.Sorted(maps.Keys(sortable)); !slices.Equal(got, want) {
		t.Errorf("SortNames: got %v, want %v", got, want)
	}

	// HasNames lists the fields that may follow "has:".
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

// A label is a field with a short name, such as a section. A filter ignores its case and accents, but does not match
// a part of it. The canonical spelling of each filter gives the same result.
func TestEveryLabelIsComparedAsAWhole(t *testing.T) {
	for _, f := range todo.Labels() {
		e := todo.Entry{Title: "x", More: &todo.More{}}
		*f.Of(e.More).(*string) = "Crème fraîche" // Of points to the field
		for text, want := range map[string]bool{
			f.Name + `:"creme FRAICHE"`: true,
			f.Name + ":creme":           false,
			f.Name + "!=creme":          true,
			"has:" + f.Name:             true,
			"no:" + f.Name:              false,
		} {
			expr, err := Parse(text)
			if err != nil {
				t.Fatal(err)
			}
			again, err := Parse(expr.String())
			if err != nil {
				t.Fatal(err)
			}
			if got, spelled := expr.Bind(Context{}).Match(&e), again.Bind(Context{}).Match(&e); got != want || spelled != want {
				t.Errorf("%s: got %v, and %v as %s, want %v", text, got, spelled, expr, want)
			}
		}
		if _, err := Parse(f.Name + "<x"); err == nil {
			t.Errorf("%s<x is accepted, but a label has no order", f.Name)
		}
	}
}
