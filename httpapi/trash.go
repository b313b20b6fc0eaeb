package httpapi

import (
	"encoding/json"
	"net/http"
	"time"

	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/httpapi/internal/problem"
	"todod/httpapi/internal/wire"
	"todod/httpapi/openapi"
	"todod/server"
)

var trashRoutes = []route{
	{http.MethodGet, "/v1/lists/{list}/trash", getTrash, pageParams, about{
		id: "listTrash", who: reader, does: "Read a page of the deleted entries of a list",
		more: "Entries stay for 30 days, unless the cluster has another setting, and at most 100,000 of each list. " +
			"The oldest are deleted first.",
		how: reads, gives: api.Trash{List: "bob", Trash: []api.Trashed{{Entry: dentist, Deleted: exampleTime, DeletedRev: 43}}},
	}},
	{http.MethodGet, "/v1/trash", getAllTrash, pageParams, about{
		id:    "allTrash",
		who:   lists,
		does:  "Read a page of the deleted entries of all lists, newest first",
		more:  "Deleted lists are in `/v1/lists?deleted=true`.",
		how:   reads,
		gives: api.FoundTrash{Trash: []api.Trashed{{Entry: dentist, Deleted: exampleTime, DeletedRev: 43}}},
	}},
	{http.MethodPost, "/v1/lists/{list}/trash/{id}/restore", restoreEntry, nil, about{
		id: "restoreEntry", who: writer, does: "Restore an entry from the trash",
		more: "It keeps its id, and its subtasks come back with it. If its parent is gone, it moves to the top level. Send no body.",
		how:  writes | sendsETag, gives: dentist, fails: []api.Code{api.CodeNotFound},
	}},
	{http.MethodDelete, "/v1/lists/{list}/trash/{id}", purgeTrashed, nil, about{
		id:    "purgeTrashed",
		who:   writer,
		does:  "Delete an entry from the trash permanently",
		more:  "Its subtasks and its history are deleted too.",
		how:   writes | checksETag,
		fails: []api.Code{api.CodeNotFound},
	}},
	{http.MethodGet, "/v1/lists/{list}/entries/{id}/history", getHistory, pageParams, about{
		id:   "entryHistory",
		who:  reader,
		does: "Read a page of the changes of an entry, newest first",
		more: "Changes are kept for 90 days, at most 1,000 of each entry and 128 MiB in all. " +
			"Deleted entries in the trash have a history too.",
		how: reads,
		gives: api.History{
			List: "bob",
			ID:   1,
			Changes: []api.EntryChange{{
				Rev:    43,
				Time:   exampleTime,
				Op:     "patch",
				Fields: map[string]api.FieldChange{"done": {From: json.RawMessage("false"), To: json.RawMessage("true")}},
			}},
		},
		fails: []api.Code{api.CodeNotFound, api.CodeMoved},
	}},
	{http.MethodPost, "/v1/undo", postUndo, nil, about{
		id:   "undo",
		who:  writer,
		does: "Undo what a revision changed",
		more: "An entry stays as it is if it was deleted since, or if the same fields were changed again. " +
			"The results name it with the op `keep`. " +
			"The rest is undone, all at once. " +
			"409 means that everything stays, 410 that the change is too old. " +
			"A renamed list keeps its new name. " +
			"An undo can itself be undone.",
		how:   writes,
		body:  api.Undo{Rev: 42},
		gives: api.BatchResult{Rev: 43, Results: []api.BatchChange{{Op: "delete", List: "bob", ID: 1}}},
		fails: []api.Code{api.CodeNotFound, api.CodeGone},
	}},
}

var trashWords = openapi.Words{
	"?purge":           {Type: truth, Description: "Delete permanently, with the history."},
	"trash":            {Description: "Deleted entries, by id."},
	"FoundTrash.trash": {Description: "Deleted entries, newest first."},
	"Trashed":          {Description: "A deleted entry, as it was."},
	"deleted":          {Description: "When it was deleted, in UTC."},
	"deleted_rev":      {Description: "The revision that deleted it. It can be undone."},
	"with":             {Description: "The entry with which this one was deleted, as its subtask. Absent if it was deleted by itself."},
	"EntryChange":      {Description: "What one command changed in an entry."},
	"EntryChange.time": {Description: "When it was changed, in UTC."},
	"EntryChange.op": {Description: "add, patch for any change of fields, delete, restore, comment or delete_comment. " +
		"An add has no rev."},
	"by":               {Description: "Who changed it. Absent while there are no accounts."},
	"fields":           {Description: "The fields that changed, by name."},
	"FieldChange.from": {Description: "The value before, or null."},
	"FieldChange.to":   {Description: "The value after, or null."},
	"Undo.rev":         {Description: "The revision to undo.", Minimum: openapi.Int(1)},
	"History.changes":  {Description: "Changes, newest first."},
}

// getTrash sends a page of the entries that were deleted from a list, by id.
var getTrash = paged(
	func(*request) []string { return []string{"trash"} },
	func(req *request, r *server.Reading, limit int, at cursor) (page api.Trash, err error) {
		l, _ := r.List(req.list)
		if at.isStale(r.Epoch(), l.Num) {
			return page, errStaleCursor
		}
		rows, more := r.Trash(req.list, at.id, limit)
		page = api.Trash{List: req.list, Trash: make([]api.Trashed, len(rows))}
		for i := range rows {
			page.Trash[i] = wireTrashed(r.Epoch(), req.list, &rows[i])
		}
		if more {
			page.Next = cursor{epoch: r.Epoch(), queryHash: at.queryHash, listNum: l.Num, id: rows[len(rows)-1].Entry.ID}.String()
		}
		return page, nil
	})

