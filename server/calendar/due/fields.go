package due

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"todod/fsm/todo"
)

func invalid(field, format string, args ...any) error {
	return &todo.Invalid{Field: field, Reason: fmt.Sprintf(format, args...)}
}

// Time checks a time of day of the form 15:04.
func Time(text string) error {
	if len(text) == len("15:04") {
		if _, err := time.Parse("15:04", text); err == nil {
			return nil
		}
	}
	return invalid("time", "must be a time of day like 09:30")
}

// Reminds checks the reminders of a to-do and returns them in their canonical form, sorted and without duplicates. A
// reminder is a duration of RFC 5545, section 3.3.6, before or after the to-do is due, or an instant of RFC 3339.
func Reminds(in []string) ([]string, error) {
	if len(in) > todo.MaxReminds {
		return nil, invalid("remind", "must be at most %d", todo.MaxReminds)
	}
	if len(in) == 0 {
		return nil, nil
	}
	out := make([]string, len(in))
	for i, text := range in {
		var err error
		if out[i], err = canonicalRemind(text); err != nil {
			return nil, err
		}
	}
	slices.Sort(out)
	return slices.Compact(out), nil
}

// maxRemindDays is how many days a reminder may be away from the due date: ten years.
const maxRemindDays = 3660

func badRemind() error {
	return invalid("remind", "must hold durations like -PT15M or instants like 2018-12-19T08:00:00Z")
}

// canonicalRemind checks one reminder and returns its canonical form. An instant is converted to UTC, and a duration
// such as -PT90M becomes -PT1H30M.
func canonicalRemind(text string) (string, error) {
	if text != "" && text[0] >= '0' && text[0] <= '9' { // an instant begins with its year
		t, err := time.Parse(time.RFC3339, text)
		t = t.UTC()
		switch {
		case err != nil || strings.Contains(text, ","): // time.Parse accepts a comma before a fraction, RFC 3339 does not
			return "", badRemind()
		case t.Nanosecond() != 0:
			return "", invalid("remind", "must hold instants of whole seconds")
		case t.Year() < 1 || t.Year() > 9999:
			return "", invalid("remind", "must hold instants of the years 1 to 9999")
		}
		return t.Format(time.RFC3339), nil
	}
	d, ok := parseDuration(text)
	if !ok {
		return "", badRemind()
	}
	if d.days+d.seconds/86400 > maxRemindDays {
		return "", invalid("remind", "must hold durations of at most ten years")
	}
	return d.String(), nil
}

// duration is a duration of RFC 5545. Days are calendar days, which are not 24 hours long when clocks change.
type duration struct {
	negative      bool
	days, seconds int
}

// parseDuration parses a duration of RFC 5545, such as P2W, or -P1DT2H for minus 1 day and 7200 seconds.
// It also accepts hours and seconds without minutes, which the RFC does not.
func parseDuration(text string) (d duration, ok bool) {
	rest, minus := strings.CutPrefix(text, "-")
	if !minus {
		rest = strings.TrimPrefix(rest, "+")
	}
	rest, ok = strings.CutPrefix(rest, "P")
	if !ok {
		return d, false
	}

	datePart, timePart, hasT := strings.Cut(rest, "T")
	if weeks, ok := strings.CutSuffix(datePart, "W"); ok {
		n, ok := parseDigits(weeks)
		return duration{negative: minus, days: 7 * n}.withoutNegativeZero(), ok && !hasT // weeks cannot be combined with a time
	}
	if datePart != "" {
		n, hasD := strings.CutSuffix(datePart, "D")
		d.days, ok = parseDigits(n)
		if !ok || !hasD {
			return d, false
		}
	}
	endsAfterT := hasT && timePart == ""
	endsAfterP := !hasT && datePart == ""
	if endsAfterT || endsAfterP {
		return d, false
	}

	for _, unit := range []struct {
		name    string
		seconds int
	}{{"H", 3600}, {"M", 60}, {"S", 1}} {
		text, after, found := strings.Cut(timePart, unit.name)
		if !found {
			continue
		}
		n, ok := parseDigits(text)
		if !ok {
			return d, false
		}
		d.seconds += n * unit.seconds
		timePart = after
	}

	d.negative = minus
	return d.withoutNegativeZero(), timePart == ""
}

// withoutNegativeZero returns d without a sign if it is zero.
func (d duration) withoutNegativeZero() duration {
	d.negative = d.negative && d.days+d.seconds > 0
	return d
}

func parseDigits(text string) (int, bool) {
	if text == "" || len(text) > 9 || strings.Trim(text, "0123456789") != "" {
		return 0, false
	}
	n, err := strconv.Atoi(text)
	return n, err == nil
}

// String returns the canonical form in the syntax of RFC 5545, such as P2W, -P1DT2H30M or PT0S.
func (d duration) String() string {
	var b strings.Builder
	if d.negative {
		b.WriteByte('-')
	}
	b.WriteByte('P')
	switch {
	case d.days > 0 && d.days%7 == 0 && d.seconds == 0:
		fmt.Fprintf(&b, "%dW", d.days/7)
		return b.String()
	case d.days > 0:
		fmt.Fprintf(&b, "%dD", d.days)
		if d.seconds == 0 {
			return b.String()
		}
	}

	b.WriteByte('T')
	hours, minutes, seconds := d.seconds/3600, d.seconds/60%60, d.seconds%60
	if hours > 0 {
		fmt.Fprintf(&b, "%dH", hours)
	}
	needsMinutes := hours > 0 && seconds > 0 // the grammar allows no gap between the two
	if minutes > 0 || needsMinutes {
		fmt.Fprintf(&b, "%dM", minutes)
	}
	if seconds > 0 || d.seconds == 0 {
		fmt.Fprintf(&b, "%dS", seconds)
	}
	return b.String()
}
