package problem

import (
	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/api"
)

// NoKey is the sentence for a key that names neither a value nor a to-do.
const NoKey = "the list has no such key"

// storeDetails has the sentences for the put of a value, where those of refusals speak of to-dos.
var storeDetails = map[todo.Code]string{
	todo.ListFull: "the list is full: it has 1,000,000 keys",
	todo.TooMany:  "it would change more than 1,000 keys: do it in parts",
	todo.TooLarge: "it would change more than 2 MiB of keys and values: do it in parts",
	todo.Outdated: "other requests kept changing the same keys: try again",
	fsm.OverQuota: "the owner of the list has used up their storage quota: delete keys and empty the trash, or ask an admin for more",
}

// StoreDetail returns the sentence for the refusal of a command that puts values.
func StoreDetail(code todo.Code) string {
	if detail, ok := storeDetails[code]; ok {
		return detail
	}
	return refusals[code].detail
}

// OutOfReach returns the error for a list whose keys the caller cannot reach under a name, or else nil. A program would take
// 404 or an empty set for missing keys. The error is the same whether or not somebody else's list exists.
func OutOfReach(v *fsm.View, list string) *Error {
	if _, exists := v.List(list); exists {
		return nil
	}
	if renamed, ok := v.RenamedFrom(list); ok {
		return listRenamed(list, renamed.Name)
	}

	_, isRenamed := v.Renamed(list) // the caller's token covers only the former name
	if isRenamed || v.HasAccounts() && v.May(list) == todo.NoRight {
		refusal := New(api.CodeForbidden,
			"no list of that name is shared with you, or your token does not cover it: check the name, or ask the list's owner")
		refusal.Reason = "no_access"
		return refusal
	}
	if v.MeansShared(list) {
		return Refusal(fsm.HidesShared)
	}
	return nil
}

// ReservedName returns the error for creating a list in passing under the former name of a list of values, or else nil.
func ReservedName(v *fsm.View, list string) *Error {
	if renamed, ok := v.RenamedFrom(list); ok && renamed.More.Get().Values {
		return listRenamed(list, renamed.Name)
	}
	return nil
}

func listRenamed(former, now string) *Error {
	refusal := New(api.CodeConflict, "the list %q is called %q now: use that name, or rename it back; "+
		"for a new list of the old name, first create it in the web app, with 'todo list NAME --create' or with POST /v1/lists", former, now)
	refusal.Reason = "list_renamed"
	return refusal
}
