package apitest

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"time"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/server"
)

func (w *World) Add(list, title, date string) *Answer {
	w.T.Helper()
	body, err := json.Marshal(api.NewEntry{Title: title, Date: date})
	if err != nil {
		w.T.Fatal(err)
	}
	return w.Do("POST", "/v1/lists/"+list+"/entries", string(body)).Want(http.StatusCreated, "")
}

// Post adds entries, given as the JSON of bodies.
func (w *World) Post(list string, bodies ...string) {
	w.T.Helper()
	for _, body := range bodies {
		w.Do("POST", "/v1/lists/"+list+"/entries", body).Want(http.StatusCreated, "")
	}
}

func (w *World) PatchBob(id int, patch string) {
	w.T.Helper()
	w.Do("PATCH", fmt.Sprint("/v1/lists/bob/entries/", id), patch).Want(http.StatusOK, "")
}

func (w *World) Entry(path string) (e api.Entry) {
	w.T.Helper()
	w.Do("GET", path, "").Want(200, "").Decode(&e)
	return e
}

// PagedIDs follows next until there is none and returns the ids of all entries.
func (w *World) PagedIDs(path string) (ids []uint64) {
	w.T.Helper()
	for cursor := ""; ; {
		var page api.Entries
		w.Do("GET", path+cursor, "").Want(200, "").Decode(&page)
		for _, e := range page.Entries {
			ids = append(ids, e.ID)
		}
		if page.Next == "" {
			return ids
		}
		cursor = "&cursor=" + page.Next
	}
}

func (w *World) UndoAnswer(a *Answer) {
	w.T.Helper()
	w.Do("POST", "/v1/undo", `{"rev":`+a.Header.Get("Todod-Rev")+`}`).Want(http.StatusOK, "")
}

// One is a command of one operation.
func One(op todo.Op) todo.Command { return todo.Command{Ops: []todo.Op{op}} }

// ApplyOp applies an operation without HTTP.
func (w *World) ApplyOp(op todo.Op) {
	w.T.Helper()
	if res := w.Node.Apply(new(fsm.TodoCommand(new(One(op))))); res.Code != todo.OK {
		w.T.Fatalf("code %d", res.Code)
	}
}

// Batch applies operations that an HTTP batch does not offer.
func (w *World) Batch(ops ...todo.Op) {
	w.T.Helper()
	res, err := w.Node.Write(context.Background(), todo.Command{Batch: true, Ops: ops}, server.WriteOptions{})
	if err != nil || res.Code != todo.OK {
		w.T.Fatalf("the batch gave %v, %v; want OK", res, err)
	}
}

// BatchOf returns the body of a batch.
func BatchOf(commands ...string) string { return `{"commands":[` + strings.Join(commands, ",") + `]}` }

// Entry returns the entry of an answer with a status.
func (a *Answer) Entry(status int) (e api.Entry) {
	a.T.Helper()
	a.Want(status, "").Decode(&e)
	return e
}

func (a *Answer) AsEntry() (e api.Entry) {
	a.T.Helper()
	a.Want(200, "").Decode(&e)
	return e
}

// Completion returns the body with which the last completion of the entry in an answer is taken back.
func (a *Answer) Completion() string {
	a.T.Helper()
	return fmt.Sprintf(`{"completed":%q}`, a.AsEntry().Completed.Format(time.RFC3339Nano))
}
