package todos

import (
	"slices"

	"todod/fsm/todo"
	"todod/httpapi/internal/web"
)

// The replica handles plainParams itself. With selectionParams entries are filtered one by one or sorted, which costs
// more.
var (
	plainParams     = []string{"date", "from", "to", "done", "limit", "cursor", "consistency"}
	selectionParams = []string{"overdue", "due", "tag", "priority", "q", "has", "parent", "filter", "sort", "fields", "tz"}
	termParams      = selectionParams[:7] // each is a term of a filter
)

// The parameters of the routes that list to-dos, that act on them and that edit them.
var (
	entryParams = slices.Concat(plainParams, selectionParams)
	doParams    = []string{"tz", "at"}
	editParams  = []string{"tz", "scope", "at"}
)

// dateParam returns a parameter that is a date, or "".
func dateParam(q *web.Query, name string) string {
	return web.Param(q, name, "", func(text string) (string, error) { return text, todo.Date(text) })
}

// flagParam returns a parameter that is true or false, or nil.
func flagParam(q *web.Query, name string) *bool {
	text := q.OneOf(name, "must be true or false", "true", "false")
	if text == "" {
		return nil
	}
	v := text == "true"
	return &v
}

// prefixParam returns the parameter prefix, without an owner.
func prefixParam(q *web.Query) string { return web.Param(q, "prefix", "", web.NamePrefix) }
