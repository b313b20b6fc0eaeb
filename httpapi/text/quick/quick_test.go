package quick

import (
	"os"
	"slices"
	"strings"
	"testing"
	"time"
	_ "time/tzdata" // the machine may have no zone data
	"unicode"
	"unicode/utf8"

	"todod/fsm/todo"
	"todod/server/calendar/recur"
)

// Each input in the file is followed by its expected result, indented by a tab. Every repeat must also be a valid rule.
// QUICK=update rewrites the results in the file; review the diff.
func TestPhrases(t *testing.T) {
	const file = "testdata/phrases.txt"
	content, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}

	updating := os.Getenv("QUICK") == "update"
	var rewritten strings.Builder
	phrases := 0
	lines := strings.Split(strings.TrimSuffix(string(content), "\n"), "\n")
	for i, line := range lines {
		if strings.HasPrefix(line, "\t") { // a result, which was checked with its input
			continue
		}
		rewritten.WriteString(line + "\n")
		if line == "" || strings.HasPrefix(line, "//") {
			continue
		}

		phrases++
		e := Parse(line, Options{At: now})
		got := brief(e)
		if e.Repeat != "" {
			if _, err := recur.Check(e.Repeat); err != nil {
				t.Errorf("%s: a node refuses %s: %v", line, e.Repeat, err)
			}
		}
		rewritten.WriteString("\t" + got + "\n")
		want := strings.TrimPrefix(wordAt(lines, i+1), "\t") // the next line, if there is one
		if got != want && !updating {
			t.Errorf("%s\n got %s\nwant %s", line, got, want)
		}
	}

	if phrases < 150 {
		t.Errorf("got %d phrases, want at least 150", phrases)
	}
	if updating {
		if err := os.WriteFile(file, []byte(rewritten.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// Days are calendar days in the user's zone, regardless of clock changes.
func TestDatesFollowLocalCalendar(t *testing.T) {
	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	for _, try := range []struct {
		now        time.Time
		line, want string
	}{
		{time.Date(2018, 3, 24, 23, 30, 0, 0, berlin), "Sleep tomorrow 2:30am",
			"Sleep | 2018-03-25 02:30"}, // a nonexistent time is kept as typed
		{time.Date(2018, 3, 25, 1, 30, 0, 0, berlin), "Sleep in 1 hour", "Sleep | 2018-03-25 03:30"},
		{time.Date(2018, 10, 28, 0, 30, 0, 0, berlin), "Sleep in 1 day", "Sleep | 2018-10-29"},
		{time.Date(2018, 12, 31, 23, 59, 0, 0, berlin), "Toast tomorrow", "Toast | 2019-01-01"},
		{time.Date(2018, 12, 31, 23, 59, 0, 0, berlin), "Toast at noon", "Toast | 2019-01-01 12:00"},
		{time.Date(2018, 1, 31, 9, 0, 0, 0, berlin), "Pay in 1 month", "Pay | 2018-02-28"},
		{time.Date(2018, 3, 1, 9, 0, 0, 0, berlin), "Leap 29 Feb", "Leap | 2020-02-29"},
		{time.Date(2018, 12, 16, 9, 0, 0, 0, berlin), "Walk next sunday",
			"Walk | 2018-12-23"}, // Sunday is the last day of its week
		{time.Date(2018, 12, 16, 9, 0, 0, 0, berlin), "Walk on sunday", "Walk | 2018-12-23"},
		{time.Date(2018, 12, 16, 9, 0, 0, 0, berlin), "Walk this sunday", "Walk | 2018-12-16"},
		{time.Date(2018, 12, 16, 9, 0, 0, 0, berlin), "Walk next week", "Walk | 2018-12-17"},
	} {
		if got := brief(Parse(try.line, Options{At: try.now})); got != try.want {
			t.Errorf("%s at %s: %s, want %s", try.line, try.now, got, try.want)
		}
	}
}

// FuzzParse checks that any line gives valid fields, and that no word is lost or invented. The second input is the time
// of typing in Unix seconds. Its last two bits also choose the language: English, German, French or Spanish.
func FuzzParse(f *testing.F) {
	for _, line := range []string{
		"Dentist tomorrow 9am #health p1 every 6 months", `"USA Today" today`, "every! 31st until 29 Feb at 24:00",
		"in 9999 years", "#a #b , ; x",
		"on the 31st midnight", "every last day of the month 3 times", "p1 p2 p3", "2018-12-19T09:00 2018-12-20",
		strings.Repeat("x", todo.MaxTitle+1),
	} {
		f.Add(line, int64(1544605200))
	}
	f.Add("Sport @halle jeden 2. Mo/Mi um halb 9 bis Ende des Monats übermorgen", int64(1544605201))
	f.Add("Sport tous les 1er jeu. du mois à 9 h 30 jusqu’au 5 mars", int64(1544605202))
	f.Add("Yoga el mar 5 de julio a las 5 y media cada año", int64(1544605203))
	for lang, lines := range [][]string{
		{"Pills every day for 3 weeks", "Swim every mon until Sat 3 March", "Mow every 2 weeks after completion",
			"Pay $5 due:friday recur:weekly",
			"Call tomorrow about the 5 May", "Trip (9-10am) next fri, 5/6", "Run every fri until tomorrow",
			"Run every day until 2018-01-01 starting 5 May"},
		{"Kurs jeden Montag bis 30.6.", "Tabletten täglich 10 Mal"},
		{"Cours tous les lundis jusqu'au 30 juin", "Sirop chaque jour pendant 3 semaines",
			"Loyer le 1er et le 15 de chaque mois",
			"Dîner après-demain à sept heures et demie", "Stage du 3 mars au 5 avril",
			"Piscine un mardi sur deux de 9h à 10h30"},
		{"Clase cada lunes hasta el lunes 30 de junio", "Jarabe todos los días durante 2 semanas", "Pagar cada mes el 2.º mar",
			"Cena pasado mañana a las 9 menos cuarto de la noche", "Correr cada semana el lun, mié y vie 10 veces"},
	} {
		for _, line := range lines {
			f.Add(line, int64(1544605200+lang))
		}
	}
	f.Fuzz(func(t *testing.T, line string, at int64) {
		const year2100 = 4102444800 // real clocks are between 1970 and then
		typedAt := time.Unix(int64(uint64(at)%year2100), 0).UTC()
		lang := []string{"", "de", "fr", "es"}[at&3]
		e := Parse(line, Options{At: typedAt, Lang: lang})
		checkFieldsAreValid(t, line, e)
		checkWordsAreKept(t, line, e)
	})
}

// checkFieldsAreValid fails if a node would refuse e, the result of parsing line, or if its repeat ends before it begins.
func checkFieldsAreValid(t *testing.T, line string, e Result) {
	t.Helper()
	blank := func(r rune) bool { return unicode.IsSpace(r) || unicode.IsControl(r) }
	hasText := utf8.ValidString(line) && strings.TrimFunc(line, blank) != ""
	if err := todo.Title(e.Title); err != nil && hasText {
		t.Errorf("the title of %q is invalid: %v", line, err)
	}
	if e.Date != "" {
		if _, err := time.Parse(time.DateOnly, e.Date); err != nil {
			t.Errorf("the date of %q is invalid: %v", line, err)
		}
	}
	if e.Time != "" {
		if _, err := time.Parse("15:04", e.Time); err != nil || e.Date == "" {
			t.Errorf("%q: time %q with date %q: %v", line, e.Time, e.Date, err)
		}
	}

	if _, err := recur.Check(e.Repeat); e.Repeat != "" && err != nil {
		t.Errorf("%q: a node refuses %s: %v", line, e.Repeat, err)
	}
	lacksDate := e.Repeat != "" && e.Date == ""
	lacksRepeat := e.RepeatFrom != "" && e.Repeat == ""
	if lacksDate || lacksRepeat || !slices.IsSorted(e.Tags) || len(e.Tags) > todo.MaxEntryTags {
		t.Errorf("Parse(%q) = %+v, want a date for a repeat, a repeat for RepeatFrom, and sorted tags within their limit",
			line, e)
	}
	_, until, ends := strings.Cut(e.Repeat, "UNTIL=")
	if ends && until[:len("YYYYMMDD")] < strings.ReplaceAll(e.Date, "-", "") {
		t.Errorf("%q begins on %s, after the end of %s", line, e.Date, e.Repeat)
	}
}

// checkWordsAreKept fails if e, the result of parsing line, loses, invents or reorders words.
func checkWordsAreKept(t *testing.T, line string, e Result) {
	t.Helper()
	var joined strings.Builder
	for _, part := range e.Parts {
		joined.WriteString(part.Text)
	}
	if joined.String() != line {
		t.Errorf("the parts of %q are %q, want them to add up to the line", line, e.Parts)
	}

	// Each word that was not read as a field is in the title or the notes. Punctuation may move, so it is ignored.
	separator := func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) }
	for _, part := range e.Parts {
		for _, w := range strings.FieldsFunc(part.Text, separator) {
			if part.As == Plain && !strings.Contains(e.Title+" "+e.Notes, w) {
				t.Fatalf("%q lost %q: %+v", line, w, e)
			}
		}
	}

	// The title contains only typed words, in their original order.
	rest := strings.FieldsFunc(line, separator)
	words := strings.FieldsFunc(e.Title, separator)
	if utf8.RuneCountInString(e.Title) == todo.MaxTitle && len(words) > 0 {
		words = words[:len(words)-1] // a long title is cut, perhaps within a word
	}
	for _, w := range words {
		i := slices.Index(rest, w)
		if i < 0 {
			t.Fatalf("%q became the title %q", line, e.Title)
		}
		rest = rest[i+1:]
	}
}

func BenchmarkParse(b *testing.B) {
	long := strings.Repeat("on the about ", maxLine/13)
	text := strings.Repeat("Ask Anna on the phone about the keys of the house and at what time she may come. ", 13)[:1000]
	for name, line := range map[string]string{
		"short":   "Dentist tomorrow 9am #health p1 every 6 months",
		"longest": long,
		"1000":    text,
	} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				Parse(line, Options{At: now})
			}
		})
	}
}

