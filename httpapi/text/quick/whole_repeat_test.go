package quick

import (
	"strings"
	"testing"
)

// A line that keeps "every" before a unit, a weekday or a time gets a remark in its language. The lines are model-written.
func TestUnreadRepeatGetsARemark(t *testing.T) {
	for _, try := range []struct{ lang, says, lines string }{
		{"en", "was not fully understood", `take pills every day at 8am and 8pm
			take pills daily at 8am and 8pm
			water lawn every 2 days until october
			water lawn every 2 days from april
			swim every monday except holidays
			swim mondays except holidays
			swim every other monday or so
			rent every 15th until october
			stretch every morning and evening
			pills every 8am
			service boiler every january
			budget for each month
			every day`},
		{"de", "Die Wiederholung mit", `Tabletten jeden Tag um 8 und 20 Uhr
			Schwimmen jeden Montag außer Feiertage
			Gießen alle 2 Tage oder so`},
		{"fr", "La répétition avec", `Piscine tous les lundis sauf vacances
			Arroser tous les 2 jours ou presque
			Cachets chaque jour sauf vacances`},
		{"es", "La repetición con", `Nadar cada lunes excepto festivos
			Regar cada 2 días o así
			Pastillas todos los días salvo festivos`},
	} {
		for line := range strings.Lines(try.lines) {
			line = strings.TrimSpace(line)
			got := Parse(line, Options{At: saturday, Lang: try.lang})
			if got.Title != line || len(got.Remarks) != 1 || !strings.Contains(got.Remarks[0], try.says) {
				t.Errorf("%s\n got %s\nwant the line as typed, and a remark with %q", line, brief(got), try.says)
			}
		}
	}

	// A date beside the words does not hide that nothing repeats.
	got := Parse("Ask about pills every 8am, tomorrow", Options{At: saturday})
	if got.Repeat != "" || len(got.Remarks) != 1 {
		t.Errorf("got %s, want a remark and no repeat", brief(got))
	}
}

func TestTitlesGetNoRemarkAboutRepeats(t *testing.T) {
	for lang, table := range map[string]string{
		"en": `Write weekly report
			Read the daily news
			Clean every window
			Check every 2nd invoice
			Read "Every day is for the thief"
			Swim "every monday" except holidays`,
		"de": "Alle Fenster putzen\nAlle 3 Kinder abholen",
		"fr": "Laver chaque fenêtre\nGâteau pour le dimanche",
		"es": "Limpiar cada ventana",
	} {
		checkRemarks(t, Options{At: saturday, Lang: lang}, table)
	}
}

// The days after a repeat are read, or the whole line stays the title with a remark, written as "=> !".
// Today is Saturday, 26 December 2026. The lines are model-written.
func TestRepeatIsNotTakenWithoutItsDays(t *testing.T) {
	for lang, table := range map[string]string{
		"en": `Pills every week on su, mo, tu, we, th => !
			Pills every week on Mo/We => !
			Pills every mon and th => !
			Pills every week on TTh => !
			Pills every week on M W F => !
			Pills every week on MTWRF => !
			Pills every week (tu, th) => !
			Pills every week tu => !
			Pills weekly on wednes => !
			Pills every week on munday => !
			Pills every week on wensdays => !
			Pills every week on tursday => !
			Pills every 2 weeks on tu at 9am => !
			Pills every week at 9am on tu => !
			Pills every week starting 5 May on tu => !
			Pills every week on tu with water => !
			Pills every mon, we, fr => !
			Pills every week on Thr => !
			Rent every month on fifteen => !
			Rent every month on the 1st, 15 => !
			Give every month to 3 charities => Give to 3 charities | 2026-12-26 | FREQ=MONTHLY
			Club every month on the first tu => !
			Rent every month on the fifteenth => !
			Rent every month on the twenty-first => !
			Rent every month on the twenty first => !
			Rent every month on the fifteenth for the flat => !
			Rent every month on the 22th => !
			Rent every month on the 1st, fifteenth => !
			Party every year on the sixth of may => !
			Standup every week on MS Teams => Standup on MS Teams | 2026-12-26 | FREQ=WEEKLY
			Run every week with Mo => Run with Mo | 2026-12-26 | FREQ=WEEKLY
			Every week we clean the hall => we clean the hall | 2026-12-26 | FREQ=WEEKLY
			Sweep every week on the sixth floor => Sweep on the sixth floor | 2026-12-26 | FREQ=WEEKLY`,
		"de": `Sport jede Woche am Die und Don => !
			Miete jeden Monat am fünfzehnten => !
			Miete monatlich zum zwanzigsten überweisen => !
			Jede Woche die Blumen gießen => die Blumen gießen | 2026-12-26 | FREQ=WEEKLY
			Laufen jede Woche mit Eva => Laufen mit Eva | 2026-12-26 | FREQ=WEEKLY`,
		"fr": `Sport chaque semaine le lu, me, ve => !
			Loyer chaque mois le quinzième => !
			Nager chaque lundi à la mer => Nager à la mer | 2026-12-28 | FREQ=WEEKLY;BYDAY=MO
			Appeler chaque semaine ma mère => Appeler ma mère | 2026-12-26 | FREQ=WEEKLY`,
		"es": `Correr cada semana los L, X, V => !
			Correr cada semana el lu y ju => !
			Alquiler cada mes el quinto => !`,
	} {
		checkRemarks(t, Options{At: saturday, Lang: lang}, table)
	}
}

// Today is Saturday, 26 December 2026.
func TestFirstDayWorksLikeLastDay(t *testing.T) {
	const monthly = " => Rent | 2027-01-01 | FREQ=MONTHLY;BYMONTHDAY=1\n"
	for lang, table := range map[string]string{
		"en": "Rent every month on the first day" + monthly +
			"Rent monthly on the 1st day" + monthly +
			"Rent every first day" + monthly +
			"Rent every first day of the month" + monthly +
			"Rent on the first day of each month" + monthly + `Rent first day of the month => !
			Rent every first and last day of the month => Rent | 2026-12-31 | FREQ=MONTHLY;BYMONTHDAY=-1,1
			Rent every first day and last day => Rent | 2026-12-31 | FREQ=MONTHLY;BYMONTHDAY=-1,1
			Rent every year on the first day of may => Rent | 2027-05-01 | FREQ=YEARLY;BYMONTH=5;BYMONTHDAY=1
			Rent first day of next month => Rent | 2027-01-01
			Rent on the first day of march => Rent | 2027-03-01
			Rent first day of december => Rent | 2027-12-01 | ! 1 December has just passed, so it was read as 1 December 2027: add the year if you mean the past
			Rent first day of may 2030 => Rent | 2030-05-01
			Pack for the first day of school
			Plan first day
			Water every 2nd day => Water | 2026-12-26 | FREQ=DAILY;INTERVAL=2`,
		"de": "Rent jeden Monat am ersten Tag" + monthly,
		"fr": "Rent le premier jour de chaque mois" + monthly,
		"es": "Rent el primer día de cada mes" + monthly,
	} {
		checkRemarks(t, Options{At: saturday, Lang: lang}, table)
	}
}
