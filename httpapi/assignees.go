package httpapi

import (
	"todod/fsm"
	"todod/fsm/todo"
	"todod/fsm/todo/filter"
	"todod/httpapi/openapi"
)

var assigneeWords = clearedByNull(openapi.Words{
	"section": {Description: "The heading under which it is shown. It needs cluster version 2.", MaxLength: todo.MaxSection},
	"assignee": {Description: "The person who is to do it, or me. They must have the right to write the list. " +
		"Somebody who loses that right stays here and counts as nobody. It needs accounts and cluster version 2.", MaxLength: todo.MaxPersonName},
	"rotation": {Description: "2 to 16 people who take turns. It needs a repeat. Each completion assigns the entry to the next of them who may write the list, " +
		"or to the first if the assignee is not among them.", MaxItems: todo.MaxRotation},
	"added_by":     {Description: "Who added it. Absent for the owner of a list that is not shared, and if that is unknown."},
	"completed_by": {Description: "Who completed it last. Absent if that is unknown."},
	"Change.by":    {Description: "Who made the change. Absent for reminders, without accounts, and below cluster version 2."},

	"Activity":             {Description: "A page of the changes to the entries of a list."},
	"Activity.changes":     {Description: "Changes, newest first."},
	"ActivityChange":       {Description: "What one command changed in one entry."},
	"ActivityChange.time":  {Description: "When it was changed, in UTC.", Format: "date-time"},
	"ActivityChange.op":    {Description: "add, patch for any change of fields, delete, restore, or move if the entry left the list."},
	"ActivityChange.title": {Description: "The present title of the entry, or its last one in this list."},
})

// clearedByNull describes that a PUT may have null in the kept fields.
func clearedByNull(words openapi.Words) openapi.Words {
	for name, kind := range map[string]string{"section": "string", "assignee": "string", "rotation": "array"} {
		word := words[name]
		word.Type = openapi.Types{kind, "null"}
		words["NewEntry."+name] = word
	}
	return words
}

// filterPeople returns what a filter needs to know about people. list points to the name of the list that is being scanned.
func filterPeople(v *fsm.View, list *string) filter.People {
	type inList struct{ list, name string }
	known := map[inList]bool{}
	return filter.People{Me: v.Me(), MayBeAssigned: func(name string) bool {
		may, ok := known[inList{*list, name}]
		if !ok {
			may = v.MayBeAssigned(*list, name)
			known[inList{*list, name}] = may
		}
		return may
	}}
}
