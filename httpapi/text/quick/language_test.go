package quick

import "testing"

// A phrase for a date, time or repeat is read whole or stays in the title, since a part of it would give a wrong date.
// Rows are "typed => title | date | more", typed on Wednesday, 5 March 2031. A row without => must stay the title.
func TestPhraseIsReadWholeOrKept(t *testing.T) {
	for _, lang := range []string{"", "de"} {
		checkLines(t, lang, `
			Study 2h tomorrow => Study 2h | 2031-03-06
			Study 2 hrs tomorrow => Study 2 hrs | 2031-03-06
			Study 1h30 tomorrow => Study 1h30 | 2031-03-06
			Study 2-3h tomorrow => Study 2-3h | 2031-03-06
			Study around 2h tomorrow => Study around 2h | 2031-03-06
			Fast 16h tomorrow => Fast 16h | 2031-03-06
			Study tomorrow 2h
			Drive 3 hrs
			Call tomorrow at 8h => Call | 2031-03-06 08:00
			Call 9 am tomorrow => Call | 2031-03-06 09:00
			Practice piano 1h daily => Practice piano 1h | 2031-03-05 | FREQ=DAILY
			Oven half an hour from now => Oven | 2031-03-05 10:30
			Oven a quarter of an hour from now
			Oven 1 hour 30 minutes from now
			Visa half a year from now => Visa | 2031-09-05
			Visa half a month from now
			Visa twenty one days from now => Visa | 2031-03-26
			Visa in twenty-one days => Visa | 2031-03-26
			Visa one hundred ten days from now
			Visa 1 year 2 months from now
			Call ten past 5pm => Call | 2031-03-05 17:10
			Call at twenty to six => Call | 2031-03-05 17:40
			Call quarter past 5pm => Call | 2031-03-05 17:15
			Call half past 12am => Call | 2031-03-06 00:30
			Count from five to ten
			Pack five to ten
			Notes from this past Friday
			Notes previous monday
			Call the following monday
			Call mid next week
			Pills every 8 hours starting at 6pm
			Pills every 8 hours with water tomorrow
			Pills daily starting at 6pm => Pills | 2031-03-05 18:00 | FREQ=DAILY
			Pills twice daily
			Pills 3 times daily
			Pills 3x daily
			Pills twice every day
			Pills semi weekly
			Pills once daily => Pills | 2031-03-05 | FREQ=DAILY
			Call in 1 mon
			Call 2 day after tomorrow
			Club every month on monday
			Dentist 21-12 at 9am
			Call tomorrow 9am Pacific
			Call tomorrow 9am eastern time
			Call tomorrow 9am UTC+2
			Call tomorrow 9am Europe/Berlin
			Call tomorrow 5pm New York time with Ann
			Call 9am their time
			Run tomorrow 9am Central Park => Run Central Park | 2031-03-06 09:00
			Tomorrow 5pm story time => story time | 2031-03-06 17:00
			Notes monday 9am last week
			Dinner christmas eve 5pm
			Dinner 5pm on christmas day
			Dinner thanksgiving at 5pm
			Party New Year's Eve 8pm
			Church good friday 9am
			Write christmas cards 5pm => Write christmas cards | 2031-03-05 17:00
			Shop for christmas, tomorrow 5pm => Shop for christmas | 2031-03-06 17:00
			Pay the other half tomorrow => Pay the other half | 2031-03-06
			Read chapter 2 friday => Read chapter 2 | 2031-03-07
			Things to do tomorrow => Things to do | 2031-03-06`)
	}
}

