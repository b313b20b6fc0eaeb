package ical

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"todod/fsm/todo"
	"todod/fsm/todo/due"
	"todod/fsm/todo/recur"
	"todod/httpapi/internal/intake"
)

// atDue is the reminder at the due time.
const atDue = "PT0S"

func atPlace(alarm *component) bool {
	return cmp.Or(alarm.get("PROXIMITY"), alarm.get("X-APPLE-PROXIMITY")) != nil
}

// triggerOf returns the TRIGGER of an alarm that rings at a time, or nil. Apple marks "no alarm" with ACTION:NONE or a date in 1976.
func triggerOf(alarm *component) *prop {
	if at, ok := parseMoment(alarm.word("TRIGGER")); ok && at.wall.Year() <= 1976 || atPlace(alarm) || alarm.word("ACTION") == "NONE" {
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
	fixed            func(instant string) bool // the instant is a reminder that was set through the API
}

func defaultClock() due.Clock { return due.ClockOf(&todo.List{}, "") }

func (s *todoSet) alarmReader(clock due.Clock, fixed func(string) bool) *alarmReader {
	if clock.Zone == nil {
		clock = defaultClock()
	}
	_, current := s.current()
	return &alarmReader{s.zoneNames, s.regular(), current, clock, fixed}
}

// reminder returns the reminder that rings with a trigger, "" for none. An instant equal to the due time becomes relative to it.
func (r *alarmReader) reminder(trigger *prop) string {
	if trigger == nil {
		return ""
	}
	l, relative := parseLength(trigger.value)
	switch {
	case relative && fromStart(trigger) && r.current.start.set:
		return r.afterStart(l)
	case relative:
		return l.String()
	}
	m := r.moment(trigger)
	if !m.set {
		return ""
	}
	at := m.instant(time.UTC)
	if text := at.Format(time.RFC3339); r.regular.due.tz == "" || !at.Equal(r.regular.due.instant(time.UTC)) || r.fixed(text) {
		return text
	}
	return atDue
}

// afterStart returns the reminder that rings some time after the start. Without a due date it is an instant.
func (r *alarmReader) afterStart(l length) string {
	ring := func(m moment, l length) time.Time {
		a, _ := due.Reminder(&todo.Entry{Date: m.date(), More: &todo.More{Time: m.clock(), TZ: m.tz}}, l.String(), r.clock)
		return time.UnixMilli(a.At).UTC()
	}
	start, end := r.current.start, r.current.due
	if end.timed {
		start = r.current.valid().start
	}
	at := ring(start, l)
	if !end.set {
		return at.Format(time.RFC3339)
	}
	if days := (length{l.days - daysBetween(start.date(), end.date()), l.exact}); ring(end, days).Equal(at) {
		return days.String()
	}
	return length{exact: at.Sub(end.instant(r.clock.Zone).Truncate(time.Minute))}.String()
}

// details returns the facts of an alarm that its reminder lacks.
func (r *alarmReader) details(alarm *component) (t recur.Trigger) {
	start, end := r.regular.start, r.regular.due
	trigger := triggerOf(alarm)
	if fromStart(trigger) && start.set && (start != end || r.current.start != r.current.due) && (end.timed || !start.timed) {
		l, _ := parseLength(trigger.value)
		t.Start = l.String()
	}
	n, _ := strconv.Atoi(alarm.word("REPEAT"))
	if pause, _ := ParseDuration(alarm.word("DURATION")); n > 0 && pause > 0 {
		t.Repeat, t.Every = n, int(pause/time.Second)
	}
	return t
}

// alarms sets the reminders of the to-do, and keeps the rest of its alarms in x.
func (v *vtodo) alarms(r *alarmReader, series *recur.Series) {
	e, alarms := v.e, v.master.alarms()
	reminds := make([]string, len(alarms))
	for i, alarm := range alarms {
		trigger := triggerOf(alarm)
		switch reminds[i] = r.reminder(trigger); {
		case reminds[i] != "":
			e.Remind = append(e.Remind, reminds[i])
		case trigger != nil:
			v.lost(trigger, "it is no time")
		case atPlace(alarm):
			e.Remark("a reminder at a place is kept for other programs: todod does not know where you are")
		}
	}
	e.RepairReminders()

	lines, more := map[string][][]string{}, map[string][][]string{}
	series.Triggers = map[string]recur.Trigger{}
	for i, alarm := range alarms {
		remind := reminds[i]
		if !slices.Contains(e.Remind, remind) {
			remind = ""
			if !v.dav && !atPlace(alarm) {
				continue
			}
		} else if t := r.details(alarm); t != (recur.Trigger{}) {
			series.Triggers[remind] = t
		}
		own, extra := v.alarmLines(alarm, remind, r.regular)
		lines[remind], more[remind] = append(lines[remind], own), append(more[remind], extra)
	}

	if others := lines[""]; others != nil {
		e.KeepInX(alarmsField, others)
	}
	maps.DeleteFunc(lines, func(remind string, all [][]string) bool { return remind == "" || len(all) == 1 && v.plainAlarm(all[0]) })
	if len(lines) > 0 {
		e.KeepInX(remindField, lines)
	}
	maps.DeleteFunc(more, func(_ string, all [][]string) bool { return len(slices.Concat(all...)) == 0 })
	if len(more) > 0 {
		e.KeepInX(triggersField, more)
	}
}

// alarmLines splits an alarm for storage. extra has its nested components, after its TRIGGER if the reminder gives another one.
func (v *vtodo) alarmLines(alarm *component, remind string, at span) (own, extra []string) {
	for _, p := range alarm.props {
		if p.name != "TRIGGER" || remind == "" {
			own = v.kept(own, p)
		}
	}
	if t := triggerOf(alarm); remind != "" && t.raw != plainTrigger(remind) && (at.start.set || !fromStart(t)) {
		extra = v.kept(extra, t)
	}
	return own, v.keptParts(extra, alarm.parts)
}

// plainAlarm reports whether todod's own alarm can replace these lines. An import does not keep the text of a simple alarm.
func (v *vtodo) plainAlarm(lines []string) bool {
	if v.dav {
		return slices.Equal(slices.Sorted(slices.Values(lines)), defaultAlarm(v.e))
	}
	return !slices.ContainsFunc(componentOf(lines).props, func(p *prop) bool { return p.name != "ACTION" && p.name != "DESCRIPTION" })
}

// defaultAlarm returns the lines of the default VALARM, without the trigger.
func defaultAlarm(e *intake.Todo) []string {
	return []string{"ACTION:DISPLAY", "DESCRIPTION:" + escapeText(e.Title)}
}

// alarms writes the VALARMs of a to-do. dates are the lines that were written for its start and due date.
func (c *Encoder) alarms(e *intake.Todo, dates []string) {
	var at span
	if len(e.Remind) > 0 {
		if at = (zoneNames{}).span(componentOf(dates)); at.due.timed && at.due.tz == "" {
			at.due.tz = e.TZ // only a VTIMEZONE names the zone
		}
	}

	was := c.x.formerInstants(e.Remind)
	for _, remind := range e.Remind {
		key := cmp.Or(was[remind], remind)
		alarms := c.x.Remind[key]
		if len(alarms) == 0 {
			alarms = [][]string{defaultAlarm(e)}
		}
		for i, lines := range alarms {
			kept, nested := c.x.extra(key, i, len(alarms))
			if key != remind {
				kept = nil
			}
			c.alarm(slices.Concat(lines, []string{triggerLine(e, remind, kept, at)}, nested))
		}
	}

	for i, lines := range c.x.Alarms {
		_, nested := c.x.extra("", i, len(c.x.Alarms))
		c.alarm(slices.Concat(lines, nested))
	}
}

func (c *Encoder) alarm(lines []string) {
	c.lines(slices.Concat([]string{"BEGIN:VALARM"}, lines, []string{"END:VALARM"}))
}

// triggerLine returns the TRIGGER of a reminder: the client's own, if there is one and the object has the date to which it refers.
func triggerLine(e *intake.Todo, remind string, kept *prop, at span) string {
	end := cmp.Or(at.due, at.start)
	switch instant := (zoneNames{}).moment(kept); {
	case instant.set && remind == atDue:
		if end.tz != "" && instant.instant(time.UTC).Equal(end.instant(time.UTC)) {
			return kept.raw
		} else if end.tz != "" {
			return triggerAt(end.instant(time.UTC))
		}
	case instant.set, kept != nil && fromStart(kept) && at.start.set, kept != nil && !fromStart(kept) && at.due.set:
		return kept.raw
	}
	if !isInstant(remind) && !at.due.set && e.Date != "" {
		return "TRIGGER:" + remind
	}
	return plainTrigger(remind)
}

func isInstant(remind string) bool { return strings.HasSuffix(remind, "Z") }

// formerInstants pairs new reminders at an instant with the kept alarms whose instants are gone, if there are equally many.
// So an alarm keeps its properties when its time changes.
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
	was := map[string]string{}
	for i, remind := range added {
		was[remind] = gone[i]
	}
	return was
}

// extra returns the trigger and the nested components of alarm i of the n alarms of a reminder.
func (x *davX) extra(remind string, i, n int) (trigger *prop, nested []string) {
	if len(x.Triggers[remind]) != n {
		return nil, nil
	}
	if nested = x.Triggers[remind][i]; len(nested) > 0 && clean(nested[0]) {
		if trigger = componentOf(nested[:1]).get("TRIGGER"); trigger != nil {
			nested = nested[1:]
		}
	}
	if !areComponents(nested) {
		nested = nil
	}
	return trigger, nested
}
