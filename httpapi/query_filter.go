package httpapi

import (
	"bytes"
	"cmp"
	"net/http"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/fsm/todo/filter"
	"todod/httpapi/api"
	"todod/httpapi/internal/wire"
	"todod/httpapi/openapi"
	"todod/server"
)

var findParams = slices.Concat(entryParams, []string{"prefix"})

var queryRoutes = []route{
	{http.MethodGet, "/v1/entries", findEntries, findParams, about{
		id: "findEntries", who: lists, does: "Read a page of the entries of all lists",
		more: "They are ordered by the name of the list, unless sort says otherwise.\n\n" + pagingDoc,
		how:  reads | sendsETag, gives: api.FoundEntries{Rev: 42, Entries: []api.Entry{dentist}},
	}},
	{http.MethodGet, "/v1/entries/outlook", getOutlook, []string{"tz", "consistency"}, about{
		id: "outlook", who: lists, does: "Count the open entries of all lists that are not due yet",
		more: "Entries that are overdue or due today are left out. No entry counts twice.",
		how:  reads, gives: api.Outlook{Rev: 42, Tomorrow: 2, ThisWeek: 5, Later: 14, NoDate: 31, StartLater: 1},
	}},
}

var queryWords = openapi.Words{
	"?from":    {Description: "Only entries from this day on.", Format: "date"},
	"?to":      {Description: "Only entries up to this day.", Format: "date"},
	"?done":    {Type: truth, Description: "Only entries that are done (true) or open (false)."},
	"?date":    {Description: "Only entries of this day.", Format: "date"},
	"?overdue": {Type: truth, Description: "Only entries that are open and were due before now (true), or only the others (false)."},
	"?due": {
		Description: "Only entries due on a day. <, <=, =, !=, >= and > compare. " +
			"A day is a date, today, tomorrow, yesterday or a weekday, and can have days (+7) or weeks (+1w) added.",
		Examples: []any{"<=today+7"},
	},
	"?tag": {Description: "Only entries with this tag. Case and accents do not matter.", Examples: []any{"home"}},
	"?priority": {
		Description: "Only entries of this priority. <, <=, =, !=, >= and > compare. 0 finds those without one.",
		Examples:    []any{"<=3"},
	},
	"?q": {
		Description: "Only entries with this text in title, notes or tags. Case and accents do not matter.",
		Examples:    []any{"oat milk"},
	},
	"?has": {
		Description: "Only entries with all of these, separated by commas: " + strings.Join(filter.HasNames(), ", ") +
			". sub means subtasks.",
		Examples: []any{"notes,date"},
	},
	"?parent": {Description: "Only subtasks of this entry. 0 finds entries that are not subtasks.", Examples: []any{"0"}},
	"?filter": {
		Description: "Only entries that match this expression. " +
			"Combine terms with ! (not), & or a space (and), | (or) and parentheses. " +
			"Terms are done, open, overdue, today, due<today+7, date>=2026-11-28, " +
			"p1, p<=3, #home, has:notes, no:date, parent:7, id<=20, key:gh-12, key:gh-* for a prefix, words and \"texts\". " +
			"These fields can be compared with a day: " + strings.Join(filter.DayNames(), ", ") + ". An error names the column.",
		MaxLength: filter.MaxBytes,
		Examples:  []any{"due<today+7 & #home & !done | p1"},
	},
	"?sort": {
		Description: "Up to four of " + strings.Join(filter.SortNames(), ", ") + ", separated by commas. " +
			"A - reverses one. " +
			"Entries without a value come last. " +
			"Titles are compared by their first 128 bytes.",
		Examples: []any{"due,-priority"},
	},
	"?fields":              {Description: "The fields to send, separated by commas. Default: all.", Examples: []any{"id,title"}},
	"Outlook.tomorrow":     {Description: "How many are due tomorrow."},
	"Outlook.this_week":    {Description: "How many are due after tomorrow, up to Sunday."},
	"Outlook.later":        {Description: "How many are due after that."},
	"Outlook.no_date":      {Description: "How many have no date."},
	"Outlook.start_later":  {Description: "How many have a start date after today. Their subtasks are left out of the other counts."},
	"FoundEntries.entries": {Description: "A page of entries.", Items: &openapi.Schema{Ref: partialEntry}},
}

// The replica handles plainParams itself. With selectionParams entries are filtered one by one or sorted, which costs
// more.
var (
	plainParams     = []string{"date", "from", "to", "done", "limit", "cursor", "consistency"}
	selectionParams = []string{"overdue", "due", "tag", "priority", "q", "has", "parent", "filter", "sort", "fields", "tz"}
	termParams      = selectionParams[:7] // each is a term of a filter
)

