package httpapi

import (
	"bytes"
	"context"
	"net/http"
	"net/url"
	"strconv"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/httpapi/internal/problem"
	"todod/httpapi/internal/wire"
	"todod/server"
)

// addEntry adds an entry to the list in the path.
func addEntry(req *request) error {
	var in api.AddEntry
	if err := decode(req, &in); err != nil {
		return err
	}
	cmd, err := req.readQuick(&in)
	if err != nil {
		return err
	}
	cmd.Ops = []todo.Op{{Kind: todo.Add, List: req.list}}
	op := &cmd.Ops[0] // filled in place, because an operation is large
	op.Fields = wire.FieldsOf(&in.NewEntry)
	if op.If, err = conditions(req.r.Header); err != nil {
		return err
	}
	res, err := req.write(cmd)
	if err != nil {
		return err
	}
	req.locate(&res.Items[0])
	return req.sendItem(http.StatusCreated, &res)
}

// onEntry returns a handler that applies one operation to the entry in the path and responds with the entry.
func onEntry[In any](operation func(*In) (todo.Op, error)) handler {
	return func(req *request) error {
		var in In
		if err := decode(req, &in); err != nil {
			return err
		}
		op, err := operation(&in)
		if err != nil {
			return err
		}
		res, err := req.writeHere(op)
		if err != nil {
			return err
		}
		if op.Kind == todo.Move || op.Kind == todo.Copy {
			req.locate(&res.Items[0])
		}
		return req.sendItem(http.StatusOK, &res)
	}
}

// The handlers that change one entry.
var (
	putEntry = onEntry(func(in *wire.Put) (todo.Op, error) {
		return todo.Op{Kind: todo.Put, Fields: in.Fields()}, nil
	})
	patchEntry = onEntry(func(in *api.EntryPatch) (todo.Op, error) {
		return todo.Op{Kind: todo.Patch, Fields: wire.ChangeOf(in)}, nil
	})
	placeEntry = onEntry(func(in *api.Place) (todo.Op, error) {
		where, err := whereOf(in)
		return todo.Op{Kind: todo.Arrange, Where: where}, err
	})
	moveEntry    = onEntry(func(in *api.To) (todo.Op, error) { return todo.Op{Kind: todo.Move, To: in.To}, nil })
	copyEntry    = onEntry(func(in *api.To) (todo.Op, error) { return todo.Op{Kind: todo.Copy, To: in.To}, nil })
	restoreEntry = onEntry(func(*nothing) (todo.Op, error) { return todo.Op{Kind: todo.Untrash}, nil })
)

// deleteEntry moves an entry to the trash. With purge it deletes the entry permanently.
func deleteEntry(req *request) error {
	ops := []todo.Op{{Kind: todo.Delete}}
	if req.query.is("purge") {
		ops = append(ops, todo.Op{Kind: todo.Purge, List: req.list, ID: req.id})
	}
	return req.drop(ops...)
}

// purgeTrashed deletes an entry in the trash permanently.
func purgeTrashed(req *request) error { return req.drop(todo.Op{Kind: todo.Purge}) }

// drop applies operations and responds with 204. The first operation targets the list or entry in the path.
func (req *request) drop(ops ...todo.Op) error {
	if _, err := req.writeHere(ops[0], ops[1:]...); err != nil {
		return err
	}
	return req.sendStatus(http.StatusNoContent)
}

// writeHere applies an operation to the list or entry in the path, subject to the request's preconditions.
func (req *request) writeHere(op todo.Op, more ...todo.Op) (res fsm.Result, err error) {
	op.List, op.ID = req.list, req.id
	if op.If, err = conditions(req.r.Header); err != nil {
		return res, err
	}
	return req.write(todo.Command{Ops: append([]todo.Op{op}, more...)})
}

// locate sets Location to the entry that a write made.
func (req *request) locate(item *todo.Item) {
	req.w.Header()["Location"] = []string{"/v1/lists/" + url.PathEscape(item.List) + "/entries/" + strconv.FormatUint(item.Entry.ID, 10)}
}

// sendItem answers with the entry that a write changed. The replay of a large answer has no body.
func (req *request) sendItem(status int, res *fsm.Result) error {
	item := &res.Items[0]
	req.setETag(res.Epoch, item.Entry.Rev)
	if item.Changed && item.Entry.Rings() && item.Entry.More.TZ == "" {
		req.noteUTC(item.List, res.Rev)
	}
	if res.Elided {
		return req.sendStatus(status)
	}
	return req.sendEntry(status, res.Epoch, item.List, &item.Entry)
}

