package httpapi

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"todod/fsm/todo"
	"todod/fsm/todo/propose"
	"todod/fsm/todo/quick"
	"todod/fsm/todo/recur"
	"todod/httpapi/internal/ical"
)

// note adds a remark to the Todod-Note header.
func (req *request) note(text string) {
	req.header("Todod-Note", strings.TrimPrefix(req.w.Header().Get("Todod-Note")+"; "+text, "; "))
}

// noteRules says in the Todod-Note header how the series that a command has moved go on. It names the first. For a bulk change, whose
// answer has no entries, it also names a rule that skips months. items has the result of each operation.
func (req *request) noteRules(ops []todo.Op, items []todo.Item, scope ical.Scope, reader *time.Location) {
	bulk := req.choose != nil
	bulkWithoutScope := bulk && scope == ""
	movesSeries := scope == ical.Series || bulkWithoutScope

	var moved []*todo.Entry
	var skips string
	for i := range items {
		e := &items[i].Entry
		set := ops[i].Fields.Set & (todo.FieldDate | todo.FieldRepeat)
		more := e.More.Get()
		reschedules := ops[i].Kind == todo.Patch && set != 0
		repeatsFromDue := more.Repeat != "" && more.RepeatFrom != todo.FromDone
		if !reschedules || e.Done || !repeatsFromDue {
			continue
		}

		if set == todo.FieldDate && movesSeries {
			moved = append(moved, e)
		}
		if bulk && skips == "" && scope != ical.Occurrence {
			if _, _, ok := recur.FirstSkipped(e); ok {
				skips = fmt.Sprintf("the rule of entry %d skips months that lack its day: change that entry alone", e.ID)
			}
		}
	}

	if len(moved) > 0 {
		text := goesOn(moved[0], req.s.cfg.Now().In(cmp.Or(reader, time.UTC)))
		ruleFollowsDate := req.byID && scope == ical.Series // as in a patch of that one entry
		if bulk && !ruleFollowsDate {
			text = fmt.Sprintf("a bulk change keeps the repeat rules, here %d: %s", len(moved), text)
		}
		req.note(text)
	}
	if skips != "" {
		req.note(skips)
	}
}

// goesOn names the rule of a repeating entry, and the date that follows its own.
func goesOn(e *todo.Entry, now time.Time) string {
	today := time.Date(now.Year(), now.Month(), now.Day(), 0, 0, 0, 0, time.UTC)
	next := cmp.Or(propose.FirstDateFrom(e, today), "no other date")
	return fmt.Sprintf("entry %d repeats %s, so %s is followed by %s", e.ID, quick.Words(e.More.Repeat, ""), e.Date, next)
}
