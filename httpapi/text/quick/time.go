package quick

import (
	"fmt"
	"strings"
)

// amOrPM are the spellings of am and pm.
var amOrPM = set("am pm a.m p.m")

// partsOfDay maps each part of the day to its default time, in minutes.
var partsOfDay = map[string]int{"morning": 9 * 60, "afternoon": 15 * 60, "evening": 20 * 60, "night": 20 * 60}

// readPart reads a part of the day into r: "tonight", "this evening", or the evening of "friday evening" and "at 8 in
// the evening". It returns the number of words read, 0 for none.
func (r *reading) readPart(words []string) int {
	if r.dayPart != "" {
		return 0
	}

	n := prefixLen(words, "tonight", "tonite", "2nite")
	if n > 0 {
		r.dayPart = "evening"
	} else if part := wordAt(words, 1); words[0] == "this" && partsOfDay[part] > 0 && part != "night" {
		r.dayPart = part
		n = 2
	}
	if n > 0 {
		// "tonight" and "this evening" also mean today.
		r.confidence += fullConfidence
		if !r.setDate(r.today()) {
			return 0
		}
		return n
	}

	n = prefixLen(words, "in the", "at")
	if !r.dated() { // no date, time or repeat was read so far
		if n == 0 { // "evening" alone is title text
			return 0
		}
		r.needsClock = true // valid only if a time follows: "in the evening at 8"
	}
	if part := wordAt(words, n); partsOfDay[part] > 0 { // morning, afternoon, evening or night
		r.dayPart = part
		if r.earlyHour {
			r.ambiguity = "" // "3:30 in the afternoon" leaves no doubt
		}
		return n + 1
	}
	return 0
}

// applyDayPart applies the part of the day to r.clock, which counts minutes: 8 in the evening is 20:00, and so is
// "evening" alone. It reports false if the two contradict each other.
func (r *reading) applyDayPart() bool {
	defaultClock, hasPart := partsOfDay[r.dayPart]
	switch {
	case !hasPart:
		if r.earlyHour || r.meansEvening() { // "at 3", or "today at 9" typed after 09:00
			r.clock += 12 * 60 // hardly anybody means the night, or the past
		}
	case !r.hasClock:
		if defaultClock <= r.opts.At.Hour()*60+r.opts.At.Minute() && r.day.Equal(r.today()) {
			return true // "tonight" typed at 22:00 is due today, without a time
		}
		r.clock = defaultClock
		r.hasClock = true
	case r.dayPart == "morning":
		return r.clock < 12*60
	case r.dayPart != "afternoon" && r.clock/60 == 12:
		return false // "2 at night" is not 14:00, and its day is unclear
	case r.midnight || r.clock >= 12*60: // already in the second half of the day
	case r.clock >= 5*60 || r.dayPart == "afternoon":
		r.clock += 12 * 60
	default:
		return false // 2 at night
	}
	return true
}

// meansEvening reports whether an hour of the morning means this evening. "Today at 9" does once 09:00 has passed. Without a day,
// only "at 6" and "at 7" do, between noon and that hour.
func (r *reading) meansEvening() bool {
	now := r.opts.At.Hour()*60 + r.opts.At.Minute()
	if !r.casualHour || r.freq != "" || r.opts.Past {
		return false
	}
	if r.hasDay {
		return r.saidToday && r.clock < now
	}
	return !r.standalone && r.opts.Date == "" && r.clock < 8*60 && 12*60 <= now && now < r.clock+12*60
}

