package httpapi

import (
	"net/http"
	"net/url"
	"slices"
	"strconv"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/httpapi/internal/problem"
	"todod/httpapi/internal/wire"
	"todod/httpapi/openapi"
	"todod/server"
)

var (
	entryParams = slices.Concat(plainParams, selectionParams)
	doParams    = []string{"tz", "at", "here"}
	editParams  = []string{"tz", "scope", "at", "here"}
	dropParams  = []string{"purge"}
)

var dentist = api.Entry{List: "bob", ID: 1, Title: "Dentist", Date: "2018-12-19", Rev: 42, Created: exampleTime, Updated: exampleTime}

// pagingDoc describes pages of entries.
const pagingDoc = "A page looks at no more than 20,000 entries. " +
	"It can be short or even empty and still have a next one. " +
	"A page with sort looks at all entries that the dates allow, at most 1,000,000.\n\n" +
	"An answer that depends on the clock, such as one with overdue or today, has no ETag."

// partialEntry is the schema of an entry from which fields may be missing.
const partialEntry = "#/components/schemas/EntryPart"

var entryRoutes = []route{
	{http.MethodGet, "/v1/lists/{list}/entries", getEntries, entryParams, about{
		id: "listEntries", who: reader, does: "Read a page of the entries of a list",
		more: "A list that does not exist has no entries and rev 0.\n\n" + pagingDoc,
		how:  reads | sendsETag, gives: api.Entries{List: "bob", Rev: 42, Entries: []api.Entry{dentist}},
	}},
	{http.MethodPost, "/v1/lists/{list}/entries", addEntry, doParams, about{
		id:     "addEntry",
		who:    writer,
		does:   "Add an entry to a list",
		how:    writes | sendsETag | sendsLocation,
		body:   api.AddEntry{NewEntry: api.NewEntry{Title: "Dentist", Date: "2018-12-19"}},
		gives:  dentist,
		status: http.StatusCreated,
		more: "The list is created with its first entry. " +
			"Give the entry by its fields, or in `quick` as a line such as \"Dentist tomorrow 9am #health\". " +
			"Fields beside the line win over it.",
	}},
	{http.MethodGet, "/v1/lists/{list}/entries/{id}", getEntry, readParams, about{
		id:    "getEntry",
		who:   reader,
		does:  "Read one entry",
		how:   reads | sendsETag,
		gives: dentist,
		fails: []api.Code{api.CodeNotFound, api.CodeMoved},
	}},
	{http.MethodPut, "/v1/lists/{list}/entries/{id}", putEntry, doParams, about{
		id:   "putEntry",
		who:  writer,
		does: "Replace all fields of an entry",
		more: "It never creates an entry, and the uid stays unless you give another one. " +
			"If the entry repeats, done moves it to its next date, as in a patch. " +
			"A field that is newer than cluster version 1 stays unless you give it.\n\n" + readOnlyDoc,
		how:   writes | sendsETag,
		body:  api.NewEntry{Title: "Dentist", Date: "2018-12-20"},
		gives: dentist,
		fails: []api.Code{api.CodeNotFound, api.CodeMoved},
	}},
	{http.MethodPatch, "/v1/lists/{list}/entries/{id}", patchEntry, editParams, about{
		id:   "patchEntry",
		who:  writer,
		does: "Change some fields of an entry",
		more: "The body is a JSON merge patch (RFC 7396), except that x is replaced as a whole. " +
			"Patches of different fields never conflict; for the same field the later one wins.\n\n" +
			"If the entry repeats, done moves it to its next date and leaves it open. " +
			"Send repeat null as well to finish it.\n\n" + readOnlyDoc,
		how:   writes | sendsETag,
		body:  patch{"EntryPatch", api.NewEntry{}, map[string]any{"done": true}},
		gives: dentist,
		fails: []api.Code{api.CodeNotFound, api.CodeMoved},
	}},
	{http.MethodDelete, "/v1/lists/{list}/entries/{id}", deleteEntry, dropParams, about{
		id: "deleteEntry", who: writer, does: "Delete an entry",
		more: "It moves to the trash of the list with its subtasks, at most 1,000 entries. With purge they are deleted permanently.",
		how:  writes | checksETag, fails: []api.Code{api.CodeNotFound, api.CodeMoved},
	}},
	{http.MethodPost, "/v1/lists/{list}/entries/{id}/place", placeEntry, nil, about{
		id: "placeEntry", who: writer, does: "Move an entry within the order of its list",
		more: "Two requests at once both get what they asked for. The other entries keep their rev.",
		how:  writes | sendsETag, body: api.Place{Before: 3}, gives: dentist, fails: []api.Code{api.CodeNotFound, api.CodeMoved},
	}},
	{http.MethodPost, "/v1/lists/{list}/entries/{id}/move", moveEntry, nil, about{
		id: "moveEntry", who: writer, does: "Move an entry to another list",
		more: "Its subtasks go with it, at most 1,000 entries. " +
			"It keeps its uid and gets a new id, which the answer and Location have. " +
			"From cluster version 3 on, it loses a section that the other list lacks.",
		how:   writes | sendsETag | sendsLocation,
		body:  api.To{To: "eve"},
		gives: dentist,
		fails: []api.Code{api.CodeNotFound, api.CodeMoved},
	}},
	{http.MethodPost, "/v1/lists/{list}/entries/{id}/copy", copyEntry, nil, about{
		id:    "copyEntry",
		who:   reader,
		does:  "Copy an entry to a list",
		more:  "With its subtasks. The copy has a new uid. A section is treated as in a move.",
		how:   writes | sendsETag | sendsLocation,
		body:  api.To{To: "eve"},
		gives: dentist,
		fails: []api.Code{api.CodeNotFound, api.CodeMoved},
	}},
}

