package quick

import (
	"slices"
	"strings"
	"testing"
)

// closingReminders has model-written reminders of each language, with their spans in minutes or days.
var closingReminders = map[string]map[string]string{
	"": {
		"remind me a week before": "-P1W", "remind me 1 hour before": "-PT1H", "and remind me two days in advance": "-P2D",
		"Remind me the day before.": "-P1D", "(remind me half an hour before)": "-PT30M", "- remind me 15min earlier": "-PT15M",
		"remind me 1 hour and 30 minutes before": "-PT1H30M",
		"reminder 2h before":                     "-PT2H",
		"remind me a month before":               "-P30D",
	},
	"de": {
		"erinnere mich eine Woche vorher": "-P1W", "Erinnerung 1 Stunde davor": "-PT1H", "fünf Tage vorher erinnern": "-P5D",
		"erinner mich am Vortag daran":            "-P1D",
		"mit Erinnerung eine halbe Stunde vorher": "-PT30M",
		"remind me a day before":                  "-P1D",
	},
	"fr": {
		"rappelle-moi une semaine avant": "-P1W", "rappel 1h30 avant": "-PT1H30M", "préviens-moi la veille": "-P1D",
		"me le rappeler 2 jours à l’avance": "-P2D", "rappelle-moi une heure avant": "-PT1H", "rappel 10 min avant": "-PT10M",
	},
	"es": {
		"recuérdame una semana antes":      "-P1W",
		"avísame con 2 días de antelación": "-P2D",
		"recordatorio media hora antes":    "-PT30M",
		"y recuérdamelo el día anterior":   "-P1D", "avisame una hora antes": "-PT1H",
	},
}

// A phrase such as "remind me a week before" at the end of a dated line sets the reminder, even if a tag and a priority
// follow. All else is read as without the phrase.
func TestClosingReminder(t *testing.T) {
	for lang, lines := range map[string][]string{
		"": {"Car insurance every year on 14 March", "Dentist Thursday 3:30pm", "Tomorrow call Bob",
			"Rent every 1st $1200", "Vet friday @pets"},
		"de": {"Versicherung jedes Jahr am 14. März", "Zahnarzt Donnerstag um 15:30", "Mama morgen anrufen", "Miete monatlich"},
		"fr": {"Assurance tous les ans le 14 mars", "Dentiste jeudi à 15h30", "Loyer tous les mois"},
		"es": {"Seguro cada año el 14 de marzo", "Dentista el jueves a las 15:30", "Llamar mañana"},
	} {
		o := Options{At: saturday, Lang: lang}
		for _, line := range lines {
			for reminder, duration := range closingReminders[lang] {
				for _, more := range []string{"", " #car p2"} {
					typed := line + ", " + reminder + more
					want, got := Parse(line+more, o), Parse(typed, o)
					if want.Date == "" || brief(got) != brief(want) || got.Remind != duration {
						t.Errorf("%s\n got %s, %s\nwant %s, %s", typed, brief(got), got.Remind, brief(want), duration)
					}
				}
			}
		}
	}
}

func TestReminderIsAPartOfItsLine(t *testing.T) {
	got := Parse("Vet friday remind me 1 hour before p1", Options{At: saturday}).Parts
	want := []Part{
		{"Vet ", Plain}, {"friday", Date}, {" ", Plain}, {"remind me 1 hour before", Reminder}, {" ", Plain},
		{"p1", Priority},
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}

	dated := Parse("Vet remind me a day before", Options{At: saturday, Date: "2031-03-04"})
	if dated.Title != "Vet" || dated.Remind != "-P1D" {
		t.Errorf("with a known date: %+v", dated)
	}
}

func TestWordsThatAreNoReminder(t *testing.T) {
	for _, line := range []string{
		"Tomorrow send Bob a reminder 2 days before", `Vet friday, "remind me a day before"`,
		"Vet friday, remind me a while before",
		"Vet friday, remind me a day before the trip", "Vet friday, remind me 9999 weeks before", "Vet remind me a day before",
		"remind me a day before", "tomorrow remind me a day before",
	} {
		got := Parse(line, Options{At: saturday})
		if got.Remind != "" || !strings.Contains(got.Title, line[strings.Index(line, "remind"):]) {
			t.Errorf("Parse(%q) = %+v, want no reminder and its words in the title", line, got)
		}
	}
	checkRemarks(t, Options{At: saturday}, "Vet remind me a day before => !")
}

// "After done" behind a repeat makes it count from the completion, in each language, both in a line and alone.
func TestAfterDone(t *testing.T) {
	for lang, lines := range map[string][]string{
		"":   {"every 2 weeks after done", "every 2 weeks after last done", "every 2 weeks after it's done"},
		"de": {"alle 2 Wochen nach erledigt", "alle 2 Wochen nach dem Erledigen", "alle 2 Wochen nach der letzten Erledigung"},
		"fr": {"toutes les 2 semaines après l'avoir fait", "toutes les 2 semaines une fois terminé"},
		"es": {"cada 2 semanas después de hacerlo", "cada 2 semanas una vez hecho"},
	} {
		o := Options{At: saturday, Lang: lang}
		for _, words := range lines {
			checkRemarks(t, o, "Sheets "+words+" => Sheets | 2026-12-26 | FREQ=WEEKLY;INTERVAL=2 from done")
			if rule, from, _ := ParseRepeat(words, o); rule != "FREQ=WEEKLY;INTERVAL=2" || from != "done" {
				t.Errorf("%s: got %s from %q, want every 2 weeks from done", words, rule, from)
			}
		}
	}

	// Without a repeat, the words stay in the title.
	checkRemarks(t, Options{At: saturday}, "Send the invoice after done")
}

// Each phrase makes a repeat count from the completion. Without a repeat before it, the phrase stays in the title.
func TestAfterDoneInOtherWords(t *testing.T) {
	for lang, phrases := range map[string][]string{
		"": {"after it was last done", "after it was done", "after it’s done", "after it has been done", "after it's been done",
			"after I last did it", "after I finish it", "after last completion", "after the last completion"},
		"de": {"nach dem letzten Mal", "nachdem es erledigt ist", "nachdem es zuletzt erledigt wurde",
			"nachdem ich es gemacht habe", "nachdem ich es zuletzt gemacht habe"},
		"fr": {"après la dernière fois", "après le dernier achèvement", "une fois que c'est fait"},
		"es": {"tras la última vez", "después de la última vez", "después de haberlo hecho", "tras haberla completado"},
	} {
		every := map[string]string{
			"":   "every two weeks",
			"de": "alle 2 Wochen",
			"fr": "toutes les 2 semaines",
			"es": "cada 2 semanas",
		}
		o := Options{At: saturday, Lang: lang}
		for _, words := range phrases {
			checkRemarks(t, o, "Sheets "+every[lang]+" "+words+" => Sheets | 2026-12-26 | FREQ=WEEKLY;INTERVAL=2 from done")
			checkRemarks(t, o, "Sheets "+words)
		}
	}
}
