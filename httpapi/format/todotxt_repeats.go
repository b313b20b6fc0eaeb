package format

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"todod/fsm/todo"
)

// recValue matches a value of the rec key, such as +2w. A missing number means 1, and the unit b counts working days.
var recValue = regexp.MustCompile(`^(\+?)([0-9]*)([dwmyb])$`)

var recFrequencies = map[string]string{"d": "DAILY", "w": "WEEKLY", "m": "MONTHLY", "y": "YEARLY"}

const workingDays = "FREQ=WEEKLY;BYDAY=MO,TU,WE,TH,FR"

// recurrence parses the rec key, which todo.txt apps know. 2w means two weeks after completion, +2w two weeks after the due date.
func (e *Entry) recurrence(v string) bool {
	m := recValue.FindStringSubmatch(v)
	if m == nil {
		return false
	}
	fromDue, digits, unit := m[1] != "", m[2], m[3]
	if e.readsRecAsBefore && (digits == "" || unit == "b") {
		return false
	}
	if digits == "" {
		digits = "1"
	}

	n, err := strconv.ParseUint(digits, 10, 9) // at most 511
	switch {
	case err != nil, n == 0, unit == "b" && n > 1: // no rule gives every third working day
		return false
	case unit == "b":
		e.Repeat = workingDays
	case n == 1:
		e.Repeat = "FREQ=" + recFrequencies[unit]
	default:
		e.Repeat = fmt.Sprintf("FREQ=%s;INTERVAL=%d", recFrequencies[unit], n)
	}

	e.clampsToMonthEnd = true
	if !fromDue {
		e.RepeatFrom = "done"
	}
	return true
}

// noteFormerTitle records the title that release 0.13.0 read from the words of a line, if it left the rec key in it.
func (e *Entry) noteFormerTitle(words []string) {
	if e.Repeat == "" {
		return
	}
	former := Entry{readsRecAsBefore: true}
	former.readWords(words)
	if former.Title != e.Title {
		e.formerTitle = strings.TrimSpace(former.Title)
		e.origin.Corrected |= todo.FieldTitle | todo.FieldRepeat
	}
}

// giveRepeatADate lets a repeat without a due date begin on its threshold date, or else on the day of the import. That date
// stays out of the derived UID, so the line finds its to-do on any day.
func (e *Entry) giveRepeatADate(opt Options) {
	if e.Repeat == "" || e.Date != "" {
		return
	}
	e.dueText = noDue
	e.origin.Corrected |= todo.FieldDate | todo.FieldTime | todo.FieldRepeat | todo.FieldRemind // release 0.13.0 left them out
	if e.Start != "" {
		e.Date = e.Start
		e.isDueAtStart = true
		return
	}

	first := opt.Now.In(opt.Zone)
	if e.Completed != nil {
		first = e.Completed.In(opt.Zone)
	}
	for e.Repeat == workingDays && slices.Contains([]time.Weekday{time.Saturday, time.Sunday}, first.Weekday()) {
		first = first.AddDate(0, 0, 1)
	}
	e.Date = first.Format(time.DateOnly)
	e.Remark("the repeat has no date and begins on %s", e.Date)
}
