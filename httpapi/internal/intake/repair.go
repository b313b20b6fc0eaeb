package intake

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"todod/fsm/todo"
	"todod/httpapi/text/fold"
	"todod/server/calendar/due"
	"todod/server/calendar/recur"
)

// MaxRemarks limits the remarks per to-do.
const MaxRemarks = 16

// Remark adds a warning about a value, once.
func (e *Todo) Remark(format string, args ...any) {
	text := strings.Map(visible, fmt.Sprintf(format, args...))
	if len(e.Remarks) >= MaxRemarks {
		text = "further remarks were left out"
	}
	if !slices.Contains(e.Remarks, text) {
		e.Remarks = append(e.Remarks, text)
	}
}

// visible replaces a control character. Remarks contain names from the file, and are printed at terminals.
func visible(r rune) rune {
	if unicode.IsControl(r) {
		return unicode.ReplacementChar
	}
	return r
}

// Lost adds a remark that a value was dropped. err is the reason and may be nil.
func (e *Todo) Lost(name, value string, err error) {
	why := "it was not understood"
	if inv, ok := err.(*todo.Invalid); ok {
		why = "it " + inv.Reason
	}
	e.Remark("%s %.100q was left out: %s", name, value, why)
	if name = strings.TrimPrefix(name, "the "); Among(scheduleNames, name) && len(e.Unread) < MaxRemarks {
		e.Unread = append(e.Unread, strings.ToUpper(name[:1])+name[1:]+": "+Excerpt(value))
	}
}

// scheduleNames are the names under which readers report the parts of a schedule.
const scheduleNames = "|date|due|deadline|time|start|wait|scheduled|repeat|recurrence|remind|reminder|"

// NoteUnread appends the words of a schedule that were not understood to the notes, where they outlast the report.
func (e *Todo) NoteUnread() {
	text := strings.ToValidUTF8(strings.Join(e.Unread, "\n"), "")
	if text != "" && len(e.Notes)+1+len(text) <= todo.MaxNotes {
		e.AddNote(text)
		e.Remark("the notes have these words")
	}
}

// Repair makes a to-do valid. It truncates or drops values that break a rule of package todo, and adds a remark.
func (e *Todo) Repair() {
	e.repairTexts()
	e.repairTime()
	e.RepairRepeat()

	if e.Date == "" {
		if e.Time != "" || e.Repeat != "" {
			words := strings.TrimSpace(e.Time + " " + e.Repeat)
			e.Remark("%q was left out: it needs a date", words)
			e.Unread = append(e.Unread, "When: "+Excerpt(words))
		}
		e.Time, e.Repeat = "", ""
	}
	if e.Time == "" {
		e.TZ = ""
	}
	if e.Repeat == "" || e.RepeatFrom != "done" {
		e.RepeatFrom = ""
	}

	if e.Priority > 9 {
		e.Remark("the priority %d became 9, the lowest", e.Priority)
		e.Priority = 9
	}

	e.RepairTags()
	e.repairSection()
	e.RepairReminders()

	e.UID, e.Above = FitUID(e.UID), FitUID(e.Above)
	x, ok := MergeJSON(e.X, e.Keep)
	if !ok || len(x) > todo.MaxX {
		e.Remark("the properties x were left out: they must be a JSON object of at most %d bytes", todo.MaxX)
		x = nil
	}
	e.X = x
}

// repairTime converts the dates, the time and the zone to their standard forms. It drops, with a remark, a value that it
// cannot parse, and a date such as 5/6/2026 that depends on the order of day and month.
func (e *Todo) repairTime() {
	if err := todo.Date(e.Date); e.Date != "" && err != nil {
		wall, orders, ok := ParseWall(e.Date, 0)
		if !ok || orders != 0 {
			e.Lost("the date", e.Date, err)
			wall = Wall{}
		}
		e.Date = wall.Date
		if e.Time == "" && wall.Time != "00:00" { // midnight stands for the whole day
			e.Time, e.TZ = wall.Time, wall.TZ
		}
	}

	if err := todo.Date(e.Start); e.Start != "" && err != nil {
		wall, orders, ok := ParseWall(e.Start, 0)
		if !ok || orders != 0 {
			e.Lost("the start", e.Start, err)
			wall = Wall{}
		}
		e.Start = wall.Date
	}

	if err := due.Time(e.Time); e.Time != "" && err != nil {
		before, clock, _ := CutClock(strings.TrimSpace(fold.String(e.Time)))
		if before != "" || clock == "" {
			e.Lost("the time", e.Time, err)
			clock = ""
		}
		e.Time = clock
	}

	if zone := ZoneName(e.TZ); e.TZ != "" {
		if zone == "" {
			e.Remark("the time zone %.64q is not known: the time was kept without it", e.TZ)
		}
		e.TZ = zone
	}
}

// repairTexts repairs the title and the notes. A to-do without a title takes the first line of its notes.
func (e *Todo) repairTexts() {
	e.Notes = strings.Map(func(r rune) rune {
		if unicode.IsControl(r) && r != '\n' && r != '\t' && r != '\r' {
			return -1
		}
		return r
	}, e.Notes)

	e.Title = OneLine(e.Title)
	if strings.TrimSpace(e.Title) == "" {
		first, rest, _ := strings.Cut(strings.TrimSpace(e.Notes), "\n")
		e.Title = strings.TrimSpace(OneLine(first))
		if e.Title == "" {
			e.Title = "Untitled"
			e.Remark("it has no title")
		} else if utf8.RuneCountInString(e.Title) <= todo.MaxTitle {
			e.Notes = strings.TrimSpace(rest)
		}
	}

	if utf8.RuneCountInString(e.Title) > todo.MaxTitle {
		e.Remark("the title was cut after %d characters: the notes have all of it", todo.MaxTitle)
		e.Notes = strings.TrimSpace(e.Title + "\n" + e.Notes)
		e.Title = string([]rune(e.Title)[:todo.MaxTitle])
	}
	if len(e.Notes) > todo.MaxNotes {
		e.Remark("the notes were cut after %d bytes", todo.MaxNotes)
		e.Notes = strings.ToValidUTF8(e.Notes[:todo.MaxNotes], "")
	}
}

