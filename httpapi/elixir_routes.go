package httpapi

import (
	"mime"
	"net/http"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/server"
)

var (
	bookAdding  = []string{"list", "date", "title"}
	bookReading = []string{"list", "date", "consistency"}
)

var bookRoutes = []route{
	{http.MethodPost, "/add_entry", elixirAddEntry, bookAdding, about{
		id: "bookAddEntry", who: writer, does: "Add an entry, as in the book",
		how: writes | checksETag, body: form{"list", "date", "title"}, gives: text("OK"),
	}},
	{http.MethodGet, "/entries", elixirEntries, bookReading, about{
		id:    "bookEntries",
		who:   reader,
		does:  "Read the entries of a day, as in the book: one a line, in the order in which they were added",
		how:   reads,
		gives: text("2018-12-19 Dentist\n2018-12-19 Shopping"),
		needs: []string{"list", "date"},
		fails: []api.Code{api.CodeTooLarge},
	}},
}

// This file reproduces the two routes of the book Elixir in Action, byte for byte.

// elixirAddEntry serves POST /add_entry?list=bob&date=2018-12-19&title=Dentist, as in the book Elixir in Action.
// The parameters may also come as a form. The query remembers an invalid one, and the write reports it.
func elixirAddEntry(req *request) error {
	if err := req.parseForm(); err != nil {
		return err
	}
	q := &req.query
	q.require("list", "date", "title")
	req.list = param(q, "list", "", req.listName)

	add := todo.Op{Kind: todo.Add, Fields: todo.Fields{Date: q.date("date"), Title: q.text("title")}}
	if _, err := req.writeAtPath(add); err != nil {
		return err
	}
	return req.send(http.StatusOK, textPlain, plainOK)
}

// elixirEntries serves GET /entries?list=bob&date=2018-12-19, as in the book Elixir in Action: one line for each entry,
// in the order in which they were added. The query remembers an invalid parameter, and req.read reports it.
func elixirEntries(req *request) error {
	if err := req.parseForm(); err != nil {
		return err
	}
	req.query.require("list", "date")
	list := param(&req.query, "list", "", req.listName)
	q := fsm.Query{Date: req.query.date("date")}

	view, err := req.read(server.Auto)
	if err != nil {
		return err
	}
	defer view.Close()
	return req.sendLines(view, list, q)
}

// sendLines sends a line "DATE TITLE" for each entry that the query finds. It sends a long response in pieces, because
// a list may not fit into memory.
func (req *request) sendLines(view *server.Reading, list string, q fsm.Query) error {
	buf := req.s.buffer()
	defer req.s.release(buf)

	first := true
	clientGone := false
	view.Scan(list, &q, func(e *todo.Entry) bool {
		if !first {
			buf.WriteByte('\n')
		}
		first = false
		buf.WriteString(e.Date)
		buf.WriteByte(' ')
		buf.WriteString(e.Title)

		if buf.Len() >= textPieceBytes {
			clientGone = req.sendPiece(textPlain, buf.Bytes()) != nil
			buf.Reset()
		}
		return !clientGone
	})

	if clientGone { // the client closed the connection
		return nil
	}
	if req.headerSent() { // earlier pieces have been sent
		_ = req.sendPiece(textPlain, buf.Bytes())
		return nil
	}
	return req.send(http.StatusOK, textPlain, buf.Bytes())
}

// parseForm adds the parameters of a form body to those of the query. Like the book's server, it ignores a body of another
// type.
func (req *request) parseForm() error {
	if req.r.ContentLength == 0 {
		return nil
	}
	mediaType, _, err := mime.ParseMediaType(req.r.Header.Get("Content-Type"))
	if err != nil || mediaType != "application/x-www-form-urlencoded" {
		return nil
	}
	buf := req.s.buffer()
	defer req.s.release(buf)
	if err := req.readBody(buf); err != nil {
		return err
	}
	return req.query.add(buf.String(), false) // false: unknown parameters are ignored
}
