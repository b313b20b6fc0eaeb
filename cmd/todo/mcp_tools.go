package main

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/modelcontextprotocol/go-sdk/mcp"

	"todod/cmd/internal/cli"
	"todod/cmd/todo/show"
	"todod/httpapi/api"
	"todod/httpapi/format"
)

// mcpPage is how many lists, to-dos or comments a tool returns at once. A model has little room.
const mcpPage = 50

// mcpTools has the tools of 'todo mcp'. They keep no state, and may run concurrently.
type mcpTools struct {
	app    *app
	client *api.Client
}

func (t *mcpTools) addReading(s *mcp.Server) {
	reads := mcp.ToolAnnotations{ReadOnlyHint: true}
	addTool(s, t, reads, "list_lists", "Get the names of the lists, and how many entries each has.", t.listLists)
	addTool(s, t, reads, "find_entries", "Find entries, also done ones, and get the user's current time. Notes are left out. While the answer has next, there may be more.", t.findEntries)
	addTool(s, t, reads, "get_entry", "Get one entry with its notes, its etag and its last 50 comments. Of attached files it has only the names.", t.getEntry)
}

func (t *mcpTools) addWriting(s *mcp.Server) {
	adds, changes := mcp.ToolAnnotations{DestructiveHint: new(false)}, mcp.ToolAnnotations{DestructiveHint: new(true)}
	addTool(s, t, adds, "add_entry", "Add an entry. A list that does not exist is created, so take the name from list_lists.", t.addEntry)
	addTool(s, t, adds, "add_comment", "Add a comment to an entry, in the user's name. Others may get a notice. It cannot be undone.", t.addComment)
	addTool(s, t, changes, "patch_entry", "Change the given fields of an entry. The others stay. An empty value removes a field.", t.patchEntry)
	addTool(s, t, changes, "complete_entry", "Mark an entry as done. One that repeats stays open and moves to its next date.", t.completeEntry)
	addTool(s, t, changes, "delete_entry", "Move an entry and its subtasks to the trash.", t.deleteEntry)
	addTool(s, t, changes, "undo", "Undo a change of the last 24 hours. What was changed again since then stays.", t.undo)
}

type pageInput struct {
	Cursor string `json:"cursor,omitempty" jsonschema:"next of the previous answer, for the following page"`
}

type entryInput struct {
	List string `json:"list" jsonschema:"the name of the list"`
	ID   uint64 `json:"id" jsonschema:"the id of the entry in that list"`
}

// writeOutput is the result of a write.
type writeOutput struct {
	Rev     uint64     `json:"rev"` // for undo; 0 if nothing changed
	Entry   *api.Entry `json:"entry,omitempty"`
	Remarks []string   `json:"remarks,omitempty"`
}

func (t *mcpTools) listLists(ctx context.Context, in pageInput) (any, error) {
	lists, _, err := t.client.Lists(ctx, "", mcpPage, in.Cursor, api.ReadOptions{})
	return lists, err
}

type findInput struct {
	List   string `json:"list,omitempty" jsonschema:"only this list; all lists if left out"`
	Filter string `json:"filter,omitempty" jsonschema:"terms with ! (not), & (and), | (or) and parentheses. Terms: open, done, overdue, today, due<today+7, due>=2027-01-31, p1, p<=3, #tag, assignee:me, section:Dairy, has:notes, no:date, parent:7"`
	Words  string `json:"words,omitempty" jsonschema:"words that must all be in the title, the notes or the tags"`
	pageInput
}

