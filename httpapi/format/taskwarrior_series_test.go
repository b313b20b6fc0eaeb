package format

import (
	"slices"
	"strings"
	"testing"
)

// The real Taskwarrior makes each series, with four tasks: three have passed, and one is due in six days.
func TestSeriesThatEndedInTaskwarriorStaysEnded(t *testing.T) {
	const (
		completeTasks = "status:pending done"
		endTemplate   = "status:recurring modify until:yesterday"
	)
	for _, try := range []struct {
		name            string
		steps           []string
		open, repeating int
	}{
		{"running", nil, 4, 1},
		{"running and completed", []string{completeTasks}, 1, 1},
		{"ending later", []string{completeTasks, "status:recurring modify until:today+60d"}, 1, 1},
		{"ended and completed", []string{completeTasks, endTemplate}, 0, 0},
		{"ended", []string{endTemplate}, 4, 0},
		{"template deleted", []string{"status:recurring delete"}, 4, 0},
	} {
		t.Run(try.name, func(t *testing.T) {
			_, run := taskwarrior(t)
			run("", "add", "Course", "recur:weekly", "due:today-15d")
			run("", "list")
			for _, step := range try.steps {
				// Taskwarrior would make further tasks, expire some, or pass the change on to them.
				run("", strings.Fields("rc.bulk=0 rc.recurrence=no rc.recurrence.confirmation=no "+step)...)
			}

			// The template may stand before or after its tasks.
			tasks := slices.Collect(strings.Lines(run("", "rc.recurrence=no", "rc.json.array=off", "export")))
			for range 2 {
				entries, _ := decode(t, Find(Task), "["+strings.Join(tasks, ",")+"]")
				open := slices.DeleteFunc(entries, func(e *Entry) bool { return e.Done })
				repeating := slices.DeleteFunc(slices.Clone(open), func(e *Entry) bool { return e.Repeat == "" })
				if len(open) != try.open || len(repeating) != try.repeating {
					t.Errorf("the open to-dos are %q, want %d, of which %d repeat", schedules(open), try.open, try.repeating)
				}
				slices.Reverse(tasks)
			}
		})
	}
}

// 4 January 2030 is a Friday. Seven tasks were made, so the next is due on Tuesday the 15th, before the series ends.
func TestTemplateOfWeekdaysCountsWeekdays(t *testing.T) {
	entries, _ := decode(t, Find(Task), `[{"description":"Standup","status":"recurring","recur":"weekdays","mask":"+++++++",
		"due":"20300104T120000Z","until":"20300131T120000Z","uuid":"6b804b3c-6d72-49fb-b936-c8a5fedaa985"}]`)
	if len(entries) != 1 || entries[0].Date != "2030-01-15" {
		t.Errorf("got %q, want one to-do on 2030-01-15", schedules(entries))
	}
}
