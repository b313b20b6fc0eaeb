package format

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

var update = flag.Bool("update", false, "write the .want files of testdata/files anew")

// testdata/files holds exports of other programs. Each has a golden file with one line per imported to-do and one line, starting
// with !, per fault.
func TestFilesOfOtherPrograms(t *testing.T) {
	files, err := filepath.Glob("testdata/files/*")
	if err != nil || len(files) == 0 {
		t.Fatalf("testdata/files has %v, %v; want at least one file", files, err)
	}
	for _, name := range files {
		if filepath.Ext(name) == ".want" {
			continue
		}
		t.Run(filepath.Base(name), func(t *testing.T) {
			file, err := os.ReadFile(name)
			if err != nil {
				t.Fatal(err)
			}
			opt := Options{Now: importTime}
			if filepath.Base(name) == "excel-de.csv" {
				opt.Encoding = windows1252
			}
			got := importSummary(string(file), nil, opt)
			if *update {
				if err := os.WriteFile(name+".want", []byte(got), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			want, err := os.ReadFile(name + ".want")
			if err != nil || got != string(want) {
				t.Errorf("%v\ngot\n%s\nwant\n%s", err, got, want)
			}
		})
	}
}

var windows1252, _ = ParseEncoding("windows-1252")

// notUTF8 is the reason for refusing a line in another encoding.
const notUTF8 = "the text is not valid UTF-8: correct this line, or if the whole file has another encoding, " +
	"such as windows-1252 from Excel, name it with encoding=NAME (todo import --encoding)"

// importTime is when the files are imported.
var importTime = time.Date(2026, 12, 17, 12, 0, 0, 0, time.UTC)

// importSummary imports a file and describes the result.
func importSummary(file string, f *Format, opts ...Options) string {
	opt := Options{Now: importTime}
	if len(opts) > 0 {
		opt = opts[0]
	}
	var b strings.Builder
	f, all, err := Open(strings.NewReader(file), f, opt)
	if err != nil {
		return "! " + err.Error() + "\n"
	}
	fmt.Fprintln(&b, f.Name)
	for e, err := range all {
		if err != nil {
			fmt.Fprintln(&b, "!", err)
		} else {
			fmt.Fprintln(&b, describe(e))
		}
	}
	return b.String()
}

// describe formats all fields of a to-do: "3 x Dentist (1) 2026-12-19 09:30 Europe/Berlin #health | a remark".
func describe(e *Entry) string {
	words := []string{fmt.Sprint(e.Line)}
	add := func(before, value string) {
		if value != "" {
			words = append(words, before+value)
		}
	}
	if e.Done {
		add("", "x")
	}
	add("", e.Title)
	if e.Priority > 0 {
		add("", fmt.Sprintf("(%d)", e.Priority))
	}
	for _, value := range []string{e.Date, e.Time, e.TZ, e.Repeat} {
		add("", value)
	}
	add("from ", e.RepeatFrom)
	add("start ", e.Start)
	add("^", e.Above)
	add("^", number(e.Parent))
	for _, tag := range e.Tags {
		add("#", tag)
	}
	for _, r := range e.Remind {
		add("!", r)
	}
	if e.Notes != "" {
		add("", fmt.Sprintf("%q", e.Notes))
	}
	for _, c := range e.Comments {
		add("comment ", fmt.Sprintf("%q", c.Text))
	}
	add("x ", string(e.X))
	for _, r := range e.Remarks {
		add("| ", r)
	}
	return strings.Join(words, " ")
}
