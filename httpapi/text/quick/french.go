package quick

// french is the table for Options.Lang "fr". It is written without accents.
var french = language{
	ignoresAccents: true,
	clauseStarters: set("the a my"),
	shortDays:      dictionary(`mar=tuesday, mer=wednesday, jeu=thursday, sam=saturday`),
	unreadRepeat: "La répétition avec «\u00a0%s\u00a0» n’a pas été entièrement comprise et reste dans le titre. " +
		"Essaie «\u00a0tous les jours à 8h\u00a0» ou «\u00a0tous les lundis jusqu’au 31 janvier\u00a0».",
	reminders: reminders(
		`(?:et )?(?:(?:rappelle|rappelez|previens|prevenez)(?:[- ]le)?[- ](?:moi|nous)|(?:me|nous) (?:le )?(?:rappeler|prevenir)|`+
			`(?:avec )?(?:un )?rappel) (.+) (?:avant|a l'avance|en avance|plus tot)`,
		"la veille", "1 jour avant", "une demi-heure", "30 minutes", "une demi heure", "30 minutes", "un quart d'heure", "15 minutes",
		"une heure et demie", "90 minutes", "quinze jours", "2 semaines", " sept ", " 7 "),
	words: dictionary(`
		aujourd'hui|aujourdhui|auj|ajd=today, demain|dmn|2m1=tomorrow, apres-demain|apresdemain=day after tomorrow, avant-hier=2 days ago
		lundi|lun=monday, mardi|mar.=tuesday, mercredi|mer.=wednesday, jeudi|jeu.=thursday, vendredi|ven=friday, samedi|sam.=saturday, dimanche|dim=sunday
		lundis=mondays, mardis=tuesdays, mercredis=wednesdays, jeudis=thursdays, vendredis=fridays, samedis=saturdays, dimanches=sundays
		week-end|week-ends=weekend, janvier|janv=january, fevrier|fevr|fev=february, mars=march, avril|avr=april, mai=may, juin=june
		juillet|juil|juill=july, aout=august, septembre=september, octobre=october, novembre=november, decembre=december
		matin|matins=morning, apres-midi|apres-midis|aprem=afternoon, soir|soirs=evening, nuit|nuits=night, midi=noon, minuit=midnight
		mn=minutes, heure=hour, heures=hours, jour=day, jours=days, semaine=week, semaines=weeks, mois=month, trimestre=quarter, trimestres=quarters
		annee|l'annee=year, ans|annees=years, chaque=every, chaque!=every!, fois=times, par=per
		quotidiennement=daily, hebdomadairement=weekly, mensuellement=monthly, annuellement=yearly
		un|une=a, deux=two, trois=three, quatre=four, cinq=five, huit=eight, neuf=nine, dix=ten, onze=eleven, douze=twelve
		treize=13, quatorze=14, quinze=15, seize=16, dix-sept=17, dix-huit=18, dix-neuf=19, vingt=20, vingt-et-un=21, vingt-deux=22, vingt-trois=23
		vingt-quatre=24, vingt-cinq=25, vingt-six=26, vingt-sept=27, vingt-huit=28, vingt-neuf=29, trente=30, trente-et-un=31
		trente-cinq=35, quarante=40, quarante-cinq=45, cinquante=50, cinquante-cinq=55
		1er|1ers|1ere|premier|premiers=1st, 2e|2eme|deuxieme|deuxiemes=2nd, 3e|3eme|troisieme|troisiemes=3rd, 4e|4eme|quatrieme|quatriemes=4th
		dernier|derniers|derniere=last, avant-dernier|l'avant-dernier=2nd-last, prochain|prochaine=next, suivant|suivante=following, autre|l'autre=other
		ce|cet|cette=this, debut=start, fin=end, mi|milieu=mid, veille=before, lendemain=after
		dans|en=in, d'ici=by, echeance=due, jusqu'a|jusqu'au=bis, le|la|les=the, ma|mes|notre|nos=my, de|du|des=of, au|aux=to
		pour=for, avec=with, sans=without, avant=before, apres=after, depuis=since, entre=between, pendant=during, chez=near, sur=about
		et=and, ou=or, sauf|moins|hors=except, pas=not, peut-etre=maybe, si=if, presque=almost
		chapitre=chapter, salle|chambre=room, facture=invoice, taille=size, diner|souper=dinner, cine=cinema, apero=drinks, soiree|fete=party, reveil=alarm`),
	spellings: idioms(`
		(les|dans|pendant|en) NUMBER h|heure|heures = $1 hours
		(a|vers) une heure = 1h
		sept h|heures = 7h
		NUMBER h|heure|heures et demie = $1h30
		NUMBER h|heure|heures et quart = $1h15
		NUMBER h|heure|heures MINUTES = $1h$3
		NUMBER h|heure|heures vingt cinq = $1h25
		NUMBER h|heure|heures trente cinq = $1h35
		NUMBER h|heure|heures quarante cinq = $1h45
		NUMBER h|heure|heures cinquante cinq = $1h55
		NUMBER h|heure|heures cinq = $1h05
		NUMBER h|heure|heures dix|quinze|vingt|vingt-cinq|trente|trente-cinq|quarante|quarante-cinq|cinquante|cinquante-cinq = $1h$3
		NUMBER h|heure|heures = $1h
		midi et demi|demie = 12h30
		apres midi = apres-midi
		apres demain = apres-demain
		week end|ends = week-end
		jour ouvre|ouvrable = weekday
		jours ouvres|ouvrables = weekdays
		(NUMBER) mar|mar. = mars
		vingt et un = 21
		trente et un = 31
		vingt deux|trois|quatre|cinq|six|huit|neuf = 2$2
		sept (jours|semaines|mois|ans|MONTH) = 7`),
	idioms: idioms(`
		(every|on|next|this|by|due|and) mon = mon
		mon (EDGE|CLOCK|NUMBER|at|and|to|tue|wed|thu|fri|morning|evening) = mon
		mon = my
		(de|a|avec|chez|pour|anniversaire|anniv|appeler|voir) sam = name
		hier = yesterday
		fete des meres|peres = feast-day
		fete nationale = feast-day
		ce midi = today noon
		cette nuit = tonight
		le|du|au|en matin|apres-midi|soir = in the $2
		de|dans l'apres-midi = in the afternoon
		(CLOCK) du mat = in the morning
		(CLOCK) de|dans la nuit = at night
		(CLOCK) de|dans l'aprem = in the afternoon
		de|dans la matinee = in the morning
		en|dans soiree = in the evening
		dans la soiree = in the evening
		de|entre CLOCK a|et CLOCK = from #2 to #4
		CLOCK a|- CLOCK = #1 to #3
		a|vers CLOCK = at #2
		a|vers (midi|minuit) = at
		(dans|pendant|de|en|les|dormir|travailler|avant|apres) CLOCK = $1
		DAYTIME = at #1
		dans une demi-heure = in 30 minutes
		dans un quart d'heure = in 15 minutes
		dans quinze jours = in 2 weeks
		d'ici NUMBER|un|une jours|semaine|semaines|mois = in $2 $3
		(un|par|chaque|NUMBER) an = year
		tous les quinze|15 jours = every 2 weeks
		tous les jours du DAY au DAY = every $5 to $7
		tous les jours de|en semaine = every weekday
		tous les jours de la semaine = every weekday
		tous les NUMBER|ORDINAL du|de mois = every #3 of the month
		tous|chaque les|le ORDINAL DAY = every $3 #4
		tous|toutes les (DAY|NUMBER|ORDINAL|jours|weekdays|semaines|mois|trimestres|ans|annees|matins|apres-midi|apres-midis|soirs|nuits|week-end|week-ends|heures) = every
		chaque NUMBER (du) = every #2
		un|une DAY|jour|semaine|mois|week-end sur deux|2 = every other $2
		une fois par = once per
		en semaine = weekdays
		(semaine|semaines) le weekday = on weekdays
		les week-end|week-ends = every weekend
		apres achevement|realisation|fait|faite|termine|terminee = after completion
		apres l'avoir fait|faite|termine|terminee = after completion
		apres la derniere realisation|fois = after completion
		apres le dernier achevement = after completion
		une fois que c'est|c’est fait|termine = after completion
		une fois fait|faite|termine|terminee = after completion
		pendant NUMBER jours|semaines|mois = for $2 $3
		la semaine prochaine = next week
		semaine prochaine = next week
		le mois|week-end prochain = next $2
		du mois prochain = of next month
		(DAY|jour|weekday) du mois = of the month
		(DAY) semaine = wk
		le jour (de|du|des) = ` + unclearCore + `
		l'annee|l'an prochaine|prochain = next year
		a la fin de chaque mois = end of every month
		chaque fin de|du mois = end of every month
		a la fin du mois = end of month
		en fin de mois = end of month
		fin de|du mois = end of month
		fin (MONTH) = end of
		le DAY prochain = upcoming $2
		DAY prochain = upcoming $1
		DAY dernier|passe = previous $1
		DAY en huit|8 = $1 week
		du DAY au DAY = $2 to $4
		du NUMBER|ORDINAL au (NUMBER) = from #2 till
		du NUMBER|ORDINAL MONTH au (NUMBER|ORDINAL) = from $2 $3 till
		a partir|compter du NUMBER = starting #4
		a partir|compter de|du = starting
		a partir|compter d'aujourd'hui = starting today
		des (demain|aujourd'hui|DAY) = starting
		jusqu'au NUMBER = bis #2
		(et) le|les DAY = $2
		(semaine|semaines|jours|prochaine) le|les DAY = on $2
		le DAY NUMBER = on $2 #3
		le DAY (ORDINAL|DATE|de|suivant) = on $2
		le|les DAY = every $2
		le NUMBER|1er du mois prochain = on the #2 of next month
		le NUMBER|1er du mois = on the #2 of the month
		(mois) le NUMBER|1er et le NUMBER = on the #2 and #5
		(mois) le NUMBER|1er et NUMBER = on the #2 and #4
		le|les NUMBER|1er et le NUMBER de chaque mois = on the #2 and #5 of every month
		le|les NUMBER|1er et NUMBER de chaque mois = on the #2 and #4 of every month
		le ORDINAL et ORDINAL DAY = on the $2 and $4 $5
		le ORDINAL DAY = on the $2 $3
		le NUMBER en (MONTH) = on the #2 of
		le NUMBER du|de (mois|chaque|ce) = on the #2 of
		le NUMBER du|de|pour = the $2 of
		le NUMBER = on the #2
		le ORDINAL (MONTH|jour|weekday|de|du|en) = on the $2
		le 1er (EDGE|a|CLOCK) = on the 1st
		le (DATE) = on
		DAY NUMBER|ORDINAL MONTH = $1 $2 $3
		(DAY) NUMBER = #1
		(lun|mar|mer|jeu|ven|mar.|mer.|jeu.|chaque) DAY = $1
		(lun|mar.|mer.|jeu.|ven|sam.) et DAY = and $2
		mar|mer|jeu (jeu|ven|sam|dim) = $1
		mar (CLOCK|matin|soir) = $1`),
}
