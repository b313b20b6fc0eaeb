package e2e_test

import (
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"testing"
	"time"
)

// drawnToDo is a generated series.
type drawnToDo struct {
	Fields      facts
	PostponedTo string // "" if its first occurrence is on its regular day
}

// toDoKind says which parts of a to-do are left to chance.
type toDoKind int

const (
	anyToDo    toDoKind = iota // any optional field may be missing
	fullToDo                   // it has a time, every optional field and a postponement
	inListZone                 // as fullToDo, and its time has no zone of its own
	onADay                     // as fullToDo, but it has no time, and its reminder counts from its day
)

func oneOf[T any](r *rand.Rand, all ...T) T { return all[r.IntN(len(all))] }

// drawToDo generates a to-do. The seed is the name of its list, so a new way changes no other to-do.
func drawToDo(seed string, kind toDoKind) drawnToDo {
	r := rand.New(rand.NewChaCha8(sha256.Sum256([]byte(seed))))
	has := func() bool { return kind != anyToDo || r.IntN(3) > 0 }

	date := addDays("2031-01-01", r.IntN(730))
	f := facts{
		"title":    oneOf(r, "Rent", "Call Zoë, then Li", `Read "Faust"; part 2`, "=1+1", "tomorrow 9am #1", "家賃"),
		"date":     date,
		"repeat":   drawRule(r, date),
		"priority": 2 + r.IntN(8),
	}
	optional := []struct {
		name  string
		value any
	}{
		{"tags", oneOf(r, []string{"home"}, []string{"home", "money"}, []string{"ça", "x-1"})},
		{"notes", oneOf(r, "first", "two\nlines", `a, b; "c" \ d`, "- 5 €")},
		{"remind", oneOf(r, []string{"-PT15M"}, []string{"-P1D", "PT0S"}, []string{"2030-12-24T08:00:00Z"})},
		{"x", oneOf(r, facts{"mine": 1}, facts{"mine": facts{"ids": []any{"a,b", 2}}})},
		{"section", oneOf(r, "Bills", "Später")},
		{"start", addDays(date, -1-r.IntN(5))},
		{"time", fmt.Sprintf("%02d:%02d", r.IntN(24), 15*r.IntN(4))},
	}
	for _, field := range optional {
		if has() {
			f[field.name] = field.value
		}
	}
	if kind == onADay {
		delete(f, "time")
		f["remind"] = []string{"-P1D"}
	}
	zone := oneOf(r, "", "", "Asia/Tokyo", "Asia/Kolkata", "America/Los_Angeles", "Australia/Sydney", "UTC")
	if zone != "" && f["time"] != nil && kind != inListZone {
		f["tz"] = zone
	}

	d := drawnToDo{Fields: f}
	if has() {
		d.PostponedTo = addDays(date, 1+r.IntN(4))
	}
	return d
}

// drawRule generates a repeat that begins on a date. Its days are at least a week apart, so the judge postpones none past the next.
func drawRule(r *rand.Rand, date string) string {
	rule := oneOf(r, "FREQ=MONTHLY", "FREQ=MONTHLY;INTERVAL=3", "FREQ=WEEKLY", "FREQ=WEEKLY;INTERVAL=2", "FREQ=DAILY;INTERVAL=10", "FREQ=YEARLY")
	lastDay := addDays(date, 3000)
	return rule + oneOf(r, "", "", ";COUNT=12", ";UNTIL="+lastDay[:4]+lastDay[5:7]+lastDay[8:])
}

func addDays(date string, days int) string {
	day, _ := time.Parse(time.DateOnly, date) // the node has checked it, or the test has made it
	return day.AddDate(0, 0, days).Format(time.DateOnly)
}

// numberFrom returns the number in an environment variable.
func numberFrom(t *testing.T, variable string, otherwise int) int {
	text := os.Getenv(variable)
	if text == "" {
		return otherwise
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 {
		t.Fatalf("%s must be a number from 1", variable)
	}
	return n
}