// expression returns the filter with a term for each word.
func (in *findInput) expression() string {
	var terms []string
	if filter := strings.TrimSpace(in.Filter); filter != "" && in.Words == "" {
		return filter
	} else if filter != "" {
		terms = append(terms, "("+filter+")")
	}
	for _, word := range strings.Fields(strings.NewReplacer(`"`, " ", `\`, " ").Replace(in.Words)) {
		terms = append(terms, `"`+word+`"`)
	}
	return strings.Join(terms, " & ")
}

// foundEntry is an entry without its long fields.
type foundEntry struct {
	api.Entry
	HasNotes bool `json:"has_notes,omitempty"`
}

func (t *mcpTools) findEntries(ctx context.Context, in findInput) (any, error) {
	now := t.app.now()
	q := api.EntriesQuery{Filter: in.expression(), TZ: zone(now), Limit: mcpPage, Cursor: in.Cursor}
	var entries []api.Entry
	// A node scans a limited number of rows for each page. A model would take an empty page for the end.
	for more := true; more; more = len(entries) == 0 && q.Cursor != "" {
		var err error
		if entries, q.Cursor, err = t.page(ctx, in.List, q); err != nil {
			return nil, err
		}
	}
	found := make([]foundEntry, len(entries))
	for i, e := range entries {
		found[i] = foundEntry{e, e.Notes != ""}
		found[i].Notes, found[i].X = "", nil
	}
	return struct {
		Now     string       `json:"now"`
		Entries []foundEntry `json:"entries"`
		Next    string       `json:"next,omitempty"`
	}{now.Format(time.RFC3339), found, q.Cursor}, nil
}

// page returns a page of one list, or of all lists if list is "".
func (t *mcpTools) page(ctx context.Context, list string, q api.EntriesQuery) (entries []api.Entry, next string, err error) {
	if list == "" {
		p, _, err := t.client.FindEntries(ctx, "", q, api.ReadOptions{})
		return p.Entries, p.Next, err
	}
	p, _, err := t.client.Entries(ctx, list, q, api.ReadOptions{})
	if err == nil && p.Rev == 0 { // a wrong name must not look like an empty list
		_, _, err = t.client.List(ctx, list, api.ReadOptions{})
	}
	return p.Entries, p.Next, err
}

func (t *mcpTools) getEntry(ctx context.Context, in entryInput) (any, error) {
	e, meta, err := t.client.Entry(ctx, in.List, in.ID, api.ReadOptions{})
	var all []api.Comment
	if err == nil && e.CommentCount+e.AttachmentCount > 0 {
		all, _, err = t.client.Comments(ctx, in.List, in.ID, api.ReadOptions{})
	}
	return struct {
		*api.Entry
		Comments []api.Comment `json:"comments,omitempty"`
	}{withETag(e, meta), all[max(0, len(all)-mcpPage):]}, err
}

type commentInput struct {
	entryInput
	Text string `json:"text" jsonschema:"plain text of at most 4,096 bytes; @name tells that person"`
}

func (t *mcpTools) addComment(ctx context.Context, in commentInput) (any, error) {
	if err := cli.NeedVersion(ctx, t.client, 3, cli.Feature{Name: "a comment", Instead: "change the notes"}); err != nil {
		return nil, err
	}
	c, _, err := t.client.AddComment(ctx, in.List, in.ID, in.Text, api.WriteOptions{})
	return c, err
}

func withETag(e api.Entry, meta api.Meta) *api.Entry {
	if e.ETag == "" {
		e.ETag = strings.Trim(meta.ETag, `"`)
	}
	return &e
}

type addInput struct {
	List   string  `json:"list" jsonschema:"the name of the list"`
	Quick  string  `json:"quick" jsonschema:"the title, with optional date, time, repeat, tags and priority, as in: Dentist tomorrow 9am every 6 months #health p1. Words in double quotes stay in the title"`
	Notes  *string `json:"notes,omitempty" jsonschema:"a longer text"`
	Parent *uint64 `json:"parent,omitempty" jsonschema:"the id of the entry that this one is a subtask of"`
}

func (t *mcpTools) addEntry(ctx context.Context, in addInput) (any, error) {
	said := t.app.readLine(ctx, t.client, in.Quick, "")
	list := t.app.resolveShared(ctx, t.client, in.List) // else a second, private list of that name would be created
	e, meta, err := t.app.store(ctx, t.client, list, in.Quick, "", said, api.EntryPatch{Notes: in.Notes, Parent: in.Parent}, api.WriteOptions{})
	return writeOutput{meta.Rev, withETag(e, meta), said.Remarks}, err
}

type changeInput struct {
	entryInput
	ETag string `json:"etag,omitempty" jsonschema:"the etag of the entry as you read it; the call fails if the entry has changed since"`
}

// options returns the options of a write that requires an etag, if one is given.
func (t *mcpTools) options(etag string) api.WriteOptions {
	opt := api.WriteOptions{TZ: zone(t.app.now())}
	if etag != "" {
		opt.IfMatch = `"` + strings.Trim(etag, `"`) + `"`
	}
	return opt
}

type patchInput struct {
	changeInput
	Title    *string   `json:"title,omitempty"`
	Date     *string   `json:"date,omitempty" jsonschema:"as in 2027-01-31; of an entry that repeats, only the current occurrence moves; removing it also removes the time and the repeat"`
	Time     *string   `json:"time,omitempty" jsonschema:"as in 15:04, in the user's time zone"`
	Repeat   *string   `json:"repeat,omitempty" jsonschema:"an RRULE, as in FREQ=WEEKLY;BYDAY=MO"`
	Priority *uint8    `json:"priority,omitempty" jsonschema:"1 (highest) to 9, or 0 for none"`
	Tags     *[]string `json:"tags,omitempty" jsonschema:"all tags of the entry, without #"`
	Notes    *string   `json:"notes,omitempty" jsonschema:"replaces the notes, so read them with get_entry first"`
	Section  *string   `json:"section,omitempty" jsonschema:"the heading under which it is shown"`
	Assignee *string   `json:"assignee,omitempty" jsonschema:"the name of a person who may write the list"`
	Series   bool      `json:"series,omitempty" jsonschema:"the new date or time is also that of all later occurrences, and the rule follows the day"`
	Reopen   bool      `json:"reopen,omitempty" jsonschema:"mark a done entry as not done"`
}

func (t *mcpTools) patchEntry(ctx context.Context, in patchInput) (any, error) {
	p := api.EntryPatch{Date: in.Date, Time: in.Time, Repeat: in.Repeat}
	if in.Date != nil && *in.Date == "" {
		e, _, err := t.client.Entry(ctx, in.List, in.ID, api.ReadOptions{})
		if err != nil {
			return nil, err
		}
		p = api.WithoutDate(e)
	} else if in.Time != nil && *in.Time == "" {
		p.TZ = in.Time // a zone needs a time
	}
	p.Title, p.Priority, p.Tags, p.Notes, p.Section, p.Assignee = in.Title, in.Priority, in.Tags, in.Notes, in.Section, in.Assignee
	if in.Reopen {
		p.Done = new(false)
	}
	if isEmptyPatch(p) {
		return nil, errors.New("give at least one field to change")
	}
	if err := checkVersion(ctx, t.client, &p); err != nil {
		return nil, err
	}
	p, err := t.app.typedFor(ctx, t.client, in.List, in.ID, p)
	if err != nil {
		return nil, err
	}
	opt := t.options(in.ETag)
	if moves := p.Date != nil && *p.Date != "" || p.Time != nil && *p.Time != ""; moves && cli.AtVersion(ctx, t.client, 2) {
		if opt.Scope = api.ScopeOccurrence; in.Series {
			opt.Scope = api.ScopeSeries
		}
	}
	e, meta, err := t.client.PatchEntry(ctx, in.List, in.ID, p, opt)
	return writeOutput{Rev: meta.Rev, Entry: withETag(e, meta), Remarks: patchRemarks(&e, meta, opt.Scope)}, err
}

// patchRemarks returns what a model should tell the user about a patched entry.
func patchRemarks(e *api.Entry, meta api.Meta, scope string) (remarks []string) {
	if meta.Note != "" {
		remarks = append(remarks, meta.Note)
	}
	if scope == api.ScopeOccurrence && format.HasOverrides(string(e.X)) {
		remarks = append(remarks, "only the current occurrence was moved; with series, all later ones move too")
	}
	if skipped := show.Skipped(e); skipped != "" {
		remarks = append(remarks, "the rule skips "+skipped+"; BYMONTHDAY=-1 is the last day of every month")
	}
	return remarks
}

type completeInput struct {
	entryInput
	ETag string `json:"etag" jsonschema:"the etag of the entry as you read it, so that a repeated call cannot skip a date"`
}

func (t *mcpTools) completeEntry(ctx context.Context, in completeInput) (any, error) {
	if in.ETag == "" {
		return nil, errors.New("etag must not be empty: get_entry returns it")
	}
	e, meta, err := t.client.PatchEntry(ctx, in.List, in.ID, api.EntryPatch{Done: new(true)}, t.options(in.ETag))
	return writeOutput{Rev: meta.Rev, Entry: withETag(e, meta)}, err
}

func (t *mcpTools) deleteEntry(ctx context.Context, in changeInput) (any, error) {
	meta, err := t.client.DeleteEntry(ctx, in.List, in.ID, api.WriteOptions{IfMatch: t.options(in.ETag).IfMatch})
	return writeOutput{Rev: meta.Rev}, err
}

type undoInput struct {
	Rev uint64 `json:"rev" jsonschema:"the rev that the change returned"`
}

func (t *mcpTools) undo(ctx context.Context, in undoInput) (any, error) {
	res, meta, err := t.client.Undo(ctx, in.Rev, api.WriteOptions{})
	res.Rev, res.Results = meta.Rev, res.Results[:min(len(res.Results), mcpPage)]
	return res, err
}
