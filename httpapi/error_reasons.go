package httpapi

import (
	"fmt"
	"strconv"
	"strings"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/api"
)

// refusalReasons has the value of Problem.Reason for each refusal that a client may want to tell from others with its code.
// The names are part of the API.
var refusalReasons = map[todo.Code]string{
	todo.NoList:             "no_list",
	todo.NoEntry:            "no_entry",
	todo.ListFull:           "list_full",
	todo.NoParent:           "no_parent",
	todo.Cycle:              "cycle",
	todo.TooDeep:            "too_deep",
	todo.UndoConflict:       "undo_conflict",
	todo.NameTaken:          "name_taken",
	todo.TooManyDescendants: "too_many_subtasks",
	todo.TooMany:            "too_many",
	todo.TooLarge:           "too_many",
	todo.UndoExpired:        "undo_expired",
	todo.NoNeighbor:         "no_neighbour",
	todo.NotInTrash:         "not_in_trash",
	todo.NoTrashedList:      "not_in_trash",
	todo.OrderFull:          "order_full",
	todo.Inconsistent:       "inconsistent",
	todo.UIDTaken:           "uid_taken",
	todo.Final:              "not_undoable",
	todo.Renames:            "not_undoable",
	todo.BadAssignee:        "bad_assignee",
	todo.BadRotation:        "bad_rotation",
	todo.NoRepeat:           "no_repeat",
	fsm.OverQuota:           "over_quota",
	fsm.TooManyGrants:       "too_many_grants",
	fsm.NoPerson:            "no_person",
	fsm.PersonKnown:         "person_known",
	fsm.LinkInvalid:         "link_invalid",
	fsm.LastAdmin:           "last_admin",
	fsm.PeopleFull:          "people_full",
	fsm.TargetsFull:         "targets_full",
	fsm.SnoozeTime:          "snooze_time",
	fsm.SnoozeOfDone:        "snooze_of_done",
	fsm.SnoozesFull:         "snoozes_full",
	fsm.TargetBusy:          "target_busy",
	fsm.LinksFull:           "links_full",
	fsm.FeedsFull:           "feeds_full",
	fsm.TokensFull:          "tokens_full",
	fsm.NotOwnersZone:       "not_owner",
	fsm.SharesFull:          "shares_full",
}

// refusedFields has the value of Problem.Field for the refusals that one field causes.
var refusedFields = map[todo.Code]string{todo.BadAssignee: "assignee", todo.BadRotation: "rotation", todo.NoRepeat: "rotation"}

// refusal returns the error for a result code.
func refusal(code todo.Code) *failure {
	return &failure{code: refusals[code].code, detail: refusals[code].detail, reason: refusalReasons[code], field: refusedFields[code]}
}

// invalidField returns the error for a field that is wrong in itself.
func invalidField(inv *todo.Invalid) *failure {
	f := fail(api.CodeInvalid, "%s", inv.Error())
	f.field, _, _ = strings.Cut(inv.Field, ",") // a filter adds its column
	var at int
	var name string
	if _, err := fmt.Sscanf(f.field, "commands[%d].%s", &at, &name); err == nil {
		f.command, f.field = &at, name
	}
	if name, err := strconv.Unquote(f.field); err == nil { // the sentence quotes an unknown name
		f.field = name
	}
	return f
}
