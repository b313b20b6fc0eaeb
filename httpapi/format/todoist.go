package format

import (
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"todod/fsm/todo"
	"todod/fsm/todo/due"
	"todod/fsm/todo/fold"
	"todod/fsm/todo/quick"
)

// Todoist's CSV is a project template. It has a row for each open task, section and note, and it indents subtasks. Dates and
// repeats are in natural language. It cannot hold completed tasks.

var todoistColumns = []string{"TYPE", "CONTENT", "DESCRIPTION", "PRIORITY", "INDENT", "AUTHOR", "RESPONSIBLE", "DATE", "DATE_LANG", "TIMEZONE"}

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
		row = appendCell(row, guard(cell))
	}
	_, err := t.w.Write(append(row, crlf...))
	return err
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

var simpleRule = regexp.MustCompile(`^FREQ=([A-Z]+)(?:;INTERVAL=([0-9]{1,4}))?$`)

// todoistDate formats the due date and repeat as a phrase that both Todoist and this package can parse.
func todoistDate(e *Entry) string {
	when := strings.TrimSpace(e.Date + " " + e.Time)
	m := simpleRule.FindStringSubmatch(e.Repeat)
	if m == nil {
		return when
	}
	every := "every "
	if e.RepeatFrom == "done" {
		every = "every! "
	}
	if m[2] != "" {
		every += m[2] + " " + everyUnits[m[1]] + "s"
	} else {
		every += everyUnits[m[1]]
	}
	if e.Time != "" {
		every += " at " + e.Time
	}
	return every + " starting " + e.Date
}

type todoistDecoder struct {
	opt     Options
	at      map[string]int // columns by name
	n       uint64         // task count, used as the id within the file
	above   []uint64       // possible parents of the next task, by indent
	section string
	late    delay // notes may follow a task
}

func decodeTodoist(r *source, opt Options, take yieldFunc) error {
	t := &todoistDecoder{opt: opt, late: delay{take: take}}
	rows := csvReader{source: r, line: 1}
	for more := true; more; {
		cells, line, err := rows.record()
		var e *Entry
		if err == nil {
			e, err = t.row(cells, line)
		}
		switch {
		case err != nil && isFatal(err):
			t.late.next(nil)
			return err
		case err != nil:
			more = take(nil, err)
		case e != nil:
			more = t.late.next(e)
		}
	}
	return io.EOF
}

func isTodoist(cells []string) bool {
	has := func(name string) bool {
		return slices.ContainsFunc(cells, func(cell string) bool { return strings.EqualFold(strings.TrimSpace(cell), name) })
	}
	return has("TYPE") && has("CONTENT")
}

// row reads a row and returns the task that it holds, if any.
func (t *todoistDecoder) row(cells []string, line int) (*Entry, error) {
	if t.at == nil {
		if !isTodoist(cells) {
			return nil, fatalFault(line, "the first line must name the columns of Todoist, TYPE and CONTENT among them")
		}
		t.at = map[string]int{}
		for i, cell := range cells {
			t.at[strings.ToUpper(strings.TrimSpace(cell))] = i
		}
		return nil, nil
	}
	cell := func(names ...string) string {
		for _, name := range names {
			if i, ok := t.at[name]; ok && i < len(cells) && cells[i] != "" {
				if name == "CONTENT" || name == "DESCRIPTION" {
					return unguard(cells[i])
				}
				return unguard(strings.TrimSpace(cells[i]))
			}
		}
		return ""
	}
	switch kind := strings.ToLower(cell("TYPE")); kind {
	case "section":
		t.section, t.above = cell("CONTENT"), nil
	case "note":
		if t.late.held == nil {
			return nil, skippedFault(line, "a note that belongs to no task was left out")
		}
		if len(t.late.held.Notes) < maxRecord {
			t.late.held.Notes = strings.TrimPrefix(t.late.held.Notes+"\n"+cell("CONTENT"), "\n")
		}
	case "", "meta":
	case "task":
		return t.task(cell, line), nil
	default:
		return nil, skippedFault(line, "a row of type %.64q is no task and was left out", kind)
	}
	return nil, nil
}

