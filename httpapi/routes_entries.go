package httpapi

import (
	"net/http"
	"slices"
	"strings"
	"time"

	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/httpapi/openapi"
)

var (
	entryParams = slices.Concat(plainParams, choiceParams)
	findParams  = slices.Concat(entryParams, []string{"prefix"})
	listsParams = []string{"prefix", "deleted", "limit", "cursor", "consistency"}
	readParams  = []string{"consistency"}
	doParams    = []string{"tz"}
	editParams  = []string{"tz", "scope"}
	dropParams  = []string{"purge"}
	asParams    = []string{"as"}
	bookAdding  = []string{"list", "date", "title"}
	bookReading = []string{"list", "date", "consistency"}
)

// table returns all routes with their descriptions. The busiest come first, because mux tries them in order.
//
// A new route is one row: method, path, handler, parameters and an about. Describe new parameters and fields in the
// glossary and new error codes in codeDescriptions. TestAllIsDescribed names what is missing.
func table() []route {
	var all []route
	for _, part := range [][]route{entryRoutes, trashRoutes, activityRoutes, listRoutes, sectionRoutes, preferenceRoutes, transferRoutes, changeRoutes, reminderRoutes, linkRoutes, noticeRoutes, accountRoutes, clusterRoutes, deprecatedRoutes, nodeRoutes, pageRoutes, davRoutes} {
		all = append(all, part...)
	}
	for i := range all {
		if strings.HasPrefix(all[i].path, listsPrefix) {
			all[i].params = append(slices.Clip(all[i].params), "owner")
		}
	}
	return all
}

// The examples.
var (
	then    = time.Date(2018, 12, 18, 9, 0, 0, 0, time.UTC)
	dentist = api.Entry{List: "bob", ID: 1, Title: "Dentist", Date: "2018-12-19", Rev: 42, Created: then, Updated: then}
	bobs    = api.List{Name: "bob", Entries: 1, Open: 1, Rev: 42}
	hash    = api.Hash{Index: 105, Chain: "9f86d081884c7d65", Set: "2c26b46b68ffc68f"}
)

// pagingDoc describes pages of entries.
const pagingDoc = `A page looks at no more than 20,000 entries. It can be short or even empty and still have a next one. A page with sort looks at all entries that the dates allow, at most 1,000,000.

An answer that depends on the clock, such as one with overdue or today, has no ETag.`

