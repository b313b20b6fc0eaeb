package deliver

import (
	"cmp"
	"time"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/server/calendar/due"
)

// dueAt returns the instant at which the to-do of a reminder is due, or the zero time if it has no time of day.
func dueAt(r *fsm.Reminder) (at time.Time) {
	if r.Time != "" {
		list := due.ZoneOf(&todo.List{OwnerTZ: r.ListTZ})
		at, _ = due.Of(&todo.Entry{Date: r.Date, More: &todo.More{Time: r.Time, TZ: r.TZ}}, list, list)
	}
	return at.UTC()
}

// localDue returns when the to-do of a reminder is due for the recipient. zone is "" if it goes without saying. A converted time
// names its zone, because the recipient may be travelling.
func localDue(r *fsm.Reminder) (date, clock, zone string) {
	reader, err := due.Zone(r.ReaderTZ)
	switch at := dueAt(r); {
	case err != nil || at.IsZero():
		return r.Date, r.Time, cmp.Or(r.TZ, r.ListTZ)
	case cmp.Or(r.TZ, r.ListTZ, "UTC") == r.ReaderTZ:
		return r.Date, r.Time, r.TZ
	default:
		return at.In(reader).Format(time.DateOnly), at.In(reader).Format("15:04"), r.ReaderTZ
	}
}
