package values

import (
	"encoding/json"
	"net/http"
	"slices"
	"strconv"
	"unicode/utf8"

	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/httpapi/internal/problem"
	"todod/httpapi/internal/strict"
	"todod/httpapi/internal/web"
	"todod/server"
)

// getValue sends the value of the key in the path: the present one, or the one that the rev in the query put.
func getValue(req *web.Request) error {
	req.VaryByAccept()
	rev := web.Param(&req.Query, "rev", 0, parseRev)
	if rev == 0 { // WithKey reports a malformed rev
		return req.WithKey(func(view *server.Reading, e *todo.Entry) error { return sendValue(req, view, e) })
	}

	view, err := req.Read(server.Linearizable)
	if err != nil {
		return err
	}
	defer view.Close()
	e, err := changedValue(req, view, rev)
	if err == nil {
		err = req.CheckPreconditions(view, true, e.Rev)
	}
	if err != nil {
		return err
	}
	return sendValue(req, view, e)
}

func parseRev(text string) (uint64, error) {
	rev, err := strict.Number(text)
	if err != nil {
		return 0, &todo.Invalid{Reason: err.Error()}
	}
	return rev, nil
}

var errValueGone = problem.New(api.CodeGone, "the value of that rev is no longer kept: read the present one")

// changedValue returns the entry with the key in the path from the event of a rev. The rights are those of a watcher.
func changedValue(req *web.Request, view *server.Reading, rev uint64) (*todo.Entry, error) {
	if rev <= view.Rev() && view.Window().Skipped(rev) {
		return nil, problem.SkippedRev(rev, "read the present value")
	}
	follower, ok := view.Follow(req.List, rev-1)
	if !ok {
		return nil, errValueGone
	}
	changes, _, ok := follower.Changes(view.View, rev-1, 1, 1)
	if !ok {
		return nil, errValueGone
	}
	if len(changes) == 1 && changes[0].Rev == rev {
		for _, item := range slices.Backward(changes[0].Items) { // a batch may change a key several times
			if item.Entry.More.Get().UID == req.Key && item.Kind != todo.Delete && item.Kind != todo.Purge {
				return &item.Entry, nil
			}
		}
	}
	return nil, problem.New(api.CodeNotFound,
		"that rev gave this key no value, or the value was deleted permanently: take the rev from a new event of the key")
}

// sendValue sends the value of an entry. Browsers show a text, save other bytes, and run nothing.
func sendValue(req *web.Request, view *server.Reading, e *todo.Entry) error {
	if e.Title != req.Key {
		req.AddNote("the title of this to-do is not its key, and the value is only its notes: read all of it under /keys")
	}
	if ttl := e.More.Get().TTL; ttl != 0 {
		req.SetHeader("Todod-Ttl", strconv.FormatUint(ttl, 10))
	}
	ref := e.More.BytesRef()
	if ref.Size == 0 {
		text := []byte(e.More.Get().Notes)
		return req.Send(http.StatusOK, mediaType(req, text, web.TextPlain), text)
	}

	if err := req.Reserve(ref.Size); err != nil {
		return err
	}
	data, kept := view.AppendBytes(nil, ref)
	view.Close() // a slow client must not keep it open
	if !kept {
		return errValueGone
	}
	req.SetHeader("Content-Disposition", "attachment")
	req.SetHeader("Content-Security-Policy", "default-src 'none'; sandbox")
	return req.SendBytes(http.StatusOK, mediaType(req, data, web.Octets), data)
}

// mediaType returns application/json for a value that is JSON if the client asks for that type, and otherwise usual.
func mediaType(req *web.Request, value []byte, usual []string) []string {
	if req.AsksForJSON() && json.Valid(value) && utf8.Valid(value) {
		return web.ApplicationJSON
	}
	return usual
}
