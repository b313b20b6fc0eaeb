package todo

// Alarm is an instant at which a reminder of a to-do rings. Package alarm computes it.
type Alarm struct {
	At   int64  // Unix ms
	Wall int64  // of a floating time: the local time in ms, as if it were UTC; otherwise 0
	Date string // date of the occurrence, which may be a later one for a repeating to-do; "" for none
}

// Watermark divides a to-do's alarms. Alarms up to it are over: they have rung, or were already past when set.
type Watermark struct {
	At   int64 // covers all alarms up to this instant, Unix ms
	Wall int64 // covers floating alarms up to this local time, so they do not ring again in another time zone

	// SetAt is when the to-do got its time or its reminders, in Unix ms, or 0 if that is unknown. Alarms up to it have never rung.
	SetAt int64

	// Former is set once the list has moved to another time zone.
	Former FormerZone
}

// FormerZone is the time zone in which a watermark was set. A move can put a pending floating alarm before the watermark, so
// such an alarm is over only if it is up to At in both zones.
type FormerZone struct {
	Name string // an IANA name; "" if the list has not moved
	At   int64  // Watermark.At at the time of the move
}

// Over reports whether an alarm is over. It does not apply Former.At, which needs time zone data: package alarm does.
func (m Watermark) Over(a Alarm) bool {
	if a.Wall == 0 {
		return a.At <= m.At
	}
	return a.Wall <= m.Wall || m.Former.Name == "" && a.At <= m.At
}

// SilentUntil returns the watermark with all alarms up to an instant over, in whatever zone the list was.
func (m Watermark) SilentUntil(at int64) Watermark {
	m.At = max(m.At, at)
	if at > m.Former.At {
		m.Former = FormerZone{}
	}
	return m
}

// Rang returns the watermark after an alarm has rung.
func (m Watermark) Rang(a Alarm) Watermark {
	m.At = max(m.At, a.At)
	m.Wall = max(m.Wall, a.Wall)
	return m
}

// Rings reports whether a to-do may have alarms: it is open and has reminders.
func (e *Entry) Rings() bool { return !e.Done && e.More != nil && len(e.More.Remind) > 0 }

// alarmFields are the fields that decide when a to-do rings.
const alarmFields = FieldTime | FieldTZ | FieldRepeat | FieldRepeatFrom | FieldRemind

// SameAlarms reports whether two versions of a to-do ring at the same times.
func (e *Entry) SameAlarms(o *Entry) bool {
	return e.Rings() == o.Rings() && e.Date == o.Date &&
		(e.More == o.More || e.More.Get().differingFields(o.More.Get())&alarmFields == 0)
}
