package ical

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"todod/deploy/need"
	"todod/deploy/testseed"
	"todod/httpapi/internal/intake"
)

// stored returns a to-do as a list has it after a client stored it.
func (o *Object) stored(old *intake.Todo) *intake.Todo {
	e := o.Entry(old)
	e.UID, e.Created, e.Updated = o.UID, time.Date(2026, 12, 24, 10, 0, 0, 0, time.UTC), time.Date(2026, 12, 24, 10, 0, 0, 0, time.UTC)
	return e
}

// Objects from real clients are compared with golden responses. The responses must not change, because clients cache them by
// ETag. UPDATE=1 regenerates them.
func TestObjects(t *testing.T) {
	files, err := filepath.Glob("testdata/caldav/*.ics")
	if err != nil || len(files) < 20 {
		t.Fatalf("%d files, %v", len(files), err)
	}
	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			o, err := ReadObject(text)
			if err != nil {
				t.Fatal(err)
			}
			e := o.stored(nil)
			fields, _ := json.Marshal(&e.Entry)
			got := append(fields, "\n"+strings.ReplaceAll(string(WriteObject(e)), "\r\n", "\n")...)
			golden := strings.TrimSuffix(file, ".ics") + ".golden"
			if os.Getenv("UPDATE") != "" {
				if err := os.WriteFile(golden, got, 0o644); err != nil {
					t.Fatal(err)
				}
			}
			want, err := os.ReadFile(golden)
			if err != nil || !bytes.Equal(got, want) {
				t.Errorf("got\n%s\nwant\n%s", got, want)
			}
			checkWriteBack(t, e)
		})
	}
}

// checkWriteBack checks that writing back a fetched object changes nothing.
func checkWriteBack(t interface{ Fatalf(string, ...any) }, e *intake.Todo) {
	text := WriteObject(e)
	o, err := ReadObject(text)
	if err != nil {
		t.Fatalf("a written object cannot be read: %v\n%s", err, text)
	}
	again := o.stored(e)
	was, _ := json.Marshal(&e.Entry)
	is, _ := json.Marshal(&again.Entry)
	if !bytes.Equal(was, is) || again.Above != e.Above {
		t.Fatalf("stored again\n%s became\n%s with\n%s", was, is, text)
	}
}

// A line with a control character is not kept. Whichever line has one, writing back the fetched object changes nothing.
func TestObjectWithAControlCharacter_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	files, err := filepath.Glob("testdata/caldav/*.ics")
	if err != nil || len(files) == 0 {
		t.Fatalf("%d files, %v", len(files), err)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(string(text)) {
			for _, colon := range []string{":\x10", ";X-A=\x10:"} { // in the value, and in a parameter
				spoiled := strings.Replace(line, ":", colon, 1)
				o, err := ReadObject([]byte(strings.ReplaceAll(string(text), line, spoiled)))
				if err == nil {
					t.Run(filepath.Base(file)+" "+spoiled, func(t *testing.T) { checkWriteBack(t, o.stored(nil)) })
				}
			}
		}
	}
}

// For any combination of lines from real clients, writing back a fetched object changes nothing.
func TestObjectWriteBackChangesNothing(t *testing.T) {
	var lines, alarms []string
	files, _ := filepath.Glob("testdata/caldav/*.ics")
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		_, body, _ := strings.Cut(string(text), "BEGIN:VTODO\r\n")
		body, _, _ = strings.Cut(body, "END:VTODO")
		for body != "" {
			before, alarm, found := strings.Cut(body, "BEGIN:VALARM\r\n")
			for line := range strings.SplitSeq(before, "\r\n") {
				if line != "" && !strings.HasPrefix(line, "UID") && !strings.HasPrefix(line, "END") {
					lines = append(lines, line)
				}
			}
			alarm, body, _ = strings.Cut(alarm, "END:VALARM\r\n")
			if found {
				alarms = append(alarms, "BEGIN:VALARM\r\n"+alarm+"END:VALARM")
			}
		}
	}
	lines = append(lines, "PRIORITY:0", "PRIORITY:11", "PERCENT-COMPLETE:100", "STATUS:COMPLETED", "DUE:nonsense", "RRULE:FREQ=DAILY;COUNT=3", "RRULE:FREQ=WEEKLY;UNTIL=20270401T000000Z", "DTSTART:20261231T235959",
		"DUE:20270101", "DURATION:P1D", "CATEGORIES:", "CATEGORIES:a,b,,#c", "SUMMARY: ", "SUMMARY;LANGUAGE=de:Zahnarzt", "RELATED-TO;RELTYPE=CHILD:x", "RELATED-TO:", "X-TODOD-START:2020-01-01", "COMPLETED:20270101T000000Z")
	testseed.Check(t, func(rt *rapid.T) {
		some := append(rapid.SliceOfN(rapid.SampledFrom(lines), 0, 8).Draw(rt, "lines"), rapid.SliceOfN(rapid.SampledFrom(alarms), 0, 3).Draw(rt, "alarms")...)
		text := "BEGIN:VCALENDAR\r\nVERSION:2.0\r\nBEGIN:VTODO\r\nUID:u\r\n" + strings.Join(append(some, "END:VTODO", "END:VCALENDAR"), "\r\n") + "\r\n"
		o, err := ReadObject([]byte(text))
		if err != nil {
			rt.Fatalf("the object was refused: %v: %s", err, text)
		}
		checkWriteBack(rt, o.stored(nil))
	})
}

func FuzzObject(f *testing.F) {
	files, err := filepath.Glob("testdata/caldav/*.ics")
	if err != nil {
		f.Fatal(err)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		o, err := ReadObject(text)
		if err != nil {
			return
		}
		checkWriteBack(t, o.stored(nil))
	})
}

// A line in x may not end a to-do, begin a component or override a property that todod writes.
func TestUnsafeLinesAreNotExported(t *testing.T) {
	for _, line := range []string{"END:VTODO", "begin:VEVENT", "SUMMARY:no", "LOCATION:a\r\nEND:VTODO", "no colon", "X-TODOD-X:{}", "LOCATION:\x1b[31m", "UID;A=b:c"} {
		if safeToExport(line) {
			t.Errorf("%q would be written", line)
		}
	}
}
