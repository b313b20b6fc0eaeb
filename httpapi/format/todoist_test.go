package format

import (
	"strings"
	"testing"
	"time"

	"todod/fsm/todo"
)

func TestTodoistRoundTrip(t *testing.T) {
	roundTrip(t, Find(Todoist), func(e *Entry) {
		e.List, e.Rev, e.UID, e.Above, e.Parent, e.Depth = "", 0, "", "", 0, 0
		e.Created, e.Updated, e.Remind, e.X = time.Time{}, time.Time{}, nil, nil
		e.Priority = min(e.Priority, 3)
		if strings.Contains(e.Repeat, "BY") { // the rules of genWhen that Todoist has no words for
			e.Repeat, e.RepeatFrom = "", ""
		}
		e.Start, e.Title = "", strings.TrimSpace(e.Title)
		if isBlank(e.Notes) {
			e.Notes = ""
		}
		e.Lacks = todo.FieldDone | todo.FieldStart | todo.FieldRemind | todo.FieldX
	}, func(e *Entry) { e.Done, e.Completed = false, nil })
}

// Completed to-dos are omitted, and their subtasks move up a level.
func TestTodoistOmitsCompleted(t *testing.T) {
	var entries []*Entry
	for i, e := range []struct {
		title string
		depth int
		done  bool
	}{{"a", 0, false}, {"b", 1, true}, {"c", 2, false}, {"d", 0, true}, {"e", 1, false}} {
		entry := &Entry{Depth: e.depth}
		entry.ID, entry.Title, entry.Done = uint64(i+1), e.title, e.done
		entries = append(entries, entry)
	}
	got, _ := decode(t, Find(Todoist), encode(t, Find(Todoist), entries))
	if len(got) != 3 || got[1].Title != "c" || got[1].Parent != got[0].ID || got[2].Parent != 0 {
		t.Errorf("the export came back as %+v, want three open to-dos, with c below the first", got)
	}
}

// Todoist's own files have bare numbers and dates. The phrases follow its help on recurring dates. 2031-03-03 is a Monday.
func TestTodoistExportRows(t *testing.T) {
	for rule, want := range map[string]string{
		"":                                 "2031-03-03",
		"FREQ=WEEKLY;BYDAY=MO":             "every monday starting 2031-03-03",
		"FREQ=WEEKLY;BYDAY=MO,TH":          `"every monday, thursday starting 2031-03-03"`,
		"FREQ=WEEKLY;BYDAY=MO,TU,WE,TH,FR": "every weekday starting 2031-03-03",
		"FREQ=WEEKLY;INTERVAL=2":           "every 2 weeks starting 2031-03-03",
		"FREQ=MONTHLY;BYMONTHDAY=3":        "every 3 starting 2031-03-03",
		"FREQ=MONTHLY;BYMONTHDAY=3,15":     `"every 3, 15 starting 2031-03-03"`,
		"FREQ=MONTHLY;BYMONTHDAY=-1":       "every last day starting 2031-03-03",
		"FREQ=MONTHLY;BYDAY=1MO":           "every 1st monday starting 2031-03-03",
		"FREQ=DAILY;UNTIL=20310401":        "every day starting 2031-03-03 until 2031-04-01",
	} {
		e := &Entry{}
		e.Title, e.Date, e.Priority, e.Repeat = "007", "2031-03-03", 1, rule
		file := encode(t, Find(Todoist), []*Entry{e})
		if !strings.HasSuffix(file, "\ntask,007,,1,1,,,"+want+",en,\r\n") {
			t.Errorf("%s: want %s in\n%s", rule, want, file)
		}
		if back, _ := decode(t, Find(Todoist), file); back[0].Repeat != rule {
			t.Errorf("%s came back as %s", rule, describe(back[0]))
		}
	}
}

// A day that a short month lacks falls on its last day, as in a typed line.
func TestTodoistEndOfMonth(t *testing.T) {
	for days, want := range map[string]string{"30": "28,29,30;BYSETPOS=-1", "29": "28,29;BYSETPOS=-1", "31": "-1", "1, 30": "1,28,29,30;BYSETPOS=-1,1", "2,22": "2,22"} {
		got, _ := decode(t, Find(Todoist), "TYPE,CONTENT,DATE\ntask,a,\"every "+days+" at 09:00 starting 2031-01-02\"\n")
		if got[0].Repeat != "FREQ=MONTHLY;BYMONTHDAY="+want || got[0].Time != "09:00" {
			t.Errorf("every %s: %s", days, describe(got[0]))
		}
	}
}

func FuzzTodoist(f *testing.F) {
	fuzz(f, Find(Todoist), "TYPE,CONTENT,DESCRIPTION,PRIORITY,INDENT,DATE,TIMEZONE\ntask,a @b,n,1,1,2026-12-19 09:30,UTC\nnote,c\ntask,d,,,2,every 2 weeks starting 2026-12-19,\nsection,e\n")
}

// A reminder is a row of its own, below its task.
func TestTodoistReminders(t *testing.T) {
	got, _ := decode(t, Find(Todoist), `TYPE,CONTENT,DATE,DATE_LANG,TIMEZONE,REMINDER_TYPE,REMINDER_OFFSET,REMINDER_DATE,REMINDER_DATE_LANG
task,Dentist,2027-05-20 10:00,en,Europe/Berlin,,,,
reminder,Dentist,,,,relative,30,,
reminder,Dentist,,,,absolute,,2027-05-19T09:00:00Z,en
task,Shop,,,,,,,
reminder,Shop,,,,location,,,
`)
	if len(got) != 2 || strings.Join(got[0].Remind, " ") != "-PT30M 2027-05-19T09:00:00Z" || got[0].Lacks&todo.FieldRemind != 0 {
		t.Fatalf("the first to-do is %+v, want a relative and a fixed reminder", got[0])
	}
	if !strings.Contains(got[1].Notes, "location") || len(got[1].Remind) > 0 {
		t.Errorf("the second to-do is %+v, want the location in its notes and no reminder", got[1])
	}
}

func TestTodoistOffsetFromASpreadsheet(t *testing.T) {
	const head = "TYPE,CONTENT,DATE,DATE_LANG,REMINDER_OFFSET\ntask,Dentist,2027-05-20 10:00,en,\n"
	for _, oneDay := range []string{"1440", "1440.00", "1,440", "1.440", "1 440", "1\u202f440"} {
		got, _ := decode(t, Find(Todoist), head+`reminder,Dentist,,,"`+oneDay+`"`)
		if len(got) != 1 || strings.Join(got[0].Remind, " ") != "-PT24H" {
			t.Errorf("the offset %q gave %+v, want the reminder -PT24H", oneDay, got)
		}
	}
}