var entryRoutes = []route{
	{http.MethodGet, "/v1/lists/{list}/entries", getEntries, entryParams, about{
		id: "listEntries", who: reader, does: "Read a page of the entries of a list",
		more: "A list that does not exist has no entries and rev 0.\n\n" + pagingDoc,
		how:  reads | tagged, gives: api.Entries{List: "bob", Rev: 42, Entries: []api.Entry{dentist}},
	}},
	{http.MethodPost, "/v1/lists/{list}/entries", addEntry, doParams, about{
		id: "addEntry", who: writer, does: "Add an entry to a list",
		how: writes | tagged | located, body: api.AddEntry{NewEntry: api.NewEntry{Title: "Dentist", Date: "2018-12-19"}}, gives: dentist, status: http.StatusCreated,
		more: "The list is created with its first entry. Give the entry by its fields, or in `quick` as a line such as \"Dentist tomorrow 9am #health\". Fields beside the line win over it.",
	}},
	{http.MethodPost, "/v1/quick", accept(postQuick), nil, about{
		id: "quick", who: person, does: "Read a to-do that was typed as one line, without adding it",
		more: "No text is refused: what is not understood stays in the title, and `remarks` say why. Add the to-do by sending the same line as `quick`.",
		body: api.Quick{Text: "Dentist 21/12 9am", TZ: "Europe/Berlin", Typed: api.Typed{DateOrder: "dmy"}},
		gives: api.QuickResult{Entry: api.NewEntry{Title: "Dentist", Date: "2018-12-21", More: api.More{Time: "09:00"}},
			Parts: []api.QuickPart{{Text: "Dentist "}, {Text: "21/12", As: "date"}, {Text: " "}, {Text: "9am", As: "time"}}},
	}},
	{http.MethodPost, "/add_entry", elixirAddEntry, bookAdding, about{
		id: "bookAddEntry", who: writer, does: "Add an entry, as in the book",
		how: writes | matches, body: form{"list", "date", "title"}, gives: text("OK"),
	}},
	{http.MethodGet, "/entries", elixirEntries, bookReading, about{
		id: "bookEntries", who: reader, does: "Read the entries of a day, as in the book: one a line, in the order in which they were added",
		how: reads, gives: text("2018-12-19 Dentist\n2018-12-19 Shopping"), needs: []string{"list", "date"}, fails: []api.Code{api.CodeTooLarge},
	}},
	{http.MethodGet, "/v1/lists/{list}/entries/{id}", getEntry, readParams, about{
		id: "getEntry", who: reader, does: "Read one entry", how: reads | tagged, gives: dentist, fails: []api.Code{api.CodeNotFound, api.CodeMoved},
	}},
	{http.MethodGet, "/v1/entries", findEntries, findParams, about{
		id: "findEntries", who: lists, does: "Read a page of the entries of all lists",
		more: "They are ordered by the name of the list, unless sort says otherwise.\n\n" + pagingDoc,
		how:  reads | tagged, gives: api.FoundEntries{Rev: 42, Entries: []api.Entry{dentist}},
	}},
	{http.MethodPut, "/v1/lists/{list}/entries/{id}", putEntry, doParams, about{
		id: "putEntry", who: writer, does: "Replace all fields of an entry", more: "It never creates an entry, and the uid stays unless you give another one. If the entry repeats, done moves it to its next date, as in a patch. " +
			"A field that is newer than cluster version 1 stays unless you give it.",
		how: writes | tagged, body: api.NewEntry{Title: "Dentist", Date: "2018-12-20"}, gives: dentist, fails: []api.Code{api.CodeNotFound, api.CodeMoved},
	}},
	{http.MethodPatch, "/v1/lists/{list}/entries/{id}", patchEntry, editParams, about{
		id: "patchEntry", who: writer, does: "Change some fields of an entry",
		more: "The body is a JSON merge patch (RFC 7396). Patches of different fields never conflict; for the same field the later one wins.\n\nIf the entry repeats, done moves it to its next date and leaves it open. Send repeat null as well to finish it.",
		how:  writes | tagged, body: patch{"EntryPatch", api.NewEntry{}, map[string]any{"done": true}}, gives: dentist, fails: []api.Code{api.CodeNotFound, api.CodeMoved},
	}},
	{http.MethodDelete, "/v1/lists/{list}/entries/{id}", deleteEntry, dropParams, about{
		id: "deleteEntry", who: writer, does: "Delete an entry",
		more: "It moves to the trash of the list with its subtasks, at most 1,000 entries. With purge they are deleted permanently.",
		how:  writes | matches, fails: []api.Code{api.CodeNotFound, api.CodeMoved},
	}},
	{http.MethodPost, "/v1/lists/{list}/entries/{id}/place", placeEntry, nil, about{
		id: "placeEntry", who: writer, does: "Move an entry within the order of its list",
		more: "Two requests at once both get what they asked for. The other entries keep their rev.",
		how:  writes | tagged, body: api.Place{Before: 3}, gives: dentist, fails: []api.Code{api.CodeNotFound, api.CodeMoved},
	}},
	{http.MethodPost, "/v1/lists/{list}/entries/{id}/move", moveEntry, nil, about{
		id: "moveEntry", who: writer, does: "Move an entry to another list",
		more: "Its subtasks go with it, at most 1,000 entries. It keeps its uid and gets a new id, which the answer and Location have.",
		how:  writes | tagged | located, body: api.To{To: "eve"}, gives: dentist, fails: []api.Code{api.CodeNotFound, api.CodeMoved},
	}},
	{http.MethodPost, "/v1/lists/{list}/entries/{id}/copy", copyEntry, nil, about{
		id: "copyEntry", who: reader, does: "Copy an entry to a list", more: "With its subtasks. The copy has a new uid.",
		how: writes | tagged | located, body: api.To{To: "eve"}, gives: dentist, fails: []api.Code{api.CodeNotFound, api.CodeMoved},
	}},
	{http.MethodPost, "/v1/lists/{list}/bulk", postBulk, bulkParams, about{
		id: "bulk", who: writer, does: "Change all entries that a filter finds",
		more: "All are changed or none, at most 1,000 entries with their subtasks, and 2 MiB. Entries that are deleted, moved or copied take their subtasks along. A patch that removes date, time and repeat also removes the reminders that count from the date.",
		how:  writes, body: api.Bulk{Filter: "done & updated<today-30", Op: "delete"}, gives: api.BulkResult{Rev: 42, IDs: []uint64{1, 7}},
	}},
	{http.MethodGet, "/v1/search", searchEntries, searchParams, about{
		id: "search", who: lists, does: "Search titles, tags and notes for words",
		more: "Every word must be there, at least its beginning. Case and accents do not matter. The best matches come first. Only pages after the first end early by their size.",
		how:  reads, gives: api.Search{Rev: 42, Entries: []api.Entry{dentist}}, needs: []string{"q"},
		words: openapi.Words{"q": {Description: "The words to look for, at most 16.", MinLength: 1, Examples: []any{"oat mil"}}, "list": {Description: "Only entries of this list.", MaxLength: todo.MaxListName}},
	}},
	{http.MethodPost, "/v1/batch", postBatch, editParams, about{
		id: "batch", who: writer, does: "Apply several commands, all or none", more: "They may change 1,000 entries, subtasks included, and 2 MiB.",
		how: writes, body: api.Batch{Commands: []api.Command{{Op: "add", List: "bob", EntryPatch: api.EntryPatch{Title: &dentist.Title}}, {Op: "delete", List: "alice", ID: 3}}},
		gives: api.BatchResult{Rev: 42, Results: []api.BatchChange{{Op: "add", List: "bob", ID: 1, Entry: &dentist}, {Op: "delete", List: "alice", ID: 3}}},
		fails: []api.Code{api.CodeNotFound, api.CodeMoved, api.CodePrecondition},
	}},
}
