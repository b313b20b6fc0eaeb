package write

import (
	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/internal/web"
)

// Value writes an operation of [ValuePatch] to the key in the path, subject to the request's preconditions. The result
// has the entry's id and rev, but not the value.
func Value(req *web.Request, op todo.Op) (fsm.Result, error) {
	if err := aimAtPath(req, &op); err != nil {
		return fsm.Result{}, err
	}
	return Command(req, todo.Command{Ops: []todo.Op{op}, Minimal: true})
}

// ValuePatch returns the operation that puts a value.
func ValuePatch[Value string | []byte](key string, value Value, ttlSeconds uint64) todo.Op {
	text := string(value[:min(len(value), todo.MaxNotes+1)]) // a longer value stays too long, and is not copied whole
	op := TextPatch(key, text)
	if ttlSeconds != 0 {
		op.Fields.Set |= todo.FieldTTL
		op.Fields.More = &todo.More{Notes: text, TTL: ttlSeconds}
	}
	if !todo.FitsNotes(text) {
		op.SetBytes([]byte(value)) // replaces the notes
	}
	return op
}

// textFields are the fields that a put of a text or of a value replaces.
const textFields = todo.FieldTitle | todo.FieldNotes

// TextPatch returns the patch that replaces the title and the notes of a to-do, or creates it.
func TextPatch(title, notes string) todo.Op {
	more := todo.More{Notes: notes}
	fields := todo.Fields{Set: textFields, Title: title, More: more.Normalized()}
	return todo.Op{Kind: todo.Patch, Create: true, Fields: fields}
}
