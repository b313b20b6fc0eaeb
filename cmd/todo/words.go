package main

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/fsm/todo/quick"
	"todod/httpapi/api"
)

// noDateWord is the word that stands for the absence of a date.
const noDateWord = "none"

// doneWords are the words for the state of a done to-do.
var doneWords = spread(map[string]bool{"done complete completed finished": true})

// saysDone reports whether trailing words are "done" or "as done".
func saysDone(words []string) bool {
	return doneWords[strings.TrimPrefix(strings.Join(words, " "), "as ")]
}

// dayOf reads trailing words that name a day, such as "monday", "to friday 9am", "3d" or "by a week".
func (a *app) dayOf(words []string) (date, clock string, ok bool) {
	if date, clock, ok := a.spanFrom(a.now(), words); ok {
		return date, clock, true
	}
	return a.parseDate(dayText(words))
}

// span matches a length of time without "in", such as "2 days", "by a week" or "+3d".
var span = regexp.MustCompile(`^(?:by |for )?\+?(\d+ ?|(?:an?|one|two|three|four|five|six|seven|ten) )(\pL+)(?: later)?$`)

// spanUnits spells out the units of a span.
var spanUnits = spread(map[string]string{
	"min mins minute minutes": "minutes", "h hour hours": "hours", "d day days": "days", "w wk wks week weeks": "weeks",
	"mo month months": "months", "y year years": "years",
})

var numberWords = spread(map[string]string{
	"a an one": "1", "two": "2", "three": "3", "four": "4", "five": "5", "six": "6", "seven": "7", "ten": "10",
})

// spanFrom reads trailing words that are a span, and returns the day that lies so long after start.
func (a *app) spanFrom(start time.Time, words []string) (date, clock string, ok bool) {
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

// priorityWords matches trailing words that only name a priority, such as "high", "priority 2" or "to low priority".
var priorityWords = regexp.MustCompile(`^(?:to |as )?(?:(high|medium|low)(?: priority)?|priority (?:to )?(\w+))$`)

// priorityOf reads trailing words that only name a priority. It returns 0 for other words.
func priorityOf(text string) uint8 {
	m := priorityWords.FindStringSubmatch(strings.ToLower(text))
	if m == nil {
		return 0
	}
	if n, ok := priorityNamed(m[1] + m[2]); ok {
		return n
	}
	n, _ := priorityNamed("p" + m[2])
	return n
}

// fieldsOf parses words such as "monday p1" into fields, for a to-do with the given date and repeat. The result's Title
// has the words that were not understood. Its Date is empty if the to-do keeps its date.
func (a *app) fieldsOf(words []string, date, repeat string) quick.Result {
	text := strings.Join(words, " ")
	options := a.quickOptions()
	// First try the words as a single field: no date, a priority, a time or a day.
	if text == noDateWord {
		return quick.Result{Date: noDateWord}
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
	if day, clock, ok := a.dayOf(words); ok {
		return quick.Result{Date: day, Time: clock}
	}

	// Otherwise parse them as a line of 'todo add', which needs a title.
	const dummyTitle = "_"
	options.Date = date
	withRepeat.Date = date
	parsed := quick.Parse(dummyTitle+" "+text, options)
	if parsed.Repeat == "" { // the to-do keeps its repeat, which can decide the year of a date
		parsed = quick.Parse(dummyTitle+" "+text, withRepeat)
	}
	parsed.Title = strings.TrimSpace(strings.TrimPrefix(parsed.Title, dummyTitle))
	if date != "" && !namesDay(parsed, options) { // a time alone must not move the to-do to another day
		parsed.Date = ""
	}
	return parsed
}

// namesDay reports whether a line gives its date itself. A time alone only implies one.
func namesDay(parsed quick.Result, o quick.Options) bool {
	return slices.ContainsFunc(parsed.Parts, func(part quick.Part) bool {
		_, onlyTime := quick.ParseTime(part.Text, o)
		return part.As == quick.Date || part.As == quick.Repeat || part.As == quick.Time && !onlyTime
	})
}

// applyWords adds the trailing words of 'todo edit', such as "monday p1", to the change that its flags make. Flags take
// precedence. Other words become the title, after a question unless they are one quoted phrase.
func (a *app) applyWords(ctx context.Context, c *api.Client, cmd *cobra.Command, t target, change *edit) error {
	if saysDone(t.words) {
		change.Done = cmp.Or(change.Done, new(true))
		return nil
	}
	entry, _, err := c.Entry(ctx, t.list, t.ids[0], api.ReadOptions{})
	if err != nil {
		return err
	}
	if len(t.ids) > 1 { // the schedule of the first to-do says nothing about the others
		entry.Date, entry.Repeat = "", ""
	}
	parsed := a.fieldsOf(t.words, entry.Date, entry.Repeat)
	printRemarks(cmd, parsed.Remarks)
	if parsed.Notes != "" { // the parser moves the excess of a title into the notes
		return cli.UsageError("the new title is too long, or has several lines: put the rest into --notes")
	}

	if parsed.Title != "" {
		if change.Title != nil {
			return cli.UsageError("%q is no date, repeat, priority or tag, and --title gives the title already", parsed.Title)
		}
		if err := a.confirmTitle(cmd, entry, parsed.Title, t.words); err != nil {
			return err
		}
		change.Title = &parsed.Title
	}
	if parsed.Date == noDateWord {
		change.removeDate()
	} else if parsed.Date != "" && parsed.Date != entry.Date {
		change.Date = cmp.Or(change.Date, &parsed.Date)
	}
	if parsed.Time != "" {
		change.Time = cmp.Or(change.Time, &parsed.Time)
	}
	if parsed.Repeat != "" && change.Repeat == nil {
		change.Repeat = &parsed.Repeat
		change.RepeatFrom = new(cmp.Or(parsed.RepeatFrom, "due"))
	}
	if parsed.Remind != "" {
		change.Remind = cmp.Or(change.Remind, &[]string{parsed.Remind})
	}
	if parsed.Priority != 0 {
		change.Priority = cmp.Or(change.Priority, &parsed.Priority)
	}
	if change.Tags != nil { // --tag replaces all tags, so the typed ones join that set
		*change.Tags = append(*change.Tags, parsed.Tags...)
	} else {
		change.AddTags = append(change.AddTags, parsed.Tags...)
	}
	if !change.hasChanges() { // the words repeat the date, and must not open the editor
		change.Date = &entry.Date
	}
	return nil
}

// confirmTitle asks before 'todo edit' renames a to-do, unless the title was typed as one quoted phrase of several
// words.
func (a *app) confirmTitle(cmd *cobra.Command, e api.Entry, title string, words []string) error {
	isPhrase := func(arg string) bool { return len(strings.Fields(arg)) > 1 && strings.Contains(arg, title) }
	if len(strings.Fields(title)) > 1 && slices.ContainsFunc(words, isPhrase) {
		return nil
	}
	if a.confirmed == nil {
		a.confirmed = confirmed{e}
	}
	return askToConfirm(cmd, cli.Safe(fmt.Sprintf(`Rename %s %d from "%s" to "%s"?`, e.List, e.ID, e.Title, title)))
}
