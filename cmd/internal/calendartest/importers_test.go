package calendartest

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"todod/deploy/need"
	"todod/httpapi/format"
)

// A monthly series on the 29th, 30th or 31st returns to its day, also if the file was written in a shorter month.
func TestImportedSeriesReturnsToItsDay_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	for day := 29; day <= 31; day++ {
		r, began := Repeat{N: 1, Unit: "month", Day: day}, fmt.Sprint("2026-12-", day)
		for months := range 25 {
			first, _ := r.add(date(began), months, day)
			due := first.Format(time.DateOnly)
			google := `{"kind":"tasks#tasks","recurrences":[{"id":"r","schedule":{"interval":{"monthly":{}},"first_instance_date":"` + began + `T00:00:00Z"}}],` +
				`"items":[{"kind":"tasks#task","id":"a","title":"Rent","status":"needsAction","due":"` + due + `T00:00:00Z","task_recurrence_id":"r"}]}`
			for way, text := range map[string]string{
				"Todoist":            fmt.Sprintf("TYPE,CONTENT,PRIORITY,INDENT,DATE,DATE_LANG\ntask,Rent,4,1,every %d starting %s,en\n", day, due),
				"Google Tasks":       google,
				"export for Todoist": todoistExport(t, due, typed("every month starting "+began).More.Repeat),
			} {
				t.Run(way, func(t *testing.T) { judge(t, way, imported(t, File{Program: way, Text: text}), r, first, 0, 21) })
			}
		}
	}
}

func todoistExport(t *testing.T, due, rule string) string {
	var file strings.Builder
	var e format.Entry
	e.Title, e.Date, e.Repeat = "Rent", due, rule
	enc, err := format.Find(format.Todoist).Encoder(&file, format.Head{})
	if err != nil || enc.Encode(&e) != nil || enc.Close() != nil {
		t.Fatalf("%s from %s was not exported", rule, due)
	}
	return file.String()
}

// It finds the readers whose own source file sets a repeat.
func TestEveryReaderOfRepeatsHasAFile(t *testing.T) {
	files, found := Files(Repeat{N: 1, Unit: "month"}, date("2027-01-31")), 0
	paths, _ := filepath.Glob("../../../httpapi/format/*.go")
	reader, setsRepeat := regexp.MustCompile(`= reader\{"([^"]+)"`), regexp.MustCompile(`\.Repeat(, [\w.]+)* = `)
	for _, path := range paths {
		source, _ := os.ReadFile(path)
		if m := reader.FindSubmatch(source); m != nil && setsRepeat.Match(source) {
			found++
			if !slices.ContainsFunc(files, func(f File) bool { return f.Program == string(m[1]) }) {
				t.Errorf("%s reads repeats: add a file of it to Files", m[1])
			}
		}
	}
	if found == 0 {
		t.Error("no reader was found: correct the patterns")
	}
}
