package todo

import (
	"strings"
	"testing"
)

// viewWithDefaults gives everybody the same default reminder.
type viewWithDefaults struct{ View }

func (viewWithDefaults) MayBeAssigned(*List, string) bool { return true }

func (viewWithDefaults) DefaultReminder(string) string { return "-PT5M" }

// An open to-do with a time and without reminders gets the person's default reminder when it is new, first gets a time,
// or gets another assignee.
func TestWhenTheDefaultReminderIsAdded(t *testing.T) {
	defaults := viewWithDefaults{newMemory()}
	timed := &Entry{More: &More{Time: "17:00"}}
	assigned := &Entry{More: &More{Time: "17:00", Assignee: "bob"}}
	for _, c := range []struct {
		name          string
		view          View
		before, after *Entry
		want          string
	}{
		{"a new to-do with a time", defaults, nil, timed, "-PT5M"},
		{"a view without preferences", newMemory(), nil, timed, ""},
		{"a completed to-do", defaults, nil, &Entry{Done: true, More: timed.More}, ""},
		{"no time", defaults, nil, &Entry{}, ""},
		{"its own reminder", defaults, nil, &Entry{More: &More{Time: "17:00", Remind: []string{"PT0S"}}}, "PT0S"},
		{"a new time", defaults, &Entry{}, timed, "-PT5M"},
		{"a new assignee", defaults, timed, assigned, "-PT5M"},
		{"the same time and assignee", defaults, assigned, assigned, ""},
	} {
		more := NewTxn(c.view).withDefaultReminder(&Op{DefaultReminder: true}, &List{Name: "home"}, c.after, c.before)
		if got := strings.Join(more.Get().Remind, ","); got != c.want {
			t.Errorf("%s: got the reminders %q, want %q", c.name, got, c.want)
		}
	}
}
