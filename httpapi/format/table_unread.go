package format

import (
	"todod/fsm/todo"
	"todod/httpapi/internal/intake"
)

// In todod's own table, a cell that is not understood leaves its field as it is. An empty cell removes the value.

// leaveUnread makes the to-do of a row lack the fields whose cells could not be read or are invalid, and those that
// depend on them. unread has the fields whose cells could not be read.
func (e *Entry) leaveUnread(unread todo.FieldSet) {
	unread |= e.invalidFields()
	if unread&todo.FieldDate != 0 {
		unread |= todo.FieldTime | todo.FieldRepeat | todo.FieldRemind
	}
	for _, pair := range []todo.FieldSet{todo.FieldTime | todo.FieldTZ, todo.FieldRepeat | todo.FieldRepeatFrom} {
		if unread&pair != 0 {
			unread |= pair
		}
	}
	e.Lacks |= unread
	e.origin.Unread = unread
}

// invalidFields returns the fields whose values repair would drop or cut.
func (e *Entry) invalidFields() (invalid todo.FieldSet) {
	// Try the repair on a copy. A repair adds a remark whenever it loses something.
	isValid := func(repair func(*intake.Todo)) bool {
		trial := intake.Todo{Entry: e.Entry}
		trial.Date = "2000-01-01" // a reminder is not invalid because the date was removed
		repair(&trial)
		return trial.Remarks == nil
	}

	if !isValid((*intake.Todo).RepairTags) {
		invalid |= todo.FieldTags
	}
	if !isValid((*intake.Todo).RepairRepeat) {
		invalid |= todo.FieldRepeat
	}
	if !isValid((*intake.Todo).RepairReminders) {
		invalid |= todo.FieldRemind
	}
	if e.TZ != "" && intake.ZoneName(e.TZ) == "" {
		invalid |= todo.FieldTZ
	}
	if e.Priority > 9 {
		invalid |= todo.FieldPriority
	}
	if x, ok := intake.MergeJSON(e.X, nil); !ok || len(x) > todo.MaxX {
		invalid |= todo.FieldX
	}
	return invalid
}
