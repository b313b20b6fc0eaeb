package format

import (
	"fmt"
	"strings"
	"testing"
)

// takeout returns a list with one series. A task is its day, with "x " before it if it is done. The file is model-written.
func takeout(recurrence string, tasks ...string) string {
	for i, task := range tasks {
		day, done := strings.CutPrefix(task, "x ")
		status := "needsAction"
		if done {
			status = "completed"
		}
		tasks[i] = fmt.Sprintf(`{"kind":"tasks#task","id":"t%d","title":"Bins","status":%q,"due":"%sT00:00:00Z","task_recurrence_id":"r"}`,
			i, status, day)
	}
	return `{"kind":"tasks#tasks","recurrences":[{"id":"r",` + recurrence + `}],"items":[` + strings.Join(tasks, ",") + `]}`
}

func TestGoogleSeriesEnd(t *testing.T) {
	const daily, weekly = `"daily":{},"interval_multiplier":2`, `"weekly":{"day_of_week":["MONDAY","THURSDAY"]},"interval_multiplier":2`
	schedule := func(interval, first, end string) string {
		return fmt.Sprintf(`"schedule":{"interval":{%s},"first_instance_date":"%sT00:00:00Z","end_condition":{%s}}`, interval, first, end)
	}
	for _, x := range []struct {
		file    string
		repeats string // of each task
		report  string
	}{
		{takeout(`"stopped":true,`+schedule(daily, "2031-03-03", ""), "2031-03-05"), "", ""},
		{takeout(`"stopped":true,`+schedule(daily, "2031-03-03", ""), "x 2031-03-05"), "", ""},
		{takeout(schedule(daily, "2031-03-03", `"date_boundary":"2031-03-09T00:00:00Z"`), "2031-03-05"), "FREQ=DAILY;INTERVAL=2;UNTIL=20310309", ""},
		{takeout(schedule(daily, "2031-03-03", `"date_boundary":"2031-03-08T23:00:00Z"`), "2031-03-05"), "FREQ=DAILY;INTERVAL=2;UNTIL=20310309", ""},
		{takeout(schedule(daily, "2031-03-03", `"instance_number_limit":3`), "x 2031-03-03", "2031-03-05"), "|FREQ=DAILY;INTERVAL=2;UNTIL=20310307", ""},
		{takeout(schedule(daily, "2031-03-03", `"instance_number_limit":3`), "2031-03-05", "2031-03-07"), "|", ""},
		{takeout(schedule(daily, "2031-03-03", `"instance_number_limit":2`), "x 2031-03-05", "x 2031-03-03"), "|", ""},
		// Thursday 6, Monday 17, Thursday 20 and Monday 31 March.
		{takeout(schedule(weekly, "2031-03-06", `"instance_number_limit":4`), "2031-03-17"), "FREQ=WEEKLY;INTERVAL=2;UNTIL=20310331;BYDAY=MO,TH", ""},
		{takeout(schedule(`"monthly":{}`, "2031-03-04", `"instance_number_limit":12`), "2031-04-04"), "FREQ=MONTHLY;UNTIL=20320204", ""},
		{takeout(schedule(`"monthly":{}`, "2031-03-31", ""), "2031-04-30"), "FREQ=MONTHLY;BYMONTHDAY=-1", ""},
		{takeout(schedule(daily, "2031-03-03", `"instance_number_limit":1e18`), "2031-03-05"), "FREQ=DAILY;INTERVAL=2", "end_condition"},
		{takeout(schedule(`"yearly":{}`, "2030-03-03", ""), "x 2030-03-03", "x 2031-03-03"), "|", `the repeat of "Bins" was left out`},
	} {
		got := importIn(x.file)
		var repeats []string
		for _, e := range got.entries {
			repeats = append(repeats, e.Repeat)
		}
		if strings.Join(repeats, "|") != x.repeats || (x.report == "") != (got.report == "") || x.report != "" && strings.Count(got.report, x.report) != 1 {
			t.Errorf("%s\ngot  %q | %s\nwant %s | %s", x.file, repeats, got.report, x.repeats, x.report)
		}
	}
}
