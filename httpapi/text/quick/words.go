package quick

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"todod/server/calendar/recur"
)

// Words returns a repeat in words that ParseRepeat reads as the same rule, such as "every month on the 30th". A rule
// that cannot be expressed this way is returned unchanged. The time in an UNTIL is dropped. From is "done" for a repeat
// that counts from completion.
func Words(rule, from string) string {
	canonical, err := recur.Check(rule)
	text := inWords(canonical)
	if err != nil || text == "" {
		return rule
	}
	if from == "done" {
		text = strings.Replace(text, "every", "every!", 1)
	}

	// The words are exact only if they parse back to the same rule.
	reparsed, reparsedFrom, ok := ParseRepeat(text, Options{At: time.Unix(0, 0).UTC()})
	if !ok || reparsed != untilDay(canonical) || (reparsedFrom == "done") != (from == "done") {
		return rule
	}
	return text
}

// untilDay returns a rule without the time in its UNTIL.
func untilDay(rule string) string {
	before, until, ok := strings.Cut(rule, ";UNTIL=")
	if !ok || len(until) < len("20270131") {
		return rule
	}
	_, behind, more := strings.Cut(until, ";")
	if more {
		behind = ";" + behind
	}
	return before + ";UNTIL=" + until[:len("20270131")] + behind
}

// inWords describes an RRULE in words, possibly inexactly: FREQ=WEEKLY;INTERVAL=2 gives "every 2 weeks". It returns ""
// for most unusual rules.
func inWords(rule string) string {
	parts := map[string]string{}
	for part := range strings.SplitSeq(rule, ";") {
		name, value, _ := strings.Cut(part, "=")
		parts[name] = value
	}

	unit := map[string]string{"DAILY": "day", "WEEKLY": "week", "MONTHLY": "month", "YEARLY": "year"}[parts["FREQ"]]
	text := "every " + unit
	if n := parts["INTERVAL"]; n != "" {
		text = "every " + n + " " + unit + "s"
	}

	days, dayNumber := onDays(parts)
	month, _ := strconv.Atoi(parts["BYMONTH"])
	yearlyInOneMonth := 1 <= month && month <= 12 && unit == "year" && days != ""
	switch {
	case parts["BYMONTH"] != "" && !yearlyInOneMonth:
		return ""
	case month != 0 && parts["BYMONTHDAY"] != "" && dayNumber != "": // every 25 December
		text = "every " + dayNumber + " " + time.Month(month).String()
	case month != 0:
		text += " on " + days + " of " + time.Month(month).String()
	case unit == "week" && parts["INTERVAL"] == "" && days != "":
		text = "every " + days
	case days != "":
		text += " on " + days
	}

	if until := parts["UNTIL"]; len(until) >= 8 { // 20270131 becomes 2027-01-31
		text += " until " + until[:4] + "-" + until[4:6] + "-" + until[6:8]
	}
	if count := parts["COUNT"]; count != "" {
		text += " " + count + " times"
	}
	return text
}

// onDays describes the days of an RRULE, given as its parts by name: "Monday and Friday", "the 1st and 3rd Monday", "the
// 30th". dayNumber is the bare number for a single day of the month.
// Both results are "" if the rule names no days, or none that can be described.
func onDays(parts map[string]string) (days, dayNumber string) {
	const workdays = "MO,TU,WE,TH,FR"
	setPos := parts["BYSETPOS"]
	if by := parts["BYMONTHDAY"]; by != "" {
		list := strings.Split(by, ",")
		last := list[len(list)-1]
		switch {
		case by == "-1":
			return "the last day", ""
		// BYMONTHDAY=15,28,29,30;BYSETPOS=1,-1 means the 15th and the 30th. 28 and 29 only stand in for short months.
		case setPos != "":
			first := slices.Index(list, "28")
			if first < 0 {
				return "", ""
			}
			otherDays := min(first, strings.Count(setPos, ",")) // each has a position before the final -1
			list = append(list[:otherDays], last)
		case len(last) == 2 && last > "28": // "day 30" skips shorter months, as this rule does
			return "day " + strings.ReplaceAll(by, ",", " and "), ""
		}
		for i, text := range list {
			if n, err := strconv.Atoi(text); err == nil && n > 0 {
				list[i] = nth(n)
			} else if n == -1 {
				list[i] = "last day"
			}
		}
		return "the " + joinWithAnd(list), last
	}

	by := parts["BYDAY"]
	switch n, _ := strconv.Atoi(setPos); {
	case by == workdays && setPos == "":
		return "weekday", ""
	case by == workdays && n == -1:
		return "the last weekday", ""
	case by == workdays && n > 0 && n <= 5:
		return "the " + nth(n) + " weekday", ""
	case by == "":
		return "", ""
	}

	return weekdaysInWords(by), ""
}

// weekdaysInWords describes a BYDAY value: "MO,FR" gives "Monday and Friday", and "1MO,3MO" "the 1st and 3rd Monday".
func weekdaysInWords(by string) string {
	var ordinals, names []string
	for text := range strings.SplitSeq(by, ",") {
		nameStart := max(0, len(text)-len("MO"))
		place, name := text[:nameStart], text[nameStart:]
		names = append(names, time.Weekday(slices.Index(byDay[:], name)).String())
		if n, err := strconv.Atoi(place); err == nil && n > 0 {
			place = nth(n)
		} else if n < -1 {
			place = nth(-n) + " last"
		} else if err == nil {
			place = "last"
		}
		ordinals = append(ordinals, place)
	}

	oneWeekday := len(slices.Compact(slices.Clone(names))) == 1
	switch {
	case ordinals[0] == "":
		return joinWithAnd(names)
	case oneWeekday:
		return "the " + joinWithAnd(ordinals) + " " + names[0]
	}
	for i := range names {
		names[i] = ordinals[i] + " " + names[i]
	}
	return "the " + joinWithAnd(names)
}

// joinWithAnd joins words as in "a, b and c".
func joinWithAnd(list []string) string {
	if len(list) < 2 {
		return strings.Join(list, "")
	}
	return fmt.Sprint(strings.Join(list[:len(list)-1], ", "), " and ", list[len(list)-1])
}