// noteUTC warns in the Todod-Note header that reminders use UTC, if the list has no time zone.
func (req *request) noteUTC(list string, rev uint64) {
	ctx, cancel := req.bounded()
	defer cancel()
	r, err := req.open(ctx, server.ReadOptions{Level: server.Stale, MinRev: rev})
	if err != nil {
		return // the write was done, and this is only advice
	}
	defer r.Close()
	if l, ok := r.List(list); ok && l.Zone() == "" {
		req.header("Todod-Note", "the list has no time zone, so its reminders ring in UTC: set tz with PATCH "+listsPrefix+url.PathEscape(list))
	}
}

func (req *request) sendEntry(status int, epoch uint64, list string, e *todo.Entry) error {
	buf := req.s.buffer()
	defer req.s.release(buf)
	buf.Write(append(wire.AppendEntry(buf.AvailableBuffer(), epoch, list, e), '\n'))
	return req.send(status, applicationJSON, buf.Bytes())
}

func getEntry(req *request) error {
	r, err := req.read(server.Linearizable)
	if err != nil {
		return err
	}
	defer r.Close()
	e, ok := r.Entry(req.list, req.id)
	if !ok {
		return problem.Missing(r.View, req.list, req.id)
	}
	if err := req.fresh(true, r.Epoch(), e.Rev); err != nil {
		return err
	}
	return req.sendEntry(http.StatusOK, r.Epoch(), req.list, &e)
}

// getEntries sends a page of the entries of a list. A plain query reads directly in storage order.
func getEntries(req *request) error {
	if req.query.hasChoice() {
		return req.chosen(req.list)
	}
	q, err := req.entryQuery()
	if err != nil {
		return err
	}
	at, err := req.query.cursor(hashEntries(&q))
	if err != nil {
		return err
	}
	if at.text != "" && todo.Date(at.text) != nil {
		return errCursor
	}
	q.After = fsm.Position{Date: at.text, ID: at.id}
	buf := req.s.buffer()
	defer req.s.release(buf)
	if err := req.readPage(buf, q, at); err != nil {
		return err
	}
	return req.send(http.StatusOK, applicationJSON, buf.Bytes())
}

// readPage writes a page of entries into buf. The view is closed before anything is sent, so that a slow client does not
// keep it open.
func (req *request) readPage(buf *bytes.Buffer, q fsm.Query, at cursor) error {
	r, err := req.read(server.Linearizable)
	if err != nil {
		return err
	}
	defer r.Close()
	l, exists := r.List(req.list)
	if at.stale(r.Epoch(), l.Num) {
		return errStale
	}
	if err := req.fresh(exists, r.Epoch(), l.Rev); err != nil {
		return err
	}
	ctx := context.Background()
	if q.Done != nil { // only then may it skip many rows
		bounded, cancel := req.bounded()
		defer cancel()
		ctx = bounded
	}
	r.LimitPages(ctx, pageBytes)
	b, last := wire.BeginEntries(buf.AvailableBuffer(), req.list, l.Rev), fsm.Position{}
	more := r.Page(req.list, &q, func(e *todo.Entry) {
		b = wire.AppendNext(b, r.Epoch(), req.list, e)
		last = fsm.Position{Date: e.Date, ID: e.ID}
	})
	if ctx.Err() != nil {
		return problem.ErrTooMuch
	}
	next := ""
	if more {
		next = cursor{epoch: r.Epoch(), query: hashEntries(&q), list: l.Num, id: last.ID, text: last.Date}.String()
	}
	buf.Write(append(wire.EndEntries(b, next), '\n'))
	return nil
}

// hashEntries binds a cursor to the query that it came from.
func hashEntries(q *fsm.Query) uint64 {
	return hashQuery("entries", q.Date, q.From, q.To, flagText(q.Done))
}

// entryQuery reads the plain filters and the size of a page.
func (req *request) entryQuery() (fsm.Query, error) {
	p := &req.query
	q := fsm.Query{Date: p.date("date"), From: p.date("from"), To: p.date("to"), Done: p.flag("done"), Limit: p.limit()}
	return q, p.err
}

func flagText(v *bool) string {
	if v == nil {
		return ""
	}
	return strconv.FormatBool(*v)
}

// whereOf converts a place. Exactly one of its fields must be set.
func whereOf(p *api.Place) (w todo.Where, err error) {
	n := 0
	for _, at := range []struct {
		given bool
		where todo.Where
	}{{p.First, todo.Where{Rel: todo.First}}, {p.Last, todo.Where{Rel: todo.Last}},
		{p.Before != 0, todo.Where{Rel: todo.Before, Neighbor: p.Before}}, {p.After != 0, todo.Where{Rel: todo.After, Neighbor: p.After}}} {
		if at.given {
			w, n = at.where, n+1
		}
	}
	if n != 1 {
		return w, &todo.Invalid{Field: "place", Reason: "must be one of first: true, last: true, before: ID or after: ID"}
	}
	return w, nil
}