func (t *todoistDecoder) task(cell func(names ...string) string, line int) *Entry {
	t.n++
	e := &Entry{Line: line, Lacks: todo.AllFields &^ todoistFields}
	e.ID = t.n
	var words []string
	for w := range strings.SplitSeq(oneLine(cell("CONTENT")), " ") {
		if isLabel(w) {
			e.addTag(w)
			continue
		}
		if strings.HasPrefix(w, `\`) && isLabel(strings.TrimLeft(w, `\`)) {
			w = w[1:]
		}
		words = append(words, w)
	}
	e.Title, e.Notes = strings.Join(words, " "), cell("DESCRIPTION")
	e.addTag(t.section)
	switch p := strings.TrimSuffix(cell("PRIORITY"), ".0"); p {
	case "1", "2", "3":
		e.Priority = p[0] - '0'
	case "", "4":
	default:
		e.lost("PRIORITY", p, nil)
	}
	indent, err := strconv.Atoi(strings.TrimSuffix(cell("INDENT"), ".0"))
	if err != nil && cell("INDENT") != "" {
		e.lost("INDENT", cell("INDENT"), nil)
	}
	indent = max(1, min(indent, len(t.above)+1))
	t.above = append(t.above[:indent-1], e.ID)
	if indent > 1 {
		e.Parent = t.above[indent-2]
	}
	t.when(e, cell("DATE", "DUE_DATE", "DEADLINE"), cell("TIMEZONE"))
	return e
}

// when parses a natural-language due date.
func (t *todoistDecoder) when(e *Entry, text, zone string) {
	text = strings.Join(strings.Fields(text), " ")
	if text == "" {
		return
	}
	e.dueText = text
	at := t.opt.Now
	if own, err := due.Zone(zoneName(zone)); err == nil {
		at = at.In(own)
	}
	if w, can, ok := parseWall(text, orderNames[t.opt.DateOrder]); ok && (can != eitherFirst || t.opt.DateOrder != "") {
		e.Date, e.Time, e.TZ = w.date, w.time, w.tz
	}
	for _, line := range []string{"task " + text, "task on " + text, "task " + inEnglish(text)} {
		if got := quick.Parse(line, quick.Options{At: at, Order: t.opt.DateOrder}); e.Date == "" && got.Title == "task" {
			e.Date, e.Time, e.Repeat, e.RepeatFrom = got.Date, got.Time, got.Repeat, got.RepeatFrom
		}
	}
	if e.Date == "" {
		e.lost("the date", text, nil)
	}
	if e.Time != "" && e.TZ == "" {
		e.TZ = zone
	}
}

// todoistWords translates the abbreviations and the German and French words that Todoist accepts but package quick does not.
var todoistWords = strings.Fields(`ev=every everyday=every_day after=every! tod=today tom=tomorrow
	jeden=every jede=every jedes=every alle=every tag=day tage=days woche=week wochen=weeks monat=month monate=months jahr=year jahre=years werktag=weekday wochentag=weekday
	heute=today morgen=tomorrow um=at und=and montag=monday dienstag=tuesday mittwoch=wednesday donnerstag=thursday freitag=friday samstag=saturday sonntag=sunday
	tous=every toutes=every chaque=every les= le= jour=day jours=days semaine=week semaines=weeks mois=month an=year ans=years
	aujourd'hui=today demain=tomorrow a=at et=and lundi=monday mardi=tuesday mercredi=wednesday jeudi=thursday vendredi=friday samedi=saturday dimanche=sunday`)

// inEnglish translates a date word by word.
func inEnglish(text string) string {
	words := strings.Fields(fold.String(text))
	for i, w := range words {
		plain := strings.TrimRight(w, ",.")
		if m := monthOf(plain); m != 0 {
			words[i] = time.Month(m).String()
		}
		for _, pair := range todoistWords {
			if from, to, _ := strings.Cut(pair, "="); from == plain {
				words[i] = strings.ReplaceAll(to, "_", " ") + w[len(plain):]
			}
		}
	}
	return strings.Join(strings.Fields(strings.Join(words, " ")), " ")
}
