package httpapi

import (
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/httpapi/internal/problem"
	"todod/httpapi/internal/wire"
	"todod/httpapi/openapi"
	"todod/server"
)

var activityRoutes = []route{
	{http.MethodGet, "/v1/lists/{list}/activity", getActivity, append([]string{"by"}, pageParams...), about{
		id:   "activity",
		who:  reader,
		does: "Read a page of who changed what in a list, newest first",
		more: "It has the histories of the entries, and their limits. " +
			"New entries appear if the list was shared at that time and one command added at most 100. " +
			"A page may be short or empty and still have a `next`.",
		how: reads,
		gives: api.Activity{Changes: []api.ActivityChange{{
			ID:    1,
			Title: "Dentist",
			EntryChange: api.EntryChange{Rev: 43, Time: exampleTime, By: "eve", Op: "patch",
				Fields: map[string]api.FieldChange{"done": {From: json.RawMessage("false"), To: json.RawMessage("true")}}},
		}}},
		fails: []api.Code{api.CodeNotFound},
		words: openapi.Words{"by": {
			Description: "Only the changes of this person.",
			MaxLength:   todo.MaxPersonName,
			Examples:    []any{"eve"},
		}},
	}},
}

// activityCursorFormat is the text of a cursor, which has the entry's ID separately.
const activityCursorFormat = "%d.%d"

// getActivity sends a page of the changes to the entries of a list.
var getActivity = paged(
	func(req *request) []string { return []string{"activity", req.query.text("by")} },
	func(req *request, r *server.Reading, limit int, at cursor) (page api.Activity, err error) {
		by := param(&req.query, "by", "", authorName)
		l, ok := r.List(req.list)
		switch {
		case req.query.err != nil:
			return page, req.query.err
		case at.isStale(r.Epoch(), l.Num):
			return page, errStaleCursor
		case !ok:
			return page, problem.NoList(r.View, req.list)
		}
		from := fsm.ActivityPlace{ID: at.id}
		if _, err := fmt.Sscanf(at.text, activityCursorFormat, &from.Rev, &from.Num); err != nil && at.epoch != 0 {
			return page, errCursor
		}
		changes, next := r.Activity(req.list, by, from, limit)
		page.Changes = make([]api.ActivityChange, len(changes))
		for i := range changes {
			c := &changes[i]
			page.Changes[i] = api.ActivityChange{ID: c.ID, Title: c.Title, EntryChange: api.EntryChange{
				Rev:    c.Rev,
				Time:   time.UnixMilli(c.At).UTC(),
				By:     c.Who,
				Op:     wire.OpName(c.Kind),
				Action: actionName(c.Action),
				Fields: fieldChanges(&c.Trace),
			}}
		}
		if next.Rev != 0 {
			page.Next = cursor{
				epoch:     r.Epoch(),
				queryHash: at.queryHash,
				listNum:   l.Num,
				id:        next.ID,
				text:      fmt.Sprintf(activityCursorFormat, next.Rev, next.Num),
			}.String()
		}
		return page, nil
	})

// authorName reads the parameter by.
func authorName(text string) (string, error) {
	name, err := todo.PersonName(text)
	switch {
	case text == fsm.Root:
		return text, nil
	case err != nil:
		return "", &todo.Invalid{Field: "by", Reason: "must be the name of a person"}
	}
	return name, nil
}
