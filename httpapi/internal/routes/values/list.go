package values

import (
	"slices"

	"todod/fsm/todo"
	"todod/httpapi/internal/scan"
	"todod/httpapi/internal/web"
	"todod/httpapi/internal/wire"
	"todod/server"
)

// listValues sends a page of the values of a list, in the order of their keys.
var listValues = web.Paged(
	func(req *web.Request) []string {
		return append([]string{"values", web.Param(&req.Query, "prefix", "", web.KeyPrefix)}, req.Query.Texts("key")...)
	},
	readValues,
)

// readValues returns a page of the keys that begin with the parameter prefix, with their values. The text of a cursor
// is the last key of its page.
func readValues(req *web.Request, view *server.Reading, limit int, after scan.Cursor) (web.Encoded, error) {
	keys, err := namedKeys(&req.Query)
	if err != nil {
		return nil, err
	}
	listInfo, exists := view.List(req.List)
	if after.IsStale(view.Epoch(), listInfo.Num) {
		return nil, scan.ErrStaleCursor
	}
	if err := req.CheckPreconditions(view, exists, listInfo.Rev); err != nil {
		return nil, err
	}

	page := wire.BeginValues(nil, req.List, listInfo.Rev)
	var lastKey []byte
	add := func(e *todo.Entry) {
		page = wire.AppendValue(page, view.View, e)
		lastKey = append(lastKey[:0], e.More.UID...)
	}
	var more bool
	if keys != nil {
		more = view.PageOfNamedKeys(req.List, keys, after.Text, limit, add)
	} else {
		more = view.PageOfKeys(req.List, req.Query.Text("prefix"), after.Text, limit, add)
	}

	next := ""
	if more {
		next = scan.Cursor{
			Epoch:     view.Epoch(),
			QueryHash: after.QueryHash,
			ListNum:   listInfo.Num,
			Text:      string(lastKey),
		}.String()
	}
	return append(wire.EndEntries(page, next), '\n'), nil
}

// namedKeys returns the parameters key, sorted and without duplicates.
func namedKeys(q *web.Query) ([]string, error) {
	keys := q.Texts("key")
	if _, hasPrefix := q.Lookup("prefix"); hasPrefix && keys != nil {
		return nil, &todo.Invalid{Field: "key", Reason: "must not be given with prefix"}
	}
	if len(keys) > todo.MaxPage {
		return nil, &todo.Invalid{Field: "key", Reason: "must be given at most 1,000 times: read the keys in several requests"}
	}
	for _, key := range keys {
		if err := todo.Key(key); err != nil {
			return nil, err
		}
	}
	slices.Sort(keys)
	return slices.Compact(keys), nil
}
