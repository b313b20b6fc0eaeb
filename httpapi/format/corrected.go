package format

import (
	"cmp"
	"regexp"
	"strings"
	"time"

	"todod/fsm/todo"
	"todod/httpapi/internal/intake"
	"todod/httpapi/text/fold"
	"todod/httpapi/text/quick"
)

// Release 0.5.0 read some schedules differently. This file records its reading, so that a second import of the same file finds its
// to-dos again, and can tell a corrected value from an edit.

// wordedFields are the fields that the words of a schedule can set. The notes get those that are not understood.
const wordedFields = todo.FieldDate | todo.FieldTime | todo.FieldRepeat | todo.FieldNotes

// noteBareHour records the date that release 0.5.0 made of a due date such as "Jan 15 at 10".
func (e *Entry) noteBareHour(text string, order intake.Orders) {
	if w, _, ok := parseLeniently(text, order); ok && intake.HasBareHour(text) {
		e.origin.Corrected |= wordedFields
		e.origin.FormerDate = w.date
		e.formerDays = append(e.formerDays, w.date)
	}
}

// afterCompletion matches the folded words with which release 0.5.0 let a repeat count from its completion.
var afterCompletion = regexp.MustCompile(
	`!|after completion|nach erledigung|apres achevement|une fois fait|tras (completar|completarla|hacerla)\b`)

// noteRepeat records in e.origin the fields that release 0.5.0 may have read differently from a repeat in words, so
// that a second import can tell a corrected value from an edit. result is line as parsed with parseOpt. givesDate says
// that the to-do's date is from the line too. isNew reports that release 0.5.0 could not read the line.
func (e *Entry) noteRepeat(line string, parseOpt quick.Options, result *quick.Result, givesDate bool) (isNew bool) {
	origin := &e.origin
	// That release knew only the phrases in afterCompletion for a repeat that counts from the completion.
	isNew = result.RepeatFrom != "" && !afterCompletion.MatchString(fold.String(line))
	if strings.Contains(result.Repeat, "UNTIL=") { // the end may depend on the day of the import, so keep the words
		origin.Rule = parseOpt.Date + fold.String(line)
	}
	if !isNew && origin.Rule == "" && !result.Yearless {
		return false // both releases read the same
	}

	origin.Corrected |= todo.FieldRepeat
	if isNew {
		// That release put the words into the notes, and took no time from them.
		origin.Corrected |= wordedFields &^ todo.FieldDate
	}
	if !givesDate {
		return isNew
	}
	origin.Corrected |= todo.FieldDate
	switch {
	case isNew: // release 0.5.0 found no date
	case result.Yearless: // release 0.5.0 took the coming such day, which is the nearest one half a year from now
		parseOpt.At = parseOpt.At.AddDate(0, 6, 0)
		origin.FormerDate = quick.Parse(line, parseOpt).Date
	default:
		origin.FormerDate = result.Date
	}
	return isNew
}

// yearBefore returns a date a year earlier. It returns "" for any other text.
func yearBefore(date string) string {
	t, err := time.Parse(time.DateOnly, date)
	if err != nil {
		return ""
	}
	return day(t.AddDate(-1, 0, 0))
}

// MisdatedUIDs returns the UIDs of the nth to-do with this title, counted from 1, under the other dates that an earlier import may
// have given it. That import took an hour for the year, or its nearest such day was a year earlier.
func (e *Entry) MisdatedUIDs(n int) (uids []string) {
	if e.UID != "" {
		return nil
	}
	above := cmp.Or(e.Above, e.lineage)
	for _, date := range e.formerDays {
		uids = append(uids, nthUID(n, intake.Digest(e.Title, date, above)), nthUID(n, intake.Digest(e.Title, date+e.Time, above)))
	}
	if e.dueRead.yearless {
		uids = append(uids, nthUID(n, intake.Digest(e.Title, yearBefore(e.Date)+e.Time, above)))
	}
	return uids
}
