//go:build compat

package compat_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"todod/httpapi/api"
)

// misreadFile is a file with one to-do, which release 0.5.0 read differently.
type misreadFile struct {
	name, text string
	want       []string // parts of the to-do as it is read now
}

func misreadFiles(today time.Time) []misreadFile {
	const todoist = "TYPE,CONTENT,INDENT,DATE\ntask,Bins,1,"
	passed := today.AddDate(0, 0, -16)
	if passed.Day() == 29 { // it may be that of February
		passed = passed.AddDate(0, 0, -1)
	}
	day := passed.Format("2 Jan")
	spanish := fmt.Sprint(passed.Day(), " de ", strings.Fields("ene feb marzo abr mayo jun julio agosto sep oct nov dic")[passed.Month()-1])
	date, ten := `"date":"`+passed.Format(time.DateOnly)+`"`, `"time":"10:00"`
	until := "UNTIL=" + passed.AddDate(0, 0, 27).Format("20060102")
	start := passed.AddDate(2, 0, 0)
	return []misreadFile{
		{"running", todoist + "every 2 weeks starting " + day, []string{date}},
		{"german", todoist + "alle 2 Wochen ab " + passed.Format("2.1."), []string{date}},
		{"ending", todoist + "every day starting " + day + " for 4 weeks", []string{date, until}},
		{"hour", todoist + day + " at 10", []string{date, ten}},
		{"spanish", todoist + spanish + " a las 10", []string{date, ten}},
		{"done", todoist + "every 2 weeks after done", []string{`"repeat_from":"done"`}},
		{"table-hour", "Task,Due\nBins," + day + " at 10", []string{date, ten}},
		{"table-time", "Task,Due,Time\nBins," + day + " at 10,11:00", []string{date, `"time":"11:00"`}},
		{"table-running", "Task,Due,Repeat\nBins,,every 2 weeks starting " + day, []string{date}},
		{"table-done", "Task,Due,Repeat\nBins,2431-03-03,every day at 10 after done", []string{`"repeat_from":"done"`, ten}},
		{"table-start", "Task,Due,Start\nBins," + start.AddDate(0, 0, 9).Format(time.DateOnly) + "," + day,
			[]string{`"start":"` + start.Format(time.DateOnly) + `"`}},
	}
}

// Release 0.5.0 imports each file into three lists. One to-do stays as it is, one is edited, and one is deleted.
// After the upgrade, the same file corrects the first, and leaves the others alone.
func TestFilesOfRelease5ImportedAgain(t *testing.T) {
	t.Parallel()
	p, n := newPerson(t), start(t, format5, 1)[0]
	files := misreadFiles(time.Now().UTC())
	importInto := func(list string, f misreadFile) string {
		return p.call(n, "POST", "/v1/lists/"+f.name+list+"/import?tz=UTC", f.text+"\n", "Content-Type", "text/csv")
	}
	schedule := func(f misreadFile) string {
		e := get[api.Entry](p, n, "/v1/lists/"+f.name+"-edited/entries/1")
		return fmt.Sprintf("%q", []string{e.Date, e.Time, e.Start, e.Repeat, e.RepeatFrom, e.Notes})
	}
	const edit = `{"date":"2431-05-05","time":"07:00","start":"2431-05-01","repeat":"FREQ=MONTHLY","notes":"Mine"}`
	edited := map[string]string{}
	for _, f := range files {
		for _, list := range []string{"", "-edited", "-deleted"} {
			wantIn(t, importInto(list, f), `"added":1`)
		}
		if before := p.call(n, "GET", "/v1/lists/"+f.name+"/entries/1", ""); strings.Contains(before, f.want[0]) {
			t.Errorf("%s was not misread: %s", f.name, before)
		}
		p.call(n, "PATCH", "/v1/lists/"+f.name+"-edited/entries/1", edit)
		p.call(n, "DELETE", "/v1/lists/"+f.name+"-deleted/entries/1", "")
		edited[f.name] = schedule(f)
	}

	restart(t, n, current)
	for _, f := range files {
		for _, changed := range []string{`"changed":1`, `"changed":0`} {
			wantIn(t, importInto("", f), `"added":0`, changed)
			wantIn(t, p.call(n, "GET", "/v1/lists/"+f.name+"/entries/1", ""), f.want...)
			wantIn(t, importInto("-deleted", f), `"added":0`, `"changed":0`)
			wantIn(t, importInto("-edited", f), `"added":0`, `"changed":0`)
			if got := schedule(f); got != edited[f.name] {
				t.Errorf("%s: the edit %s became %s", f.name, edited[f.name], got)
			}
		}
	}
}

// Release 0.5.0 has imported a copy of a list, and an edited export of it. Neither unedited export takes a later edit back.
func TestOwnCSVOfRelease5ImportedAgain(t *testing.T) {
	t.Parallel()
	p, n := newPerson(t), start(t, format5, 1)[0]
	importInto := func(list, file string) string {
		return p.call(n, "POST", "/v1/lists/"+list+"/import", file, "Content-Type", "text/csv")
	}
	p.call(n, "POST", "/v1/lists/home/entries", `{"title":"Rent","date":"2431-01-01"}`)
	january := p.call(n, "GET", "/v1/lists/home/export?format=csv", "")
	importInto("home", strings.Replace(january, "2431-01-01", "2431-02-01", 1))
	february := p.call(n, "GET", "/v1/lists/home/export?format=csv", "")
	importInto("copy", february)
	for _, list := range []string{"home", "copy"} {
		p.call(n, "PATCH", "/v1/lists/"+list+"/entries/1", `{"date":"2431-03-01"}`)
	}

	restart(t, n, current)
	for _, list := range []string{"home", "copy"} {
		for _, file := range []string{january, february, january, february} {
			wantIn(t, importInto(list, file), `"added":0`, `"changed":0`)
		}
		wantIn(t, importInto(list, strings.Replace(february, "Rent", "Lease", 1)), `"changed":1`)
		wantIn(t, p.call(n, "GET", "/v1/lists/"+list+"/entries/1", ""), `"title":"Lease"`, `"date":"2431-03-01"`)
	}
}
