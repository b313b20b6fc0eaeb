package plan

import (
	"testing"

	"todod/fsm/todo"
)

// plannedRule returns the repeat rule that Add gives an edited to-do, before any completion advances it.
func plannedRule(t *testing.T, stored todo.Entry, op todo.Op, options Options) (rule string) {
	t.Helper()
	options.Derive = func(_ string, _, after *todo.Entry, advanced bool) *todo.Entry {
		if !advanced {
			rule = after.More.Get().Repeat
		}
		return nil
	}
	command := todo.Command{Ops: []todo.Op{op}}
	if err := Add(&command, replica{stored}, options); err != nil {
		t.Fatal(err)
	}
	return rule
}

// With Options.Series, an edit applies to the whole series. A rule for Mondays becomes one for Tuesdays if the edit
// moves the to-do there, or if this occurrence was postponed to that day, which X records. The rule stays if the
// operation names a rule itself, or only completes or hands over the occurrence.
func TestWhenTheRuleFollowsTheDate(t *testing.T) {
	const mondays, tuesdays = "FREQ=WEEKLY;BYDAY=MO", "FREQ=WEEKLY;BYDAY=TU"
	const monday, tuesday = "2026-11-23", "2026-11-24"
	rule := &todo.More{Repeat: mondays}
	regular := todo.Entry{Date: monday, More: rule}
	postponed := todo.Entry{Date: tuesday, More: &todo.More{
		Repeat: mondays,
		X:      `{"ical_other":{},"ical_series":{"regular":{"date":"2026-11-23"},"moved":{"2026-11-23":{"date":"2026-11-24"}}}}`,
	}}

	newTitle := patch(1, todo.Fields{Set: todo.FieldTitle, Title: "Bins"})
	newDate := patch(1, todo.Fields{Set: todo.FieldDate, Date: tuesday})
	dateAndRule := patch(1, todo.Fields{Set: todo.FieldDate | todo.FieldRepeat, Date: tuesday, More: rule})
	put := todo.Op{Kind: todo.Put, List: "bob", ID: 1, Fields: todo.Fields{Date: tuesday, More: rule}}
	handOver := patch(1, todo.Fields{Set: todo.FieldAssignee, More: &todo.More{Assignee: "eve"}})
	handOver.Action = todo.HandOver

	for _, c := range []struct {
		name   string
		stored todo.Entry
		op     todo.Op
		want   string
	}{
		{"a new date", regular, newDate, tuesdays},
		{"a new date with a rule", regular, dateAndRule, mondays},
		{"an edit of a series that starts on another day", todo.Entry{Date: tuesday, More: rule}, newTitle, mondays},
		{"an edit of a postponed to-do", postponed, newTitle, tuesdays},
		{"a put of a postponed to-do", postponed, put, mondays},
		{"a handover of a postponed to-do", postponed, handOver, mondays},
		{"a tick of a postponed to-do", postponed, complete(1), mondays},
		{"no rule", todo.Entry{Date: monday}, newDate, ""},
	} {
		if got := plannedRule(t, c.stored, c.op, Options{Series: true}); got != c.want {
			t.Errorf("%s: got the rule %q, want %q", c.name, got, c.want)
		}
	}
	if got := plannedRule(t, regular, newDate, Options{}); got != mondays {
		t.Errorf("a new date without Options.Series: got the rule %q, want %q", got, mondays)
	}
}
