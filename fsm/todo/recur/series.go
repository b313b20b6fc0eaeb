package recur

import (
	"cmp"
	"encoding/json"
	"iter"
	"strings"
	"time"

	"todod/fsm/todo"
	"todod/fsm/todo/due"
)

// Dates are the due date and the start of one occurrence, in the forms of todo.Entry.
type Dates struct {
	Date      string `json:"date,omitempty"`
	Time      string `json:"time,omitempty"`
	TZ        string `json:"tz,omitempty"`
	Start     string `json:"start,omitempty"`      // "" is the due date
	StartTime string `json:"start_time,omitempty"` // in TZ
}

// Anchor names the date of a to-do to which its rule applies.
type Anchor string

// A rule that was set through the API applies to the due date. A calendar program's rule applies to the start (RFC 5545,
// section 3.8.5.3), though some programs count from the due date.
const (
	OwnRule   Anchor = "own"
	StartRule Anchor = "start"
	DueRule   Anchor = "due"
)

// Trigger holds the parts of a calendar program's alarm that a reminder cannot express.
type Trigger struct {
	Start  string `json:"start,omitempty"`  // a duration from the start, which replaces the reminder's own
	Repeat int    `json:"repeat,omitempty"` // further rings
	Every  int    `json:"every,omitempty"`  // seconds between them
}

// Series holds the facts of a calendar object that decide dates and alarms, but have no field in a to-do. It is stored
// in x under "ical_series".
type Series struct {
	Anchor   Anchor             `json:"anchor,omitempty"`
	Regular  Dates              `json:"regular,omitzero"`   // the current occurrence by the rule; stored only if it was moved
	Moved    map[string]Dates   `json:"moved,omitempty"`    // by the regular due date
	Triggers map[string]Trigger `json:"triggers,omitempty"` // by reminder
	// StartShift is how many days later the start is in its own time zone than in that of the due time. A calendar program's rule
	// names the days of the former.
	StartShift int `json:"start_shift,omitempty"`

	rule     *Rule           // nil if the to-do does not repeat
	excluded map[string]bool // due dates
}

// excludedDays is the prefix of the iCalendar line that lists the due dates excluded from a series. More.X stores it as
// {"ical":["EXDATE..."]}.
const excludedDays = "EXDATE;VALUE=DATE:"

// maxZoneDays is the most days by which the dates of one instant differ between time zones.
const maxZoneDays = 2

// SeriesOf returns the series of a to-do, with Anchor and Regular set. A rule that fits only one of the start and the due
// date applies to that one. If the rule is invalid or lacks a date, SeriesOf returns an error and a series without a rule.
func SeriesOf(e *todo.Entry) (*Series, error) {
	m := e.More.Get()
	s, startTime, byClient := storedSeries(m.X)
	own := Dates{e.Date, m.Time, m.TZ, m.Start, m.Time}
	switch {
	case m.Time != "" && startTime != nil:
		own.StartTime = cmp.Or(*startTime, "00:00")
	case m.Time != "" && m.Start != "":
		own.StartTime = "00:00"
	}
	if e.Date != "" && cmp.Or(own.Start, own.Date)+own.StartTime > own.Date+own.Time {
		own.Start, own.StartTime = "", own.Time
	}

	if at, moved := s.Moved[s.Regular.Date]; !moved || at.Date != e.Date || at.Time != m.Time || m.Repeat == "" {
		s.Regular = own
		delete(s.Moved, e.Date)
	}
	if m.Repeat == "" {
		s.Anchor, s.Moved = OwnRule, nil
		return s, nil
	}

	rule, err := Parse(m.Repeat)
	if err = cmp.Or(err, todo.Date(s.Regular.Date)); err != nil {
		return s, err
	}
	s.rule = &rule
	s.Anchor = s.anchor(byClient, m.RepeatFrom)

	if lead := s.Regular.lead(); s.StartShift < -maxZoneDays || s.StartShift > maxZoneDays || m.RepeatFrom == todo.FromDone ||
		lead > 0 && s.Anchor == OwnRule || s.StartShift != 0 && !rule.fits(dayNumber(s.Regular.Date)-lead+s.StartShift) {
		s.StartShift = 0
	}
	return s, nil
}

// storedSeries reads x, which comes from clients and may hold anything. byClient is true if a CalDAV client created the to-do.
func storedSeries(text string) (s *Series, startTime *string, byClient bool) {
	var x struct {
		Series    Series                     `json:"ical_series"`
		StartTime *string                    `json:"dtstart"`
		Lines     []string                   `json:"ical"`
		Other     *struct{}                  `json:"ical_other"`
		As        struct{ Created []string } `json:"ical_as"`
	}

	s = &x.Series
	if !strings.Contains(text, `"ical`) && !strings.Contains(text, `"dtstart"`) {
		return s, nil, false
	}
	_ = json.Unmarshal([]byte(text), &x)
	if x.Other == nil { // a node of format 1 removes occurrences, but not the series
		s.Moved = nil
	}

	s.excluded = map[string]bool{}
	for _, line := range x.Lines {
		if list, ok := strings.CutPrefix(line, excludedDays); ok {
			for text := range strings.SplitSeq(list, ",") {
				if day, err := time.Parse(untilDate, text); err == nil {
					s.excluded[day.Format(time.DateOnly)] = true
				}
			}
		}
	}
	return s, x.StartTime, x.As.Created != nil
}

