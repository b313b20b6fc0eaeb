package todo

import (
	"slices"
	"time"
)

// Next is the next occurrence of a repeating to-do. Package plan computes it from the to-do at the rev in Op.At.
type Next struct {
	Date   string // "": there is none, and the to-do stays done
	Repeat string // the rule from then on, with COUNT reduced
	Shift  int64  // seconds from the old due time to the new one
}

// nextOccurrence returns a completed repeating to-do as its next occurrence: open, with the next date. Completed stays.
func (e Entry) nextOccurrence(next *Next) Entry {
	if next.Date == "" {
		return e
	}
	e = e.shifted(daysBetween(e.Date, next.Date), next.Shift)
	m := *e.More
	m.Repeat = next.Repeat
	e.Done = false
	e.More = &m
	return e
}

// shifted returns a to-do with its dates moved by some days, and its absolute reminders by some seconds.
func (e Entry) shifted(days int, seconds int64) Entry {
	e.Date = addDays(e.Date, days)
	if e.More == nil {
		return e
	}

	m := *e.More
	for _, f := range Plain() {
		if f.Day { // a field that holds a date, such as the start
			value := f.Of(&m).(*string)
			*value = addDays(*value, days)
		}
	}

	m.Remind = slices.Clone(m.Remind)
	for i, text := range m.Remind {
		if at, err := time.Parse(time.RFC3339, text); err == nil { // a relative reminder does not parse, and stays
			at = at.Add(time.Duration(seconds) * time.Second)
			if at.Year() <= 9999 {
				m.Remind[i] = at.UTC().Format(time.RFC3339)
			}
		}
	}
	e.More = &m
	return e
}

// addDays adds days to a date. It returns the date unchanged if it is invalid or if the result would be after the year
// 9999.
func addDays(date string, days int) string {
	t, err := time.Parse(time.DateOnly, date)
	t = t.AddDate(0, 0, days)
	if err != nil || t.Year() > 9999 {
		return date
	}
	return t.Format(time.DateOnly)
}

// daysBetween returns the number of days between two dates.
func daysBetween(from, to string) int {
	a, _ := time.Parse(time.DateOnly, from)
	b, _ := time.Parse(time.DateOnly, to)
	return int(b.Sub(a).Hours() / 24)
}

// reopenSubtasks reopens the subtasks of a repeating to-do for its next occurrence, and moves their dates with it.
// parent still has the old date. An open subtask with its own repeat keeps its dates.
func (tx *Txn) reopenSubtasks(list *List, parent *Entry, next *Next, now int64, rev uint64) Code {
	subtasks, code := tx.descendants(list.Num, parent.ID)
	if code != OK || tx.exceedsBatch(len(subtasks)) {
		return TooMany
	}
	for _, old := range subtasks {
		tx.reopened[entryKey{list.Num, old.ID}] = true // later operations of the batch must not complete it
		if !old.Done && old.More.Get().Repeat != "" {
			continue
		}
		e := old.shifted(daysBetween(parent.Date, next.Date), next.Shift)
		if old.Done {
			e.Done = false
			e.More = e.More.withCompleted(0)
		}
		if e.Same(&old) {
			continue
		}
		e.Rev, e.Updated = rev, now
		list.recount(&old, &e)
		tx.setEntry(list.Num, e, old, wasInList)
		tx.sideEffects = append(tx.sideEffects, Item{Kind: Patch, List: list.Name, Entry: e, Changed: true})
	}
	return OK
}