var entryWords = openapi.Words{
	"title": {
		Description: "No control characters, and at least one character that is not a space. Kept as sent.",
		MinLength:   1,
		MaxLength:   todo.MaxTitle,
	},
	"date": {Description: "A day, as 2006-01-02.", Format: "date"},
	"done": {Type: truth, Description: "Whether it is done."},
	"etag": {
		Description: "The entity tag of the entry. " +
			"Send it as If-Match, with or without quotes, and the change is refused if somebody else changed the entry.",
		Examples: []any{"7.42"},
	},
	"created": {Description: "When it was added, in UTC."},
	"updated": {Description: "When it was last changed, in UTC."},
	"time":    {Description: "A time of day, as 15:04. It needs a date.", Pattern: `^([01][0-9]|2[0-3]):[0-5][0-9]$`},
	"tz": {
		Description: "The time zone of date and time, by its IANA name. Without one they mean that time wherever the reader is.",
		MaxLength:   64,
		Examples:    []any{"Europe/Zurich"},
	},
	"priority": {
		Description: "1 is the highest and 9 the lowest, as in iCalendar. 0 is none.",
		Minimum:     openapi.Int(0),
		Maximum:     openapi.Int(9),
	},
	"tags": {
		Description: "A set of tags, without the #.",
		MaxItems:    todo.MaxEntryTags,
		Items:       &openapi.Schema{MinLength: 1, MaxLength: todo.MaxTag},
	},
	"notes": {Description: "Text of at most 16 KiB.", MaxLength: todo.MaxNotes},
	"parent": {Description: "The id of the entry that this one is a subtask of, in the same list and at most 5 levels deep. " +
		"0 is none."},
	"repeat": {
		Description: "An RRULE of RFC 5545 without its name. Parts smaller than a day are refused.",
		MaxLength:   todo.MaxRepeat,
		Examples:    []any{"FREQ=WEEKLY;BYDAY=MO"},
	},
	"repeat_from": {
		Description: "done counts the next date from the day on which it was done, due from the day on which it was due.",
		Enum:        []any{"", "due", "done"},
	},
	"remind": {
		Description: "Instants, or durations before or after the due time.",
		MaxItems:    todo.MaxReminds,
		Items:       &openapi.Schema{Examples: []any{"-PT15M"}},
	},
	"uid": {
		Description: "Identifies the entry for life, also in files and in other lists. " +
			"It is unique in a list, and is the key of the entry there. " +
			"An entry without its own has one in exports.",
		MaxLength: todo.MaxUID,
	},
	"x": {
		Type:       object,
		Additional: true,
		Description: "An object of properties for clients, at most 96 KiB. todod keeps postponements and calendar data here, " +
			"under dtstart and the keys that begin with ical. " +
			"Any edit may change those keys.",
	},
	"due": {Description: "When it is due, made of date, time and tz: " +
		"2006-01-02, 2006-01-02T15:04:05 without a time zone, or with the offset of the zone."},
	"completed": {Description: "When it was done, in UTC. For an open entry that repeats, when it was last done."},
	"To.to": {
		Description: "The list that the entry goes to. It is created if it does not exist.",
		MinLength:   1,
		MaxLength:   todo.MaxListName,
	},
	"place":  {Description: "The new place of the entry."},
	"first":  {Description: "Before all other entries."},
	"last":   {Description: "After all other entries."},
	"before": {Type: number, Description: "Directly before this entry of the list.", Format: "uint64"},
	"after":  {Type: number, Description: "Directly after this entry of the list.", Format: "uint64"},
	"?scope": {
		Description: "What a new date of a repeating entry moves. occurrence: only the current one, so the rhythm stays. series: " +
			"all, and a rule that names one day gets the new one, except in a bulk change whose filter is not id=N. " +
			"Default: the series, unless its current occurrence was moved before. " +
			"It needs cluster version 2.",
		Enum: []any{"occurrence", "series"},
	},
	"Entry":           {Description: "One to-do. Fields without a value are absent."},
	"AddEntry":        {Description: "A new to-do, by its fields or as a typed line in quick."},
	"NewEntry":        {Description: "The fields of an entry that can be set. null is an empty value."},
	"EntryPatch":      {Description: "The fields to change. null removes a value."},
	"Entries.entries": {Description: "A page of entries.", Items: &openapi.Schema{Ref: partialEntry}},
	"EntryPart": {
		Description: "One to-do. Fields without a value are absent, and so are those that the parameter fields does not name.",
	},
}