// selection is a query for entries: filter, order and fields.
type selection struct {
	fsm.Query                 // date, from, to, done and limit; After is where the page begins
	expr       *filter.Expr   // nil for all
	order      filter.Order   // nil for the order of the replica
	byKey      bool           // in the order of the keys, and only entries that have one
	fields     []string       // nil for all
	zone       *time.Location // nil means the zone of each list
	now        time.Time      // of the first page, so that today is the same day on all pages
	hash       uint64
	prevCursor cursor       // the cursor from the previous page; zero on the first page
	after      pagePosition // where the previous page ended
}

// hasSelection reports whether one of selectionParams is given.
func (q *query) hasSelection() bool {
	return slices.ContainsFunc(selectionParams, func(name string) bool { _, given := q.lookup(name); return given })
}

// selection is parseSelection for any order but that of the keys.
func (req *request) selection(scope string) (*selection, error) {
	return req.parseSelection(scope, false)
}

// parseSelection parses the filter, order, fields and cursor of a query for entries. byKey asks for the order of the keys.
// scope identifies the lists or keys, and is hashed into the cursor. It never names a single list, which may be renamed
// between pages.
func (req *request) parseSelection(scope string, byKey bool) (*selection, error) {
	q := &req.query
	plain, err := req.entryQuery()
	if err != nil {
		return nil, err
	}

	sel := &selection{
		Query:  plain,
		expr:   q.expr(),
		order:  param(q, "sort", nil, filter.ParseOrder),
		fields: param(q, "fields", nil, parseFields),
		zone:   q.zone(),
		now:    req.s.cfg.Now(),
	}
	if q.err != nil {
		return nil, q.err
	}

	sel.byKey = byKey
	// The hash binds a cursor to this query.
	sel.hash = hashQuery("choice", scope, sel.Date, sel.From, sel.To, flagText(sel.Done),
		sel.expr.String(), sel.order.String(), q.text("tz"))
	after, err := q.cursor(sel.hash)
	if err != nil || after.epoch == 0 { // epoch 0 means that there is no cursor
		return sel, err
	}
	return sel, sel.resume(after)
}

// expr combines all parameters that filter.
func (q *query) expr() *filter.Expr {
	terms := []*filter.Expr{param(q, "filter", nil, filter.Parse)}
	for _, name := range termParams {
		terms = append(terms, param(q, name, nil, func(text string) (*filter.Expr, error) { return filter.Param(name, text) }))
	}
	all, err := filter.All(terms...)
	q.err = cmp.Or(q.err, err)
	return all
}

// entryFields are the names of the fields of an entry.
var entryFields = fieldNames(reflect.TypeFor[api.Entry]())

func fieldNames(t reflect.Type) (names []string) {
	for f := range t.Fields() {
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		if f.Anonymous {
			names = append(names, fieldNames(f.Type)...)
		} else {
			names = append(names, name)
		}
	}
	return names
}

// parseFields parses the parameter fields, such as "id,title". Each name must be a field of an entry, and occur once.
func parseFields(text string) ([]string, error) {
	names := strings.SplitN(text, ",", len(entryFields)+1) // bounds the work for a very long text
	for i, name := range names {
		if name == "key" {
			return nil, &todo.Invalid{Field: "fields", Reason: "cannot name key: use uid, which is the key of an entry"}
		}
		if !slices.Contains(entryFields, name) {
			return nil, &todo.Invalid{
				Field:  "fields",
				Reason: "must be names of fields of an entry like id,title,date, with commas between",
			}
		}
		if slices.Contains(names[:i], name) {
			return nil, &todo.Invalid{Field: "fields", Reason: "must name " + name + " once"}
		}
	}
	return names, nil
}

// pagePosition is where a page ends: at an entry in the order of the replica, at a sort key, or at a key of a to-do.
type pagePosition struct {
	list string
	at   fsm.Position
	key  string
}

// cursor returns the cursor of the next page. If the query depends on the clock, it includes the time of the first
// page.
func (c *selection) cursor(epoch, list uint64, p *pagePosition) cursor {
	now := ""
	if c.expr.Timed() {
		now = strconv.FormatInt(c.now.UnixMilli(), 36)
	}
	rest := p.key
	if c.order == nil && !c.byKey {
		rest = p.list + "\x00" + p.at.Date
	}
	return cursor{epoch: epoch, queryHash: c.hash, listNum: list, id: p.at.ID, text: now + "\x00" + rest}
}