// German dates, times and repeats are read, but only if German is the chosen language.
// Rows are "typed => title | date | more", typed on Wednesday, 5 March 2031. A row without => must stay the title.
func TestGerman(t *testing.T) {
	checkLines(t, "de", `
		Zahnarzt morgen 9 Uhr => Zahnarzt | 2031-03-06 09:00
		Zahnarzt heute 17 Uhr #arzt p1 => Zahnarzt | 2031-03-05 17:00 | p1 | #arzt
		Zahnarzt übermorgen um 14:30 => Zahnarzt | 2031-03-07 14:30
		Zahnarzt um 9 am Freitag => Zahnarzt | 2031-03-07 09:00
		Zahnarzt morgen 9 Uhr 30 => Zahnarzt | 2031-03-06 09:30
		Zahnarzt Freitag => Zahnarzt | 2031-03-07
		Zahnarzt nächsten Freitag => Zahnarzt | 2031-03-07
		Zahnarzt nächsten Mittwoch => Zahnarzt | 2031-03-12
		Zahnarzt nächste Woche Freitag => Zahnarzt | 2031-03-14
		Zahnarzt Mi. 12. März, 10:00 => Zahnarzt | 2031-03-12 10:00
		Zahnarzt am Montag, den 10. März => Zahnarzt | 2031-03-10
		Zahnarzt Mo 9 Uhr => Zahnarzt | 2031-03-10 09:00
		Zahnarzt am 15. => Zahnarzt | 2031-03-15
		Zahnarzt 3.4. => Zahnarzt | 2031-04-03
		Zahnarzt morgen um halb neun => Zahnarzt | 2031-03-06 08:30
		Zahnarzt morgen halb 3 => Zahnarzt | 2031-03-06 14:30
		Zahnarzt morgen Viertel vor 10 => Zahnarzt | 2031-03-06 09:45
		Zahnarzt morgen um zehn nach acht => Zahnarzt | 2031-03-06 08:10
		Zahnarzt morgen früh => Zahnarzt | 2031-03-06 09:00
		Zahnarzt Montag Morgen => Zahnarzt | 2031-03-10 09:00
		Kino heute Abend => Kino | 2031-03-05 20:00
		Kino Freitagabend => Kino | 2031-03-07 20:00
		Kino morgen 8 Uhr abends => Kino | 2031-03-06 20:00
		Party Samstag ab 20 Uhr => Party | 2031-03-08 20:00
		Kurs morgen von 9 bis 11 Uhr => Kurs von 9 bis 11 Uhr | 2031-03-06 09:00
		Ofen in einer halben Stunde => Ofen | 2031-03-05 10:30
		Visum in drei Wochen => Visum | 2031-03-26
		Visum morgen in einer Woche => Visum | 2031-03-13
		Steuer bis Ende des Monats => Steuer | 2031-03-31
		Steuer bis zum 31. Mai => Steuer | 2031-05-31
		Steuer bis morgen => Steuer | 2031-03-06
		Putzen am Wochenende => Putzen | 2031-03-08
		Mama morgen anrufen => Mama anrufen | 2031-03-06
		Morgen Brot kaufen => Brot kaufen | 2031-03-06
		Essen am Freitag mit Eva => Essen mit Eva | 2031-03-07
		Müll jeden Montag => Müll | 2031-03-10 | FREQ=WEEKLY;BYDAY=MO
		Müll jeden zweiten Montag => Müll | 2031-03-10 | FREQ=WEEKLY;INTERVAL=2;BYDAY=MO
		Müll alle 2 Wochen ab Freitag => Müll | 2031-03-07 | FREQ=WEEKLY;INTERVAL=2
		Sport montags und donnerstags => Sport | 2031-03-06 | FREQ=WEEKLY;BYDAY=MO,TH
		Sport Mo, Mi, Fr 18 Uhr => Sport | 2031-03-05 18:00 | FREQ=WEEKLY;BYDAY=MO,WE,FR
		Wecker Mo-Fr 7 Uhr => Wecker | 2031-03-06 07:00 | FREQ=WEEKLY;BYDAY=MO,TU,WE,TH,FR
		Tee jeden Morgen um 7 => Tee | 2031-03-06 07:00 | FREQ=DAILY
		Tee täglich bis 31. März => Tee | 2031-03-05 | FREQ=DAILY;UNTIL=20310331
		Tee täglich 10 Mal => Tee | 2031-03-05 | FREQ=DAILY;COUNT=10
		Miete jeden Monat am 1. => Miete | 2031-04-01 | FREQ=MONTHLY;BYMONTHDAY=1
		Verein jeden ersten Montag im Monat => Verein | 2031-04-07 | FREQ=MONTHLY;BYDAY=1MO
		Gießen alle! 3 Tage => Gießen | 2031-03-05 | FREQ=DAILY;INTERVAL=3 from done
		Gießen alle 3 Tage nach Erledigung => Gießen | 2031-03-05 | FREQ=DAILY;INTERVAL=3 from done
		Gießen einmal pro Woche => Gießen | 2031-03-05 | FREQ=WEEKLY
		Anruf ab nächstem Montag => Anruf | 2031-03-10
		Anruf an diesem Freitag => Anruf | 2031-03-07
		Protokoll von letztem Montag
		Notiz zu vergangenem Freitag
		Notiz vorletzter Montag
		Anruf ab übernächstem Montag
		Anruf jeden fünften Montag im Monat => Anruf | 2031-03-31 | FREQ=MONTHLY;BYDAY=5MO
		Anruf frühestens Freitag
		Anruf fast täglich
		Tropfen sechsmal täglich
		Anruf morgen 9 Uhr MEZ
		Anruf morgen 9 Uhr New Yorker Zeit
		Essen Heiligabend 17 Uhr
		Kirche Ostermontag um 9 Uhr
		Guten Morgen sagen
		Yoga am Morgen
		Kuchen für Sonntag
		Protokoll vom letzten Montag
		Zahnarzt übernächsten Montag
		Zahnarzt Freitag in einer Woche
		Zahnarzt Montag oder Dienstag
		Zahnarzt Di, 10. März
		Tabletten zweimal täglich
		Tabletten alle 8 Stunden
		Fr. Müller anrufen
		Mach es so
		Alle Fenster putzen
		Film „Morgen“
		2 Wochen Urlaub planen`)
	checkLines(t, "", "Zahnarzt morgen 9 Uhr\nMüll jeden Montag")
}
