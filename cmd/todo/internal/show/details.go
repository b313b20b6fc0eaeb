package show

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"todod/cmd/internal/cli"
	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/httpapi/text/filter"
)

// Whole is a to-do with its subtasks, comments and recent changes.
type Whole struct {
	api.Entry
	Subtasks []api.Entry       // in the order of the list
	Changes  []api.EntryChange // newest first
	Comments []api.Comment     // oldest first
}

// Read reads the subtasks, the comments and the last changes of a to-do.
func Read(ctx context.Context, c *api.Client, e api.Entry, changes int, opt api.ReadOptions) (Whole, error) {
	subtasks, err := Subtasks(ctx, c, e.List, []uint64{e.ID}, opt)
	if err != nil {
		return Whole{}, err
	}
	history, _, err := c.History(ctx, e.List, e.ID, changes, "", opt)
	whole := Whole{Entry: e, Subtasks: subtasks, Changes: history.Changes}
	if err == nil && e.CommentCount+e.AttachmentCount > 0 {
		whole.Comments, _, err = c.Comments(ctx, e.List, e.ID, opt)
	}
	return whole, err
}

// Subtasks reads the subtasks of the given to-dos at every depth, level by level. The subtasks of a parent are in their order.
func Subtasks(ctx context.Context, c *api.Client, list string, parentIDs []uint64, opt api.ReadOptions) ([]api.Entry, error) {
	seen := map[uint64]bool{}
	for _, id := range parentIDs {
		seen[id] = true
	}

	var all []api.Entry
	for level := parentIDs; len(level) > 0; {
		subtasks, err := directSubtasks(ctx, c, list, level, opt)
		if err != nil {
			return nil, err
		}
		level = nil
		for _, e := range subtasks {
			if !seen[e.ID] {
				seen[e.ID] = true
				all = append(all, e)
				level = append(level, e.ID)
			}
		}
	}
	return all, nil
}

// directSubtasks reads the to-dos whose parent is one of the given ones.
func directSubtasks(ctx context.Context, c *api.Client, list string, parentIDs []uint64, opt api.ReadOptions) ([]api.Entry, error) {
	var all []api.Entry
	for ids := range slices.Chunk(parentIDs, filter.MaxTerms) {
		terms := make([]string, len(ids))
		for i, id := range ids {
			terms[i] = fmt.Sprint("parent:", id)
		}
		query := api.EntriesQuery{Filter: strings.Join(terms, "|"), Sort: []string{"order"}, Limit: todo.MaxPage}
		for e, err := range c.AllEntries(ctx, list, query, opt) {
			if err != nil {
				return nil, err
			}
			all = append(all, e)
		}
	}
	return all, nil
}

// Write writes the to-do's fields, notes, subtasks and recent changes.
func (t Whole) Write(w io.Writer, opt Options) error {
	_, err := io.WriteString(w, strings.Join(append(t.Lines(opt), ""), "\n"))
	return err
}

// Lines returns the detail view of a to-do: its title, the fields that are set, and its notes, subtasks, comments and
// last changes. The lines are wrapped or truncated to opt.Width.
func (t Whole) Lines(opt Options) []string {
	lines := strings.Split(cli.Reflow(cli.Safe(t.Title), wrapWidth(opt)), "\n")
	for i := range lines {
		lines[i] = opt.paint(headingSGR, lines[i])
	}

	addField := func(name, value string) {
		if value != "" {
			const labelWidth = 10
			label := opt.paint(faint, cli.Pad(name+" ", labelWidth))
			lines = append(lines, label+cli.Cut(cli.Safe(value), max(0, opt.Width-labelWidth)))
		}
	}

	addField("list", fmt.Sprintf("%s, id %d", t.List, t.ID))
	if opt.Key {
		addField("key", t.UID)
	}
	if t.TTL != 0 {
		addField("ttl", fmt.Sprintf("%d s", t.TTL))
	}
	if t.Completed != nil {
		doneAt := t.Completed.In(opt.Now.Location()).Format("Mon 2 Jan 2006 15:04")
		addField("done", strings.TrimSuffix(doneAt+" by "+t.CompletedBy, " by "))
	}
	addField("due", opt.When(&t.Entry))
	for _, f := range todo.Plain() {
		addField(f.Name, plainValue(f, &t.More))
	}
	if t.Repeat != "" {
		addField("repeats", Repeat(t.Repeat, t.RepeatFrom))
		addField("skips", Skipped(&t.Entry))
	}
	for _, f := range todo.Labels() {
		addField(f.Name, plainValue(f, &t.More))
	}
	addField("assignee", strings.TrimSuffix(t.Assignee+", instead of "+t.InsteadOf, ", instead of "))
	addField("turns", strings.Join(t.Rotation, ", "))
	addField("added by", t.AddedBy)
	if t.Priority > 0 {
		addField("priority", fmt.Sprint(t.Priority))
	}
	if len(t.Tags) > 0 {
		addField("tags", "#"+strings.Join(t.Tags, " #"))
	}
	addField("reminders", formatReminders(t.Remind))
	if t.Parent != 0 {
		addField("below", fmt.Sprint(t.Parent))
	}

	if t.Notes != "" {
		lines = append(lines, "")
		for line := range strings.SplitSeq(strings.TrimRight(t.Notes, "\n"), "\n") {
			lines = append(lines, strings.Split(cli.Reflow(cli.Safe(line), wrapWidth(opt)), "\n")...)
		}
	}

	if len(t.Subtasks) > 0 {
		lines = append(lines, "", opt.paint(headingSGR, "Subtasks"))
		var tree strings.Builder
		_ = Tree(&tree, t.Subtasks, opt) // a Builder does not fail
		lines = append(lines, strings.Split(strings.TrimSuffix(tree.String(), "\n"), "\n")...)
	}

	if len(t.Comments) > 0 {
		lines = append(lines, "", opt.paint(headingSGR, "Comments"))
		lines = append(lines, Thread(t.Comments, opt)...)
	}

	if len(t.Changes) > 0 {
		lines = append(lines, "", opt.paint(headingSGR, "Last changes"))
		for _, ch := range t.Changes {
			text := strings.TrimSpace(ch.Time.In(opt.Now.Location()).Format("2 Jan 15:04") + "  " + cli.Safe(ch.By))
			lines = append(lines, cli.Cut(text+"  "+cli.Safe(Change(ch)), opt.Width))
		}
	}
	return lines
}

