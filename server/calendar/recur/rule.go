// Package recur finds the next date of a repeating to-do. It reads the RRULE of RFC 5545, section 3.3.10, without
// hours, minutes and seconds. It runs before a command is proposed and never in Apply, so that fixing a defect here
// cannot make nodes differ.
//
// The best known library, github.com/teambition/rrule-go, accepts what the RFC forbids, searches up to the year 9999
// for a rule that never matches, and works with instants instead of dates. A test compares this package with Python's
// dateutil.
package recur

import (
	"fmt"
	"math/bits"
	"slices"
	"strconv"
	"strings"
	"time"
)

// freq is the length of a rule's periods.
type freq uint8

const (
	daily freq = iota
	weekly
	monthly
	yearly
)

var freqNames = [...]string{daily: "DAILY", weekly: "WEEKLY", monthly: "MONTHLY", yearly: "YEARLY"}

// dayNames are the weekdays of BYDAY, by time.Weekday.
var dayNames = [...]string{"SU", "MO", "TU", "WE", "TH", "FR", "SA"}

// Rule is a parsed RRULE. The zero value is not a valid rule.
type Rule struct {
	freq         freq
	interval     int
	count        int // occurrences left, including the current one; 0: no limit
	until        until
	months       uint16    // BYMONTH: bit n for month n
	weeks        []int     // BYWEEKNO
	yearDays     []int     // BYYEARDAY
	monthDays    [2]uint32 // BYMONTHDAY: bit n for day n, counted fromStart or fromEnd
	weekdays     []nthDay  // BYDAY
	setPositions []int     // BYSETPOS
	weekStart    time.Weekday

	lenient bool // a month that lacks the day uses its last one; String does not write this
}

// The indexes of Rule.monthDays. A day counts from the start of its month, or from the end.
const (
	fromStart = 0
	fromEnd   = 1
)

// hasMonthDays reports whether the rule has a BYMONTHDAY part.
func (r *Rule) hasMonthDays() bool { return r.monthDays != [2]uint32{} }

// nthDay is a weekday, or, unless nth is 0, the nth one of the month or year. A negative nth counts from the end.
type nthDay struct {
	nth     int
	weekday time.Weekday
}

// until is the UNTIL of a rule.
type until struct {
	at   time.Time // in the zone of the to-do, or UTC
	form string    // one of the forms below; "" for none
}

// The forms of UNTIL: a date, a time in the zone of the to-do, a time in UTC.
const (
	untilDate = "20060102"
	untilWall = "20060102T150405"
	untilUTC  = "20060102T150405Z"
)

// String returns the canonical form: FREQ, INTERVAL unless it is 1, COUNT or UNTIL, the BY parts from long to short
// with sorted values, and WKST unless it is Monday.
func (r Rule) String() string {
	var b strings.Builder
	b.WriteString("FREQ=" + freqNames[r.freq])
	if r.interval > 1 {
		fmt.Fprintf(&b, ";INTERVAL=%d", r.interval)
	}
	if r.count > 0 {
		fmt.Fprintf(&b, ";COUNT=%d", r.count)
	}
	if r.until.form != "" {
		b.WriteString(";UNTIL=" + r.until.at.Format(r.until.form))
	}

	writeList(&b, "BYMONTH", setBits(uint32(r.months)))
	writeList(&b, "BYWEEKNO", r.weeks)
	writeList(&b, "BYYEARDAY", r.yearDays)

	negativeDays := setBits(r.monthDays[fromEnd])
	slices.Reverse(negativeDays)
	for i := range negativeDays {
		negativeDays[i] = -negativeDays[i]
	}
	writeList(&b, "BYMONTHDAY", append(negativeDays, setBits(r.monthDays[fromStart])...))

	writeList(&b, "BYDAY", r.weekdays)
	writeList(&b, "BYSETPOS", r.setPositions)
	if r.weekStart != time.Monday {
		b.WriteString(";WKST=" + dayNames[r.weekStart])
	}
	return b.String()
}

func (d nthDay) String() string {
	if d.nth == 0 {
		return dayNames[d.weekday]
	}
	return strconv.Itoa(d.nth) + dayNames[d.weekday]
}

// setBits returns the positions of the bits that are set.
func setBits(bitSet uint32) []int {
	out := make([]int, 0, bits.OnesCount32(bitSet))
	for ; bitSet != 0; bitSet &= bitSet - 1 {
		out = append(out, bits.TrailingZeros32(bitSet))
	}
	return out
}

func writeList[T any](b *strings.Builder, name string, values []T) {
	for i, v := range values {
		if i == 0 {
			b.WriteString(";" + name + "=")
		} else {
			b.WriteByte(',')
		}
		fmt.Fprint(b, v)
	}
}