// Dates, times and repeats can be parsed alone, as values of flags. Each text goes to all three parsers, and "" means
// that a parser must refuse it. Today is Wednesday, 12 December 2018.
func TestParseDateTimeAndRepeat(t *testing.T) {
	for _, try := range []struct{ text, day, clock, repeat string }{
		{"tomorrow", "2018-12-13 ", "", ""},
		{"2018-12-19", "2018-12-19 ", "", ""},
		{"mon", "2018-12-17 ", "", ""},
		{"19 Dec 9am", "2018-12-19 09:00", "", ""},
		{"9am", "", "09:00", ""},
		{"9", "", "09:00", ""},
		{"21:15", "", "21:15", ""},
		{"noon", "", "12:00", ""},
		{"every 2 weeks", "", "", "FREQ=WEEKLY;INTERVAL=2 "},
		{"every! day", "", "", "FREQ=DAILY done"},
		{"tomorrow p1", "", "", ""},
		{"soon", "", "", ""},
		{"", "", "", ""},
		{"every day tomorrow", "", "", ""},
	} {
		day := ""
		if date, clock, ok := ParseDate(try.text, Options{At: now}); ok {
			day = date + " " + clock
		}
		if day != try.day {
			t.Errorf("the day %q: got %q, want %q", try.text, day, try.day)
		}

		if got, ok := ParseTime(try.text, Options{At: now}); got != try.clock || ok != (try.clock != "") {
			t.Errorf("the time %q: got %q, %v, want %q", try.text, got, ok, try.clock)
		}

		repeat := ""
		if rule, from, ok := ParseRepeat(try.text, Options{At: now}); ok {
			repeat = rule + " " + from
		}
		if repeat != try.repeat {
			t.Errorf("the repeat %q: got %q, want %q", try.text, repeat, try.repeat)
		}
	}
}

