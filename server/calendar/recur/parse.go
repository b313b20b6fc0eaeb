package recur

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"todod/fsm/todo"
)

const (
	// maxInterval is the highest INTERVAL: 27 years of days.
	maxInterval = 10_000
	// maxCount is the highest COUNT. Counting is cheap: this only keeps numbers short.
	maxCount = 1_000_000
)

func invalid(format string, args ...any) error {
	return &todo.Invalid{Field: "repeat", Reason: fmt.Sprintf(format, args...)}
}

// Check parses a rule and returns its canonical form.
func Check(text string) (string, error) {
	r, err := Parse(text)
	if err != nil {
		return "", err
	}
	return r.String(), nil
}

// Parse parses an RRULE with an optional "RRULE:" prefix. It fails with a *todo.Invalid for the field repeat if the
// rule is malformed or never matches.
func Parse(text string) (Rule, error) {
	if len(text) > todo.MaxRepeat {
		return Rule{}, invalid("must be at most %d bytes long", todo.MaxRepeat)
	}
	text = upper(text)
	text = strings.TrimPrefix(text, "RRULE:")
	p := parser{rule: Rule{interval: 1, weekStart: time.Monday}, seen: map[string]bool{}}
	for part := range strings.SplitSeq(text, ";") {
		name, value, ok := strings.Cut(part, "=")
		if !ok {
			return Rule{}, invalid("must be an RRULE like FREQ=WEEKLY;BYDAY=MO,TH")
		}
		if err := p.parsePart(name, value); err != nil {
			return Rule{}, err
		}
	}
	if err := p.checkCombination(); err != nil {
		return Rule{}, err
	}
	if !p.rule.everMatches() {
		return Rule{}, invalid("must match a day: no year has one like that")
	}
	return p.rule, nil
}

// upper is strings.ToUpper for ASCII only. Unicode case mapping would turn some other letters into ASCII.
func upper(text string) string {
	b := []byte(text)
	for i, c := range b {
		if c >= 'a' && c <= 'z' {
			b[i] = c - 'a' + 'A'
		}
	}
	return string(b)
}

type parser struct {
	rule Rule
	seen map[string]bool
}

// parsePart parses one NAME=VALUE part of an RRULE, such as BYDAY=MO,TH, into p.rule.
func (p *parser) parsePart(name, value string) (err error) {
	if p.seen[name] {
		return invalid("must have %.20s once", name)
	}
	p.seen[name] = true

	r := &p.rule
	switch name {
	case "FREQ":
		i := slices.Index(freqNames[:], value)
		if i < 0 {
			return invalid("must have a FREQ of DAILY, WEEKLY, MONTHLY or YEARLY")
		}
		r.freq = freq(i)
	case "INTERVAL":
		r.interval, err = parsePositive(name, value, maxInterval)
	case "COUNT":
		r.count, err = parsePositive(name, value, maxCount)
	case "UNTIL":
		r.until, err = parseUntil(value)
	case "BYMONTH":
		var months []int
		if months, err = parseNumbers(name, value, 1, 12); err == nil {
			for _, m := range months {
				r.months |= 1 << m
			}
		}
	case "BYWEEKNO":
		r.weeks, err = parseNumbers(name, value, -53, 53)
	case "BYYEARDAY":
		r.yearDays, err = parseNumbers(name, value, -366, 366)
	case "BYSETPOS":
		r.setPositions, err = parseNumbers(name, value, -366, 366)
	case "BYMONTHDAY":
		err = p.monthDays(value)
	case "BYDAY":
		r.weekdays, err = parseByDay(value)
	case "WKST":
		i := slices.Index(dayNames[:], value)
		if i < 0 {
			return invalid("must have a WKST of MO, TU, WE, TH, FR, SA or SU")
		}
		r.weekStart = time.Weekday(i)
	case "BYHOUR", "BYMINUTE", "BYSECOND":
		err = invalid("must not have %s: it goes by whole days", name)
	default:
		err = invalid("must not have %.20q: it is no part of an RRULE", name)
	}
	return err
}

