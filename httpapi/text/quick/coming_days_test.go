package quick

import (
	"strings"
	"testing"
	"time"
)

// comingPhrases returns phrases that may name a coming day, from the parser's own tables. For English (""), these are
// the relative days and the phrases with a weekday. For another language, they are all its words and idioms, its
// weekdays with "this week", and the weekend.
func comingPhrases(lang string) (phrases []string) {
	if lang == "" {
		for _, name := range relativeDays {
			phrases = append(phrases, name.texts...)
		}
		for day := range weekdays {
			phrases = append(phrases, day, "this "+day, "next "+day, "coming "+day, day+" this week", "this week on "+day,
				day+" next week")
		}
		return phrases
	}

	// A language is a table that translates its words and idioms into English.
	var days []string
	for word, english := range languages[lang].words {
		if _, isWeekday := weekdays[english]; isWeekday {
			days = append(days, word)
		}
		phrases = append(phrases, word)
	}
	for _, idiom := range languages[lang].idioms { // one wording of each is enough
		var words []string
		for _, alternatives := range idiom.pattern {
			words = append(words, alternatives[0])
		}
		phrases = append(phrases, strings.Join(words, " "))
	}
	thisWeek := map[string]string{"de": "diese Woche", "es": "esta semana", "fr": "cette semaine"}[lang]
	for _, day := range days {
		phrases = append(phrases, day+" "+thisWeek, thisWeek+" "+day)
	}
	return append(phrases, "am Wochenende", "ce week-end", "este fin de semana") // "at the weekend" in all three
}

func TestNoPhraseForAComingDayGivesAPastOne(t *testing.T) {
	for _, lang := range []string{"", "de", "es", "fr"} {
		for _, phrase := range comingPhrases(lang) {
			for i := range 14 { // each day of a week, at 07:30 and at 23:30
				at := time.Date(2026, 12, 21+i/2, 7+16*(i%2), 30, 0, 0, time.UTC)
				got := Parse("Mow "+phrase, Options{At: at, Lang: lang})
				if got.Date != "" && got.Date < at.Format(time.DateOnly) {
					t.Errorf("%q in %q is %s on %s", phrase, lang, got.Date, at.Format(time.ANSIC))
				}
			}
		}
	}
}

func TestTheWeekendOnASunday(t *testing.T) {
	noon := time.Date(2026, 12, 27, 12, 0, 0, 0, time.UTC)
	for line, want := range map[string]string{
		"Mow this weekend": "2026-12-27", "Mow this weekend at 8pm": "2026-12-27", "Mow this weekend at 9am": "2027-01-02",
		"Mow next weekend": "2027-01-02", "Call tuesday this week": "2026-12-29",
	} {
		if got := Parse(line, Options{At: noon}); got.Date != want {
			t.Errorf("%q is on %s, want %s", line, got.Date, want)
		}
	}
}

func TestADayOfThisWeekMayHavePassedInAFile(t *testing.T) {
	sunday := time.Date(2026, 12, 27, 12, 0, 0, 0, time.UTC)
	for text, want := range map[string]string{"monday this week": "2026-12-21", "this weekend": "2026-12-26"} {
		if got, _, _ := ParseDate(text, Options{At: sunday, Past: true}); got != want {
			t.Errorf("%q is on %q, want %s", text, got, want)
		}
	}
}
