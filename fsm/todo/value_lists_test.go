package todo

import "testing"

// endlessValues is a View whose lists have values without end.
type endlessValues struct {
	*memory
	visited int
}

func (v *endlessValues) Scan(_ uint64, visit func(e *Entry, rowSize int) bool) {
	value := &Entry{Title: "k", More: &More{UID: "k"}}
	for visit(value, 1<<20) {
		v.visited++
	}
}

func TestMarkReadsAtMost128MiB(t *testing.T) {
	view := &endlessValues{memory: newMemory()}
	view.lists["app"] = List{Name: "app", Num: 1}
	mark := Op{Kind: PatchList, List: "app", ListFields: &ListFields{Set2: ListValues, ListMore: ListMore{Values: true}}}

	decision := NewTxn(view).Do(Command{Ops: []Op{mark}}, 0, 1)
	if decision.Code != TooLargeToMark || view.visited != 128 {
		t.Errorf("got the code %d after %d MiB, want TooLargeToMark after 128", decision.Code, view.visited)
	}
}
