package quick

import (
	"os"
	"strings"
	"testing"
)

func TestOrdinaryLines(t *testing.T) {
	for _, lang := range []string{"en", "de", "fr", "es"} {
		table, err := os.ReadFile("testdata/ordinary_" + lang + ".txt")
		if err != nil {
			t.Fatal(err)
		}
		lines, undated := checkRemarks(t, Options{At: wednesday, Lang: lang}, string(table))
		if lines < 60 || undated < 20 {
			t.Errorf("%s has %d lines, %d of them without a date, want at least 60 and 20", lang, lines, undated)
		}
	}
}

func TestHardLines(t *testing.T) {
	for _, lang := range []string{"en", "de", "fr", "es"} {
		table, err := os.ReadFile("testdata/hard_" + lang + ".txt")
		if err != nil {
			t.Fatal(err)
		}
		checkRemarks(t, Options{At: wednesday, Lang: lang, Order: "dmy"}, string(table))
	}
}

// A line names its day in a language that was not chosen. Reading only its time or repeat would give a wrong day, so
// the whole line stays the title, with a remark. The result "=> !" stands for that.
func TestForeignDayIsNeverDropped(t *testing.T) {
	for own, table := range map[string]string{
		"es": `Reunión el martes 17:00
			Yoga cada jueves 19:00
			Cena 31 dic 21:00
			Reunión 5 de enero 10:00
			Reunión 5 de julio 10:00
			Reunión el 5 10:00
			Reunión pasado manana 10:00
			Reunión mié 10:00
			Piscina sábados 10:00
			Pastilla todos los días 10:00
			Taller la semana que viene 10:00
			Yoga jueves every week`,
		"fr": `Sport tous les lundis à 19:00
			Réunion après-demain 10:00
			Réunion jeu. 10:00
			Réunion mer 10:00
			Foot sam 10h30
			Réunion 12 mars 10:00
			Réunion le 12 à 10h
			Réunion dans 3 jours à 10h
			Garage la semaine prochaine 10:00`,
		"de": `Arzt Dienstag 10:00
			Chor montags 19:00
			Kino Freitagabend 20:00
			Arzt Di. 10:00
			Arzt nächste Woche 10:00
			Arzt übermorgen 10:00`,
	} {
		for _, lang := range []string{"", "de", "fr", "es"} {
			if lang != own {
				checkRemarks(t, Options{At: saturday, Lang: lang}, strings.ReplaceAll(table+"\n", "\n", " => !\n"))
			}
		}
	}
}

// Words that narrow down the day are never ignored. Either they are read, or the whole line stays the title with a
// remark, written as "=> !". Today is Saturday, 26 December 2026.
func TestWordsThatSayWhichDay(t *testing.T) {
	for _, lang := range []string{"", "de", "fr", "es"} {
		checkRemarks(t, Options{At: saturday, Lang: lang}, `
			Report monday of week 2 => !
			Report week 2 monday => !
			Party NYE 8pm => !
			Invoices monthly at the start => !
			Invoices every month in the last week => !
			Boiler every year at easter => !
			Réunion le 1er février => Réunion | 2027-02-01
			Réunion le 12 mars => Réunion | 2027-03-12
			Club every 2nd last friday => Club | 2027-01-22 | FREQ=MONTHLY;BYDAY=-2FR
			Club every month on the 2nd last Friday => Club | 2027-01-22 | FREQ=MONTHLY;BYDAY=-2FR
			Club every 2nd and last friday => Club | 2027-01-08 | FREQ=MONTHLY;BYDAY=-1FR,2FR
			Club second to last friday of january => Club | 2027-01-22
			Rent every month on the last => Rent | 2026-12-31 | FREQ=MONTHLY;BYMONTHDAY=-1
			Rent every month on the 2nd last day => Rent | 2026-12-30 | FREQ=MONTHLY;BYMONTHDAY=-2
			Tax every January on the 15th => Tax | 2027-01-15 | FREQ=YEARLY;BYMONTH=1;BYMONTHDAY=15
			Fair every May on the last Friday => Fair | 2027-05-28 | FREQ=YEARLY;BYMONTH=5;BYDAY=-1FR`)
	}

	// Such a rule is also described correctly.
	if got := Words("FREQ=MONTHLY;BYDAY=-2FR", ""); got != "every month on the 2nd last Friday" {
		t.Errorf("the rule in words is %q, want \"every month on the 2nd last Friday\"", got)
	}
}

