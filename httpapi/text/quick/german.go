package quick

import "strings"

// german is the table for Options.Lang "de". The names of months are in calendar.go, because they count in every language.
var german = language{
	dotOrdinals: true,
	verbEndings: []string{"en", "ern", "eln", "tun"},
	shortDays:   dictionary(`mo=monday, di=tuesday, mi=wednesday, do=thursday, fr=friday, sa=saturday, so=sunday`),
	unreadRepeat: `Die Wiederholung mit „%s“ wurde nicht ganz verstanden und bleibt im Titel. ` +
		`Schreib sie wie „jeden Tag um 8 Uhr“ oder „jeden Montag bis 31.1.“.`,
	reminders: reminders(
		`(?:und )?(?:bitte )?(?:erinnere? (?:mich|uns)(?: bitte)?|(?:mit )?erinnerung|erinnern) (.+) vorher(?: daran| dran)?|`+
			`(?:und )?(?:bitte )?(?:mich |uns )?(.+) vorher (?:daran |dran )?erinnern`,
		"davor", "vorher", "zuvor", "vorher", "früher", "vorher", "im voraus", "vorher", "am vortag", "1 tag vorher", "am tag", "1 tag",
		"eine halbe stunde", "30 minuten", "eine viertelstunde", "15 minuten", "anderthalb stunden", "90 minuten"),
	words: withPartsOfDays(declined(dictionary(`
		heute=today, morgen=tomorrow, übermorgen|uebermorgen=day after tomorrow, gestern=yesterday, vorgestern=2 days ago
		montag=monday, dienstag=tuesday, mittwoch=wednesday, donnerstag=thursday, freitag=friday, samstag|sonnabend=saturday, sonntag=sunday
		montags=mondays, dienstags=tuesdays, mittwochs=wednesdays, donnerstags=thursdays, freitags=fridays, samstags|sonnabends=saturdays
		sonntags=sundays, werktag|wochentag|arbeitstag=weekday, werktags|wochentags|werktagen|wochentagen=weekdays, wochenende=weekend
		maerz|mrz=march, monatsende=end of month, monatsanfang|monatsbeginn=start of month, monatsmitte=mid month, kw|kalenderwoche=week, jahresende=end of year
		früh|vormittag=morning, nachmittag=afternoon, abend=evening, nacht=night, mittag|mittags=noon, mitternacht=midnight
		morgens|vormittags=in the morning, nachmittags=in the afternoon, abends=in the evening, nachts=at night
		minute=minute, minuten=minutes, stunde=hour, stunden|std=hours, tag=day, tage|tagen=days, woche=week, wochen=weeks
		monat|monats=month, monate|monaten=months, quartal|vierteljahr=quarter, jahr|jahres=year, jahre|jahren=years
		jeden|jede|jedes|jeder|jedem|alle=every, jeden!|jede!|jedes!|alle!=every!
		stündlich=hourly, täglich|taeglich|tgl=daily, wöchentlich|woechentlich=weekly, monatlich=monthly, jährlich|jaehrlich=yearly
		zweiwöchentlich|vierzehntägig|vierzehntäglich|14-tägig|14-täglich=fortnightly, vierteljährlich|quartalsweise=quarterly
		halbjährlich=every 6 months, einmal=once, zweimal=twice, dreimal=3 times, viermal=4 times, fünfmal=5 times, zehnmal=10 times
		sechsmal=6 times, siebenmal=7 times, achtmal=8 times, neunmal=9 times, fast|beinahe=almost, mehrmals=several times, mal=times, pro=per
		ein|eine|einer|einem|einen=a, eins=one, zwei=two, drei=three, vier=four, fünf=five, sechs=six, sieben=seven, acht=eight, neun=nine
		zehn=ten, elf=eleven, zwölf=twelve, vierzehn=14, fünfzehn=15, zwanzig=20, dreißig=30
		erst~=1st, zweit~=second, dritt~=3rd, viert~=4th, fünft~=5th, letzt~=last, vorig~|vergangen~|vorletzt~|vorherig~=previous
		nächst~|naechst~=next, dies~=this, übernächst~|uebernaechst~|folgend~|darauffolgend~=following, mitte=mid, ende=end of, anfang=start of
		um=at, gegen=around, ab=starting, fällig|spätestens=due
		der|die|das|den|dem=the, mein|meine|meinen|unser|unsere=my, für=for, mit=with, ohne=without, von|vom|aus=from, vor=before, nach|frühestens=after, zeit=time
		seit=since, zwischen=between, und=and, oder=or, außer=except, nicht=not, vielleicht=maybe, ist=is, war=was, bitte=please
		bei|beim=near, im|ins=in, zu|zum|zur|auf=to, wegen|über=about, wenn|falls=if
		kapitel=chapter, seite=page, raum|zimmer=room, teil=part, folge=episode, rechnung=invoice, größe=size, guten|gute=good`))),
	idioms: idioms(`
		guten morgen = greeting
		heute morgen|früh|vormittag = this morning
		heute nachmittag|abend = this $2
		(jeden|DAY) morgen = morning
		am morgen|vormittag = in the morning
		am nachmittag|abend = in the $2
		am wochenende = this weekend
		am|zum monatsende|jahresende = $2
		am ende jedes|jeden monats = end of every month
		am ende des monats = end of month
		ende des|der monats|jahres|woche = end of $3
		am letzten (EDGE|des|im|um) = on the last day
		(DAY|tag|werktag|arbeitstag|ORDINAL) im|des monat|monats = of the month
		(DAY|tag|werktag|arbeitstag|ORDINAL) jedes monats = of every month
		(einmal|zweimal|dreimal|mal) im|am|die (tag|woche|monat|jahr) = per
		einmal täglich|wöchentlich|monatlich|jährlich = $2
		jedes halbe jahr = every 6 months
		in einer halben stunde = in 30 minutes
		in einer viertelstunde = in 15 minutes
		in anderthalb|eineinhalb stunden = in 90 minutes
		in einem halben jahr = in 6 months
		heute|morgen in NUMBER|einer tagen|woche|wochen = $3 $4 from $1
		nächsten|nächster|nächstem|naechsten|kommenden|kommender|kommendem DAY = upcoming $2
		kommende|kommenden|kommendes (woche|monat|jahr|wochenende) = next
		nach erledigung|erledigt|erledigen|abhaken = after completion
		nach der|dem|letzter|letztem erledigung|erledigen|abhaken = after completion
		nach der|dem letzten erledigung|erledigen|abhaken = after completion
		nach dem letzten mal = after completion
		nachdem es|sie|er erledigt|gemacht ist|wurde = after completion
		nachdem es|sie|er zuletzt erledigt|gemacht wurde = after completion
		nachdem ich es erledigt|gemacht habe = after completion
		nachdem ich es zuletzt erledigt|gemacht habe = after completion
		NUMBER tage|wochen|monate lang = for $1 $2
		halb NUMBER = 30 minutes to $2
		viertel nach NUMBER = quarter past $3
		viertel vor NUMBER = quarter to $3
		dreiviertel NUMBER = quarter to $2
		viertel NUMBER = 45 minutes to $2
		(um|gegen) NUMBER nach NUMBER = $1 minutes past $3
		(um|gegen) NUMBER vor NUMBER = $1 minutes to $3
		ein uhr = 1 uhr
		(uhr|DIGITS|NUMBER) spät abends = in the evening
		(uhr|DIGITS|NUMBER) spätabends|abds = in the evening
		(uhr|DIGITS|NUMBER) früh morgens = in the morning
		(uhr|DIGITS|NUMBER) frühmorgens = in the morning
		(DAY) woche = wk
		immer (DAY) = every
		an (werktagen|wochentagen|diesem) = on
		DAY bis DAY = $1 to $3
		DAY den|dem|der (DIGITS) = $1
		(monatlich|monat|monate|vierteljährlich|quartal) zum|am letzten|monatsletzten (EDGE|um) = on the last day
		(monatlich|monat|monate) zum|am monatsanfang|monatsersten = on the 1st
		(monatlich|monat|monate|vierteljährlich|quartal|jährlich|jahr) zum (ORDINAL|DATE) = on
		zum ORDINAL (jeden|jedes|des) = on $2
		(jeden) vorletzten = 2nd-last
		bis spätestens zum = bis
		bis zum|spätestens = bis
		(DIGITS) bis (NUMBER) = till
		ab dem = starting
		am (DAY|DIGITS|ORDINAL|nächsten|kommenden) = on
		(am|jeden|bis|ab|diesen|woche|DAY) DAY = $1
		DAY und DAY = $1 and $3
		DAY (DIGITS|DAY|um|früh|abend|nachmittag|vormittag) = $1
		(und|EDGE) DAY (EDGE) = $1`),
}

// declined replaces each stem that ends in ~ with all forms of the German adjective: "erst~" gives erste, ersten and so on.
func declined(words map[string]string) map[string]string {
	all := map[string]string{}
	for word, english := range words {
		stem, isStem := strings.CutSuffix(word, "~")
		if !isStem {
			all[word] = english
			continue
		}
		for ending := range set("e em en er es") {
			all[stem+ending] = english
		}
	}
	return all
}

// withPartsOfDays adds compounds such as "Freitagabend", and "freitagabends", which repeats.
func withPartsOfDays(words map[string]string) map[string]string {
	parts := dictionary(`morgen|früh|vormittag=morning, mittag=noon, nachmittag=afternoon, abend=evening, nacht=night`)
	for day := range set("montag dienstag mittwoch donnerstag freitag samstag sonnabend sonntag") {
		for part, english := range parts {
			words[day+part] = words[day] + " " + english
			words[day+part+"s"] = "every " + words[day+part]
		}
	}
	return words
}
