package format

import (
	"regexp"
	"strings"

	"github.com/tidwall/gjson"

	"todod/fsm/todo"
)

// peopleColumns are the columns about people. Only todod's own tables are read as names of accounts.
var peopleColumns = []*column{
	{
		name:    "assignee",
		aliases: "assignees assigneename assignedto responsible owner who zustandig verantwortlich wer responsable personneassignee personaasignada asignadoa",
		field:   todo.FieldAssignee,
		write:   func(e *Entry) string { return guard(e.Assignee) },
		read: func(r *record, e *Entry, s string) bool {
			if r.table.in.exportedByTodod() {
				return set(&e.Assignee, s)
			}
			e.People = strings.FieldsFunc(s, isNameSeparator)
			e.assignees = []string{s}
			return true
		},
	},
	{name: "rotation", field: todo.FieldRotation, onlyTodod: true,
		write: func(e *Entry) string { return guard(strings.Join(e.Rotation, " ")) },
		read:  func(_ *record, e *Entry, s string) bool { e.Rotation = strings.Fields(s); return true }},
	{name: "added_by", write: func(e *Entry) string { return guard(e.AddedBy) }, onlyTodod: true,
		read: func(_ *record, e *Entry, s string) bool { return set(&e.AddedBy, s) }},
	{name: "completed_by", write: func(e *Entry) string { return guard(e.CompletedBy) }, onlyTodod: true,
		read: func(_ *record, e *Entry, s string) bool { return set(&e.CompletedBy, s) }},
}

func isNameSeparator(r rune) bool { return r == ',' || r == ';' }

// keptColumns returns the kept fields that a table of todod has columns for. An empty cell clears them.
func (t *table) keptColumns() (names todo.FieldSet) {
	if t.in.exportedByTodod() {
		for _, s := range t.active {
			names |= s.column.field & todo.KeptFields
		}
	}
	return names
}

// keptKeys returns the kept fields that a JSON object has keys for.
func keptKeys(object []byte) (names todo.FieldSet) {
	for i := range todo.FieldTable {
		if f := &todo.FieldTable[i]; f.Set&todo.KeptFields != 0 && gjson.GetBytes(object, f.Name).Exists() {
			names |= f.Set
		}
	}
	return names
}

// mention matches @name as a word of its own, which excludes mail addresses.
var mention = regexp.MustCompile(`(?:^|[\s(])@([\pL\pN](?:[\pL\pN._-]*[\pL\pN])?)`)

// mentioned returns the names that a text mentions as @name.
func mentioned(text string) (names []string) {
	for _, match := range mention.FindAllStringSubmatch(text, todo.MaxRotation) {
		names = append(names, match[1])
	}
	return names
}
