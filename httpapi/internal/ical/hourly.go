package ical

import (
	"cmp"
	"regexp"
	"strconv"
	"time"

	"todod/httpapi/internal/intake"
	"todod/server/calendar/due"
)

// hourlyRule matches the rules that repeat at an even distance of hours or minutes. A to-do cannot have them as its repeat.
var hourlyRule = regexp.MustCompile(
	`^(?:;(?:FREQ=(HOURLY|MINUTELY)|INTERVAL=([1-9][0-9]{0,4})|COUNT=([1-9][0-9]{0,8})|UNTIL=([0-9TZ]+)|WKST=..))+$`)

// AdvanceHourly returns a completed to-do as open at its first time after the completion, if a client gave it a rule in hours or
// minutes. It returns nil for other to-dos, for a series with overrides or extra dates, and at the end of the series.
// The field Repeat cannot hold such a rule, so the rule is only in the stored calendar object.
func AdvanceHourly(done *intake.Todo, clock due.Clock) *intake.Todo {
	open := *done
	open.Done = false
	o := objectOf(&open)
	if o == nil || done.Completed == nil || len(o.todos.overrides) > 0 || o.todos.master.get("RDATE") != nil ||
		len(o.todos.master.rawLines("RRULE")) != 1 {
		return nil
	}

	s := o.todos
	match := hourlyRule.FindStringSubmatch(";" + withoutEndlessCount(s.master.upperValue("RRULE")))
	from := s.masterSpan()
	if match == nil || match[1] == "" || !from.due.hasTime {
		return nil
	}

	frequency, intervalText, countText, untilText := match[1], match[2], match[3], match[4]
	interval, _ := strconv.Atoi(cmp.Or(intervalText, "1"))
	step := time.Duration(interval) * map[string]time.Duration{"HOURLY": time.Hour, "MINUTELY": time.Minute}[frequency]
	first := cmp.Or(from.start, from.due)
	excluded := map[moment]bool{}
	for _, p := range s.values("EXDATE") {
		excluded[s.moment(p).in(first.tz)] = true
	}

	completedUTC := moment{wall: done.Completed.UTC(), hasTime: true, tz: "UTC", isSet: true}
	completed := completedUTC.in(cmp.Or(from.due.tz, clock.Zone.String()))
	// Count the steps to the first due time after the completion, and then past the excluded times.
	steps := max(0, completed.wall.Sub(from.due.wall)/step) + 1
	advanced := func(at moment) moment { // by the wall clock (RFC 5545, section 3.3.10)
		if at.isSet {
			at.wall = at.wall.Add(steps * step)
		}
		return at
	}
	for excluded[advanced(first)] {
		steps++
	}

	count, _ := strconv.Atoi(countText)
	until, hasUntil := parseMoment(untilText)
	if !until.hasTime { // a date includes its whole day
		until.wall = until.wall.Add(24*time.Hour - time.Second)
	}
	if count > 0 && int64(steps) >= int64(count) {
		return nil
	}
	if hasUntil && advanced(first).wall.After(until.in(first.tz).wall) {
		return nil
	}

	if count > 0 {
		s.master.set("RRULE", countOfRule.ReplaceAllString(s.master.get("RRULE").raw, "COUNT="+strconv.Itoa(count-int(steps))))
	}

	to := span{advanced(from.start), advanced(from.due)}
	s.shiftAlarms(to.due.instant(clock.Zone).Sub(from.due.instant(clock.Zone)))
	s.setSpan(s.master, to)
	s.master.setStatus("NEEDS-ACTION")
	// Read the to-do back from the changed object. true says that the series has advanced.
	ed := edit{todoSet: s, before: &open, after: &open, clock: clock}
	return ed.result(o, true)
}