func (p *parser) monthDays(value string) error {
	days, err := parseNumbers("BYMONTHDAY", value, -31, 31)
	for _, d := range days {
		if d < 0 {
			p.rule.monthDays[fromEnd] |= 1 << -d
		} else {
			p.rule.monthDays[fromStart] |= 1 << d
		}
	}
	return err
}

// checkCombination checks that the combination of parts is allowed by RFC 5545, section 3.3.10.
func (p *parser) checkCombination() error {
	r := &p.rule
	name := freqNames[r.freq]
	ordinal := slices.ContainsFunc(r.weekdays, func(d nthDay) bool { return d.nth != 0 })
	switch {
	case !p.seen["FREQ"]:
		return invalid("must have a FREQ")
	case p.seen["COUNT"] && p.seen["UNTIL"]:
		return invalid("must not have both COUNT and UNTIL")
	case p.seen["BYWEEKNO"] && r.freq != yearly:
		return invalid("must not have BYWEEKNO with FREQ=%s", name)
	case p.seen["BYYEARDAY"] && r.freq != yearly:
		return invalid("must not have BYYEARDAY with FREQ=%s", name)
	case p.seen["BYMONTHDAY"] && r.freq == weekly:
		return invalid("must not have BYMONTHDAY with FREQ=%s", name)
	case ordinal && r.freq != monthly && r.freq != yearly:
		return invalid("must not have numbers in BYDAY with FREQ=%s", name)
	case ordinal && p.seen["BYWEEKNO"]:
		return invalid("must not have numbers in BYDAY with BYWEEKNO")
	case p.seen["BYSETPOS"] && r.hasNoByParts():
		return invalid("must not have BYSETPOS without another part that begins with BY")
	}
	return nil
}

// parsePositive reads a number from 1 to most.
func parsePositive(name, value string, most int) (int, error) {
	n, err := strconv.ParseUint(value, 10, 31)
	if err != nil || n < 1 || n > uint64(most) {
		return 0, invalid("must have %s from 1 to %d", name, most)
	}
	return int(n), nil
}

// parseNumbers parses the value of the rule part name as a list of numbers other than 0, and returns them sorted and
// without duplicates. "15,-1,15" gives [-1 15].
func parseNumbers(name, value string, lowest, highest int) ([]int, error) {
	var out []int
	for text := range strings.SplitSeq(value, ",") {
		n, err := strconv.ParseInt(text, 10, 16)
		if err != nil || n == 0 || int(n) < lowest || int(n) > highest {
			if lowest > 0 {
				return nil, invalid("must have %s of numbers from %d to %d", name, lowest, highest)
			}
			return nil, invalid("must have %s of numbers from 1 to %d or -1 to %d", name, highest, lowest)
		}
		out = append(out, int(n))
	}
	slices.Sort(out)
	return slices.Compact(out), nil
}

// parseByDay parses the value of BYDAY, such as "MO,-1FR" for every Monday and the last Friday. The result is sorted
// and has no duplicates.
func parseByDay(value string) ([]nthDay, error) {
	var out []nthDay
	for text := range strings.SplitSeq(value, ",") {
		nameStart := max(0, len(text)-len("MO"))
		ordinal, name := text[:nameStart], text[nameStart:]
		i := slices.Index(dayNames[:], name)
		if i < 0 {
			return nil, invalid("must have a BYDAY of days like MO, 1MO or -1MO")
		}
		d := nthDay{weekday: time.Weekday(i)}
		if ordinal != "" {
			n, err := parseNumbers("BYDAY", ordinal, -53, 53)
			if err != nil {
				return nil, err
			}
			d.nth = n[0]
		}
		out = append(out, d)
	}
	slices.SortFunc(out, func(a, b nthDay) int { return cmp.Or(cmp.Compare(a.nth, b.nth), cmp.Compare(a.weekday, b.weekday)) })
	return slices.Compact(out), nil
}

func parseUntil(value string) (until, error) {
	for _, form := range []string{untilDate, untilWall, untilUTC} {
		if len(value) == len(form) {
			if t, err := time.Parse(form, value); err == nil && t.Year() >= 1 {
				return until{t, form}, nil
			}
		}
	}
	return until{}, invalid("must have an UNTIL like 20181219 or 20181219T080000Z")
}
