package format

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/tidwall/gjson"

	"todod/fsm/todo"
	"todod/httpapi/internal/intake"
)

type taskDecoder struct{ zone *time.Location }

// decodeTask is the decoder of Taskwarrior's JSON. It emits a to-do for each task, and reports unreadable tasks and
// unknown keys of annotations.
func decodeTask(r *intake.Source, opt Options, take yieldFunc) error {
	return (&input{Options: opt, src: r, take: take}).run(&reader{program: "Taskwarrior", read: func(in *input) error {
		w := newJSONWalk(in)
		w.item = func(line int, raw []byte) {
			e, err := taskDecoder{opt.Zone}.entry(raw)
			if err != nil {
				err.(*Fault).Line = line
				in.report(err)
				return
			}
			for _, note := range gjson.GetBytes(raw, "annotations").Array() {
				for key, v := range note.ForEach {
					if key.Str != "entry" && key.Str != "description" {
						in.leaveOut("annotations."+key.Str, v.String())
					}
				}
			}
			e.Line = line
			in.emit(e)
		}
		return w.file()
	}})
}

// entry converts the JSON of a Taskwarrior task to a to-do. Unknown attributes are kept in the to-do's x, for a later
// export. The error is a *Fault, also for a deleted task and for the template of a series that has ended.
func (t taskDecoder) entry(raw []byte) (*Entry, error) {
	var twTask task
	leftover, err := readFields(raw, &twTask)
	if err != nil {
		return nil, err
	}
	twTask.Status = strings.ToLower(strings.TrimSpace(twTask.Status))
	if twTask.Status == "deleted" {
		return nil, skippedTask(&twTask, "the deleted task %.100q was left out")
	}

	e := &Entry{}
	for _, name := range mappedAttributes {
		if value, given := leftover[name]; given { // a known attribute is left over only if its type is wrong
			e.Lost(name, string(value), nil)
			delete(leftover, name)
		}
	}
	for _, name := range generatedAttributes {
		delete(leftover, name)
	}

	t.fillEntry(e, &twTask)
	t.readSchedule(e, &twTask, leftover)
	if e.template && e.isAfterUntil() {
		return nil, skippedTask(&twTask, "the recurring task %.100q was left out: its series has ended")
	}
	keepRecurrence(&twTask, leftover)
	if kept, err := json.Marshal(leftover); err != nil || len(kept) > intake.MaxKept {
		e.Remark("the attributes that are not known are too long to be kept")
	} else if len(leftover) > 0 {
		e.KeepInX(taskField, leftover)
	}
	return e, nil
}

// fillEntry sets the fields of a to-do from a Taskwarrior task. A value that is not understood becomes a remark.
func (t taskDecoder) fillEntry(e *Entry, twTask *task) {
	e.Title = twTask.Description
	e.UID = twTask.UUID
	e.Done = twTask.Status == "completed"
	e.Created, _ = time.Parse(taskTime, twTask.Entry)
	e.Updated, _ = time.Parse(taskTime, twTask.Modified)
	if end, err := time.Parse(taskTime, twTask.End); err == nil && e.Done {
		e.Completed = &end
	}

	e.Priority = map[string]uint8{"H": 1, "M": 5, "L": 9}[strings.ToUpper(twTask.Priority)]
	if e.Priority == 0 && twTask.Priority != "" {
		e.Lost("priority", twTask.Priority, nil)
	}
	if twTask.Status != "" && !intake.Among("|pending|completed|waiting|recurring|", twTask.Status) {
		e.Lost("status", twTask.Status, nil)
	}

	if at, err := time.Parse(taskTime, twTask.Due); err == nil {
		t.setDue(e, at)
	} else if w, possible, ok := parseWall(twTask.Due, unknownOrder); ok && possible != intake.EitherFirst {
		e.setDue(w.local(t.zone)) // another form of date, whose day and month cannot be confused
	} else if twTask.Due != "" {
		e.Lost("due", twTask.Due, nil)
	}
	if at, err := time.Parse(taskTime, twTask.Wait); err == nil {
		e.setStart(wallAt(at, t.zone))
	} else if twTask.Wait != "" {
		e.Lost("wait", twTask.Wait, nil)
	}

	if twTask.Project != "" {
		e.addProject(twTask.Project)
	}
	for _, tag := range twTask.Tags {
		e.AddTag(tag)
	}
	e.Notes = notesOf(twTask)

	if twTask.Recur != "" && e.Date == "" {
		e.Lost("the recurrence", twTask.Recur, &todo.Invalid{Reason: "needs a date"})
	}
	if twTask.Recur != "" && !e.Done && e.Date != "" {
		e.Repeat = recurrence(twTask.Recur)
		if e.Repeat == "" {
			e.Lost("the recurrence", twTask.Recur, nil)
		}
		e.series = twTask.Parent
		e.clampsToMonthEnd = twTask.Own == "" // a rule that todod exported is restored as it was
		if twTask.Status == "recurring" {     // the template of a series, whose mask has a character for each task made so far
			e.series = twTask.UUID
			e.template = true
			e.skipOccurrences(len(twTask.Mask))
		}
	}

	if twTask.Own != "" { // todod has exported the task
		t.restoreTododFields(e, twTask)
		e.origin.Own = true
	}
}

