package quick

// spanish is the table for Options.Lang "es". It is written without accents.
var spanish = language{
	ignoresAccents: true,
	clauseStarters: set("the a my"),
	shortDays:      dictionary(`mar=tuesday, dom=sunday`),
	unreadRepeat: `La repetición con «%s» no se ha entendido del todo y se queda en el título. ` +
		`Prueba con «cada día a las 8» o «cada lunes hasta el 31 de enero».`,
	reminders: reminders(
		`(?:y )?(?:(?:recuerda|recordar|avisar?)(?:me|nos)?(?:lo)?|(?:con )?(?:un )?(?:recordatorio|aviso)) `+
			`(?:(.+) antes|con (.+) de (?:antelacion|anticipacion))`,
		"el dia anterior", "1 dia antes", "el dia antes", "1 dia antes", "la vispera", "1 dia antes", "media hora", "30 minutos",
		"un cuarto de hora", "15 minutos", "una hora y media", "90 minutos", "quince dias", "2 semanas"),
	words: dictionary(`
		hoy=today, manana|mnn=tomorrow, ayer=yesterday, anteayer|antier=2 days ago
		lunes|lun=monday, martes|mar.=tuesday, miercoles|mie|mier=wednesday, jueves|jue=thursday, viernes|vie=friday, sabado|sab=saturday, domingo|dom.=sunday
		sabados=saturdays, domingos=sundays, finde|findes=weekend, laborables=weekdays
		enero|ene=january, febrero=february, marzo=march, abril|abr=april, mayo=may, junio=june, agosto=august
		septiembre|setiembre=september, octubre=october, noviembre=november, diciembre|dic=december
		mananas=morning, tarde|tardes=afternoon, noche|noches=evening, mediodia=noon, medianoche=midnight
		minuto=minute, minutos=minutes, hora=hour, horas=hours, dia=day, dias=days, semana=week, semanas=weeks, quincena=fortnight
		mes=month, meses=months, trimestre=quarter, ano=year, anos=years, cada=every, cada!=every!, veces=times
		diariamente=daily, semanalmente=weekly, mensualmente=monthly, trimestralmente=quarterly, anualmente=yearly
		un|una=a, uno=one, dos=two, tres=three, cuatro=four, cinco=five, seis=six, siete=seven, ocho=eight, nueve=nine, diez=ten, once=eleven, doce=twelve
		trece=13, catorce=14, quince=15, dieciseis=16, diecisiete=17, dieciocho=18, diecinueve=19, veinte=20, veintiuno=21, veintidos=22, veintitres=23
		veinticuatro=24, veinticinco=25, veintiseis=26, veintisiete=27, veintiocho=28, veintinueve=29, treinta=30
		1o|1.o|1°|1ro|1ero|1er|1.er|primer|primero|primeros=1st, 2o|2.o|segundo|segundos=2nd, 3er|3.er|tercer|tercero|terceros=3rd, 4o|4.o=4th
		ultimo|ultimos|ultima=last, penultimo=2nd-last
		proximo|proxima=next, siguiente=following, otro|otra=other, pasado|pasada|anterior=previous, este|esta=this
		principio|principios|inicio|comienzos=start, fin|fines|final|finales=end, mediados=mid
		en=in, vence=due, hasta=bis, desde=from, el|la|los|las=the, mi|mis|nuestro|nuestra=my, de|del=of, al=to
		para|por=for, con=with, sin=without, antes=before, despues|tras=after, entre=between, durante=during, sobre=about
		y=and, o=or, excepto|salvo|menos=except, quiza|quizas=maybe, si=if, casi=almost
		capitulo=chapter, pagina=page, sala|aula=room, factura=invoice, talla=size
		cena|cenar=dinner, cine=cinema, fiesta=party, concierto=concert, teatro=theatre, despertador=alarm`),
	spellings: idioms(`
		(NUMBER|ORDINAL|de|en) julio = july
		(NUMBER|de) ago = august
		(la) una (EDGE|y|menos|de|del|en|con|el|manana|hoy) = 1
		fin|fines de semana = finde
		dia habil|laborable = weekday
		dias habiles|laborables = weekdays
		(NUMBER) mar|mar. = marzo
		treinta y uno = 31
		cuarto (DAY) = 4o
		que viene = proximo`),
	idioms: idioms(`
		once (a|every|per|daily|weekly|monthly|yearly) = once
		(a|con|santo|san|don) domingo = name
		pasado manana = day after tomorrow
		esta manana = this morning
		esta noche = tonight
		(cada) manana = morning
		(las) 12|doce de la noche = midnight
		NUMBER de la manana|madrugada = $1 in the morning
		NUMBER de la tarde|noche = $1 in the $4
		por|de|en|a la manana|madrugada = in the morning
		por|de|en|a la tarde|noche = in the $3
		(la|una|media) manana = morning
		(NUMBER|CLOCK|media|cuarto) del mediodia = in the afternoon
		a|al|del mediodia|medianoche = at $2
		a|sobre|hacia las|la (NUMBER|CLOCK|DIGITS) = at
		(las|la) NUMBER y media = 30 minutes past $1
		(las|la) NUMBER y cuarto = quarter past $1
		(las|la) NUMBER menos cuarto = quarter to $1
		(las|la) NUMBER y NUMBER = $3 minutes past $1
		(las|la) NUMBER menos NUMBER = $3 minutes to $1
		(las|la) NUMBER h|hs|hrs|horas = $1
		(las|la) NUMBER en punto = $1
		(las|la) CLOCK = #1
		a (CLOCK) = at
		CLOCK h|hs|hrs|horas = #1
		de NUMBER|CLOCK a NUMBER|CLOCK = from $2 to $4
		NUMBER (am|pm|h|hs|hrs|horas) = $1
		en media hora = in 30 minutes
		dentro de media hora = in 30 minutes
		dentro de = in
		cada quince dias = every 2 weeks
		a diario = daily
		dia por medio = every other day
		dia si dia no = every other day
		todos los dias de DAY a DAY = every $5 to $7
		todos los NUMBER|ORDINAL de mes = every #3 of the month
		todos los ORDINAL DAY = every $3 #4
		todos|todas los|las (DAY|dias|weekdays|semanas|meses|anos|mananas|tardes|noches|finde|findes) = every
		los|el dia|dias NUMBER de cada mes = on the #3 of every month
		los NUMBER de cada mes = on the #2 of every month
		cada NUMBER de mes = every #2 of the month
		cada dia NUMBER (EDGE|de|del|a) = every #3
		(DAY|dia|weekday|ORDINAL) de|del mes (EDGE|a) = of the month
		una vez al|por = once per
		una vez a la = once per
		(veces) al|por = per
		(veces) a la = per
		entre semana = weekdays
		(semana|semanas) el weekday = on weekdays
		los finde|findes = every weekend
		tras completar|completarla|completarlo|hacerla|hacerlo = after completion
		despues de completar|completarla|completarlo|hacerla|hacerlo|hecha|hecho = after completion
		tras la ultima vez|realizacion = after completion
		despues de la ultima vez|realizacion = after completion
		despues de haberlo|haberla hecho|completado = after completion
		tras haberlo|haberla hecho|completado = after completion
		una vez hecha|hecho|completada|completado = after completion
		durante NUMBER dias|semanas|meses = for $2 $3
		el|la semana|mes|ano|finde proximo|proxima = next $2
		el|la proximo|proxima semana|mes|ano|finde = next $3
		del mes proximo = of next month
		el finde = this weekend
		a|al fin|final de cada mes = end of every month
		cada fin|final de mes = end of every month
		a|al fin|final|fines|finales de|del mes|ano = end of $4
		fin|final de|del mes|ano = end of $3
		a fin|fines|finales de (MONTH) = end of
		el DAY en ocho = on $2 week
		(DAY) semana = wk
		el dia (de|del) = ` + unclearCore + `
		el proximo DAY = upcoming $3
		el DAY proximo = upcoming $2
		proximo DAY = upcoming $2
		DAY proximo = upcoming $1
		el DAY pasado = previous $2
		DAY pasado = previous $1
		de DAY a DAY = $2 to $4
		DAY a DAY = $1 to $3
		del NUMBER al (NUMBER) = from #2 till
		del NUMBER de MONTH al (NUMBER) = from $2 $4 till
		a partir del NUMBER = starting #4
		a partir de las = starting at
		a partir de|del = starting
		hasta|desde el NUMBER = $1 #3
		hasta|desde el (DAY|DATE) = $1
		(y) los DAY = $2
		(semana|semanas|dias) los|el DAY = on $2
		los DAY = every $2
		(mes|meses) el NUMBER y el NUMBER = on the #2 and #5
		(mes|meses) el NUMBER y NUMBER = on the #2 and #4
		el|los NUMBER y el NUMBER de cada mes = on the #2 and #5 of every month
		el|los NUMBER y NUMBER de cada mes = on the #2 and #4 of every month
		el ORDINAL y ORDINAL DAY = on the $2 and $4 $5
		el ORDINAL DAY = on the $2 $3
		el dia NUMBER = on the #3
		el NUMBER de|del (MONTH|cada|este|mes|mar) = on the #2 of
		el NUMBER de|del|por = the $2 of
		el NUMBER = on the #2
		el ORDINAL (dia|weekday|de) = on the $2
		el mar|dom (NUMBER) = on $2
		el mar|dom = the name
		el (DAY|DATE) = on
		MONTH de|del YEAR = $1 $3
		DAY NUMBER MONTH = $1 $2 $3
		mar NUMBER de (MONTH) = tuesday $2 of
		mar NUMBER = ` + unclearCore + `
		(DAY) NUMBER = #1
		(lun|jue|vie|sab|cada) DAY = $1
		(lun|mar|mie|jue|vie|sab) y DAY = and $2
		mar (jue|mie|vie) = $1`),
}
