package quick

import (
	"strings"
	"testing"
)

// A price stays in the title, and does not disturb the date or repeat beside it.
// Rows are "typed => title | date | more", typed on Wednesday, 5 March 2031. A row without => must stay the title.
func TestPriceAfterSchedule(t *testing.T) {
	prices := []string{
		"$1200", "$1,200.50", "€12,50", "12€", "50 €", "€ 50", "£9.99/month", "EUR 420", "50 EUR", "420EUR", "12 Euro",
		"1.200,- €", "CHF 1'200.-", "Fr. 1200.-", "R$ 50", "US$20", "¥5000", "₹ 900", "90 zł", "250 kr", "20 dollars",
		"~$20", "($20)", "$10-20", "$1.2k", "9.30 €", "ca. 20 €", "2040 USD",
	}
	for _, price := range prices {
		for _, lang := range []string{"", "de"} {
			checkLines(t, lang, strings.ReplaceAll(`
				Rent every 1st PRICE => Rent PRICE | 2031-04-01 | FREQ=MONTHLY;BYMONTHDAY=1
				Rent PRICE every 1st => Rent PRICE | 2031-04-01 | FREQ=MONTHLY;BYMONTHDAY=1
				Car insurance every year 15 March PRICE => Car insurance PRICE | 2031-03-15 | FREQ=YEARLY
				Tax 15 March PRICE => Tax PRICE | 2031-03-15
				Gym friday PRICE p1 #sport => Gym PRICE | 2031-03-07 | p1 | #sport
				Pay tomorrow PRICE to Bob => Pay PRICE to Bob | 2031-03-06
				Cancel weekly PRICE subscription`, "PRICE", price))
		}
	}

	// A number beside a currency or a schedule may be an amount, a day, a year or a time.
	checkLines(t, "de", `
		Miete jeden 1. 850 € => Miete 850 € | 2031-04-01 | FREQ=MONTHLY;BYMONTHDAY=1
		Miete morgen 850 Euro überweisen => Miete 850 Euro überweisen | 2031-03-06
		Strom jeden Montag 49,90 => Strom 49,90 | 2031-03-10 | FREQ=WEEKLY;BYDAY=MO
		Kaufe USD 15. März => Kaufe USD | 2031-03-15
		Kaufe USD 15.03.2031 => Kaufe USD | 2031-03-15`)
	checkLines(t, "", `
		Rent every 1st 1,200 => Rent 1,200 | 2031-04-01 | FREQ=MONTHLY;BYMONTHDAY=1
		Netflix monthly $15 => Netflix $15 | 2031-03-05 | FREQ=MONTHLY
		Gift for $50 tomorrow => Gift for $50 | 2031-03-06
		Buy USD 15 March => Buy USD | 2031-03-15
		Send 50 € 15 March => Send 50 € | 2031-03-15
		Tax 15 March 2032 € 50 => Tax € 50 | 2032-03-15
		Meet tomorrow at 9 Euro Disney => Meet Euro Disney | 2031-03-06 09:00
		Tickets for friday $20
		Pills every day 8.30`)

	// A bare 1200 may be a price or a time, so the user is asked.
	res := Parse("Rent every 1st 1200", Options{At: wednesday})
	if res.Date != "" || len(res.Remarks) != 1 || !strings.Contains(res.Remarks[0], "add a currency") {
		t.Errorf("got %s, want no date and the advice to add a currency", brief(res))
	}
}

// A fraction that gives a quantity stays in the title, in any order of day and month. Today is 5 March 2031.
func TestFractionIsNoDate(t *testing.T) {
	for _, o := range []Options{{}, {Order: "dmy"}, {Order: "mdy"}, {Order: "dmy", Lang: "de"}} {
		o.At = wednesday
		for _, title := range []string{
			"1/2 cup sugar", "- 1/2 cup sugar", "3/4 onion", "2/3 cup milk", "1/8 tsp salt", "5/16 inch drill",
			"1/10 l cream", "1 1/2 cups flour", "1/2 and 1/2", "1/4 TL Salz", "1/2 Zwiebel", "1.5 kg Mehl",
			"½ cup sugar", "1/2 of the rent",
		} {
			if got := brief(Parse(title, o)); got != title {
				t.Errorf("%+v: %s became %s", o, title, got)
			}

			// A real date after the quantity is still read. Two of the titles are checked only alone.
			if title[0] == '-' || title == "1/2 and 1/2" {
				continue
			}
			if got, want := brief(Parse(title+" tomorrow", o)), title+" | 2031-03-06"; got != want {
				t.Errorf("%+v: got %s, want %s", o, got, want)
			}
		}
	}

	// Where the numbers do not look like a quantity, they are a date.
	for line, want := range map[string]string{
		"Dentist 3/4": "2031-04-03", "on 3/4 Dentist": "2031-04-03", "3/4: Dentist": "2031-04-03",
		"3/4 - Dentist": "2031-04-03", "03/04 Dentist": "2031-04-03", "3/4 9am Dentist": "2031-04-03 09:00",
		"5/6 Dentist": "2031-06-05", "24/12 Dentist": "2031-12-24",
	} {
		if got := brief(Parse(line, Options{At: wednesday, Order: "dmy"})); got != "Dentist | "+want {
			t.Errorf("%s: got %s, want %s", line, got, want)
		}
	}
}