func wireTrashed(epoch uint64, list string, t *todo.Trashed) api.Trashed {
	return api.Trashed{Entry: wire.Entry(epoch, list, &t.Entry), Deleted: time.UnixMilli(t.At).UTC(), DeletedRev: t.Rev, With: t.Root}
}

// getAllTrash sends a page of the entries that were deleted from all lists, newest first.
var getAllTrash = paged(
	func(*request) []string { return []string{"all trash"} },
	func(_ *request, r *server.Reading, limit int, at cursor) (page api.FoundTrash, err error) {
		if at.isStale(r.Epoch(), 0) {
			return page, errCursorEpoch
		}
		rows, more := r.TrashOfAll(at.text, limit)
		page.KeepDays = r.Settings().TrashDays
		page.Trash = make([]api.Trashed, len(rows))
		for i := range rows {
			page.Trash[i] = wireTrashed(r.Epoch(), rows[i].List, &rows[i].Trashed)
		}
		if more {
			page.Next = cursor{epoch: r.Epoch(), queryHash: at.queryHash, text: rows[len(rows)-1].Place}.String()
		}
		return page, nil
	})

// postUndo reverts what one rev changed.
func postUndo(req *request) error {
	if err := req.refuseConditions("undo already refuses entries that were changed since"); err != nil {
		return err
	}
	var in api.Undo
	if err := decode(req, &in); err != nil {
		return err
	}
	res, err := req.write(todo.Command{Ops: []todo.Op{{Kind: todo.Undo, Rev: in.Rev}}})
	if err != nil {
		return err
	}
	// Report no results if the rev had changed nothing. Elided marks the stored result of a retry that was too large to
	// keep whole, and so lacks Changed.
	if !res.Elided && !res.Items[0].Changed {
		res.Items = nil
	}
	return sendResult(req, &res, batchResult)
}

// getHistory sends a page of the changes of an entry, newest first.
var getHistory = paged(
	func(req *request) []string { return []string{"history", req.vars.id} },
	func(req *request, r *server.Reading, limit int, at cursor) (page api.History, err error) {
		l, _ := r.List(req.list)
		if at.isStale(r.Epoch(), l.Num) {
			return page, errStaleCursor
		}
		traces, more, ok := r.History(req.list, req.id, at.id, limit)
		if !ok {
			return page, problem.Missing(r.View, req.list, req.id)
		}
		page = api.History{List: req.list, ID: req.id, Changes: make([]api.EntryChange, len(traces))}
		for i := range traces {
			t := &traces[i]
			page.Changes[i] = api.EntryChange{Rev: t.Rev, Time: time.UnixMilli(t.At).UTC(), By: t.Who, Op: wire.OpName(t.Kind),
				Action: actionName(t.Action), Fields: fieldChanges(&t.Trace)}
		}
		if more {
			page.Next = cursor{epoch: r.Epoch(), queryHash: at.queryHash, listNum: l.Num, id: traces[len(traces)-1].Count}.String()
		}
		return page, nil
	})

// fieldChanges returns the old and new values of the modified fields, by JSON name.
func fieldChanges(t *todo.Trace) map[string]api.FieldChange {
	from := fieldTexts(&t.From)
	to := fieldTexts(&t.To)
	changes := map[string]api.FieldChange{}
	for _, texts := range []map[string]json.RawMessage{from, to} {
		for name := range texts {
			changes[name] = api.FieldChange{From: from[name], To: to[name]}
		}
	}
	if t.From.Done == t.To.Done {
		delete(changes, "done")
	}
	return changes
}

// fieldTexts returns the JSON value of each field that is set, by its name in the API. It encodes the fields as an
// entry, so that the history shows the same forms as an entry does.
func fieldTexts(f *todo.Fields) map[string]json.RawMessage {
	e := todo.Entry{Title: f.Title, Date: f.Date, Done: f.Done, More: f.More}
	texts := map[string]json.RawMessage{}
	for name, text := range jsonFields(wire.AppendEntry(nil, 0, "", &e)) {
		switch name {
		case "list", "id", "rev", "created", "updated", "due", "completed_by", "instead_of": // read-only fields are left out
		case "title", "date": // these count only if they are not empty
			if string(text) != `""` {
				texts[name] = text
			}
		default:
			texts[name] = text
		}
	}
	return texts
}

// jsonFields returns the fields of an object that this program encoded.
func jsonFields(object []byte) (fields map[string]json.RawMessage) {
	if err := json.Unmarshal(object, &fields); err != nil {
		panic(err)
	}
	return fields
}

// purgeTrashed deletes an entry in the trash permanently.
func purgeTrashed(req *request) error { return req.writeNoContent(todo.Op{Kind: todo.Purge}) }

var restoreEntry = onEntry(func(*nothing) (todo.Op, error) { return todo.Op{Kind: todo.Untrash}, nil })
