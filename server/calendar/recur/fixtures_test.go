package recur

import (
	"time"

	"todod/fsm/todo"
)

// early precedes all dates, so a to-do completed then is never late.
var early = time.Time{}

// repeating returns a to-do with a date and an RRULE.
func repeating(date, repeat string) *todo.Entry {
	return &todo.Entry{Date: date, More: &todo.More{Repeat: repeat}}
}
