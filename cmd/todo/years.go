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

// settleYears gives the date and the start of a patch their years. date and repeat are those of the to-do without the patch.
func (a *app) settleYears(cmd *cobra.Command, p *api.EntryPatch, typed typedSchedule, date, repeat string) {
	o := a.quickOptions()
	o.Repeat = repeat
	if p.Repeat != nil {
		o.Repeat = *p.Repeat
	}
	if due, ok := quick.ParseDue(typed["date"], o); ok && p.Date != nil && *p.Date != "" {
		printRemarks(cmd, due.Remarks)
		p.Date = &due.Date
		if p.Repeat != nil && *p.Repeat != "" && typed["repeat"] != "" {
			from := p.RepeatFrom
			_ = a.setRepeat(p, typed["repeat"]) // parse the valid rule again: its end may count from the new date
			p.RepeatFrom = from
		}
	}

	o = a.quickOptions()
	o.Date = date
	if p.Date != nil {
		o.Date = *p.Date
	}
	if start, ok := quick.ParseStart(typed["start"], o); ok && p.Start != nil && *p.Start != "" {
		p.Start = &start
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
		flags := apply(api.NewEntry{}, *p)
		o := a.quickOptions()
		o.Lang = lang
		o.Date = flags.Date
		o.Repeat = flags.Repeat
		return quick.Parse(line, o)
	}
	said := read()
	a.settleYears(cmd, p, scheduleFlags(cmd), said.Date, said.Repeat)
	return read()
}
