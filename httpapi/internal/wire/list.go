package wire

import (
	"todod/fsm/todo"
	"todod/fsm/todo/filter"
	"todod/httpapi/api"
)

// PatchOf returns the operation of a patch.
func PatchOf(p *api.ListPatch) (todo.Op, error) {
	op := todo.Op{Kind: todo.PatchList}
	var f todo.ListFields
	for _, t := range []struct {
		set      todo.ListSet
		from, to *string
	}{{todo.ListTitle, p.Title, &f.Title}, {todo.ListColour, p.Colour, &f.Colour}, {todo.ListSort, p.Sort, &f.Sort}, {todo.ListTZ, p.TZ, &f.TZ}} {
		if t.from != nil {
			f.Set |= t.set
			*t.to = *t.from
		}
	}
	if p.Archived != nil {
		f.Set |= todo.ListArchived
		f.Archived = *p.Archived
	}
	if err := sectionFields(&f, p); err != nil {
		return op, err
	}
	if f.Sort != "" {
		order, err := filter.ParseOrder(f.Sort)
		if err != nil {
			return op, err
		}
		f.Sort = order.String()
	}
	if f.Set != 0 {
		op.ListFields = &f
	}
	if p.Name != nil {
		if op.To = *p.Name; op.To == "" {
			return op, &todo.Invalid{Field: "name", Reason: "must not be empty"}
		}
	}
	return op, nil
}

// sectionFields adds the sections and the view of a patch to f.
func sectionFields(f *todo.ListFields, p *api.ListPatch) (err error) {
	if p.View != nil {
		if f.Set |= todo.ListView; *p.View != api.ViewList {
			f.View = *p.View
		}
	}
	if p.Sections != nil {
		f.Set |= todo.ListSections
		f.Sections, err = todo.JoinSections(*p.Sections)
	}
	return err
}