func notesOf(as *task) string {
	lines := make([]string, len(as.Annotations))
	for i, a := range as.Annotations {
		lines[i] = a.Description
	}
	return strings.Join(lines, "\n")
}

var (
	recurCount = regexp.MustCompile(`^p?([0-9]{0,4}) ?([a-z]+)$`)
	// recurUnits maps prefixes of unit names to frequencies.
	recurUnits = []struct{ name, freq string }{
		{"d", "DAILY"},
		{"w", "WEEKLY"},
		{"mi", ""},
		{"m", "MONTHLY"},
		{"y", "YEARLY"},
		{"a", "YEARLY"},
	}
	recurWords = map[string]string{
		"weekdays":   "FREQ=WEEKLY;BYDAY=MO,TU,WE,TH,FR",
		"biweekly":   "FREQ=WEEKLY;INTERVAL=2",
		"fortnight":  "FREQ=WEEKLY;INTERVAL=2",
		"bimonthly":  "FREQ=MONTHLY;INTERVAL=2",
		"quarterly":  "FREQ=MONTHLY;INTERVAL=3",
		"semiannual": "FREQ=MONTHLY;INTERVAL=6",
		"biannual":   "FREQ=YEARLY;INTERVAL=2",
		"biyearly":   "FREQ=YEARLY;INTERVAL=2",
	}
)

// recurrence converts a Taskwarrior recurrence to an RRULE: "3wks" gives FREQ=WEEKLY;INTERVAL=3. It returns "" if there
// is no equivalent.
func recurrence(text string) string {
	text = strings.ToLower(strings.TrimSpace(text))
	if rule := recurWords[text]; rule != "" {
		return rule
	}

	m := recurCount.FindStringSubmatch(text)
	if m == nil {
		return ""
	}

	count, unitName := m[1], m[2]
	if strings.HasPrefix(unitName, "q") { // quarters
		n, _ := strconv.Atoi(count)
		return fmt.Sprintf("FREQ=MONTHLY;INTERVAL=%d", 3*max(n, 1))
	}

	for _, unit := range recurUnits {
		if !strings.HasPrefix(unitName, unit.name) {
			continue
		}
		if unit.freq == "" { // minutes
			return ""
		}
		if n, err := strconv.Atoi(count); err == nil && n != 1 {
			return fmt.Sprintf("FREQ=%s;INTERVAL=%d", unit.freq, n)
		}
		return "FREQ=" + unit.freq
	}
	return ""
}

// restoreTododFields restores the fields that were not edited in Taskwarrior from the attribute todod, in which an
// export saved the whole to-do. It converts that to-do to a task again. An attribute that equals the current one was
// not edited.
func (t taskDecoder) restoreTododFields(e *Entry, current *task) {
	original := &Entry{}
	var saved taskEntry
	if json.Unmarshal([]byte(current.Own), &saved) != nil {
		e.Remark("the attribute todod cannot be read")
		return
	}

	original.Title = saved.Title
	original.Date = saved.Date
	original.More = saved.More
	original.Created = e.Created
	exported := taskOf(original, t.zone)

	if exported.Due == current.Due {
		e.Date, e.Time, e.TZ = original.Date, original.Time, original.TZ
	}
	if e.Date != "" { // repeats and relative reminders need a date
		e.Repeat, e.RepeatFrom, e.Remind = original.Repeat, original.RepeatFrom, original.Remind
	}
	if original.Repeat == "" {
		e.series = ""
	}

	if exported.Wait == current.Wait {
		e.Start = original.Start
	}
	if exported.Priority == current.Priority {
		e.Priority = original.Priority
	}
	if exported.Description == current.Description {
		e.Title = original.Title
		e.exactTitle = true
	}
	if notesOf(exported) == notesOf(current) {
		e.Notes = original.Notes
	}

	if exported.Project == current.Project { // the restored x lists all projects
		delete(e.Keep, projectsField)
	}
	if exported.Project == current.Project &&
		slices.Equal(slices.Sorted(slices.Values(exported.Tags)), slices.Sorted(slices.Values(current.Tags))) {
		e.Tags = original.Tags
	}

	// Taskwarrior cannot edit these fields.
	e.UID = original.UID
	e.Above = saved.Above
	e.X = original.X
	e.Section, e.Assignee, e.Rotation = original.Section, original.Assignee, original.Rotation
}
