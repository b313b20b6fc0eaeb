package format

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"todod/httpapi/internal/importjob"
	"todod/httpapi/internal/xlsx"
)

// A small file can unpack to much work without a to-do. Reading stops when the job does, before the to-do at the end.
func TestReadingStopsWithTheJob(t *testing.T) {
	stopped := errors.New("stopped")
	for name, file := range map[string]string{
		"empty lines": zipOf("a.csv", "title\n"+strings.Repeat("\n", 1<<20)+"Vet\n"),
		"empty rows":  workbookOf("", `<row r="5000"><c r="B5000" t="s"><v>3</v></c></row>`),
	} {
		// read stops the job at a check, counted from 1. It returns the titles and how often the reader checked.
		read := func(stopAt int) (titles []string, checks int, err error) {
			job := &importjob.Job{Sheets: xlsx.Sheets, Stopped: func() error {
				if checks++; stopAt > 0 && checks >= stopAt {
					return stopped
				}
				return nil
			}}
			_, entries, err := Open(strings.NewReader(file), nil, Options{Job: job})
			if err != nil {
				return nil, checks, err
			}
			for e, err := range entries {
				if err != nil {
					return titles, checks, err
				}
				titles = append(titles, e.Title)
			}
			return titles, checks, nil
		}
		titles, all, err := read(0)
		if fmt.Sprint(titles) != "[Vet]" || err != nil || all < 32 { // at least once in 32 KiB
			t.Fatalf("%s: %q after %d checks, %v", name, titles, all, err)
		}
		for _, at := range []int{1, all / 2, all - 10, all} {
			if titles, checks, err := read(at); len(titles) > 0 || err != stopped || checks > at+3 {
				t.Errorf("%s, stopped at check %d: %q after %d checks, %v", name, at, titles, checks, err)
			}
		}
	}
}

// A few rows with a value in the last column are refused one by one. Many end the sheet, because each costs 16,384 cells.
func TestRowsThatReachTheLastColumn(t *testing.T) {
	for wide, want := range map[int]struct {
		entries, refused int
		end              string
	}{3: {2, 3, ""}, 15_000: {1, 124, "Plan, line 128: many rows have more than 256 cells: remove the columns that you do not need"}} {
		var rows strings.Builder
		for line := 3; line <= wide+4; line++ {
			column := "XFD"
			if line == 3 || line == wide+4 {
				column = "B"
			}
			fmt.Fprintf(&rows, `<row r="%d"><c r="%s%d" t="s"><v>3</v></c></row>`, line, column, line)
		}
		_, all, err := Open(strings.NewReader(workbookOf("", rows.String())), nil, Options{Job: &importjob.Job{Sheets: xlsx.Sheets}})
		if err != nil {
			t.Fatal(err)
		}
		entries, refused, end := 0, 0, ""
		for _, err := range all {
			switch {
			case err == nil:
				entries++
			case isFatal(err):
				end = err.Error()
			default:
				refused++
			}
		}
		if entries != want.entries || refused != want.refused || end != want.end {
			t.Errorf("%d wide rows: %d to-dos, %d refused, and the end %q", wide, entries, refused, end)
		}
	}
}