// readTime reads a time of day into r: 9am, 9:30 pm, 21:00, at 9, 14h30, half past 9, noon. It returns the number of
// words read, 0 for none: "at 9 pm" sets r.clock to 21*60 and returns 3. A range such as 9-10am also stays in the title.
// For a range the count is negative.
func (r *reading) readTime(words []string) int {
	if r.hasClock { // a to-do has only one time
		return 0
	}

	introLen := prefixLen(words,
		"at around", "at about", "at", "by", "around", "due at", "due by", "due", "um", "à", "bis", "starting at", "starting")
	if introLen == len(words) {
		return 0
	}
	if fromLen := prefixLen(words, "from"); fromLen > 0 && fromLen < len(words) {
		rangeLen := r.timeRange(words[fromLen:])
		if rangeLen > 0 {
			r.needsDay = true // without a date it may be no due time: "shops are open from 9am to 5pm"
			return keptInTitle(fromLen + rangeLen)
		}
	}
	if n := r.timeRange(words[introLen:]); n > 0 {
		return keptInTitle(introLen + n)
	}

	hour, _ := parseNumber(words[0])
	tonight := 6 <= hour && hour <= 11 && prefixLen(words[1:], "tonight", "tonite", "this evening") > 0 // not Apollo 13 tonight
	timeExpected := introLen > 0 || tonight ||
		prefixLen(words[1:], "in the morning", "in the afternoon", "in the evening", "at night") > 0
	parsed := r.clockAt(words[introLen:], timeExpected)
	if parsed.wordCount == 0 || r.isDuration(words, introLen, parsed) {
		return 0
	}

	r.clock = parsed.minutes % (24 * 60)
	r.hasClock = true
	r.midnight = parsed.minutes == 24*60
	r.confidence += parsed.confidence

	// Without am, pm or a leading zero, a morning hour may mean the evening. Flags leave that decision for later.
	timeWord := words[introLen]
	eitherHalf := !parsed.hasAMPM && timeWord[0] != '0' && parsed.minutes >= 6*60
	clockNotation := strings.ContainsAny(timeWord, ":.h") && startsWithDigit(timeWord)
	colloquial := introLen > 0 && !r.standalone && parsed.minutes < 10*60 // call Ann at 8:30
	is24Hour := clockNotation && !colloquial
	r.mayBeEvening = eitherHalf && parsed.minutes < 11*60            // an event may decide: "dinner at 7"
	r.casualHour = eitherHalf && !is24Hour && parsed.minutes < 12*60 // the clock may decide: "today at 9", typed at noon
	r.earlyHour = parsed.earlyHour                                   // 1 to 5 o'clock, which defaults to the afternoon

	if parsed.earlyHour && !parsed.hourOnly && r.dayPart == "" {
		digits := timeWord
		if !startsWithDigit(digits) || parsed.wordCount > 1 { // five thirty
			digits = fmt.Sprintf("%d:%02d", parsed.minutes/60, parsed.minutes%60)
		}
		r.ambiguity = fmt.Sprintf("%s can be in the night or in the afternoon: write 0%[1]s or %[1]spm", digits)
	}

	r.mayBeTitle = r.mayBeTitle || parsed.hourOnly // at 12 Main Street
	r.needsDay = parsed.dotted                     // 9.30 may be a price
	return introLen + parsed.wordCount
}

// isDuration reports whether "2h" or "1h30" says how long something takes. It is a time after "at", with a leading zero, or
// in the daytime if it has minutes or follows a date.
func (r *reading) isDuration(words []string, introLen int, c clock) bool {
	if !c.mayBeDuration || introLen > 0 && words[0] != "around" || words[introLen][0] == '0' {
		return false
	}
	if strings.ContainsAny(strings.TrimRight(words[introLen], "hrs"), "h:.") {
		return c.minutes < 7*60
	}
	return c.minutes < 9*60 || !r.hasDay && r.byParts == "" && introLen == 0
}

// clock is a parsed time of day.
type clock struct {
	minutes       int // 24*60 for midnight
	wordCount     int // 0: there is none
	confidence    int
	hourOnly      bool // only an hour: 9
	dotted        bool // 9.30, which is a time only next to a date
	mayBeDuration bool // 2h or 1h30, which may be a duration
	hasAMPM       bool // am or pm was given
	earlyHour     bool // 1 to 5 o'clock without am or pm
}