// AddTag adds another program's category, label or project as a tag. It replaces spaces and commas with hyphens and strips a
// leading #, @ or +.
func (e *Todo) AddTag(text string) {
	tag := strings.Join(strings.FieldsFunc(text, func(r rune) bool { return r == ',' || unicode.IsSpace(r) || unicode.IsControl(r) }), "-")
	if tag = strings.TrimLeft(tag, "#@+"); tag != "" {
		e.Tags = append(e.Tags, tag)
	}
}

// RepairTags sorts the tags and drops duplicates and invalid tags.
func (e *Todo) RepairTags() {
	var tags []string
	for _, text := range e.Tags {
		tag, err := todo.Label(text)
		if err != nil {
			e.Lost("the tag", text, err)
			continue
		}
		tags = append(tags, tag)
	}
	slices.Sort(tags)
	tags = slices.Compact(tags)
	if len(tags) > todo.MaxEntryTags {
		e.Remark("%d tags were left out: a to-do has at most %d", len(tags)-todo.MaxEntryTags, todo.MaxEntryTags)
		tags = tags[:todo.MaxEntryTags]
	}
	e.Tags = tags
}

var timeOfRule = regexp.MustCompile(`(?i);BY(HOUR|MINUTE|SECOND)=([0-9]+)(;|$)`)

// RepairRepeat validates the repeat rule. It strips any time of day, because the to-do has a field for that.
func (e *Todo) RepairRepeat() {
	rule := strings.Trim(strings.TrimSpace(e.Repeat), ";")
	for m := timeOfRule.FindStringSubmatchIndex(rule); m != nil; m = timeOfRule.FindStringSubmatchIndex(rule) {
		rule = rule[:m[0]] + rule[m[6]:] // m[6] is where the separator after the part begins
	}
	if rule == "" {
		e.Repeat = ""
		return
	}
	kept, err := recur.Check(rule)
	if err != nil {
		e.Lost("the repeat", e.Repeat, err)
	}
	e.Repeat = kept
}

// RepairReminders sorts the reminders and drops duplicates and invalid ones.
func (e *Todo) RepairReminders() {
	var kept []string
	for _, r := range e.Remind {
		canonical, err := due.Reminds([]string{r})
		switch {
		case err != nil:
			e.Lost("the reminder", r, err)
		case e.Date == "" && (canonical[0][0] < '0' || canonical[0][0] > '9'): // an offset, since an instant begins with a digit
			e.Remark("the reminder %s was left out: it needs a date", canonical[0])
		default:
			kept = append(kept, canonical[0])
		}
	}
	slices.Sort(kept)
	kept = slices.Compact(kept)
	if len(kept) > todo.MaxReminds {
		e.Remark("%d reminders were left out: a to-do has at most %d", len(kept)-todo.MaxReminds, todo.MaxReminds)
		kept = kept[:todo.MaxReminds]
	}
	e.Remind = kept
}

// FitUID replaces an invalid UID with its hash. References to that UID get the same hash, so they still match.
func FitUID(uid string) string {
	if uid = strings.TrimSpace(uid); todo.UID(uid) != nil {
		return Digest(uid) + UIDSuffix
	}
	return uid
}

// KeepInX puts a value of another program into x.
func (e *Todo) KeepInX(name string, value any) {
	if e.Keep == nil {
		e.Keep = map[string]any{}
	}
	e.Keep[name] = value
}

// AddNote appends a paragraph to the notes.
func (e *Todo) AddNote(text string) {
	if text = strings.TrimSpace(text); text == "" || len(e.Notes) > todo.MaxNotes { // repair reports the overflow
		return
	}
	if e.Notes != "" {
		e.Notes += "\n"
	}
	e.Notes += text
}

// FitSection makes the name of a section from a text of a file. cut reports whether it was too long.
func FitSection(text string) (name string, cut bool, err error) {
	name = todo.NFC(strings.TrimSpace(OneLine(Clip(text))))
	if cut = utf8.RuneCountInString(name) > todo.MaxSection; cut {
		name = strings.TrimSpace(string([]rune(name)[:todo.MaxSection]))
	}
	name, err = todo.SectionName(name)
	return name, cut, err
}

// repairSection sets a valid section. A subtask gets none from another program, because it is shown with its parent.
// Section is from an export of todod, and OtherSection is another program's heading or column.
func (e *Todo) repairSection() {
	text := e.Section
	if text == "" && e.Parent == 0 && e.Above == "" {
		text = e.OtherSection
	}
	e.Section = ""
	if strings.TrimSpace(text) == "" {
		return
	}
	name, cut, err := FitSection(text)
	e.Section = name
	switch {
	case err != nil:
		e.Lost("the section", text, err)
		// Names has the fields that an import sets even if empty. An invalid name must not clear the stored section.
		e.Names &^= todo.FieldSection
	case cut:
		e.Remark("the name of the section was cut after %d characters", todo.MaxSection)
	}
}
