package quick

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"todod/deploy/need"
)

// yearlessForms has, for each language, a way to write a day without a year, and repeats that begin on it.
var yearlessForms = []struct {
	lang, on, fortnightly, yearly string
	months                        []string // nil for numbers
}{
	{"", "%d %s", "every 2 weeks starting", "every year starting",
		strings.Fields("Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec")},
	{"de", "%d.%s.", "alle 2 Wochen ab", "jedes Jahr ab", nil},
	{"fr", "%d %s", "toutes les 2 semaines à partir du", "tous les ans à partir du",
		strings.Fields("janvier février mars avril mai juin juillet août septembre octobre novembre décembre")},
	{"es", "%d de %s", "cada 2 semanas a partir del", "cada año a partir del",
		strings.Fields("enero febrero marzo abril mayo junio julio agosto septiembre octubre noviembre diciembre")},
}

// A day such as "5 Mar" is typed without a year, and the context decides which year it gets. The test types past and
// coming days on each day of a leap year, with the languages taking turns.
func TestDaysWithoutAYearOverAWholeYear_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	for n := range 366 {
		today := time.Date(2028, 1, 1+n, 0, 0, 0, 0, time.UTC)
		for i, ahead := range []int{-170, -32, -31, -8, -1, 0, 1, 170} {
			meant := today.AddDate(0, 0, ahead)
			form := yearlessForms[(n+i)%len(yearlessForms)]
			month := fmt.Sprint(int(meant.Month()))
			if form.months != nil {
				month = form.months[meant.Month()-1]
			}
			day := fmt.Sprintf(form.on, meant.Day(), month)
			o := Options{At: today.Add(10 * time.Hour), Lang: form.lang}
			coming := meant // the first such day from today on; 29 February waits for a leap year
			for years := 1; coming.Before(today) || coming.Day() != meant.Day(); years++ {
				coming = meant.AddDate(years, 0, 0)
			}
			want := func(what string, got Result, date time.Time, remark bool) {
				t.Helper()
				if got.Date != date.Format(time.DateOnly) || (got.Remarks != nil) != remark {
					t.Fatalf("%s %q on %s: %s, want %s, remark %v",
						what, day, today.Format(time.DateOnly), brief(got), date, remark)
				}
			}
			const noRemark = false
			justPassed := -31 <= ahead && ahead < 0
			longPassed := ahead < -31

			// A due date is the coming day, with a remark if that day has just passed.
			flag, _ := ParseDue(day, o)
			want("a flag", flag, coming, justPassed)
			want("a line", Parse("Bins "+day, o), coming, justPassed)

			// A start, or a repeat of less than a year, may have just begun. A repeat that moves to next year gets a
			// remark.
			begins := coming
			if justPassed {
				begins = meant
			}
			want("a short repeat", Parse("Bins "+form.fortnightly+" "+day, o), begins, longPassed)
			start, _ := ParseStart(day, o)
			want("a start without a date", Result{Date: start}, begins, noRemark)
			withRepeat := o
			withRepeat.Repeat = "FREQ=MONTHLY;INTERVAL=11"
			flag, _ = ParseDue(day, withRepeat)
			want("a flag beside a repeat", flag, begins, longPassed)

			// In an imported file, a short repeat takes the nearest year. A start takes the year nearest to its due date.
			inFile := o
			inFile.Past = true
			want("a short repeat in a file", Parse("Bins "+form.fortnightly+" "+day, inFile), meant, noRemark)
			withDue := o
			withDue.Date = meant.AddDate(0, 0, n%341-170).Format(time.DateOnly) // up to 170 days before or after
			start, _ = ParseStart(day, withDue)
			want("a start for "+withDue.Date, Result{Date: start}, meant, noRemark)

			// A yearly repeat begins on the coming day, except that 29 February does not wait for a leap year.
			if meant.Format("01-02") != "02-29" {
				want("a yearly repeat", Parse("Bins "+form.yearly+" "+day, o), coming, noRemark)
				want("a yearly repeat in a file", Parse("Bins "+form.yearly+" "+day, inFile), coming, noRemark)
			}
		}
	}
}

// A start after the due date would hide the to-do until it is overdue.
func TestComingStartStaysBeforeItsDueDate(t *testing.T) {
	for n := range 365 {
		meant := time.Date(2029, 1, 1+n, 0, 0, 0, 0, time.UTC)
		for _, lead := range []int{0, 1, 182, 183, 300, 364} {
			for _, today := range []time.Time{meant, meant.AddDate(0, 0, -40), meant.AddDate(-2, 0, 0)} {
				o := Options{At: today, Date: meant.AddDate(0, 0, lead).Format(time.DateOnly)}
				if got, _ := ParseStart(meant.Format("2 Jan"), o); got != meant.Format(time.DateOnly) {
					t.Fatalf("typed on %s for %s: got %s, want %s", today, o.Date, got, meant)
				}
			}
		}
	}
}

