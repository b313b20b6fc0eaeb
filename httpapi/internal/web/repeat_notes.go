package web

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"todod/fsm/todo"
	"todod/httpapi/internal/ical"
	"todod/httpapi/text/quick"
	"todod/server/calendar/propose"
	"todod/server/calendar/recur"
)

// AddNote adds a remark to the Todod-Note header.
func (req *Request) AddNote(text string) {
	req.SetHeader("Todod-Note", strings.TrimPrefix(req.W.Header().Get("Todod-Note")+"; "+text, "; "))
}

// noteRules explains in the Todod-Note header how a repeating to-do continues after a command has moved its series. It
// names only the first. A bulk change has no entries in its response, so it also gets a warning about a rule that skips
// months. items has the result of each operation.
// scope is the client's choice between moving one occurrence and the whole series, or "".
func (req *Request) noteRules(ops []todo.Op, items []todo.Item, scope ical.Scope, clientZone *time.Location) {
	isBulk := req.ChooseOps != nil
	bulkWithoutScope := isBulk && scope == ""
	movesSeries := scope == ical.Series || bulkWithoutScope

	var moved []*todo.Entry
	var skipWarning string
	for i := range items {
		entry := &items[i].Entry
		changedFields := ops[i].Fields.Set & (todo.FieldDate | todo.FieldRepeat)
		more := entry.More.Get()
		reschedules := ops[i].Kind == todo.Patch && changedFields != 0
		repeatsFromDue := more.Repeat != "" && more.RepeatFrom != todo.FromDone
		// Both notes are about the coming dates of a rule. Those are unknown if the rule counts from the completion.
		if !reschedules || entry.Done || !repeatsFromDue {
			continue
		}

		if changedFields == todo.FieldDate && movesSeries { // a new date without a new rule
			moved = append(moved, entry)
		}
		if isBulk && skipWarning == "" && scope != ical.Occurrence {
			if _, _, ok := recur.FirstSkipped(entry); ok { // such as a monthly rule on the 31st
				skipWarning = fmt.Sprintf("the rule of entry %d skips months that lack its day: change that entry alone", entry.ID)
			}
		}
	}

	if len(moved) > 0 {
		text := describeSeries(moved[0], req.Server.Cfg.Now().In(cmp.Or(clientZone, time.UTC)))
		ruleFollowsDate := req.BulkByID && scope == ical.Series // as in a patch of that one entry
		if isBulk && !ruleFollowsDate {
			text = fmt.Sprintf("a bulk change keeps the repeat rules, here %d: %s", len(moved), text)
		}
		req.AddNote(text)
	}
	if skipWarning != "" {
		req.AddNote(skipWarning)
	}
}

// describeSeries names the rule of a repeating entry, and the date that follows its own.
func describeSeries(e *todo.Entry, now time.Time) string {
	today := time.Date(now.Year(), now.Month(), now.Day(), 0, 0, 0, 0, time.UTC)
	next := cmp.Or(propose.FirstDateFrom(e, today), "no other date")
	return fmt.Sprintf("entry %d repeats %s, so %s is followed by %s", e.ID, quick.Words(e.More.Repeat, ""), e.Date, next)
}