// It is 17:00 on 26 December 2026. "Today at 6" means 18:00, because 06:00 has passed. A clear morning time stays, and
// so does any time with Options.Past, which is for imported files. Rows are "typed => title | date and time".
func TestTodayIsNotInThePast(t *testing.T) {
	checkRemarks(t, Options{At: saturday, Lang: "de"}, `
		Call mum today at 6 => Call mum | 2026-12-26 18:00
		Call mum today at 8 => Call mum | 2026-12-26 20:00
		Call mum at 6:30 today => Call mum | 2026-12-26 18:30
		Anrufen heute um 6 => Anrufen | 2026-12-26 18:00
		Anrufen heute halb acht => Anrufen | 2026-12-26 19:30
		Call mum at 6 => Call mum | 2026-12-26 18:00
		Wake up at 6 => Wake up | 2026-12-27 06:00
		Dentist at 9 => Dentist | 2026-12-27 09:00
		Call mum tomorrow at 6 => Call mum | 2026-12-27 06:00
		Log run today at 6am => Log run | 2026-12-26 06:00
		Log run today 06:00 => Log run | 2026-12-26 06:00
		Log run today at 10:30 => Log run | 2026-12-26 10:30
		Pills every day at 6 => Pills | 2026-12-27 06:00 | FREQ=DAILY`)
	checkRemarks(t, Options{At: saturday, Past: true}, "Call today at 6 => Call | 2026-12-26 06:00")
	checkRemarks(t, Options{At: saturday, Lang: "es"}, "Llamar hoy a las 6 => Llamar | 2026-12-26 18:00")
	checkRemarks(t, Options{At: saturday, Lang: "fr"}, "Appeler aujourd'hui à 6h => Appeler | 2026-12-26 18:00")
}

// On 26 December, "due 23 Dec" is overdue. Without "due" it is next year's day, with a remark unless it is yearly.
func TestDateThatHasJustPassed(t *testing.T) {
	checkRemarks(t, Options{At: saturday, Lang: "de"}, `
		Pay invoice due 23 Dec => Pay invoice | 2026-12-23
		Rechnung fällig 23.12. => Rechnung | 2026-12-23
		Pay invoice due 23 Dec 2027 => Pay invoice | 2027-12-23
		Pay invoice due 1 Oct => Pay invoice | 2027-10-01
		Pay invoice 23 Dec => Pay invoice | 2027-12-23 | ! 23 December has just passed, so it was read as 23 December 2027: add the year if you mean the past
		Birthday 23 Dec every year => Birthday | 2027-12-23 | FREQ=YEARLY
		Anniversary 29 Feb every year => Anniversary | 2027-02-28 | FREQ=YEARLY;BYMONTH=2;BYMONTHDAY=28,29;BYSETPOS=-1`)
}

// The parser cannot know the day of an occasion such as payday, and must not use today instead. The line stays the
// title with a remark, written as "=> !". An occasion that does not give the day is ordinary text.
// It is 17:00 on Saturday, 26 December 2026. The lines are model-written.
func TestOccasionsAreNotToday(t *testing.T) {
	for lang, table := range map[string]string{
		"en": `Save every month on payday => !
			Save on payday every month => !
			Call at 5pm on payday => !
			Cake every year on Mum's birthday => !
			Bins every week on bin day => !
			Pay card every month on the due date => !
			Gutters every year in the spring => !
			Dinner on our anniversary at 7pm => !
			Dinner Father's day 7pm => !
			Dinner bank holiday monday 7pm => !
			Buy mother's day card at 6pm => Buy mother's day card | 2026-12-26 18:00
			Work on birthday present at 6pm => Work on birthday present | 2026-12-26 18:00
			Go on a date at 7pm => Go on a date | 2026-12-26 19:00
			Backup every week on the server => Backup on the server | 2026-12-26 | FREQ=WEEKLY
			Save on payday every 25th => Save on payday | 2027-01-25 | FREQ=MONTHLY;BYMONTHDAY=25
			Brunch this weekend at 11 => Brunch | 2026-12-27 11:00
			Film this weekend at 8pm => Film | 2026-12-26 20:00
			Tidy up this weekend => Tidy up | 2026-12-26`,
		"de": `Sparen am Zahltag monatlich => !
			Kuchen jährlich zum Geburtstag => !
			Heizung jedes Jahr im Frühling => !
			Essen am Hochzeitstag um 19 Uhr => !
			Essen Gründonnerstag 19 Uhr => !
			Herrn Freitag anrufen`,
		"fr": `Épargne chaque mois à la paie => !
			Ramonage tous les ans en automne => !
			Déjeuner fête des mères 12h => !
			Ski à la rentrée 9h => !
			Rdv lundi en quinze => !
			Rdv lundi en 15 à 10h => !
			Rdv demain en huit => !
			Rdv lundi en huit => Rdv | 2027-01-04`,
		"es": `Tarta cada año en su cumpleaños => !
			Caldera cada año en otoño => !
			Cita el lunes en quince => !
			Cita mañana en ocho => !`,
	} {
		checkRemarks(t, Options{At: saturday, Lang: lang}, table)
	}
}