// Order says how to read a date in numbers, Literal keeps words in the title, and Date is where a repeat begins.
// It is 10:00 on 12 December 2018.
func TestOptions(t *testing.T) {
	for _, try := range []struct {
		line string
		o    Options
		want string
	}{
		{"Dentist 5/6", Options{Order: "dmy"}, "Dentist | 2019-06-05"},
		{"Dentist 5/6", Options{Order: "mdy"}, "Dentist | 2019-05-06"},
		{"Dentist 18/12/21", Options{Order: "ymd"}, "Dentist | 2018-12-21"},
		{"Read Tomorrow never dies tomorrow", Options{Literal: []string{"Tomorrow never dies"}},
			"Read Tomorrow never dies | 2018-12-13"},
		{"Dentist tomorrow 9am", Options{Literal: []string{"tomorrow"}}, "Dentist tomorrow | 2018-12-13 09:00"},
		{"Milk #home", Options{Literal: []string{"#home"}}, "Milk #home"},
		{"Rent every month", Options{Date: "2031-01-31"}, "Rent | 2031-01-31 | FREQ=MONTHLY;BYMONTHDAY=-1"},
		{"Milk\n2 litres, fresh", Options{}, "Milk"},
	} {
		try.o.At = now
		if got := brief(Parse(try.line, try.o)); got != try.want {
			t.Errorf("%s, %+v: %s, want %s", try.line, try.o, got, try.want)
		}
	}
	rule, _, _ := ParseRepeat("every month", Options{At: now, Date: "2031-01-30"})
	if rule != "FREQ=MONTHLY;BYMONTHDAY=28,29,30;BYSETPOS=-1" {
		t.Errorf("a monthly repeat from 30 January is %q, want the last of the days 28, 29 and 30", rule)
	}

	// A line that is too long for a title goes to the notes, and so does a second line.
	long := strings.Repeat("word ", 500)
	if r := Parse(long, Options{At: now}); todo.Title(r.Title) != nil || r.Notes != strings.TrimSpace(long) {
		t.Errorf("%d characters became %q and %q", len(long), r.Title, r.Notes)
	}
	if r := Parse("Milk\n2 litres, fresh\n", Options{At: now}); r.Notes != "2 litres, fresh" {
		t.Errorf("got the notes %q, want the second line", r.Notes)
	}
}

func TestControlCharactersSeparateWords(t *testing.T) {
	if got := Parse("\x01 #shop, Milk", Options{At: now}).Title; got != "Milk" {
		t.Errorf("the title is %q, want Milk", got)
	}
}