// clockAt reads a time of day at the start of words, such as "9:30 pm" or "noon", and returns a zero clock for none.
// timeExpected is true if the context, such as a preceding "at", indicates a time.
// A doubtful form gets confidence 1, and then counts as a time only together with another phrase, such as a date.
func (r *reading) clockAt(words []string, timeExpected bool) clock {
	c := clock{wordCount: 1, confidence: 1}
	if timeExpected {
		c.confidence = fullConfidence
	}

	switch words[0] {
	case "noon", "midday":
		c.minutes = 12 * 60
		return c
	case "midnight":
		c.minutes = 24 * 60
		return c
	}
	if c := readPastOrTo(words, timeExpected); c.wordCount > 0 { // ten past 5, quarter to 5
		return c
	}

	// Separate the digits from a suffix, which may be attached ("9pm") or the next word ("9 pm").
	text := words[0]
	suffix := ""
	if hour, minute, ok := strings.Cut(text, "h"); ok && startsWithDigit(hour) && startsWithDigit(minute) { // 14h30
		text = hour + ":" + minute
		c.mayBeDuration = true
	}
	for _, end := range []string{"am", "pm", "hrs", "h", "uhr"} {
		if before, ok := strings.CutSuffix(text, end); ok && startsWithDigit(text) {
			text = before
			suffix = end
			break
		}
	}
	next := wordAt(words, 1)
	isSuffix := amOrPM[next] || next == "h" || next == "uhr" || next == "hrs" || next == "o'clock" || next == "oclock"
	if suffix == "" && isSuffix {
		suffix = next
		c.wordCount = 2
	}

	// Read the digits. The minutes may also follow as a word of their own.
	hour, minute, ok := parseClockDigits(text, suffix)
	spelledMinute, isSpelled := minuteWords[wordAt(words, c.wordCount)]
	plainHour := smallNumbers[text] > 0 || text == words[0]
	if isSpelled && hour <= 12 && plainHour && !strings.ContainsAny(text, ":.") { // nine thirty
		minute = spelledMinute
		c.wordCount++
	}
	number, isNumber := parseNumber(wordAt(words, 2))
	isMinutes := isNumber && number < 60 && len(words[2]) == 2
	startsOtherPhrase := months[wordAt(words, 3)] != 0 || wordAt(words, 3) == "times" // 9 Uhr 30 Mai
	if isMinutes && words[1] == "uhr" && minute == 0 && !startsOtherPhrase {          // 9 Uhr 30
		minute = number
		c.wordCount = 3
	}

	switch {
	case !ok:
		return clock{}
	case suffix == "am" || suffix == "pm":
		if hour < 1 || hour > 12 {
			return clock{}
		}
		hour %= 12
		if suffix == "pm" {
			hour += 12
		}
		c.confidence = fullConfidence
		c.hasAMPM = true
	case suffix != "": // 14h may be a duration
		saysHours := suffix == "h" || suffix == "hrs"
		military := len(text) > 2 && !strings.ContainsAny(text, ":.") // 0900 hrs
		c.mayBeDuration = saysHours && !military
		hasMinutes := strings.ContainsAny(words[0], ":h") && !strings.HasSuffix(words[0], "h") // 14:30 h
		if suffix != "h" || hasMinutes {
			c.confidence = fullConfidence
		}
	case !strings.Contains(text, ":"): // 9 or 9.30 may be any number
		dotted := strings.Contains(text, ".")
		quarterHour := dotted && minute%15 == 0
		if !timeExpected && !quarterHour {
			return clock{}
		}
		c.hourOnly = !dotted && len(text) <= 2
		c.dotted = dotted && !timeExpected // 9.30 may be a price, so it needs a date
	case len(text) == len("15:04"):
		c.confidence = fullConfidence // unlike 3:16, which need not be a time
	}

	c.earlyHour = suffix == "" && 1 <= hour && hour <= 5 && text[0] != '0' // "at 3" will mean 15:00, unlike 03:00
	c.minutes = hour*60 + minute
	return c
}

// parseClockDigits parses a time without its suffix, such as "pm": nine, 9, 9:30, 9.30, 14h30, 0900, or the 930 of 930pm.
func parseClockDigits(s, suffix string) (hour, minute int, ok bool) {
	if n, ok := smallNumbers[s]; ok {
		return n, 0, true
	}
	hourText, minuteText := s, ""
	shortWithAMPM := len(s) == 3 && amOrPM[suffix]
	if sep := strings.IndexAny(s, ":.h"); sep >= 0 {
		hourText, minuteText = s[:sep], s[sep+1:]
		if len(minuteText) != 2 {
			return 0, 0, false
		}
	} else if len(s) == 4 || shortWithAMPM {
		hourText, minuteText = s[:len(s)-2], s[len(s)-2:]
	}
	hour, ok = parseNumber(hourText)
	if minuteText != "" && ok {
		minute, ok = parseNumber(minuteText)
	}
	return hour, minute, ok && len(hourText) <= 2 && hour < 24 && minute < 60
}

// minuteWords maps the words for minutes that can follow an hour.
var minuteWords = map[string]int{"fifteen": 15, "thirty": 30, "forty-five": 45}

