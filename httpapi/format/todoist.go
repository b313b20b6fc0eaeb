package format

import (
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Todoist's CSV is a project template. It has a row for each open task, section and note, and it indents subtasks. Dates and
// repeats are in natural language. It cannot hold completed tasks.

var todoistColumns = []string{
	"TYPE", "CONTENT", "DESCRIPTION", "PRIORITY", "INDENT", "AUTHOR", "RESPONSIBLE", "DATE", "DATE_LANG",
	"TIMEZONE",
}

type todoistEncoder struct {
	w       io.Writer
	written []bool // whether each ancestor of the next to-do was written
}

func newTodoistEncoder(w io.Writer, _ Head) (Encoder, error) {
	_, err := io.WriteString(w, byteOrderMark+strings.Join(todoistColumns, ",")+crlf)
	return &todoistEncoder{w: w}, err
}

func (t *todoistEncoder) Close() error { return nil }

// Encode writes a to-do as a row of Todoist's CSV. The format cannot hold done to-dos, so they are left out, and their
// subtasks move up a level. Parents must come directly before their subtasks.
func (t *todoistEncoder) Encode(e *Entry) error {
	t.written = append(t.written[:min(e.Depth, len(t.written))], !e.Done) // for each ancestor, and for e itself
	if e.Done {
		return nil
	}

	indent := 0
	for _, written := range t.written {
		if written {
			indent++
		}
	}

	content := todoistText(e.Title)
	for _, tag := range e.Tags {
		content += " @" + tag
	}
	priority := "4" // Todoist has 1 to 3, and 4 for none
	if e.Priority > 0 {
		priority = strconv.Itoa(int(min(e.Priority, 3)))
	}

	var row []byte
	for i, cell := range []string{"task", content, e.Notes, priority, strconv.Itoa(indent), "", "", todoistDate(e), "en", e.TZ} {
		if i > 0 {
			row = append(row, ',')
		}
		// Only a formula gets a leading ' against spreadsheets. Todoist would show that ' before a number or a date.
		row = appendCell(row, GuardFormula(cell))
	}
	_, err := t.w.Write(append(row, crlf...))
	return err
}

// ownTodoistCells matches what the encoder writes from PRIORITY to DATE_LANG, joined by tabs.
var ownTodoistCells = regexp.MustCompile(`^[1-4]\t[1-9]\d*\t\t\t(|\d{4}-\d\d-\d\d( \d\d:\d\d)?|` +
	`every!? [a-z0-9, ]+( at \d\d:\d\d)? starting \d{4}-\d\d-\d\d( until \d{4}-\d\d-\d\d)?)\ten$`)

// isOwnTodoist reports whether todod has written a table. The format has no place for a mark, and Todoist once had the same
// columns. So the header and every row of the first pass must be as the encoder writes them.
func isOwnTodoist(t *table) bool {
	if t.notOwnStyle || len(t.captions) > 0 || !slices.Equal(t.header.cells, todoistColumns) {
		return false
	}
	for r := range t.buffered.rows {
		if len(r.cells) != len(todoistColumns) || r.cells[0] != "task" {
			return false
		}
		if !ownTodoistCells.MatchString(strings.Join(r.cells[3:9], "\t")) {
			return false
		}
	}
	return true
}

// todoistText escapes words of a title that would be read as labels, as Todoist does.
func todoistText(title string) string {
	words := strings.Split(title, " ")
	for i, w := range words {
		if isLabel(strings.TrimLeft(w, `\`)) {
			words[i] = `\` + w
		}
	}
	return strings.Join(words, " ")
}

func isLabel(w string) bool { return len(w) > 1 && w[0] == '@' }

// everyUnits maps RRULE frequencies to the unit after "every".
var everyUnits = map[string]string{"DAILY": "day", "WEEKLY": "week", "MONTHLY": "month", "YEARLY": "year"}

// todoistDate formats the due date and repeat as a phrase that both Todoist and this package can parse, such as "every
// 2 weeks at 09:00 starting 2026-05-01". It returns only the date and time if Todoist cannot express the repeat.
func todoistDate(e *Entry) string {
	parts := map[string]string{}
	for part := range strings.SplitSeq(e.Repeat, ";") {
		name, value, _ := strings.Cut(part, "=")
		parts[name] = value
	}
	phrase := todoistEvery(parts, e.Date)
	if phrase == "" {
		return strings.TrimSpace(e.Date + " " + e.Time)
	}

	phrase = " " + phrase
	if e.RepeatFrom == "done" {
		phrase = "!" + phrase // "every!" counts from the completion
	}
	if e.Time != "" {
		phrase += " at " + e.Time
	}
	phrase += " starting " + e.Date
	if until := parts["UNTIL"]; len(until) >= 8 { // YYYYMMDD
		phrase += " until " + until[:4] + "-" + until[4:6] + "-" + until[6:8]
	}
	return "every" + phrase
}

var (
	weekdayWords = strings.NewReplacer("MO,TU,WE,TH,FR,",
		"monday, tuesday, wednesday, thursday, friday, ", "MO,TU,WE,TH,FR", "weekday", ",", ", ",
		"MO", "monday", "TU", "tuesday", "WE", "wednesday", "TH", "thursday", "FR", "friday", "SA", "saturday", "SU", "sunday")
	ordinals = map[string]string{"1": "1st", "2": "2nd", "3": "3rd", "4": "4th", "5": "5th", "-1": "last"}
)

// todoistEvery returns the words after "every" for the parts of an RRULE, or "" if Todoist has none. FREQ=MONTHLY with
// BYDAY=2TU gives "2nd tuesday". date is the to-do's due date.
func todoistEvery(parts map[string]string, date string) string {
	at, _ := time.Parse(time.DateOnly, date)
	unit := everyUnits[parts["FREQ"]]
	interval := parts["INTERVAL"]
	weekdays := parts["BYDAY"]
	monthDays := parts["BYMONTHDAY"]
	setPos := parts["BYSETPOS"]
	if setPos == "-1" && strings.HasPrefix(monthDays, "28,29") { // that day, or the last of a shorter month
		monthDays = monthDays[len(monthDays)-2:]
		setPos = ""
	}
	if monthDays == "-1" && interval != "" && at.Day() == 31 { // Todoist has no words for that, but the date implies it
		monthDays = "31"
	}

	// by has the rule's BY parts as MONTH/MONTHDAYS/WEEKDAYS. implied has, by unit, the parts that only restate the date.
	by := parts["BYMONTH"] + "/" + monthDays + "/" + weekdays + setPos
	implied := map[string]string{
		"week":  "//" + strings.ToUpper(at.Format("Mon"))[:2],
		"month": at.Format("/2/"),
		"year":  at.Format("1/2/"),
	}
	monthly := unit == "month" && interval == "" && parts["BYMONTH"] == ""
	switch {
	case unit == "" || parts["COUNT"]+parts["BYYEARDAY"]+parts["BYWEEKNO"] != "":
		return ""
	case (unit == "week" || unit == "day") && interval == "" && weekdays != "" && by == "//"+weekdays:
		return weekdayWords.Replace(weekdays) // "monday, friday"
	case monthly && by == "/-1/":
		return "last day"
	case monthly && monthDays != "" && weekdays+setPos == "" && !strings.Contains(monthDays, "-"):
		return strings.ReplaceAll(monthDays, ",", ", ") // "1, 15"
	case monthly && monthDays == "" && len(weekdays) >= 2 && ordinals[setPos+weekdays[:len(weekdays)-2]] != "":
		// "2nd tuesday": the last two letters are the weekday. Its number is before them, or in BYSETPOS.
		return ordinals[setPos+weekdays[:len(weekdays)-2]] + " " + weekdayWords.Replace(weekdays[len(weekdays)-2:])
	case by != "//" && by != implied[unit]: // other BY parts have no words
		return ""
	case interval != "":
		return interval + " " + unit + "s" // "2 weeks"
	}
	return unit
}
