package fields

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"time"

	"todod/cmd/todo/internal/app"
	"todod/httpapi/text/quick"
	"todod/server/calendar/recur"
)

// NoDateWord is the word that stands for the absence of a date.
const NoDateWord = "none"

// DoneWords are the words for the state of a done to-do.
var DoneWords = app.Spread(map[string]bool{"done complete completed finished": true})

// SaysDone reports whether trailing words are "done" or "as done".
func SaysDone(words []string) bool {
	return DoneWords[strings.TrimPrefix(strings.Join(words, " "), "as ")]
}

// DayOf reads trailing words that name a day, such as "monday", "to friday 9am", "3d" or "by a week".
func DayOf(a *app.App, words []string) (date, clock string, ok bool) {
	if date, clock, ok := SpanFrom(a, a.Now(), words); ok {
		return date, clock, true
	}
	return a.ParseDate(dayText(words))
}

// span matches a length of time without "in", such as "2 days", "by a week" or "+3d".
var span = regexp.MustCompile(`^(?:by |for )?\+?(\d+ ?|(?:an?|one|two|three|four|five|six|seven|ten) )(\pL+)(?: later)?$`)

// spanUnits spells out the units of a span.
var spanUnits = app.Spread(map[string]string{
	"min mins minute minutes": "minutes", "h hour hours": "hours", "d day days": "days", "w wk wks week weeks": "weeks",
	"mo month months": "months", "y year years": "years",
})

var numberWords = app.Spread(map[string]string{
	"a an one": "1", "two": "2", "three": "3", "four": "4", "five": "5", "six": "6", "seven": "7", "ten": "10",
})

// SpanFrom reads trailing words that are a span, and returns the day that lies so long after start.
func SpanFrom(a *app.App, start time.Time, words []string) (date, clock string, ok bool) {
	m := span.FindStringSubmatch(strings.ToLower(strings.Join(words, " ")))
	if m == nil || spanUnits[m[2]] == "" {
		return "", "", false
	}
	count := strings.TrimSpace(m[1])
	return quick.ParseDate("in "+cmp.Or(numberWords[count], count)+" "+spanUnits[m[2]], quick.Options{At: start})
}

func dayText(words []string) string {
	if len(words) > 1 && slices.Contains([]string{"to", "until", "till", "for"}, words[0]) {
		words = words[1:]
	}
	return strings.Join(words, " ")
}

// FromWords parses words such as "monday p1" into fields, for a to-do with the given date and repeat. The result's Title
// has the words that were not understood. Its Date is empty if the to-do keeps its date.
func FromWords(a *app.App, words []string, date, repeat string) quick.Result {
	text := strings.Join(words, " ")
	options := a.QuickOptions()
	// First try the words as a single field: no date, a priority, a time or a day.
	if text == NoDateWord || strings.EqualFold(text, "no date") {
		return quick.Result{Date: NoDateWord}
	}
	if priority := priorityOf(text); priority != 0 {
		return quick.Result{Priority: priority}
	}
	if clock, ok := quick.ParseTime(text, options); ok && date != "" { // a time alone needs a date that it can keep
		return quick.Result{Time: clock}
	}
	withRepeat := options
	withRepeat.Repeat = repeat
	if day, ok := quick.ParseDue(dayText(words), withRepeat); ok {
		return day
	}
	if day, clock, ok := DayOf(a, words); ok {
		return quick.Result{Date: day, Time: clock}
	}

	// Otherwise parse them as a line of 'todo add', which needs a title.
	const dummyTitle = "_"
	options.Date = date
	withRepeat.Date = date
	parsed := quick.Parse(dummyTitle+" "+text, options)
	if first := firstDayOfRepeat(parsed, date, options.At); first != "" {
		options.Date = first
		parsed = quick.Parse(dummyTitle+" "+text, options) // an end such as "for 3 weeks" counts from that day
	}
	if parsed.Repeat == "" { // the to-do keeps its repeat, which can decide the year of a date
		parsed = quick.Parse(dummyTitle+" "+text, withRepeat)
	}
	parsed.Title = strings.TrimSpace(strings.TrimPrefix(parsed.Title, dummyTitle))
	if date != "" && !namesDay(parsed, options) { // a time alone must not move the to-do to another day
		parsed.Date = ""
	}
	return parsed
}

// firstDayOfRepeat returns the day to which a typed repeat such as "every thursday" moves a to-do that is due on date. It
// returns "" if the words give a date themselves, or if the repeat names no days or includes that date.
// The day is the first from today on, as in 'todo add'. But if date is over a week, month or year ahead,
// whichever is the repeat's unit, that start was chosen, and the day is the first after it.
func firstDayOfRepeat(parsed quick.Result, date string, now time.Time) string {
	due, err := time.Parse(time.DateOnly, date)
	hasTypedDate := slices.ContainsFunc(parsed.Parts, func(part quick.Part) bool { return part.As == quick.Date })
	if err != nil || hasTypedDate || !strings.Contains(parsed.Repeat, ";BY") {
		return ""
	}
	rule := ruleEnd.ReplaceAllString(parsed.Repeat, "") // it may have been counted from the old date
	fromDue, ok := recur.First(rule, due)
	if !ok || fromDue.Equal(due) {
		return ""
	}

	today := time.Date(now.Year(), now.Month(), now.Day(), 0, 0, 0, 0, time.UTC)
	periodEnd := today.AddDate(0, 0, 7)
	switch {
	case strings.Contains(rule, "FREQ=MONTHLY"):
		periodEnd = today.AddDate(0, 1, 0)
	case strings.Contains(rule, "FREQ=YEARLY"):
		periodEnd = today.AddDate(1, 0, 0)
	}
	if fromToday, ok := recur.First(rule, today); ok && !due.After(periodEnd) {
		return fromToday.Format(time.DateOnly)
	}
	return fromDue.Format(time.DateOnly)
}

// ruleEnd matches the end of an RRULE.
var ruleEnd = regexp.MustCompile(`;UNTIL=\w+`)

// namesDay reports whether a line gives its date itself. A time alone only implies one.
func namesDay(parsed quick.Result, o quick.Options) bool {
	return slices.ContainsFunc(parsed.Parts, func(part quick.Part) bool {
		_, onlyTime := quick.ParseTime(part.Text, o)
		return part.As == quick.Date || part.As == quick.Repeat || part.As == quick.Time && !onlyTime
	})
}
