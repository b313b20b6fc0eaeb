package household_test

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// The model is the shared list as the household means it. It knows instants and the identity of sections, and nothing of requests.

// section is a section under all its names. No name is used twice.
type section struct {
	name    string
	deleted bool
}

type todo struct {
	name, notes, assignee string
	section               *section
	tags                  []string  // sorted
	date                  string    // if it has no time of day
	instant               time.Time // if it has one
	done                  bool
	completed             time.Time
	next                  func(t *todo, ticked time.Time) // of a chore: advances it
	changedBy             map[string]string               // by field
}

type model struct {
	todos    map[string]*todo
	sections []*section
	called   map[string]*section // by every name that somebody gave it
	items    []*item             // of the shopping list
}

// change is what a person did. arrive applies it to the model, given what the page then asked or said.
type change struct {
	n      int64
	arrive func(a *answer)
}

// answer is the reaction of a page to the changes that it has sent.
type answer struct {
	told      string     // about this change
	confirmed bool       // the page reported this change as stored
	questions []question // those that no change has explained yet
	asked     []conflict
}

// conflict is a question about an edit.
type conflict struct {
	question
	useMine func()
}

const minute = "2006-01-02 15:04"

// live returns the section, or nil if it was deleted.
func (c *section) live() *section {
	if c == nil || c.deleted {
		return nil
	}
	return c
}

func (c *section) String() string {
	if c.live() == nil {
		return ""
	}
	return c.name
}

// row returns the to-do as a person in a zone must see it.
func (t *todo) row(zone *time.Location) row {
	r := row{Name: t.name, When: t.date, Notes: t.notes, Assignee: t.assignee, Section: t.section.String(), Completed: t.completed}
	r.Tags = t.tags
	if !t.instant.IsZero() {
		r.When = t.instant.In(zone).Format(minute)
	}
	return r
}

func (r row) field(name string) string {
	return map[string]string{"when": r.When, "notes": r.Notes, "assignee": r.Assignee, "section": r.Section}[name]
}

// String omits what is below the length of a step, because the node's clock runs on during one.
func (r row) String() string {
	text := fmt.Sprintf("%s due %q, notes %q, assignee %q, section %q, tags %q", r.Name, r.When, r.Notes, r.Assignee, r.Section, r.Tags)
	if !r.Completed.IsZero() {
		text += ", ticked " + r.Completed.Truncate(stepUnit).UTC().Format(minute) + " UTC"
	}
	return text
}

// differs returns the first difference between a screen and the model, or "".
func (m *model) differs(got screen, zone *time.Location) string {
	if have, want := fmt.Sprint(got.Sections), fmt.Sprint(m.sections); have != want {
		return fmt.Sprintf("sections %s, want %s", have, want)
	}
	seen := map[string]bool{}
	for _, r := range got.Todos {
		t := m.todos[r.Name]
		if t == nil || t.done || seen[r.Name] {
			return fmt.Sprintf("%s, which is done, double or unknown", r)
		}
		seen[r.Name] = true
		if r.String() != t.row(zone).String() {
			return fmt.Sprintf("%s, want %s", r, t.row(zone))
		}
	}
	for name, t := range m.todos {
		if !t.done && !seen[name] {
			return "no " + name
		}
	}
	return ""
}

// tick completes a to-do at the time and in the zone of the tick. It does nothing if somebody completed the same occurrence.
func (t *todo) tick(saw row, at time.Time) {
	if t.done || !t.completed.Equal(saw.Completed.Truncate(stepUnit)) {
		return
	}
	if t.completed, t.done = at, t.next == nil; !t.done {
		t.next(t, at)
	}
}

// setTag adds or removes a tag, whatever others have done to the other tags.
func (t *todo) setTag(tag string, has bool) {
	t.tags = slices.DeleteFunc(t.tags, func(other string) bool { return other == tag })
	if has {
		t.tags = append(t.tags, tag)
		slices.Sort(t.tags)
	}
}

// dayAfter adds days to a date.
func dayAfter(date string, days int) string {
	day, _ := time.Parse(time.DateOnly, date) // the model makes only valid dates
	return day.AddDate(0, 0, days).Format(time.DateOnly)
}

// dailyInTurns is a chore for every day that passes from one person to the next.
func dailyInTurns(t *todo, ticked time.Time) {
	t.date = dayAfter(max(t.date, ticked.Format(time.DateOnly)), 1)
	t.assignee = names[(slices.Index(names, t.assignee)+1)%len(names)]
}

// threeDaysLater is a chore that repeats from the day on which it was done.
func threeDaysLater(t *todo, ticked time.Time) { t.date = dayAfter(ticked.Format(time.DateOnly), 3) }

// dailyAtHome is a chore for the same time of every day, in the zone of its instant.
func dailyAtHome(t *todo, ticked time.Time) {
	for t.instant = t.instant.AddDate(0, 0, 1); !t.instant.After(ticked); {
		t.instant = t.instant.AddDate(0, 0, 1)
	}
}

// edit is a change of one field.
type edit struct {
	author, todo, field string
	saw, value          string // as the author's screen shows them
	zone                *time.Location
}

// same reports whether two values of a field mean the same now. The names of one section do.
func (m *model) same(field, a, b string) bool {
	return a == b || field == "section" && m.called[a].live() == m.called[b].live()
}

func (m *model) set(e edit) {
	t := m.todos[e.todo]
	if t.row(e.zone).field(e.field) != e.value {
		t.changedBy[e.field] = e.author
	}
	switch e.field {
	case "when":
		t.instant, _ = time.ParseInLocation(minute, e.value, e.zone) // the story has formatted it
	case "notes":
		t.notes = e.value
	case "assignee":
		t.assignee = e.value
	case "section":
		t.section = m.called[e.value]
	}
}

// edit applies an edit, unless its author was asked. It returns a problem if the edit would silently undo a change that its
// author has not seen, or if the page asked although the field is as the author saw it.
func (m *model) edit(e edit, a *answer) string {
	current := m.todos[e.todo].row(e.zone).field(e.field)
	mayAsk := current != e.saw && current != e.value
	at := slices.IndexFunc(a.questions, func(q question) bool {
		return q.Todo == e.todo && q.Field == e.field && (m.same(e.field, q.Value, e.value) || e.field == "when" && strings.HasSuffix(e.value, q.Value))
	})
	switch {
	case mayAsk && at >= 0:
		a.asked = append(a.asked, conflict{a.questions[at], func() { m.set(e) }})
		a.questions = slices.Delete(a.questions, at, at+1)
	case !m.same(e.field, current, e.saw) && !m.same(e.field, current, e.value):
		return fmt.Sprintf("%s was not asked about %s: its %s is %q now, and was %q", e.author, e.todo, e.field, current, e.saw)
	default:
		m.set(e)
	}
	return ""
}

// move puts a section directly before or after another. It returns false if one of them is gone.
func (m *model) move(moved, neighbor *section, by int) bool {
	if moved.deleted || neighbor.deleted {
		return false
	}
	m.sections = slices.DeleteFunc(m.sections, func(c *section) bool { return c == moved })
	m.sections = slices.Insert(m.sections, slices.Index(m.sections, neighbor)+max(by, 0), moved)
	return true
}

// rename renames a section, or deletes it if the name is "". Renaming a deleted section is impossible.
func (m *model) rename(renamed *section, name string) bool {
	if name == "" {
		renamed.deleted = true
		m.sections = slices.DeleteFunc(m.sections, func(c *section) bool { return c == renamed })
		return true
	}
	renamed.name = name
	return !renamed.deleted
}
