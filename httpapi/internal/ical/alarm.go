package ical

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"todod/fsm/todo"
	"todod/httpapi/internal/intake"
	"todod/server/calendar/due"
	"todod/server/calendar/recur"
)

// atDue is the reminder at the due time.
const atDue = "PT0S"

func isLocationAlarm(alarm *component) bool {
	return cmp.Or(alarm.get("PROXIMITY"), alarm.get("X-APPLE-PROXIMITY")) != nil
}

// triggerOf returns the TRIGGER of an alarm that rings at a time, or nil. Apple marks "no alarm" with ACTION:NONE or a date in 1976.
func triggerOf(alarm *component) *prop {
	at, isAbsolute := parseMoment(alarm.upperValue("TRIGGER"))
	isPlaceholder := isAbsolute && at.wall.Year() <= 1976
	if isPlaceholder || isLocationAlarm(alarm) || alarm.upperValue("ACTION") == "NONE" {
		return nil
	}
	return alarm.get("TRIGGER")
}

// fromStart reports whether a trigger is relative to the start, which is the default (RFC 5545, section 3.8.6.3).
func fromStart(trigger *prop) bool {
	_, relative := parseLength(trigger.value)
	return relative && !strings.EqualFold(trigger.params["RELATED"], "END")
}

func triggerAt(t time.Time) string { return "TRIGGER;VALUE=DATE-TIME:" + Stamp(t) }

// plainTrigger returns the TRIGGER for a reminder.
func plainTrigger(remind string) string {
	if at, err := time.Parse(time.RFC3339, remind); err == nil {
		return triggerAt(at)
	}
	return "TRIGGER;RELATED=END:" + remind
}

// alarmReader converts the VALARMs of a to-do to reminders.
type alarmReader struct {
	zoneNames
	regular, current span
	clock            due.Clock
	isFixed          func(instant string) bool // the instant is a reminder that was set through the API
}

func defaultClock() due.Clock { return due.ClockOf(&todo.List{}, "") }

func (s *todoSet) alarmReader(clock due.Clock, fixed func(string) bool) *alarmReader {
	if clock.Zone == nil {
		clock = defaultClock()
	}
	_, current := s.currentOccurrence()
	return &alarmReader{s.zoneNames, s.masterSpan(), current, clock, fixed}
}

// reminder converts a TRIGGER to a reminder: an offset from the due time such as "-PT15M", or an RFC 3339 instant.
// It returns "" for a missing or invalid trigger. An instant that equals the due time becomes the offset atDue, unless
// it was set as an instant through the API.
func (r *alarmReader) reminder(trigger *prop) string {
	if trigger == nil {
		return ""
	}
	offset, relative := parseLength(trigger.value)
	switch {
	case relative && fromStart(trigger) && r.current.start.isSet:
		return r.afterStart(offset)
	case relative:
		return offset.String()
	}
	absolute := r.moment(trigger)
	if !absolute.isSet {
		return ""
	}
	at := absolute.instant(time.UTC)
	text := at.Format(time.RFC3339)
	isDueTime := r.regular.due.tz != "" && at.Equal(r.regular.due.instant(time.UTC))
	if !isDueTime || r.isFixed(text) {
		return text
	}
	return atDue
}

// afterStart converts an offset l from the start to a reminder, which counts from the due time. Without a due date,
// the reminder is an RFC 3339 instant.
func (r *alarmReader) afterStart(l length) string {
	ringTime := func(m moment, l length) time.Time {
		alarm, _ := due.Reminder(&todo.Entry{Date: m.date(), More: &todo.More{Time: m.clock(), TZ: m.tz}}, l.String(), r.clock)
		return time.UnixMilli(alarm.At).UTC()
	}
	start, end := r.current.start, r.current.due
	if end.hasTime {
		start = r.current.normalized().start
	}
	ringsAt := ringTime(start, l)
	if !end.isSet {
		return ringsAt.Format(time.RFC3339)
	}
	// Prefer calendar days, which keep the time of day when clocks change, if they give the same instant.
	inDays := length{days: l.days - daysBetween(start.date(), end.date()), exact: l.exact}
	if ringTime(end, inDays).Equal(ringsAt) {
		return inDays.String()
	}
	dueAt := end.instant(r.clock.Zone).Truncate(time.Minute)
	return length{exact: ringsAt.Sub(dueAt)}.String()
}

