package httpapi

import (
	"bytes"
	"context"
	"net/http"
	"strconv"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/internal/problem"
	"todod/httpapi/internal/wire"
	"todod/server"
)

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
	if err := req.fresh(r, exists, l.Rev); err != nil {
		return err
	}

	ctx := context.Background()
	if q.Done != nil { // only then may it skip many rows
		bounded, cancel := req.bounded()
		defer cancel()
		ctx = bounded
	}
	r.LimitPages(ctx, pageBytes)

	b := wire.BeginEntries(buf.AvailableBuffer(), req.list, l.Rev)
	last := fsm.Position{}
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