// plainValue formats a plain field or a label for display. It returns "" if the field is not set.
func plainValue(f *todo.Field, m *api.More) string {
	text := *api.Field(m, f.Name).(*string)
	if f.Day {
		return when(&api.Entry{Date: text})
	}
	return text
}

func wrapWidth(opt Options) int {
	if opt.Width == 0 {
		return 80
	}
	return opt.Width
}

// Change describes one change to a to-do, such as "added" or "priority: (none) -> 1; title: Milk -> Oat milk".
func Change(ch api.EntryChange) string {
	if ch.Op != "patch" {
		return map[string]string{
			"add":            "added",
			"delete":         "removed",
			"restore":        "restored",
			"comment":        "commented",
			"delete_comment": "deleted a comment",
		}[ch.Op]
	}
	if ttl, hasTTL := ch.Fields["ttl"]; hasTTL && slices.Equal(ttl.From, ttl.To) { // a put that starts the same lifetime again
		return "renewed"
	}
	var parts []string
	if action := map[string]string{"skip": "skipped", "hand_over": "handed over"}[ch.Action]; action != "" {
		parts = append(parts, action)
	}
	for _, name := range slices.Sorted(maps.Keys(ch.Fields)) {
		field := ch.Fields[name]
		// The field x holds extension data, which includes that of calendar programs. It is left out if only that part
		// changed, as a side effect of the other fields.
		if name == "x" && len(ch.Fields) > 1 && maps.Equal(withoutCalendarData(field.From), withoutCalendarData(field.To)) {
			continue
		}
		if _, changesNotes := ch.Fields["notes"]; name == "bytes" && changesNotes { // the notes describe the bytes
			continue
		}
		parts = append(parts, fmt.Sprintf("%s: %s -> %s", name, formatValue(name, field.From), formatValue(name, field.To)))
	}
	return strings.Join(parts, "; ")
}

// withoutCalendarData returns the value of x without the calendar data, which the node rewrites when other fields change.
func withoutCalendarData(x json.RawMessage) map[string]string {
	var all map[string]json.RawMessage
	_ = json.Unmarshal(x, &all) // x is an object or null
	own := map[string]string{}
	for key, value := range all {
		if !strings.HasPrefix(key, "ical_") {
			own[key] = string(value)
		}
	}
	return own
}

// formatValue formats a field's JSON value for display: text without quotes, reminders and repeats in words, and (none) for null.
func formatValue(field string, raw json.RawMessage) string {
	var text string
	var texts []string
	switch {
	case len(raw) == 0 || string(raw) == "null":
		return "(none)"
	case field == "remind" && json.Unmarshal(raw, &texts) == nil:
		return formatReminders(texts)
	case field == "rotation" && json.Unmarshal(raw, &texts) == nil:
		return strings.Join(texts, ", ")
	case field == "repeat" && json.Unmarshal(raw, &text) == nil:
		return Repeat(text, "")
	case json.Unmarshal(raw, &text) == nil:
		return text
	}
	return string(raw)
}
