package calendartest

import (
	"fmt"
	"strings"
	"time"
)

// File is an export of another program with one repeating to-do.
type File struct {
	Program, Text string
	Format        string // "" if an import detects it
	Given         bool   // it has an RRULE that keeps the meaning of RFC 5545
}

// Files returns a to-do that is due on a day, as each program that can express the repeat writes it. The files are model-written.
func Files(r Repeat, due time.Time) (all []File) {
	day := due.Format(time.DateOnly)
	freq := strings.ToLower(r.Rule()[len("FREQ="):strings.Index(r.Rule(), ";")]) // such as "weekly"
	add := func(program, layout string, args ...any) {
		file := File{Program: program, Text: fmt.Sprintf(layout, args...), Given: strings.HasPrefix(program, "RRULE")}
		if program == "todo.txt" { // an import detects the other formats
			file.Format = "todotxt"
		}
		all = append(all, file)
	}
	either := func(fromDue, afterDone string) string {
		if r.AfterDone {
			return afterDone
		}
		return fromDue
	}
	plain := Repeat{N: r.N, Unit: r.Unit}.Words()

	add("todo.txt", "Rent due:%s rec:%s%d%s\n", day, either("+", ""), r.N, r.Unit[:1])
	add("a table", "title,repeat,date\nRent,%s,%s\n", r.Words(), day)
	add("Todoist", "TYPE,CONTENT,PRIORITY,INDENT,DATE,DATE_LANG\ntask,Rent,4,1,%s starting %s,en\n", r.Words(), day)
	add("Obsidian", "- [ ] Rent 🔁 %s%s 📅 %s\n", plain, either("", " when done"), day)
	add("Tasks.org",
		`{"version":140000,"timestamp":1,"data":{"tasks":[{"task":{"title":"Rent","dueDate":%d,"recurrence":%q,"repeatFrom":%s}}]}}`,
		due.Add(12*time.Hour).UnixMilli(), r.Rule(), either("0", "1"))
	add("RRULE in a table", "title,date,repeat,repeat_from\nRent,%s,%s,%s\n", day, r.Rule(), either("due", "done"))
	add("RRULE in iCalendar", "%s", Object("rent", due, r.Rule()+either("", "\r\nX-TODOD-REPEAT-FROM:done")))
	if r.AfterDone {
		return all // the remaining files repeat only from the due date
	}

	add("Taskwarrior",
		`[{"uuid":"11111111-1111-4111-8111-111111111111","description":"Rent","status":"pending","due":"%sT000000Z","recur":"%d%ss"}]`,
		due.Format("20060102"), r.N, r.Unit)
	add("Google Tasks", `{"kind":"tasks#taskLists","items":[{"kind":"tasks#tasks","title":"Home","recurrences":[{"id":"r","schedule":{"interval":{%q:{},"interval_multiplier":%d}}}],`+
		`"items":[{"kind":"tasks#task","id":"a","title":"Rent","status":"needsAction","due":"%sT00:00:00Z","task_recurrence_id":"r"}]}]}`,
		freq, r.N, day)
	if r.Unit == "month" || r.Unit == "year" {
		add("Microsoft To Do",
			`{"value":[{"id":"A","title":"Rent","status":"notStarted","importance":"normal","dueDateTime":{"dateTime":"%sT00:00:00.0000000","timeZone":"UTC"},`+
				`"recurrence":{"pattern":{"type":"absolute%s","interval":%d,"month":%d,"dayOfMonth":%d},"range":{"type":"noEnd"}}}]}`,
			day, freq, r.N, due.Month(), due.Day())
	}
	if r.Unit == "month" && r.N == 1 {
		add("Vikunja",
			`[{"title":"Home","tasks":[{"id":1,"title":"Rent","done":false,"due_date":"%sT09:00:00Z","repeat_after":0,"repeat_mode":1}]}]`,
			day)
	}
	return all
}

// Object returns a calendar object with one to-do.
func Object(uid string, due time.Time, rule string) string {
	day := due.Format("20060102")
	return strings.Join([]string{
		"BEGIN:VCALENDAR",
		"VERSION:2.0",
		"PRODID:test",
		"BEGIN:VTODO",
		"UID:" + uid,
		"DTSTAMP:20181219T100000Z",
		"SUMMARY:Rent",
		"DTSTART;VALUE=DATE:" + day,
		"DUE;VALUE=DATE:" + day,
		"RRULE:" + rule,
		"END:VTODO",
		"END:VCALENDAR",
		"",
	}, "\r\n")
}
