package propose

import (
	"encoding/json"
	"strings"
	"time"

	"todod/fsm/todo"
	"todod/fsm/todo/recur"
)

// excludedDays is the prefix of the iCalendar line in More.X that lists the days on which a to-do does not repeat.
const excludedDays = "EXDATE;VALUE=DATE:"

// maxExcluded limits how many consecutive excluded days are skipped.
const maxExcluded = 366

// next is recur.Next without the excluded days.
func next(e *todo.Entry, now time.Time) (date, repeat string, more bool, err error) {
	date, repeat, more, err = recur.Next(e, now)
	if !more || err != nil || !strings.Contains(e.More.X, excludedDays) {
		return date, repeat, more, err
	}
	excluded := excluded(e.More.X)
	for range maxExcluded {
		if !more || err != nil || !excluded[strings.ReplaceAll(date, "-", "")] {
			break
		}
		m, later := *e.More, *e
		later.Date, m.Repeat, later.More = date, repeat, &m
		date, repeat, more, err = recur.Next(&later, time.Time{})
	}
	return date, repeat, more, err
}

// excluded returns the excluded days as 20060102.
func excluded(x string) map[string]bool {
	var kept struct{ ICal []string }
	_ = json.Unmarshal([]byte(x), &kept) // malformed data excludes nothing
	days := map[string]bool{}
	for _, line := range kept.ICal {
		if list, ok := strings.CutPrefix(line, excludedDays); ok {
			for day := range strings.SplitSeq(list, ",") {
				days[day] = true
			}
		}
	}
	return days
}
