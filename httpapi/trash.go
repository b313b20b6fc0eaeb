package httpapi

import (
	"encoding/json"
	"time"

	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/httpapi/internal/problem"
	"todod/httpapi/internal/wire"
	"todod/server"
)

// getTrash sends a page of the entries that were deleted from a list, by id.
var getTrash = paged(
	func(*request) []string { return []string{"trash"} },
	func(req *request, r *server.Reading, limit int, at cursor) (page api.Trash, err error) {
		l, _ := r.List(req.list)
		if at.stale(r.Epoch(), l.Num) {
			return page, errStale
		}
		rows, more := r.Trash(req.list, at.id, limit)
		page = api.Trash{List: req.list, Trash: make([]api.Trashed, len(rows))}
		for i := range rows {
			page.Trash[i] = wireTrashed(r.Epoch(), req.list, &rows[i])
		}
		if more {
			page.Next = cursor{epoch: r.Epoch(), query: at.query, list: l.Num, id: rows[len(rows)-1].Entry.ID}.String()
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
		if at.stale(r.Epoch(), 0) {
			return page, errEpoch
		}
		rows, more := r.TrashOfAll(at.text, limit)
		page.KeepDays = r.Settings().TrashDays
		page.Trash = make([]api.Trashed, len(rows))
		for i := range rows {
			page.Trash[i] = wireTrashed(r.Epoch(), rows[i].List, &rows[i].Trashed)
		}
		if more {
			page.Next = cursor{epoch: r.Epoch(), query: at.query, text: rows[len(rows)-1].Place}.String()
		}
		return page, nil
	})

// postUndo reverts what one rev changed.
func postUndo(req *request) error {
	if err := req.noConditions("undo already refuses entries that were changed since"); err != nil {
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
	if !res.Elided && !res.Items[0].Changed { // the rev had changed nothing
		res.Items = nil
	}
	return sendResult(req, &res, batchResult)
}

// getHistory sends a page of the changes of an entry, newest first.
var getHistory = paged(
	func(req *request) []string { return []string{"history", req.vars.id} },
	func(req *request, r *server.Reading, limit int, at cursor) (page api.History, err error) {
		l, _ := r.List(req.list)
		if at.stale(r.Epoch(), l.Num) {
			return page, errStale
		}
		traces, more, ok := r.History(req.list, req.id, at.id, limit)
		if !ok {
			return page, problem.Missing(r.View, req.list, req.id)
		}
		page = api.History{List: req.list, ID: req.id, Changes: make([]api.EntryChange, len(traces))}
		for i := range traces {
			t := &traces[i]
			page.Changes[i] = api.EntryChange{Rev: t.Rev, Time: time.UnixMilli(t.At).UTC(), By: t.Who, Op: wire.OpName(t.Kind), Fields: fieldChanges(&t.Trace)}
		}
		if more {
			page.Next = cursor{epoch: r.Epoch(), query: at.query, list: l.Num, id: traces[len(traces)-1].Count}.String()
		}
		return page, nil
	})

// fieldChanges returns the old and new values of the modified fields, by JSON name.
func fieldChanges(t *todo.Trace) map[string]api.FieldChange {
	from, to := fieldTexts(&t.From), fieldTexts(&t.To)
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

// fieldTexts returns the JSON of the fields that are set.
func fieldTexts(f *todo.Fields) map[string]json.RawMessage {
	e := todo.Entry{Title: f.Title, Date: f.Date, Done: f.Done, More: f.More}
	texts := map[string]json.RawMessage{}
	for name, text := range jsonFields(wire.AppendEntry(nil, 0, "", &e)) {
		switch name {
		case "list", "id", "rev", "created", "updated", "due", "completed_by":
		case "title", "date":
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