// addBody is an api.AddEntry as it is read. Every request reads the fields of an entry into an api.EntryPatch, so all accept the
// same values.
type addBody struct {
	api.EntryPatch
	Quick string `json:"quick"`
	api.Typed
}

// addEntry adds an entry to the list in the path. The body has its fields, or in "quick" a typed line to parse.
func addEntry(req *request) error {
	var body addBody
	if err := decode(req, &body); err != nil {
		return explainField(err)
	}

	in := api.AddEntry{NewEntry: wire.NewEntryOf(&body.EntryPatch), Quick: body.Quick, Typed: body.Typed}
	cmd, err := req.readQuick(&in)
	// An entry without reminders may get the person's default one. If the client asks for that, the state machine (Apply)
	// adds it. Otherwise only a typed line gets it, and this node adds it.
	applyAddsReminder := in.Remind == nil && req.asksDefaultReminder()
	if err == nil && in.Quick != "" && !applyAddsReminder {
		err = req.addDefaultReminder(&in.NewEntry)
	}
	if err != nil {
		return err
	}

	cmd.Ops = []todo.Op{{Kind: todo.Add, List: req.list, DefaultReminder: applyAddsReminder}}
	op := &cmd.Ops[0] // filled in place, because an operation is large
	op.Fields = wire.FieldsOf(&in.NewEntry)
	if op.If, err = conditions(req.r.Header); err != nil {
		return err
	}

	res, err := req.write(cmd)
	if err != nil {
		return err
	}
	req.setLocation(&res.Items[0])
	return req.sendItem(http.StatusCreated, &res)
}

// putEntry replaces the entry in the path.
func putEntry(req *request) error {
	var in api.EntryPatch
	if err := decodeEdit(req, &in); err != nil {
		return err
	}
	return req.changeEntry(todo.Op{Kind: todo.Put, Fields: wire.WholeOf(&in)})
}

// patchEntry changes some fields of the entry in the path.
func patchEntry(req *request) error {
	var in api.EntryPatch
	if err := decodeEdit(req, &in); err != nil {
		return err
	}
	return req.changeEntry(todo.Op{Kind: todo.Patch, Fields: wire.ChangeOf(&in)})
}

// changeEntry applies one operation to the entry in the path and responds with the entry.
func (req *request) changeEntry(op todo.Op) error {
	res, err := req.writeAtPath(op)
	if err != nil {
		return err
	}
	item := &res.Items[0]
	if item.Kind == todo.Add { // the key was new
		req.setLocation(item)
		return req.sendItem(http.StatusCreated, &res)
	}
	if op.Kind == todo.Move || op.Kind == todo.Copy { // the resulting entry has a new URL
		req.setLocation(item)
	}
	return req.sendItem(http.StatusOK, &res)
}

// onEntry returns a handler that makes an operation from the body, and passes it to changeEntry.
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
		return req.changeEntry(op)
	}
}

