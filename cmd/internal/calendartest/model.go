// Package calendartest is the judge of repeats in tests. Its model finds next dates by plain day arithmetic, and shares no code with
// todod. Files has the same repeats as other programs write them.
package calendartest

import (
	"fmt"
	"time"
)

// Repeat is a repeat as a person means it.
type Repeat struct {
	N         int
	Unit      string // day, week, month or year
	AfterDone bool   // it counts from the day of the tick
	Given     bool   // it is a plain RRULE, which skips a month without its day (RFC 5545, section 3.3.10)
	Day       int    // the day of the month to which it returns; 0 for that of its first date
}

// Words returns the repeat as it is typed.
func (r Repeat) Words() string {
	every := "every"
	if r.AfterDone {
		every += "!"
	}
	if r.N == 1 {
		return every + " " + r.Unit
	}
	return fmt.Sprintf("%s %d %ss", every, r.N, r.Unit)
}

// Rule returns the repeat as a plain RRULE.
func (r Repeat) Rule() string {
	freq := map[string]string{"day": "DAILY", "week": "WEEKLY", "month": "MONTHLY", "year": "YEARLY"}[r.Unit]
	return fmt.Sprintf("FREQ=%s;INTERVAL=%d", freq, r.N)
}

// Dates returns the three due dates that follow first, if the to-do is always completed daysLate days after it is due.
// A late completion skips the dates up to its own day.
func (r Repeat) Dates(first time.Time, daysLate int) (dates [3]time.Time) {
	due, steps := first, 0
	for i := range dates {
		doneOn := due.AddDate(0, 0, daysLate)
		if r.AfterDone { // the repeat counts from the completion
			due, _ = r.add(doneOn, 1, 0)
			dates[i] = due
			continue
		}
		for previous := due; !due.After(previous) || !due.After(doneOn); {
			steps++
			// exact is false in a month that lacks the day, such as the 31st. A plain RRULE (r.Given) skips that month,
			// and other repeats take its last day.
			if day, exact := r.add(first, steps, r.Day); exact || !r.Given {
				due = day
			}
		}
		dates[i] = due
	}
	return dates
}

// add returns the date some periods after from. exact is false if that month lacks the day, so that its last day stands in.
// For months and years, day is the wanted day of the month, or 0 for that of from.
func (r Repeat) add(from time.Time, periods, day int) (to time.Time, exact bool) {
	n := periods * r.N
	switch r.Unit {
	case "day":
		return from.AddDate(0, 0, n), true
	case "week":
		return from.AddDate(0, 0, 7*n), true
	case "year":
		n *= 12
	}
	if day == 0 {
		day = from.Day()
	}
	monthEnd := time.Date(from.Year(), from.Month()+time.Month(n)+1, 0, 0, 0, 0, 0, time.UTC) // day 0 of the following month
	return monthEnd.AddDate(0, 0, min(0, day-monthEnd.Day())), day <= monthEnd.Day()
}