// anchor decides to which date the rule applies. The stored anchor decides if the rule fits both dates or neither.
func (s *Series) anchor(byClient bool, from todo.From) Anchor {
	lead := s.Regular.lead()
	if lead == 0 {
		return OwnRule
	}
	date := dayNumber(s.Regular.Date)
	fitsStart, fitsDue := s.rule.fits(date-lead), s.rule.fits(date)
	switch {
	case fitsStart && !fitsDue:
		return StartRule
	case s.Anchor == OwnRule, s.Anchor == "" && !byClient:
		return OwnRule
	case s.Anchor == DueRule, fitsDue && (!fitsStart || from == todo.FromDone):
		return DueRule
	}
	return StartRule
}

// lead returns the days from the start to the due date.
func (d Dates) lead() int {
	if d.Start == "" || todo.Date(d.Start) != nil {
		return 0
	}
	return max(0, dayNumber(d.Date)-dayNumber(d.Start))
}

// Current returns the dates of the current occurrence.
func (s *Series) Current() Dates { return cmp.Or(s.Moved[s.Regular.Date], s.Regular) }

// After returns the occurrences that follow the current one and are due after a day, with the dates that the rule gives
// them and the rule from then on. It skips excluded dates.
func (s *Series) After(day string) iter.Seq2[Dates, Rule] {
	return func(yield func(Dates, Rule) bool) {
		if s.rule == nil {
			return
		}
		rule := *s.rule
		dates := s.Regular
		lead := dates.lead()

		// The rule counts in its own days, which may lie before the due dates.
		daysEarlier, clock := s.ruleTime(lead)
		current := midnight(dayNumber(dates.Date) - daysEarlier)
		passed := midnight(dayNumber(day) - daysEarlier)
		excluded := map[int]bool{}
		for date := range s.excluded {
			excluded[dayNumber(date)-daysEarlier] = true
		}

		for {
			next, steps, ok := rule.next(current, passed, excluded)
			dueDate := next.AddDate(0, 0, daysEarlier)
			if !ok || dueDate.Year() > lastYear {
				return
			}
			if rule.count > 0 && steps >= rule.count {
				return
			}
			if !rule.until.allows(next.AddDate(0, 0, -s.StartShift), clock, dates.TZ) {
				return
			}

			current = next
			rule.count = max(0, rule.count-steps)
			dates.Date = dueDate.Format(time.DateOnly)
			if dates.Start != "" {
				dates.Start = dueDate.AddDate(0, 0, -lead).Format(time.DateOnly)
			}
			if !yield(dates, rule) {
				return
			}
		}
	}
}

// ruleTime returns how many days before the due date the rule applies, and at which time of day. lead is the number of days from
// the start to the due date.
func (s *Series) ruleTime(lead int) (daysEarlier int, clock string) {
	if s.Anchor == StartRule || lead == 0 || s.StartShift != 0 {
		return lead - s.StartShift, s.Regular.StartTime
	}
	return 0, s.Regular.Time
}

// passed returns the last day whose occurrence is over at an instant. An occurrence that was moved past that day is not over.
func (s *Series) passed(now time.Time) string {
	day := now.Format(time.DateOnly)
	at, ok := due.At(&todo.Entry{Date: day, More: &todo.More{Time: s.Regular.Time, TZ: s.Regular.TZ}}, now.Location())
	last := dayNumber(day)
	if ok && s.Regular.Time != "" && at.After(now) {
		last--
	}
	for regular, d := range s.Moved {
		if regular > s.Regular.Date && d.Date+d.Time > day+now.Format("15:04") {
			last = min(last, dayNumber(regular)-1)
		}
	}
	return midnight(last).Format(time.DateOnly)
}

// restart moves the current occurrence, so that the rule counts from a day.
func (s *Series) restart(day string) {
	if s.rule.isClamped() {
		*s.rule = s.rule.unclamped()
	}
	s.rule.lenient = true
	date, lead := dayNumber(day), s.Regular.lead()
	if s.Anchor == StartRule {
		date += lead
	}
	s.Regular.Date, s.Regular.Start = midnight(date).Format(time.DateOnly), midnight(date-lead).Format(time.DateOnly)
}

// dayNumber returns a date in days since 1970. An invalid date is the first day of the year 1.
func dayNumber(date string) int {
	t, _ := time.Parse(time.DateOnly, date)
	return int(t.Unix() / secondsADay)
}

func midnight(day int) time.Time { return time.Unix(int64(day)*secondsADay, 0).UTC() }
