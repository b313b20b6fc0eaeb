package format

import (
	"fmt"
	"strings"
	"time"

	"todod/fsm/todo/due"
	"todod/httpapi/api"
)

// googleTasks reads Takeout's Tasks.json, which has all lists, or one list as Google's API returns it.
var googleTasks = reader{"Google Tasks", []string{".kind=tasks#taskLists", ".kind=tasks#tasks", ".items.kind=tasks#task", ".items.items.kind=tasks#task",
	".items.kind=tasks#tasks", ".items.kind=tasks#taskList"}, func(in *input) error {
	root, err := in.document()
	if err != nil {
		return err
	}
	if kind := root.get("kind").text(); kind == "tasks#tasks" || root.get("items.0.kind").peek() == "tasks#task" {
		googleList(in, root, true)
		return nil
	}
	first := true
	for list := range root.each("items") {
		googleList(in, list, first)
		first = false
	}
	return nil
}}

func googleList(in *input, list value, first bool) {
	name, schedules := list.get("title").text(), list.names("recurrences", "id", "schedule")
	list.get("kind").use()
	in.declare(api.List{Name: name})
	for task := range list.each("items") {
		e := in.entry(task.line(), googleFields)
		task.get("kind").use()
		e.From, e.untagged = name, first
		e.UID, e.Above, e.Title, e.Notes = task.get("id").text(), task.get("parent").text(), task.get("title").text(), task.get("notes").text()
		e.Done = oneOf(task.get("status"), map[string]bool{"completed": true, "needsaction": false})
		if task.get("deleted").truth() || e.Done && task.get("visibility").text() == "PAST_HIDDEN" {
			task.use()
			in.skip(e.Line, "%.100q was left out: it is deleted, or a past occurrence of a repeat", e.Title)
			continue
		}
		e.Created, e.Updated = task.get("created").time(), task.get("updated").time()
		e.completeAt(task.get("completed").time())
		for link := range task.each("links") {
			e.addNote(link.get("description").text() + link.get("desc").text() + " " + link.get("link").text())
		}
		series := task.get("task_recurrence_id").text()
		googleWhen(e, task, schedules[series], in.Zone)
		if rule := googleRule(schedules[series].get("interval")); rule != "" && !e.Done {
			e.Repeat, e.series, e.clamps = rule, series, true
		}
		in.emit(e)
	}
}

func googleWhen(e *Entry, task, schedule value, zone *time.Location) {
	if at := task.get("due").time(); !at.IsZero() { // only the day counts
		if e.Date = day(at); isMidnight(at.In(zone)) {
			e.Date = wallAt(at, zone).date
		} else if !isMidnight(at) {
			e.remark("the date %s was read as %s", at.Format(time.RFC3339), e.Date)
		}
	}
	if own, err := due.Zone(schedule.get("time_zone").text()); err == nil {
		zone = own
	}
	only := task.get("scheduled_time.1").raw == ""
	for s := range task.each("scheduled_time") {
		if !s.get("current").truth() && !only {
			continue
		}
		if at := s.get("start").time(); !at.IsZero() {
			e.setDue(wallTime{at: at.In(zone)}.local(zone))
		}
	}
}

// googleRule returns the interval of a schedule as an RRULE, "" if it is unknown.
func googleRule(interval value) string {
	for _, freq := range []string{"weekly", "daily", "monthly", "yearly"} {
		if interval.get(freq).isObject() {
			return everyN(strings.ToUpper(freq), int(interval.get("interval_multiplier").number())) + byDay(interval.get("weekly.day_of_week"))
		}
	}
	return ""
}

// everyN returns the RRULE for every nth day, week, month or year.
func everyN(freq string, n int) string {
	if n > 1 {
		return fmt.Sprintf("FREQ=%s;INTERVAL=%d", freq, n)
	}
	return "FREQ=" + freq
}

// byDay converts an array of English weekdays to a part of an RRULE.
func byDay(names value) string {
	var days []string
	for _, name := range names.members {
		day := oneOf(name, map[string]string{"monday": "MO", "tuesday": "TU", "wednesday": "WE", "thursday": "TH", "friday": "FR", "saturday": "SA", "sunday": "SU"})
		if day != "" && len(days) < 7 {
			days = append(days, day)
		}
	}
	if days == nil {
		return ""
	}
	return ";BYDAY=" + strings.Join(days, ",")
}
