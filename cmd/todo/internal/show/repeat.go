package show

import (
	"todod/cmd/internal/cli"
	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/httpapi/text/quick"
	"todod/server/calendar/recur"
)

// Repeat formats a repeat rule in the words that users type. It returns an unusual rule as it is.
func Repeat(rule, from string) string {
	if from == "done" {
		rule = recur.Unclamp(rule)
	}
	return cli.Safe(quick.Words(rule, from))
}

// Skipped names the first month or year that the rule of an open to-do skips because it lacks the day. It is "" if there is none.
func Skipped(e *api.Entry) string {
	if e.Done || e.RepeatFrom == "done" {
		return ""
	}
	more := &todo.More{Time: e.Time, Start: e.Start, Repeat: e.Repeat, X: string(e.X)}
	return recur.DescribeSkipped(&todo.Entry{Date: e.Date, More: more})
}

// EndedSeries returns the sentence to add if completing e has ended the series of a calendar program, and otherwise "".
func EndedSeries(e *api.Entry) string {
	if e.Done && todo.UnfollowedSeries(e.Repeat, string(e.X)) {
		return ". The whole series has ended"
	}
	return ""
}
