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
	w    io.Writer
	open []bool // whether each ancestor of the next to-do was written
}

func newTodoistEncoder(w io.Writer, _ Head) (Encoder, error) {
	_, err := io.WriteString(w, byteOrderMark+strings.Join(todoistColumns, ",")+crlf)
	return &todoistEncoder{w: w}, err
}

func (t *todoistEncoder) Close() error { return nil }

func (t *todoistEncoder) Encode(e *Entry) error {
	t.open = append(t.open[:min(e.Depth, len(t.open))], !e.Done)
	if e.Done {
		return nil
	}

	indent := 0
	for _, written := range t.open {
		if written {
			indent++
		}
	}

	content := todoistText(e.Title)
	for _, tag := range e.Tags {
		content += " @" + tag
	}
	priority := "4"
	if e.Priority > 0 {
		priority = strconv.Itoa(int(min(e.Priority, 3)))
	}

	var row []byte
	for i, cell := range []string{"task", content, e.Notes, priority, strconv.Itoa(indent), "", "", todoistDate(e), "en", e.TZ} {
		if i > 0 {
			row = append(row, ',')
		}
		row = appendCell(row, GuardFormula(cell)) // Todoist would show the guard before a number or a date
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
	if t.loose || len(t.above) > 0 || !slices.Equal(t.header.cells, todoistColumns) {
		return false
	}
	for r := range t.ahead.rows {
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

// todoistDate formats the due date and repeat as a phrase that both Todoist and this package can parse.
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
		phrase = "!" + phrase
	}
	if e.Time != "" {
		phrase += " at " + e.Time
	}
	phrase += " starting " + e.Date
	if until := parts["UNTIL"]; len(until) >= 8 {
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

// todoistEvery returns the words after "every" for the parts of an RRULE, or "" if Todoist has none.
func todoistEvery(parts map[string]string, date string) string {
	at, _ := time.Parse(time.DateOnly, date)
	unit, interval := everyUnits[parts["FREQ"]], parts["INTERVAL"]
	days, monthDays, place := parts["BYDAY"], parts["BYMONTHDAY"], parts["BYSETPOS"]
	if place == "-1" && strings.HasPrefix(monthDays, "28,29") { // that day, or the last of a shorter month
		monthDays, place = monthDays[len(monthDays)-2:], ""
	}
	if monthDays == "-1" && interval != "" && at.Day() == 31 { // Todoist has no words for that, but the date implies it
		monthDays = "31"
	}

	by := parts["BYMONTH"] + "/" + monthDays + "/" + days + place
	implied := map[string]string{"week": "//" + strings.ToUpper(at.Format("Mon"))[:2], "month": at.Format("/2/"), "year": at.Format("1/2/")}
	monthly := unit == "month" && interval == "" && parts["BYMONTH"] == ""
	switch {
	case unit == "" || parts["COUNT"]+parts["BYYEARDAY"]+parts["BYWEEKNO"] != "":
		return ""
	case (unit == "week" || unit == "day") && interval == "" && days != "" && by == "//"+days:
		return weekdayWords.Replace(days)
	case monthly && by == "/-1/":
		return "last day"
	case monthly && monthDays != "" && days+place == "" && !strings.Contains(monthDays, "-"):
		return strings.ReplaceAll(monthDays, ",", ", ")
	case monthly && monthDays == "" && len(days) >= 2 && ordinals[place+days[:len(days)-2]] != "":
		return ordinals[place+days[:len(days)-2]] + " " + weekdayWords.Replace(days[len(days)-2:])
	case by != "//" && by != implied[unit]:
		return ""
	case interval != "":
		return interval + " " + unit + "s"
	}
	return unit
}
