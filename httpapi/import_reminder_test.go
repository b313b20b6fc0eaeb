package httpapi

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"todod/httpapi/api"
	"todod/httpapi/format"
)

// timedRows has two to-dos that should get a default reminder: Dentist, and Bins, whose first date is past.
const timedRows = `Task,Due,Repeat,Done,Reminder
Dentist,2431-03-04 09:00,,,
Bins,2001-03-06 19:00,every week,,
Train,2431-03-04 09:00,,,-PT1H
Taxes,2431-03-04,,,
Past,2001-03-04 09:00,,,
Paid,2431-03-04 09:00,,yes,
`

// remindersIn names the entries of an answer that have reminders: "Dentist -PT5M, Train -PT1H".
func remindersIn(a *answer) string {
	var page api.Entries
	a.want(http.StatusOK, "").decode(&page)
	var all []string
	for _, e := range page.Entries {
		if len(e.Remind) > 0 {
			all = append(all, e.Title+" "+strings.Join(e.Remind, " "))
		}
	}
	return strings.Join(all, ", ")
}

// importReminding imports a file into a list, and checks the counts and the reminders that the list has afterwards.
func (w *world) importReminding(list, query, file, counts, reminders string) api.ImportReport {
	w.t.Helper()
	r := w.do("POST", "/v1/lists/"+list+"/import?"+query, file).want(http.StatusOK, "").report()
	got := remindersIn(w.do("GET", "/v1/lists/"+list+"/entries", ""))
	if tally(r) != counts || got != reminders {
		w.t.Errorf("%s?%s\ngot  %s: %s\nwant %s: %s\n%s", list, query, tally(r), got, counts, reminders, file)
	}
	return r
}

func newRemindedWorld(t *testing.T) *world {
	w := newWorld(t)
	w.do("PATCH", "/v1/preferences", `{"default_remind":"-PT5M"}`).want(http.StatusOK, "")
	return w
}

func TestImportGivesComingTimesTheDefaultReminder(t *testing.T) {
	t.Parallel()
	const asks, all = "default_reminder=true", "Dentist -PT5M, Bins -PT5M, Train -PT1H"
	w := newRemindedWorld(t)
	dry := w.do("POST", "/v1/lists/a/import?dry_run=true&"+asks, timedRows).report()
	if dry.DefaultReminders != 2 || dry.WithoutReminder != 0 || fmt.Sprint(dry.Lines[0].Preview.Remind) != "[-PT5M]" {
		t.Errorf("the preview with the parameter: %+v", dry)
	}
	dry = w.do("POST", "/v1/lists/a/import?dry_run=true", timedRows).report()
	if dry.DefaultReminders != 0 || dry.WithoutReminder != 2 {
		t.Errorf("the preview without it: %+v", dry)
	}

	w.importReminding("a", asks, timedRows, "6 0 0 0 0", all)
	w.importReminding("b", "", timedRows, "6 0 0 0 0", "Train -PT1H")
	for _, query := range []string{asks, ""} {
		a := w.importReminding("a", query, timedRows, "0 0 6 0 0", all)
		b := w.importReminding("b", query, timedRows, "0 0 6 0 0", "Train -PT1H")
		if a.Rev+b.Rev != 0 || a.DefaultReminders+b.DefaultReminders != 0 || query == asks && a.Kept != 0 {
			t.Errorf("again with %q:\n%+v\n%+v", query, a, b)
		}
	}

	// A removed reminder stays removed, and one that the file gains replaces the default.
	w.do("PATCH", "/v1/lists/a/entries/1", `{"remind":[]}`).want(http.StatusOK, "")
	later := strings.Replace(timedRows, "every week,,", "every week,,-PT2H", 1) + "Vet,2431-03-05 10:00,,,\n"
	w.importReminding("a", asks, later, "1 1 5 0 0", "Bins -PT2H, Train -PT1H, Vet -PT5M")

	w.do("POST", "/v1/import?default_reminder=often", timedRows).problem(api.CodeInvalid, "not_applied", "default_reminder")
}

func TestImportGivesEachPersonTheirOwnDefault(t *testing.T) {
	t.Parallel()
	p := newPeople(t, "ann", "eve", "bob")
	p.as("ann", "PATCH", "/v1/preferences", `{"default_remind":"-PT5M"}`).want(http.StatusOK, "")
	p.as("eve", "PATCH", "/v1/preferences", `{"default_remind":"PT0S"}`).want(http.StatusOK, "")
	for name, want := range map[string]string{"eve": "Dentist PT0S, Bins PT0S, Train -PT1H", "bob": "Train -PT1H"} {
		p.as(name, "POST", "/v1/import?default_reminder=true", timedRows).want(http.StatusOK, "")
		if got := remindersIn(p.as(name, "GET", "/v1/lists/inbox/entries", "")); got != want {
			t.Errorf("%s has %q, want %q", name, got, want)
		}
	}
}

func TestOwnExportsGetNoDefaultReminder(t *testing.T) {
	t.Parallel()
	w := newRemindedWorld(t)
	w.importReminding("a", "", strings.Join(strings.Split(timedRows, "\n")[:3], "\n"), "2 0 0 0 0", "")
	for _, name := range append(format.Names(), "zip") {
		file := w.do("GET", "/v1/lists/a/export?format="+name, "").want(http.StatusOK, "").body
		w.importReminding(name, "default_reminder=true&format="+name, file, "2 0 0 0 0", "")
	}
}

// These formats are also those of todod's exports.
func TestFilesOfOtherProgramsGetTheDefaultReminder(t *testing.T) {
	t.Parallel()
	const todoist = "TYPE,CONTENT,DESCRIPTION,PRIORITY,INDENT,AUTHOR,RESPONSIBLE,DATE,DATE_LANG,TIMEZONE\n"
	w := newRemindedWorld(t)
	for i, f := range []struct{ format, file string }{
		{"todoist", todoist + "task,Bins,,4,1,,,every other tue at 7pm,en,UTC\n"},
		{"todoist", todoist + "task,Bins,,4,1,Maria (12),,2431-03-04 09:00,en,UTC\n"},
		{"todotxt", "Bins due:2431-03-04T09:00\n"},
		{"json", `[{"title":"Bins","date":"2431-03-04","time":"09:00"}]`},
		{"taskwarrior", `[{"description":"Bins","status":"pending","due":"24310304T090000Z"}]`},
		{"ical", "BEGIN:VCALENDAR\r\nPRODID:other\r\nBEGIN:VTODO\r\nUID:1\r\nSUMMARY:Bins\r\n" +
			"DUE:24310304T090000Z\r\nEND:VTODO\r\nEND:VCALENDAR\r\n"},
	} {
		list, query := fmt.Sprint("list", i), "default_reminder=true&format="+f.format
		w.importReminding(list, query, f.file, "1 0 0 0 0", "Bins -PT5M")
		if r := w.importReminding(list, query, f.file, "0 0 1 0 0", "Bins -PT5M"); r.Rev != 0 || r.Kept != 0 {
			t.Errorf("%s again: %+v", f.format, r)
		}
	}
}
