package format

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"time"

	"todod/fsm/todo"
	"todod/fsm/todo/due"
)

// Google Takeout writes all lists into one Tasks.json. An import merges them into one list. To-dos of the second and later lists
// are tagged with the name of their list. Open subtasks, notes and repeats are kept.

type googleList struct {
	Title       string
	Items       []googleTask
	Recurrences []struct {
		ID       string
		Schedule googleSchedule
	}
}

type googleTask struct {
	ID         string
	Title      string
	Notes      string
	Parent     string
	Status     string
	Due        string
	Completed  string
	Created    string
	Updated    string
	Deleted    bool
	Visibility string // PAST_HIDDEN for earlier occurrences
	Series     string `json:"task_recurrence_id"`
	Scheduled  []struct {
		Start   string
		Current bool
	} `json:"scheduled_time"`
}

type googleSchedule struct {
	Zone     string `json:"time_zone"`
	Interval struct {
		Every                  int `json:"interval_multiplier"`
		Daily, Monthly, Yearly any
		Weekly                 *struct {
			Days []string `json:"day_of_week"`
		}
	}
}

// decodeGoogle reads the entire file into memory. Such files are small.
func decodeGoogle(r *source, opt Options, take yieldFunc) error {
	raw, err := io.ReadAll(io.LimitReader(r, maxWhole+1))
	if err != nil {
		return err
	}
	if len(raw) > maxWhole {
		return fatalFault(1, "the file is longer than %d MiB", maxWhole>>20)
	}
	var file struct{ Items []googleList }
	err = json.Unmarshal(r.text(raw), &file)
	if _, one := err.(*json.UnmarshalTypeError); err != nil && !one { // a mistyped field is ignored
		return fatalFault(1, "the file is not a Tasks.json of Google: %s", err)
	}
	line := 1
	for i, list := range file.Items {
		for _, task := range list.Items {
			if task.Deleted || task.Status == "completed" && task.Visibility == "PAST_HIDDEN" {
				continue
			}
			if before, after, found := bytes.Cut(raw, []byte(`"`+task.ID+`"`)); found {
				raw, line = after, line+bytes.Count(before, []byte{'\n'})
			} else {
				raw = nil
			}
			e := list.entry(&task, opt.Zone)
			e.Line = line
			if i > 0 {
				e.addTag(list.Title)
			}
			if !take(e, nil) {
				return io.EOF
			}
		}
	}
	return io.EOF
}

func (list *googleList) entry(task *googleTask, zone *time.Location) *Entry {
	e := &Entry{Above: task.Parent, Lacks: todo.AllFields &^ googleFields}
	e.UID, e.Title, e.Notes, e.Done = task.ID, task.Title, task.Notes, task.Status == "completed"
	e.Created, _ = time.Parse(time.RFC3339, task.Created)
	e.Updated, _ = time.Parse(time.RFC3339, task.Updated)
	if at, err := time.Parse(time.RFC3339, task.Completed); err == nil && e.Done {
		e.Completed = &at
	}
	e.Date, _, _ = strings.Cut(task.Due, "T") // only the date part is meaningful
	rule := ""
	for _, r := range list.Recurrences {
		if r.ID == task.Series && r.ID != "" {
			rule = r.Schedule.rule()
			if own, err := due.Zone(r.Schedule.Zone); err == nil {
				zone = own
			}
		}
	}
	for _, s := range task.Scheduled {
		if at, err := time.Parse(time.RFC3339, s.Start); err == nil && (s.Current || len(task.Scheduled) == 1) {
			at = at.In(zone)
			if e.Date = at.Format(time.DateOnly); at.Format("15:04") != "00:00" {
				e.Time, e.TZ = at.Format("15:04"), zone.String()
			}
		}
	}
	if !e.Done && rule != "" {
		e.Repeat, e.series = rule, task.Series
	}
	return e
}

// rule returns a schedule as an RRULE, "" if it is unknown.
func (s *googleSchedule) rule() string {
	rule := ""
	switch in := s.Interval; {
	case in.Weekly != nil:
		rule = "FREQ=WEEKLY"
		days := make([]string, len(in.Weekly.Days))
		for i, day := range in.Weekly.Days {
			days[i] = day[:min(2, len(day))]
		}
		if len(days) > 0 {
			rule += ";BYDAY=" + strings.Join(days, ",")
		}
	case in.Daily != nil:
		rule = "FREQ=DAILY"
	case in.Monthly != nil:
		rule = "FREQ=MONTHLY"
	case in.Yearly != nil:
		rule = "FREQ=YEARLY"
	default:
		return ""
	}
	if s.Interval.Every > 1 {
		rule += fmt.Sprintf(";INTERVAL=%d", s.Interval.Every)
	}
	return rule
}