// details returns the facts of an alarm that its reminder lacks.
func (r *alarmReader) details(alarm *component) (t recur.Trigger) {
	start, end := r.regular.start, r.regular.due
	trigger := triggerOf(alarm)
	if fromStart(trigger) && start.isSet && (start != end || r.current.start != r.current.due) && (end.hasTime || !start.hasTime) {
		l, _ := parseLength(trigger.value)
		t.Start = l.String()
	}
	n, _ := strconv.Atoi(alarm.upperValue("REPEAT"))
	if pause, _ := ParseDuration(alarm.upperValue("DURATION")); n > 0 && pause > 0 {
		t.Repeat, t.Every = n, int(pause/time.Second)
	}
	return t
}

// readAlarms converts the VALARMs to reminders. It keeps their other lines in the to-do's X field, by reminder, so that
// they can be written again. Details of their triggers go into series.
func (v *vtodo) readAlarms(r *alarmReader, series *recur.Series) {
	e := v.todo
	alarms := v.master.alarms()
	reminds := make([]string, len(alarms))
	for i, alarm := range alarms {
		trigger := triggerOf(alarm)
		reminds[i] = r.reminder(trigger)
		switch {
		case reminds[i] != "":
			e.Remind = append(e.Remind, reminds[i])
		case trigger != nil:
			v.remarkDropped(trigger, "it is no time")
		case isLocationAlarm(alarm):
			e.Remark("a reminder at a place is kept for other programs: todod does not know where you are")
		}
	}
	e.RepairReminders()

	// Both maps have, by reminder, the lines of each of its alarms. propLines has the properties, such as ACTION.
	// extraLines has a TRIGGER that todod would write differently, and nested components.
	propLines, extraLines := map[string][][]string{}, map[string][][]string{}
	series.Triggers = map[string]recur.Trigger{}
	for i, alarm := range alarms {
		remind := reminds[i]
		if !slices.Contains(e.Remind, remind) {
			remind = ""                                   // the key for alarms that gave no reminder
			if !v.fromCalDAV && !isLocationAlarm(alarm) { // of those, an import keeps only location alarms
				continue
			}
		} else if details := r.details(alarm); details != (recur.Trigger{}) {
			series.Triggers[remind] = details
		}
		props, extra := v.alarmLines(alarm, remind, r.regular)
		propLines[remind] = append(propLines[remind], props)
		extraLines[remind] = append(extraLines[remind], extra)
	}

	if others := propLines[""]; others != nil {
		e.KeepInX(alarmsField, others)
	}
	maps.DeleteFunc(propLines, func(remind string, all [][]string) bool {
		if remind == "" { // stored above
			return true
		}
		return len(all) == 1 && v.plainAlarm(all[0]) // todod can generate it
	})
	if len(propLines) > 0 {
		e.KeepInX(remindField, propLines)
	}
	maps.DeleteFunc(extraLines, func(_ string, all [][]string) bool { return len(slices.Concat(all...)) == 0 })
	if len(extraLines) > 0 {
		e.KeepInX(triggersField, extraLines)
	}
}

// alarmLines splits an alarm for storage. extra has its nested components, after its TRIGGER if the reminder gives another one.
func (v *vtodo) alarmLines(alarm *component, remind string, at span) (own, extra []string) {
	for _, p := range alarm.props {
		if p.name != "TRIGGER" || remind == "" {
			own = v.appendKept(own, p)
		}
	}
	if t := triggerOf(alarm); remind != "" && t.raw != plainTrigger(remind) && (at.start.isSet || !fromStart(t)) {
		extra = v.appendKept(extra, t)
	}
	return own, v.appendKeptParts(extra, alarm.parts)
}

// plainAlarm reports whether todod's own alarm can replace these lines. An import does not keep the text of a simple alarm.
func (v *vtodo) plainAlarm(lines []string) bool {
	if v.fromCalDAV {
		return slices.Equal(slices.Sorted(slices.Values(lines)), defaultAlarm(v.todo))
	}
	return !slices.ContainsFunc(componentOf(lines).props, func(p *prop) bool { return p.name != "ACTION" && p.name != "DESCRIPTION" })
}