// resume restores from a cursor where the previous page ended. The cursor's text has one of two forms:
//
//	TIME \x00 KEY              in a sorted query, or one by key
//	TIME \x00 LIST \x00 DATE   in storage order
//
// TIME is that of the first page, as Unix ms in base 36. It is empty unless the filter depends on the clock.
func (c *selection) resume(after cursor) error {
	timeText, rest, ok := strings.Cut(after.text, "\x00")
	if !ok {
		return errCursor
	}
	if ms, err := strconv.ParseInt(timeText, 36, 64); err == nil {
		c.now = time.UnixMilli(ms)
	} else if timeText != "" || c.expr.Timed() { // the time is malformed, or the filter needs one
		return errCursor
	}

	c.prevCursor = after
	c.after.key = rest
	if c.order == nil && !c.byKey { // storage order
		c.after = pagePosition{at: fsm.Position{ID: after.id}}
		c.after.list, c.after.at.Date, ok = strings.Cut(rest, "\x00")
	}
	if !ok {
		return errCursor
	}
	return nil
}

// sendSelectedEntries sends a page of the entries of a list that are filtered, sorted or reduced to some fields.
func (req *request) sendSelectedEntries(list string) error {
	c, err := req.selection("")
	if err != nil {
		return err
	}
	return req.sendSelection(c, list, "")
}

// findEntries sends a page of the entries of all lists.
func findEntries(req *request) error {
	prefix := req.query.prefix()
	c, err := req.selection("/" + prefix)
	if err != nil {
		return err
	}
	return req.sendSelection(c, "", prefix)
}

// sendSelection sends a page of one list or, if list is "", of all lists whose names begin with prefix. In the order of
// the keys, prefix is that of the keys.
func (req *request) sendSelection(c *selection, list, prefix string) error {
	buf := req.s.buffer()
	defer req.s.release(buf)
	if err := req.readSelection(buf, c, list, prefix); err != nil {
		return err
	}
	return req.send(http.StatusOK, applicationJSON, buf.Bytes())
}

// readSelection writes a JSON page of filtered or sorted entries into buf. It reads one list or, if list is "", all lists
// whose names begin with prefix. In the order of the keys, prefix is that of the keys.
func (req *request) readSelection(buf *bytes.Buffer, sel *selection, list, prefix string) error {
	ctx, cancel := req.timeoutContext()
	defer cancel()

	view, err := req.read(server.Linearizable)
	if err != nil {
		return err
	}
	defer view.Close()

	// A query of all lists has the rev of the whole replica, and no list number.
	rev := view.Rev()
	exists := true
	listNum := uint64(0)
	if list != "" {
		listInfo, ok := view.List(list)
		rev = listInfo.Rev
		exists = ok
		listNum = listInfo.Num
	}
	if sel.prevCursor.isStale(view.Epoch(), listNum) { // the cursor is from before a restore, or for another list
		return errStaleCursor
	}
	if !sel.expr.Timed() { // a filter that depends on the clock gets no ETag, because its answer changes without a write
		if err := req.checkPreconditions(view, exists, rev); err != nil {
			return err
		}
	}

	slot := req.s.scanSlot(ctx, view.View) // limits how many long scans run at once
	defer slot.leave()
	finder := newFinder(sel, view.View, slot, &req.s.cfg)
	finder.agendas = req.s.agendas
	switch {
	case sel.byKey:
		finder.scanKeys(list, prefix)
	case list != "":
		finder.scanSingleList(list)
	default:
		finder.scanLists(prefix)
	}
	page, pageEnd, err := finder.result()
	if err != nil {
		return err
	}

	next := ""
	if pageEnd != nil {
		next = sel.cursor(view.Epoch(), listNum, pageEnd).String()
	}
	b := wire.BeginEntries(buf.AvailableBuffer(), list, rev)
	for i := range page {
		if e := &page[i]; sel.fields == nil {
			b = wire.AppendNext(b, view.Epoch(), e.list, &e.Entry)
		} else {
			b = appendOnlyFields(b, wire.AppendEntry(nil, view.Epoch(), e.list, &e.Entry), sel.fields)
		}
	}
	buf.Write(append(wire.EndEntries(b, next), '\n'))
	return nil
}

// appendOnlyFields appends an array element that has only the given fields of object. object must be valid JSON.
func appendOnlyFields(b, object []byte, fields []string) []byte {
	if b[len(b)-1] != '[' { // not the first element
		b = append(b, ',')
	}
	b = append(b, '{')
	values := jsonFields(object)
	separator := ""
	for _, name := range entryFields {
		if value := values[name]; value != nil && slices.Contains(fields, name) {
			b = append(b, separator...)
			b = append(b, '"')
			b = append(b, name...)
			b = append(b, `":`...)
			b = append(b, value...)
			separator = ","
		}
	}
	return append(b, '}')
}
