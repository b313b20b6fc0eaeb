package plan

import (
	"reflect"
	"slices"
	"testing"
	_ "time/tzdata"

	"todod/fsm/todo"
)

// Check puts the rule and the reminders of a command into canonical form. It leaves the caller's More as it is, and a
// second check changes nothing.
func TestCheckNormalisesFields(t *testing.T) {
	shared := &todo.More{Time: "09:30", TZ: "Europe/Berlin", Repeat: "byday=th,mo;freq=weekly",
		Remind: []string{"PT0M", "-PT90M"}}
	before := *shared
	before.Remind = slices.Clone(shared.Remind)
	cmd := todo.Command{Ops: []todo.Op{{Kind: todo.Add, List: "bob",
		Fields: todo.Fields{Title: "a", Date: "2026-11-28", More: shared}}}}
	if err := Check(&cmd); err != nil {
		t.Fatal(err)
	}

	got := cmd.Ops[0].Fields.More
	want := todo.More{Time: "09:30", TZ: "Europe/Berlin", Repeat: "FREQ=WEEKLY;BYDAY=MO,TH",
		Remind: []string{"-PT1H30M", "PT0S"}}
	if !reflect.DeepEqual(*got, want) {
		t.Errorf("the checked fields are %+v, want %+v", *got, want)
	}
	if !reflect.DeepEqual(*shared, before) {
		t.Errorf("Check modified its input: %+v", *shared)
	}
	if err := Check(&cmd); err != nil || !reflect.DeepEqual(*cmd.Ops[0].Fields.More, want) {
		t.Errorf("checked again: %+v, %v", *cmd.Ops[0].Fields.More, err)
	}
}

// The error for a bad value names its field, and in a batch also the index of its operation.
func TestCheckNamesTheField(t *testing.T) {
	for want, m := range map[string]todo.More{
		"time must be a time of day like 09:30":                       {Time: "25:00"},
		"tz must be the name of a time zone like Europe/Berlin":       {Time: "09:30", TZ: "Local"},
		"repeat must have a FREQ of DAILY, WEEKLY, MONTHLY or YEARLY": {Repeat: "FREQ=MINUTELY"},
		"remind must hold instants of whole seconds":                  {Remind: []string{"2026-11-28T09:00:00.5Z"}},
	} {
		op := patch(1, todo.Fields{Set: todo.FieldTime | todo.FieldTZ | todo.FieldRepeat | todo.FieldRemind, More: &m})
		if err := Check(&todo.Command{Ops: []todo.Op{op}}); err == nil || err.Error() != want {
			t.Errorf("%v, want %s", err, want)
		}
		batch := todo.Command{Batch: true, Ops: []todo.Op{{Kind: todo.Delete, List: "bob", ID: 2}, op}}
		if err := Check(&batch); err == nil || err.Error() != "commands[1]."+want {
			t.Errorf("in a batch: %v, want %s", err, want)
		}
	}
}
