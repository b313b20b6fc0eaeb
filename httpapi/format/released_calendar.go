package format

import (
	"iter"
	"reflect"
	"time"

	"todod/fsm/todo/due"
	"todod/httpapi/internal/ical"
)

// The names in this file were released, so they stay. Package ical does their work, and new code in httpapi calls it directly.

// Scope says what new dates of a repeating to-do move. The zero Scope moves the series, unless its current occurrence
// was moved before.
type Scope string

// The scopes.
const (
	Occurrence Scope = "occurrence" // only the current one; the later ones keep their dates
	Series     Scope = "series"     // the series, which goes on from the new dates
)

// Errors of ReadObject.
var (
	ErrNoCalendar = ical.ErrNoCalendar
	ErrNoTodo     = ical.ErrNoTodo
	ErrTooLarge   = ical.ErrTooLarge
	ErrTwoUIDs    = ical.ErrTwoUIDs
)

// Object is a to-do as a CalDAV client wrote it: a calendar object resource of RFC 4791.
type Object struct {
	UID   string
	Done  bool      // the next occurrence was completed, and the series continues
	At    time.Time // time of that completion; zero if not given
	Ended bool      // the whole series is cancelled or over, so it must not advance
	Clock due.Clock // of the list; the caller may set it for alarms that refer to a floating start
	// Regular makes Entry use the dates of the series, even if its first occurrence was moved. Set it if EditObject will not be
	// called on completion, because the series would then keep the time of that occurrence.
	Regular bool

	parsed ical.Object
}

func objectOf(o *ical.Object, err error) (*Object, error) {
	if err != nil {
		return nil, err
	}
	return &Object{UID: o.UID, Done: o.Done, At: o.At, Ended: o.Ended, parsed: *o}, nil
}

// ReadObject parses an object from a CalDAV client. It tolerates unusual values and fails only with one of the errors above.
//
// Deprecated: todod no longer calls it. It stays for programs that do.
func ReadObject(text []byte) (*Object, error) { return objectOf(ical.ReadObject(text)) }

// Entry converts the object to a to-do. old is the stored to-do, or nil for a new one. The result has the fields of a new
// to-do, plus the details of old that the client could not see. If the client changed nothing, it equals old.
//
// Deprecated: todod no longer calls it. It stays for programs that do.
func (o *Object) Entry(old *Entry) *Entry {
	parsed := o.parsed
	parsed.Done, parsed.Clock, parsed.Regular = o.Done, o.Clock, o.Regular
	t := parsed.Entry(todoOf(old))
	if reflect.DeepEqual(t, todoOf(old)) {
		return new(*old)
	}
	return Entry{}.with(t)
}

// WriteObject encodes a to-do for CalDAV clients. They cache the output by ETag, so a release changes it only to correct it.
//
// Deprecated: todod no longer calls it. It stays for programs that do.
func WriteObject(e *Entry) []byte { return ical.WriteObject(todoOf(e)) }

// EditObject applies a change of a to-do to its calendar object, and returns the to-do that the changed object describes. It
// may differ from after in its dates, its reminders and x. If next is true, before was completed and after has the next date
// and rule of its series. clock is that of the list. The result is nil if the change needs nothing more.
//
// Deprecated: todod no longer calls it. It stays for programs that do.
func EditObject(before, after *Entry, next bool, clock due.Clock) *Entry {
	return after.with(ical.EditObject(todoOf(before), todoOf(after), next, clock))
}

// EditInScope is EditObject for a change that does not complete the to-do.
//
// Deprecated: todod no longer calls it. It stays for programs that do.
func EditInScope(before, after *Entry, scope Scope, clock due.Clock) *Entry {
	return after.with(ical.EditInScope(todoOf(before), todoOf(after), ical.Scope(scope), clock))
}

// EditAndMark is EditInScope, and marks a postponement for ClientView.
//
// Deprecated: todod no longer calls it. It stays for programs that do.
func EditAndMark(before, after *Entry, scope Scope, clock due.Clock) *Entry {
	return after.with(ical.EditAndMark(todoOf(before), todoOf(after), ical.Scope(scope), clock))
}

// AdvanceHourly returns a completed to-do as open at its first time after the completion, if a client gave it a rule in hours or
// minutes. It returns nil for other to-dos, for a series with overrides or extra dates, and at the end of the series.
//
// Deprecated: todod no longer calls it. It stays for programs that do.
func AdvanceHourly(done *Entry, clock due.Clock) *Entry {
	return done.with(ical.AdvanceHourly(todoOf(done), clock))
}

// HasOverrides reports whether the x of a to-do may hold changed occurrences. It does not parse x.
func HasOverrides(x string) bool { return ical.HasOverrides(x) }

// ClientView converts between a stored object and the form that phones read rightly. A postponed to-do is one VTODO with the
// postponed dates, because Tasks.org stops syncing a list at an object with two. A floating time gets the zone of its list.
type ClientView struct {
	Zone string // IANA name for floating times; "" leaves them floating
}

// Write is WriteObject in the form of the view.
//
// Deprecated: todod no longer calls it. It stays for programs that do.
func (v ClientView) Write(e *Entry) (text []byte) { return ical.ClientView(v).Write(todoOf(e)) }

// Read parses a client's update of old, which ReadObject has accepted, and undoes what Write did. earlier yields the to-do before
// each change of its date, newest first. Overdue series may have been advanced to their first date after now.
//
// Deprecated: todod no longer calls it. It stays for programs that do.
func (v ClientView) Read(text []byte, old *Entry, earlier iter.Seq[*Entry], now time.Time) (*Object, error) {
	changes := func(yield func(ical.Change) bool) {
		earlier(func(e *Entry) bool { return yield(ical.Change{Before: todoOf(e)}) })
	}
	return objectOf(ical.ClientView(v).Read(text, ical.Target{Zone: time.UTC, Old: todoOf(old), Changes: changes, Now: now}))
}

// Line is a content line of an iCalendar object, for filters.
type Line struct {
	Name   string // in upper case
	Value  string // without escapes
	Params map[string]string
	At     time.Time     // the value if it is a date or a time, else zero
	Day    bool          // the value is a date, and At is its midnight
	Length time.Duration // of a DURATION
}

// Lines parses the output of WriteObject. It interprets floating times in zone.
func Lines(text []byte, zone *time.Location) (all []Line) {
	for _, line := range ical.Lines(text, zone) {
		all = append(all, Line(line))
	}
	return all
}

// ZoneOf returns the IANA name of a calendar's VTIMEZONE, or "" if the zone is missing or unknown.
//
// Deprecated: todod no longer calls it. It stays for programs that do.
func ZoneOf(calendar []byte) string { return ical.ZoneOf(calendar) }

// Event is a to-do as a calendar shows it.
type Event struct {
	UID, Title string
	Start      time.Time // of an all-day event: its midnight in UTC
	AllDay     bool
	Sequence   uint64 // rises when the event changes
	Changed    time.Time
}

// AppendEvents appends an iCalendar object (RFC 5545) to which calendars can subscribe. Times are in UTC, so it needs no VTIMEZONE.
// The events leave their time free.
//
// Deprecated: todod no longer calls it. It stays for programs that do.
func AppendEvents(b []byte, name string, events []Event) []byte {
	all := make([]ical.Event, len(events))
	for i, e := range events {
		all[i] = ical.Event(e)
	}
	return ical.AppendEvents(b, name, all)
}
