package recur

import (
	"cmp"
	"encoding/json"
	"iter"
	"strings"
	"time"

	"todod/fsm/todo"
	"todod/server/calendar/due"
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
//
// The regular date of an occurrence is the date that the rule gives it. A postponement moves only the current occurrence
// away from its regular date, and the later occurrences keep theirs.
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

// SeriesOf returns the series of a to-do: its repeat rule with the calendar data from its field x. Regular has the
// dates that the rule gives the current occurrence. Moved has the occurrences that were rescheduled, by regular date.
// Anchor says whether the rule gives starts or due dates. If the rule is invalid or lacks a date, SeriesOf returns an
// error and a series without a rule.
func SeriesOf(e *todo.Entry) (*Series, error) {
	more := e.More.Get()
	s, startTime, byClient := storedSeries(more.X)
	current := datesOf(e, startTime)

	// The stored regular dates hold only while the to-do is where its occurrence was moved to.
	movedTo, moved := s.Moved[s.Regular.Date]
	stillMoved := moved && movedTo.Date == e.Date && movedTo.Time == more.Time
	if !stillMoved || more.Repeat == "" {
		s.Regular = current
		delete(s.Moved, e.Date)
	}
	if more.Repeat == "" {
		s.Anchor = OwnRule
		s.Moved = nil
		return s, nil
	}

	rule, err := Parse(more.Repeat)
	err = cmp.Or(err, todo.Date(s.Regular.Date)) // todo.Date validates the date
	if err != nil {
		return s, err
	}
	s.rule = &rule
	s.Anchor = s.chooseAnchor(byClient, more.RepeatFrom)

	// StartShift is the days by which the start's own time zone changes its date. Drop a value that no longer fits.
	if s.StartShift != 0 && !s.startShiftApplies(more.RepeatFrom) {
		s.StartShift = 0
	}
	return s, nil
}

// datesOf returns the due date and the start of a to-do. startTime is the start's stored time of day, nil for none.
// A start after the due time is dropped.
func datesOf(e *todo.Entry, startTime *string) Dates {
	more := e.More.Get()
	d := Dates{Date: e.Date, Time: more.Time, TZ: more.TZ, Start: more.Start, StartTime: more.Time}
	switch { // only a to-do with a due time has a start time
	case more.Time != "" && startTime != nil:
		d.StartTime = cmp.Or(*startTime, "00:00")
	case more.Time != "" && more.Start != "": // a start date without a time begins at midnight
		d.StartTime = "00:00"
	}

	// An empty Start means the due date. Dates and times in these forms compare correctly as text.
	startsAfterDue := e.Date != "" && cmp.Or(d.Start, d.Date)+d.StartTime > d.Date+d.Time
	if startsAfterDue {
		d.Start = ""
		d.StartTime = d.Time
	}
	return d
}

// startShiftApplies reports whether the stored StartShift is possible, and leads to a start that the rule gives.
func (s *Series) startShiftApplies(from todo.From) bool {
	lead := s.Regular.leadDays()
	inRange := -maxZoneDays <= s.StartShift && s.StartShift <= maxZoneDays
	ignoresStart := lead > 0 && s.Anchor == OwnRule
	if !inRange || from == todo.FromDone || ignoresStart {
		return false
	}
	return s.rule.matchesOwnStart(dayNumber(s.Regular.Date) - lead + s.StartShift)
}

// storedSeries reads the series, its excluded dates and the start's time of day from the JSON in a to-do's field x. That
// comes from clients and may hold anything, so errors are ignored. byClient is true if a CalDAV client created the to-do.
func storedSeries(text string) (s *Series, startTime *string, byClient bool) {
	var x struct {
		Series    Series                     `json:"ical_series"`
		StartTime *string                    `json:"dtstart"`
		Lines     []string                   `json:"ical"`
		Other     *struct{}                  `json:"ical_other"`
		As        struct{ Created []string } `json:"ical_as"`
	}

	s = &x.Series
	if !strings.Contains(text, `"ical`) && !strings.Contains(text, `"dtstart"`) { // saves parsing
		return s, nil, false
	}
	_ = json.Unmarshal([]byte(text), &x)
	// Moved describes the rescheduled occurrences in ical_other. A node of data format 1 may have removed those without
	// updating ical_series.
	if x.Other == nil {
		s.Moved = nil
	}

	s.excluded = map[string]bool{}
	for _, line := range x.Lines {
		if list, ok := strings.CutPrefix(line, excludedDays); ok { // EXDATE;VALUE=DATE:20270104,20270111
			for text := range strings.SplitSeq(list, ",") {
				if day, err := time.Parse(untilDate, text); err == nil {
					s.excluded[day.Format(time.DateOnly)] = true
				}
			}
		}
	}
	return s, x.StartTime, x.As.Created != nil
}

// chooseAnchor decides whether the repeat rule gives the start dates (StartRule), as RFC 5545 says, or the due dates.
// The latter is OwnRule for a rule from the API, and DueRule for a calendar program's. For example, BYDAY=MO on a to-do
// that starts on a Monday and is due on a Friday gives StartRule. s.Anchor is the stored choice, "" for none. byClient
// is true if a CalDAV client created the to-do.
func (s *Series) chooseAnchor(byClient bool, from todo.From) Anchor {
	lead := s.Regular.leadDays()
	if lead == 0 { // the start is on the due date
		return OwnRule
	}
	dueDay := dayNumber(s.Regular.Date)
	fitsStart := s.rule.matchesOwnStart(dueDay - lead)
	fitsDue := s.rule.matchesOwnStart(dueDay)
	switch {
	case fitsStart && !fitsDue:
		return StartRule
	case s.Anchor == OwnRule, s.Anchor == "" && !byClient: // the rule came through the API
		return OwnRule
	case s.Anchor == DueRule, fitsDue && !fitsStart: // some calendar programs count from the due date
		return DueRule
	case fitsDue && from == todo.FromDone: // a repeat from completion prefers the due date
		return DueRule
	}
	return StartRule
}

// leadDays returns the days from the start to the due date.
func (d Dates) leadDays() int {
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
		dates := s.Regular       // the current occurrence, as if it was never rescheduled
		lead := dates.leadDays() // from the start to the due date

		// A calendar program's rule may give start dates, which lie daysEarlier before the due dates. Search in the
		// rule's days, and convert each result back.
		daysEarlier, clock := s.ruleTime(lead)
		current := midnight(dayNumber(dates.Date) - daysEarlier)
		passed := midnight(dayNumber(day) - daysEarlier)
		excluded := map[int]bool{}
		for date := range s.excluded {
			excluded[dayNumber(date)-daysEarlier] = true
		}

		for {
			next, steps, ok := rule.next(current, passed, excluded) // steps includes skipped matches
			dueDate := next.AddDate(0, 0, daysEarlier)
			if !ok || dueDate.Year() > lastYear {
				return
			}
			if rule.count > 0 && steps >= rule.count { // COUNT is used up
				return
			}
			// Stop after UNTIL. Subtracting StartShift converts the day from the start's time zone to that of the due
			// time.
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

// lastPassedDay returns the last day whose occurrence counts as over at now. That is today, or yesterday if today's due
// time is still ahead. The result stays before the regular date of any later occurrence that was moved past now.
func (s *Series) lastPassedDay(now time.Time) string {
	today := now.Format(time.DateOnly)
	todays := todo.Entry{Date: today, More: &todo.More{Time: s.Regular.Time, TZ: s.Regular.TZ}}
	dueToday, ok := due.At(&todays, now.Location())
	last := dayNumber(today)
	if ok && s.Regular.Time != "" && dueToday.After(now) {
		last--
	}
	// An occurrence that was postponed past now is still to come, so its original date must not count as over.
	for regularDate, movedTo := range s.Moved {
		if regularDate > s.Regular.Date && movedTo.Date+movedTo.Time > today+now.Format("15:04") {
			last = min(last, dayNumber(regularDate)-1)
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
	date, lead := dayNumber(day), s.Regular.leadDays()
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