// readPastOrTo reads "ten past 5pm", "quarter to 5" and "half nine", which is half past nine. It returns a zero clock
// for other words. timeExpected is true after a word such as "at".
func readPastOrTo(words []string, timeExpected bool) clock {
	minutes, n := readAmount(words)
	fractionLen := prefixLen(words, "half", "quarter", "a quarter")
	if fractionLen > 0 {
		minutes = map[string]int{"half": 30, "quarter": 15}[words[fractionLen-1]]
		n = fractionLen
	} else if n == 0 || minutes > 59 || minutes < 2 {
		return clock{}
	}

	unitLen := prefixLen(words[n:], "minutes", "mins", "min")
	n += unitLen
	spelledMinutes := timeExpected && !startsWithDigit(words[0]) && minutes%5 == 0 // at ten to 5
	clearlyMinutes := fractionLen > 0 || unitLen > 0 || spelledMinutes
	switch {
	case wordAt(words, n) == "past":
		n++
	case wordAt(words, n) == "to" && words[0] != "half" && clearlyMinutes: // "9 to 5" is a range
		minutes = -minutes
		n++
	case words[0] != "half": // only "half nine" needs neither word
		return clock{}
	}

	text := wordAt(words, n)
	suffix := ""
	n++
	if startsWithDigit(text) && len(text) > 2 && amOrPM[text[len(text)-2:]] {
		text, suffix = text[:len(text)-2], text[len(text)-2:]
	} else if next := wordAt(words, n); next == "am" || next == "pm" || next == "uhr" {
		suffix = next
		n++
	}

	hour, ok := parseCount(text)
	halfOfNumber := hour > 12 && n == 2 // "half 20" is no time
	if !ok || hour < 1 || hour > 23 || halfOfNumber {
		return clock{}
	}
	if amOrPM[suffix] {
		hour %= 12
		if suffix == "pm" {
			hour += 12
		}
	}

	minutes = (hour*60 + minutes + 24*60) % (24 * 60) // wraps around midnight, for "ten to 12am"
	early := !amOrPM[suffix] && minutes < 6*60        // it probably means the afternoon
	return clock{
		minutes:    minutes,
		wordCount:  n,
		confidence: fullConfidence,
		earlyHour:  early,
		hourOnly:   early, // like "at 5", it then means the afternoon without a remark to the user
		hasAMPM:    amOrPM[suffix],
	}
}

// timeRange reads 9-10am, 9:00 - 10:30, "9am to 5pm" and returns how many words it has. It sets the time to the start
// of the range.
// It returns 0 if the words are no range of times.
func (r *reading) timeRange(words []string) int {
	var from, to string
	n := 0 // the words up to and including the end time

	if a, b, ok := strings.Cut(strings.ReplaceAll(words[0], "–", "-"), "-"); ok { // 9-10am
		from, to, n = a, b, 1
	} else if prefixLen(words[1:], "-", "to", "until", "till") > 0 && len(words) > 2 { // 9am to 5pm
		from, to, n = words[0], words[2], 3
	} else if amOrPM[wordAt(words, 1)] && prefixLen(words[2:], "-", "to", "until", "till") > 0 && len(words) > 3 { // 9 am to 5
		from, to, n = words[0]+words[1], words[3], 4
	}
	rest := words[n:]
	if n == 0 || !startsWithDigit(from) || !startsWithDigit(to) || months[wordAt(rest, 0)] != 0 { // 8pm until 1 March
		return 0
	}

	const timeExpected = true
	endWords := append([]string{to}, rest[:min(1, len(rest))]...) // the next word may be "pm"
	end := r.clockAt(endWords, timeExpected)
	start := r.clockAt([]string{from}, timeExpected)
	onlyNumbers := start.hourOnly && end.hourOnly && !r.hasDay // without a date, 9-10 may count anything
	isDuration := end.mayBeDuration && end.minutes < 9*60      // 2-3h says how long, not when
	if start.wordCount == 0 || end.wordCount == 0 || onlyNumbers || isDuration {
		return 0
	}

	if start.earlyHour && !end.hasAMPM { // 2:00-4:00 is in the afternoon
		start.minutes += 12 * 60
	}
	// The start shares the end's "pm" if it then still precedes the end: 2-4pm begins at 14:00, but 11-1pm at 11:00.
	if start.hourOnly && end.hasAMPM {
		hour, _ := parseNumber(from)
		start.minutes = hour % 12 * 60
		if end.minutes >= 12*60 && start.minutes+12*60 < end.minutes {
			start.minutes += 12 * 60
		}
	}

	r.clock = start.minutes % (24 * 60)
	r.hasClock = true
	r.confidence += fullConfidence
	return n + end.wordCount - 1 // n already includes the first word of the end
}