// The handlers that give an entry another place.
var (
	placeEntry = onEntry(func(in *api.Place) (todo.Op, error) {
		where, err := whereOf(in)
		return todo.Op{Kind: todo.Arrange, Where: where}, err
	})
	moveEntry = onEntry(func(in *api.To) (todo.Op, error) { return todo.Op{Kind: todo.Move, To: in.To}, nil })
	copyEntry = onEntry(func(in *api.To) (todo.Op, error) { return todo.Op{Kind: todo.Copy, To: in.To}, nil })
)

// deleteEntry moves an entry to the trash. With purge it deletes the entry permanently.
func deleteEntry(req *request) error {
	ops := []todo.Op{{Kind: todo.Delete}}
	if req.query.isTrue("purge") {
		purge := todo.Op{Kind: todo.Purge, List: req.list, ID: req.id}
		if req.key != "" {
			purge.IDOf = 1 // the entry of the first operation, because only Apply resolves the key
		}
		ops = append(ops, purge)
	}
	return req.writeNoContent(ops...)
}

// writeNoContent applies operations and responds with 204. The first operation targets the list or entry in the path.
func (req *request) writeNoContent(ops ...todo.Op) error {
	if _, err := req.writeAtPath(ops[0], ops[1:]...); err != nil {
		return err
	}
	return req.sendStatus(http.StatusNoContent)
}

// writeAtPath applies an operation to the list or entry in the path, subject to the request's preconditions.
func (req *request) writeAtPath(op todo.Op, more ...todo.Op) (res fsm.Result, err error) {
	op.List = req.list
	op.ID = req.id
	op.Key = req.key
	op.Create = op.Create || req.query.isTrue("create")
	op.DefaultReminder = patchOmitsReminders(&op) && req.asksDefaultReminder()
	if op.If, err = conditions(req.r.Header); err != nil {
		return res, err
	}
	return req.write(todo.Command{Ops: append([]todo.Op{op}, more...)})
}

// setLocation sets Location to the entry that a write made.
func (req *request) setLocation(item *todo.Item) {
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
	r, err := req.openTimedView(server.ReadOptions{Level: server.Stale, MinRev: rev})
	if err != nil {
		return // the write was done, and this is only advice
	}
	defer r.Close()
	if l, ok := r.List(list); ok && l.Zone() == "" {
		req.addNote("the list has no time zone, so its reminders ring in UTC: set tz with PATCH " + listsPrefix + url.PathEscape(list))
	}
}

func (req *request) sendEntry(status int, epoch uint64, list string, e *todo.Entry) error {
	buf := req.s.buffer()
	defer req.s.release(buf)
	buf.Write(append(wire.AppendEntry(buf.AvailableBuffer(), epoch, list, e), '\n'))

	// Compression is not worth its CPU time if the link has just carried most of the answer uncompressed.
	if int64(buf.Len()) < 2*req.r.ContentLength {
		return req.sendBytes(status, applicationJSON, buf.Bytes())
	}
	return req.send(status, applicationJSON, buf.Bytes())
}

// getEntry sends the entry in the path.
func getEntry(req *request) error {
	view, err := req.read(server.Linearizable)
	if err != nil {
		return err
	}
	defer view.Close()

	entry, ok := view.Entry(req.list, req.id)
	if !ok {
		return problem.Missing(view.View, req.list, req.id)
	}
	if err := req.checkPreconditions(view, true, entry.Rev); err != nil { // true: the entry exists
		return err
	}
	return req.sendEntry(http.StatusOK, view.Epoch(), req.list, &entry)
}

// whereOf converts a position in a list from its API form. Exactly one of its fields must be set.
func whereOf(place *api.Place) (where todo.Where, err error) {
	options := []struct {
		given bool
		where todo.Where
	}{
		{place.First, todo.Where{Rel: todo.First}},
		{place.Last, todo.Where{Rel: todo.Last}},
		{place.Before != 0, todo.Where{Rel: todo.Before, Neighbor: place.Before}},
		{place.After != 0, todo.Where{Rel: todo.After, Neighbor: place.After}},
	}

	givenCount := 0
	for _, option := range options {
		if option.given {
			where = option.where
			givenCount++
		}
	}
	if givenCount != 1 {
		return where, &todo.Invalid{Field: "place", Reason: "must be one of first: true, last: true, before: ID or after: ID"}
	}
	return where, nil
}