// Today is 26 December 2026, and each line names a day that has just passed. A repeat of less than a year begins in the
// past, unless a year or weekday says otherwise. Other days move to 2027, with a remark unless they come every year.
func TestOtherFormsWithoutAYear(t *testing.T) {
	const nextYear = " has just passed, so it was read as %s 2027: add the year if you mean the past"
	remark := func(day string) string { return " | ! " + day + fmt.Sprintf(nextYear, day) }
	checkRemarks(t, Options{At: saturday}, `
		Pills every day from 23 Dec => Pills | 2026-12-23 | FREQ=DAILY
		Bins 23 Dec every monday => Bins | 2026-12-28 | FREQ=WEEKLY;BYDAY=MO
		Pills every day from 20 Dec until 5 Jan => Pills | 2026-12-20 | FREQ=DAILY;UNTIL=20270105
		Pills every day from 20 Dec until 24 Dec => Pills | 2026-12-20 | FREQ=DAILY;UNTIL=20261224
		Pills every day from 20 Dec for 2 weeks => Pills | 2026-12-20 | FREQ=DAILY;UNTIL=20270102
		Pills every day from 20 Dec 2027 => Pills | 2027-12-20 | FREQ=DAILY
		Pills every day until 24 Dec => Pills | 2026-12-26 | FREQ=DAILY;UNTIL=20271224`+remark("24 December")+`
		Pills every day from Mon 20 Dec => Pills | 2027-12-20 | FREQ=DAILY`+remark("20 December")+`
		Boiler every 12 months from 20 Dec => Boiler | 2027-12-20 | FREQ=MONTHLY;INTERVAL=12
		Car every 2 years from 20 Dec => Car | 2027-12-20 | FREQ=YEARLY;INTERVAL=2`+remark("20 December")+`
		Tax end of november => Tax | 2027-11-30`+remark("30 November")+`
		Tax last day of november => Tax | 2027-11-30`+remark("30 November")+`
		Fair from 12 until 14 Dec => Fair from 12 until 14 Dec | 2027-12-12`+remark("12 December")+`
		Club every 4 weeks starting first monday of december => Club | 2026-12-07 | FREQ=WEEKLY;INTERVAL=4`)
}

// The end of a repeat that is typed without a year is the first such day from the start on, whenever the line is typed.
func TestEndOfARepeatTakesItsYearFromTheStart(t *testing.T) {
	for n := 0; n < 365; n += 3 {
		o := Options{At: time.Date(2031, 1, 1+n, 10, 0, 0, 0, time.UTC)}

		// The start has no year either.
		got := Parse("Swim every day from 6 Sep until 20 June", o)
		start, err := time.Parse(time.DateOnly, got.Date)
		want := fmt.Sprintf("FREQ=DAILY;UNTIL=%d0620", start.Year()+1)
		if err != nil || got.Title != "Swim" || got.Repeat != want {
			t.Fatalf("on %s: %s, want %s", o.At, brief(got), want)
		}

		// The start has a year.
		for line, want := range map[string]string{
			"Swim every day from 6 Sep 2034 until 20 June":      "20350620",
			"Swim every day from 6 Sep 2034 until 6 Sep":        "20340906",
			"Swim every day from 6 Sep 2034 until 29 Feb":       "20360229",
			"Swim every day from 6 Sep 2034 until 20 June 2037": "20370620",
		} {
			if got := Parse(line, o); got.Repeat != "FREQ=DAILY;UNTIL="+want {
				t.Fatalf("%q on %s: %s, want the end %s", line, o.At, brief(got), want)
			}
		}

		// The start is the known date of the to-do.
		o.Date = "2034-09-06"
		rule, _, _ := ParseRepeat("every day until 20 June", o)
		if line := Parse("Swim every day until 20 June", o); rule != "FREQ=DAILY;UNTIL=20350620" || line.Repeat != rule {
			t.Fatalf("with a given date, on %s: %s and %s", o.At, rule, brief(line))
		}
	}
}

// The parser does not understand "of next year" or "in even weeks". Reading the rest could give a wrong date, so the
// whole line stays the title, with a remark.
func TestUnreadYearOrWeekGetsARemark(t *testing.T) {
	for lang, lines := range map[string][]string{
		"es": {"ITV el 15 de marzo del año que viene", "ITV el 15 de marzo del próximo año",
			"ITV el 15 de marzo del año pasado"},
		"de": {"Müll montags in geraden Kalenderwochen", "Müll jeden Montag in ungeraden Kalenderwochen",
			"TÜV am 15. März nächsten Jahres"},
		"fr": {"Contrôle le 15 mars de l'année prochaine"},
		"":   {"MOT on 15 March of next year", "MOT 15 March next year"},
	} {
		for _, line := range lines {
			got := Parse(line, Options{At: time.Date(2031, 1, 10, 10, 0, 0, 0, time.UTC), Lang: lang})
			if got.Title != line || got.Date != "" || got.Remarks == nil {
				t.Errorf("Parse(%q) = %s, want the whole line as the title, no date and a remark", line, brief(got))
			}
		}
	}

	// The word "year" elsewhere in the title does no harm.
	got := Parse("Pay for the school year on 15 March", Options{At: time.Date(2031, 1, 10, 10, 0, 0, 0, time.UTC)})
	if got.Date != "2031-03-15" {
		t.Errorf("a year in the title: got %s, want the date 2031-03-15", brief(got))
	}
}