// A range of days stays in the title, and its first day becomes the date. "bis" (until) alone gives a deadline.
// Rows are "typed => title | date | more", typed on Wednesday, 5 March 2031. A row without => must stay the title.
func TestRangeOfDays(t *testing.T) {
	checkLines(t, "de", `
		Messe vom 12. bis 14. Juni => Messe vom 12. bis 14. Juni | 2031-06-12
		Messe vom 12. bis zum 14. Juni 2032 => Messe vom 12. bis zum 14. Juni 2032 | 2032-06-12
		Messe 12. bis 14. Juni => Messe 12. bis 14. Juni | 2031-06-12
		Messe vom 12.-14. Juni => Messe vom 12.-14. Juni | 2031-06-12
		Messe von 12 bis 14 Juni => Messe von 12 bis 14 Juni | 2031-06-12
		Urlaub vom 28. Mai bis 2. Juni => Urlaub vom 28. Mai bis 2. Juni | 2031-05-28
		Urlaub vom 28. bis 2. Juni => Urlaub vom 28. bis 2. Juni | 2031-05-28
		Urlaub vom 28.12. bis 2.1. => Urlaub vom 28.12. bis 2.1. | 2031-12-28
		Aufgabe 3 bis 14. Juni => Aufgabe 3 | 2031-06-14
		Steuer bis 14. Juni => Steuer | 2031-06-14`)
	checkLines(t, "", `
		Fair from 12 until 14 June => Fair from 12 until 14 June | 2031-06-12
		Move the meeting from 12 June to 14 June
		Move the meeting from 12 to 14 June`)
}

// An ambiguous hour is in the evening if the to-do is an evening event, but not if it only prepares for one.
func TestEveningEvent(t *testing.T) {
	checkLines(t, "", `
		Dinner friday at 7 => Dinner | 2031-03-07 19:00
		Team dinner with Bob friday at 7:30 => Team dinner with Bob | 2031-03-07 19:30
		Friday at 8 cinema => cinema | 2031-03-07 20:00
		Party friday at 7am => Party | 2031-03-07 07:00
		Party friday at 07:00 => Party | 2031-03-07 07:00
		Concert friday morning at 10 => Concert | 2031-03-07 10:00
		Book dinner friday at 9 => Book dinner | 2031-03-07 09:00
		Party supplies friday at 9 => Party supplies | 2031-03-07 09:00
		Run friday at 7 => Run | 2031-03-07 07:00`)
	checkLines(t, "de", `
		Abendessen Freitag um 7 => Abendessen | 2031-03-07 19:00
		Kino morgen um halb 9 => Kino | 2031-03-06 20:30
		Kino morgen um 9 buchen => Kino buchen | 2031-03-06 09:00`)
}

// Taskwarrior's attributes due:, recur: and priority: are read.
// Rows are "typed => title | date | more", typed on Wednesday, 5 March 2031. A row without => must stay the title.
func TestAttributes(t *testing.T) {
	for _, lang := range []string{"", "de"} {
		checkLines(t, lang, `
			Rye due:tomorrow project:home => Rye project:home | 2031-03-06
			Rye project:home due:tomorrow => Rye project:home | 2031-03-06
			Rye +shop due:tomorrow pro:home => Rye pro:home | 2031-03-06 | #shop
			Buy due:friday rye bread => Buy rye bread | 2031-03-07
			Water recur:weekly due:monday => Water | 2031-03-10 | FREQ=WEEKLY
			Water due:monday recur:2w => Water | 2031-03-10 | FREQ=WEEKLY;INTERVAL=2
			Water recur:weekdays => Water | 2031-03-05 | FREQ=WEEKLY;BYDAY=MO,TU,WE,TH,FR
			Tax priority:H => Tax | p1
			Pay pri:M the tax => Pay the tax | p5
			Tax due:3d priority:L => Tax | 2031-03-08 | p9
			Tax due:today+2wks => Tax | 2031-03-19
			Tax due:2h => Tax | 2031-03-05 12:00
			Tax due:eom => Tax | 2031-03-31
			Tax due:friday wait:monday => Tax wait:monday | 2031-03-07
			Read "recur:weekly"`)
	}

	// Other attributes and unknown values stay in the title, with a hint at what to type instead.
	for word, hint := range map[string]string{
		"project:home": "-l NAME", "wait:monday": "--start", "scheduled:1d": "--start", "until:eoy": "until 31 Jan",
		"depends:3": "--parent", "recur:hourly": "recur:weekly", "priority:X": "p1", "due:someday": "due:friday",
	} {
		res := Parse("Tax "+word, Options{At: wednesday})
		if res.Title != "Tax "+word || res.Date != "" || len(res.Remarks) != 1 || !strings.Contains(res.Remarks[0], hint) {
			t.Errorf("%s: got %s, want the hint %s", word, brief(res), hint)
		}
	}
}
