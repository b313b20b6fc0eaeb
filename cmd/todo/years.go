package main

import (
	"fmt"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/fsm/todo/quick"
	"todod/httpapi/api"
)

// typedSchedule has the date, the start and the repeat as they were typed, by the names of their fields.
// The year of a day such as "28 Dec" depends on the others.
type typedSchedule map[string]string

// scheduleFlags returns the schedule that the flags give.
func scheduleFlags(cmd *cobra.Command) typedSchedule {
	typed := typedSchedule{}
	for _, name := range []string{"date", "start", "repeat"} {
		if flag := cmd.Flag(name); flag.Changed {
			typed[name] = flag.Value.String()
		}
	}
	return typed
}

// lacksYear reports whether the date or the start was typed without a year.
func (a *app) lacksYear(typed typedSchedule) bool {
	date, _ := quick.ParseDue(typed["date"], a.quickOptions())
	start, _ := quick.ParseDue(typed["start"], a.quickOptions())
	return date.Yearless || start.Yearless || len(date.Remarks)+len(start.Remarks) > 0
}

// settleYears parses the typed due date and start again, and corrects them in the patch, because the year of a day such
// as "28 Dec" depends on the other fields. date and repeat are those of the to-do without the patch.
func (a *app) settleYears(cmd *cobra.Command, patch *api.EntryPatch, typed typedSchedule, date, repeat string) {
	options := a.quickOptions()
	options.Repeat = repeat // the year of the due date depends on the repeat
	if patch.Repeat != nil {
		options.Repeat = *patch.Repeat
	}
	// In a patch, nil leaves a field alone and "" removes it. Neither has a year to correct.
	if due, ok := quick.ParseDue(typed["date"], options); ok && patch.Date != nil && *patch.Date != "" {
		printRemarks(cmd, due.Remarks)
		patch.Date = &due.Date
		if patch.Repeat != nil && *patch.Repeat != "" && typed["repeat"] != "" {
			countsFrom := patch.RepeatFrom
			_ = a.setRepeat(patch, typed["repeat"]) // parse the valid rule again: its end may count from the new date
			patch.RepeatFrom = countsFrom           // setRepeat has overwritten it
		}
	}

	options = a.quickOptions()
	options.Date = date // the year of the start depends on the due date
	if patch.Date != nil {
		options.Date = *patch.Date
	}
	if start, ok := quick.ParseStart(typed["start"], options); ok && patch.Start != nil && *patch.Start != "" {
		patch.Start = &start
	}
}

// printRemarks prints what the parser says about typed words.
func printRemarks(cmd *cobra.Command, remarks []string) {
	for _, remark := range remarks {
		fmt.Fprintln(cmd.ErrOrStderr(), cli.Safe(remark))
	}
}

// readWithFlags parses the line of a new to-do in a language, beside the fields in p. It settles their years.
func (a *app) readWithFlags(cmd *cobra.Command, line, lang string, p *api.EntryPatch) quick.Result {
	read := func() quick.Result {
		flags := withPatch(api.NewEntry{}, *p)
		o := a.quickOptions()
		o.Lang = lang
		o.Date = flags.Date
		o.Repeat = flags.Repeat
		return quick.Parse(line, o)
	}
	parsed := read()
	a.settleYears(cmd, p, scheduleFlags(cmd), parsed.Date, parsed.Repeat)
	return read()
}
