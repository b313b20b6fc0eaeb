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
	if req.query.hasSelection() { // such as a filter, an order or a choice of fields
		return req.sendSelectedEntries(req.list)
	}

	q, err := req.entryQuery()
	if err != nil {
		return err
	}
	after, err := req.query.cursor(hashEntries(&q))
	if err != nil {
		return err
	}
	if after.text != "" && todo.Date(after.text) != nil { // this cursor's text is the date of the last entry
		return errCursor
	}
	q.After = fsm.Position{Date: after.text, ID: after.id}

	buf := req.s.buffer()
	defer req.s.release(buf)
	if err := req.readPage(buf, q, after); err != nil {
		return err
	}
	return req.send(http.StatusOK, applicationJSON, buf.Bytes())
}

// readPage writes a page of entries into buf. The view is closed before anything is sent, so that a slow client does not
// keep it open.
func (req *request) readPage(buf *bytes.Buffer, q fsm.Query, after cursor) error {
	view, err := req.read(server.Linearizable)
	if err != nil {
		return err
	}
	defer view.Close()

	listInfo, exists := view.List(req.list)
	if after.isStale(view.Epoch(), listInfo.Num) {
		return errStaleCursor
	}
	if err := req.checkPreconditions(view, exists, listInfo.Rev); err != nil {
		return err
	}

	ctx := context.Background()
	if q.Done != nil { // only this filter can skip many rows, so only it needs a deadline
		bounded, cancel := req.timeoutContext()
		defer cancel()
		ctx = bounded
	}
	view.LimitPages(ctx, pageBytes)

	b := wire.BeginEntries(buf.AvailableBuffer(), req.list, listInfo.Rev)
	last := fsm.Position{}
	more := view.Page(req.list, &q, func(e *todo.Entry) {
		b = wire.AppendNext(b, view.Epoch(), req.list, e)
		last = fsm.Position{Date: e.Date, ID: e.ID}
	})
	if ctx.Err() != nil {
		return problem.ErrTooMuch
	}

	next := ""
	if more {
		next = cursor{epoch: view.Epoch(), queryHash: hashEntries(&q), listNum: listInfo.Num, id: last.ID, text: last.Date}.String()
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