// defaultAlarm returns the lines of the default VALARM, without the trigger.
func defaultAlarm(e *intake.Todo) []string {
	return []string{"ACTION:DISPLAY", "DESCRIPTION:" + escapeText(e.Title)}
}

// addAlarms writes the VALARMs of a to-do, with the lines that c.x preserves for them. dates are the lines that were
// written for its start and due date.
func (c *Encoder) addAlarms(e *intake.Todo, dates []string) {
	var written span
	if len(e.Remind) > 0 {
		written = zoneNames{}.span(componentOf(dates))
		if written.due.hasTime && written.due.tz == "" {
			written.due.tz = e.TZ // only a VTIMEZONE names the zone
		}
	}

	// Preserved lines are stored by reminder. A reminder whose instant was edited finds its lines under the former one.
	formerKeys := c.x.formerInstants(e.Remind)
	for _, remind := range e.Remind {
		key := cmp.Or(formerKeys[remind], remind)
		alarms := c.x.Remind[key]
		if len(alarms) == 0 {
			alarms = [][]string{defaultAlarm(e)}
		}
		for i, lines := range alarms {
			keptTrigger, nested := c.x.alarmExtras(key, i, len(alarms))
			if key != remind {
				keptTrigger = nil // it names the former time
			}
			c.addAlarm(slices.Concat(lines, []string{triggerLine(e, remind, keptTrigger, written)}, nested))
		}
	}

	for i, lines := range c.x.Alarms { // the alarms that are no reminders
		_, nested := c.x.alarmExtras("", i, len(c.x.Alarms))
		c.addAlarm(slices.Concat(lines, nested))
	}
}

func (c *Encoder) addAlarm(lines []string) {
	c.lines(slices.Concat([]string{"BEGIN:VALARM"}, lines, []string{"END:VALARM"}))
}

// triggerLine returns the TRIGGER line for a reminder. It prefers kept, the client's original trigger or nil, as long as
// that still fits the dates of the object.
func triggerLine(e *intake.Todo, remind string, kept *prop, dates span) string {
	end := cmp.Or(dates.due, dates.start)
	switch instant := (zoneNames{}).moment(kept); {
	case instant.isSet && remind == atDue: // an absolute trigger follows a due time that has a zone
		if end.tz != "" && instant.instant(time.UTC).Equal(end.instant(time.UTC)) {
			return kept.raw
		} else if end.tz != "" {
			return triggerAt(end.instant(time.UTC))
		}
	case instant.isSet:
		return kept.raw
	// A relative trigger fits as long as the object has the date from which it counts.
	case kept != nil && fromStart(kept) && dates.start.isSet:
		return kept.raw
	case kept != nil && !fromStart(kept) && dates.due.isSet:
		return kept.raw
	}
	if !isInstant(remind) && !dates.due.isSet && e.Date != "" { // the object has its date in DTSTART alone
		return "TRIGGER:" + remind
	}
	return plainTrigger(remind)
}

func isInstant(remind string) bool { return strings.HasSuffix(remind, "Z") }

// formerInstants maps each new absolute reminder to a removed one whose alarm x still holds. So an alarm keeps its
// properties when its time changes. It returns nil unless equally many were added and removed.
func (x *davX) formerInstants(reminds []string) map[string]string {
	if len(x.Remind) == 0 {
		return nil
	}
	gone := slices.DeleteFunc(slices.Sorted(maps.Keys(x.Remind)), func(r string) bool {
		return !isInstant(r) || slices.Contains(reminds, r)
	})
	added := slices.DeleteFunc(slices.Clone(reminds), func(r string) bool { return !isInstant(r) || x.Remind[r] != nil })
	if len(gone) != len(added) {
		return nil
	}
	former := map[string]string{}
	for i, remind := range added {
		former[remind] = gone[i]
	}
	return former
}

// alarmExtras returns the trigger and the nested components of alarm i of the n alarms of a reminder.
func (x *davX) alarmExtras(remind string, i, n int) (trigger *prop, nested []string) {
	if len(x.Triggers[remind]) != n {
		return nil, nil
	}
	if nested = x.Triggers[remind][i]; len(nested) > 0 && isCleanLine(nested[0]) {
		if trigger = componentOf(nested[:1]).get("TRIGGER"); trigger != nil {
			nested = nested[1:]
		}
	}
	if !areComponents(nested) {
		nested = nil
	}
	return trigger, nested
}
