package fields

import (
	"github.com/spf13/cobra"

	"todod/cmd/todo/internal/app"
	"todod/cmd/todo/internal/terminal"
	"todod/httpapi/api"
	"todod/httpapi/text/quick"
)

// TypedSchedule has the date, the start and the repeat as they were typed, by the names of their fields.
// The year of a day such as "28 Dec" depends on the others.
type TypedSchedule map[string]string

// ScheduleFlags returns the schedule that the flags give.
func ScheduleFlags(cmd *cobra.Command) TypedSchedule {
	typed := TypedSchedule{}
	for _, name := range []string{"date", "start", "repeat"} {
		if flag := cmd.Flag(name); flag.Changed {
			typed[name] = flag.Value.String()
		}
	}
	return typed
}

// LacksYear reports whether the date or the start was typed without a year.
func LacksYear(a *app.App, typed TypedSchedule) bool {
	date, _ := quick.ParseDue(typed["date"], a.QuickOptions())
	start, _ := quick.ParseDue(typed["start"], a.QuickOptions())
	return date.Yearless || start.Yearless || len(date.Remarks)+len(start.Remarks) > 0
}

// SettleYears parses the typed due date and start again, and corrects them in the patch, because the year of a day such
// as "28 Dec" depends on the other fields. date and repeat are those of the to-do without the patch.
func SettleYears(a *app.App, cmd *cobra.Command, patch *api.EntryPatch, typed TypedSchedule, date, repeat string) {
	options := a.QuickOptions()
	options.Repeat = repeat // the year of the due date depends on the repeat
	if patch.Repeat != nil {
		options.Repeat = *patch.Repeat
	}
	// In a patch, nil leaves a field alone and "" removes it. Neither has a year to correct.
	if due, ok := quick.ParseDue(typed["date"], options); ok && patch.Date != nil && *patch.Date != "" {
		terminal.PrintRemarks(cmd, due.Remarks)
		patch.Date = &due.Date
		if patch.Repeat != nil && *patch.Repeat != "" && typed["repeat"] != "" {
			countsFrom := patch.RepeatFrom
			_ = setRepeat(a, patch, typed["repeat"]) // parse the valid rule again: its end may count from the new date
			patch.RepeatFrom = countsFrom            // setRepeat has overwritten it
		}
	}

	options = a.QuickOptions()
	options.Date = date // the year of the start depends on the due date
	if patch.Date != nil {
		options.Date = *patch.Date
	}
	if start, ok := quick.ParseStart(typed["start"], options); ok && patch.Start != nil && *patch.Start != "" {
		patch.Start = &start
	}
}

// ReadWithFlags parses the line of a new to-do in a language, beside the fields in p. It settles their years.
func ReadWithFlags(a *app.App, cmd *cobra.Command, line, lang string, p *api.EntryPatch) quick.Result {
	read := func() quick.Result {
		flags := WithPatch(api.NewEntry{}, *p)
		o := a.QuickOptions()
		o.Lang = lang
		o.Date = flags.Date
		o.Repeat = flags.Repeat
		return quick.Parse(line, o)
	}
	parsed := read()
	SettleYears(a, cmd, p, ScheduleFlags(cmd), parsed.Date, parsed.Repeat)
	return read()
}
