package plan

import "todod/fsm/todo"

// patch changes the fields that f.Set names, in an entry of the list bob.
func patch(id uint64, f todo.Fields) todo.Op {
	return todo.Op{Kind: todo.Patch, List: "bob", ID: id, Fields: f}
}

// complete ticks an entry of the list bob.
func complete(id uint64) todo.Op { return patch(id, todo.Fields{Set: todo.FieldDone, Done: true}) }

// replica has the entries of the list bob, whose time zone is that of Samoa.
type replica []todo.Entry

func (r replica) Entry(list string, id uint64) (todo.Entry, bool) {
	if list != "bob" || id == 0 || id > uint64(len(r)) {
		return todo.Entry{}, false
	}
	e := r[id-1]
	e.ID, e.Rev = id, 10+id
	return e, true
}

func (r replica) List(name string) (todo.List, bool) {
	return todo.List{Name: name, Num: 1, More: &todo.ListMore{TZ: "Pacific/Apia"}}, name == "bob"
}
