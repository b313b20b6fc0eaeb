package quick

import (
	"fmt"
	"regexp"
	"strings"
)

// Attributes are words of the form name:value, as Taskwarrior has them. They count anywhere in a line.

// attributeHints says what to do instead of an attribute that was not read.
var attributeHints = func() map[string]string {
	all := map[string]string{}
	for names, hint := range map[string]string{
		"due":                  `write a date such as due:friday, due:2031-03-05 or due:3d`,
		"recur":                `write a repeat such as recur:weekly or "every 2 weeks"`,
		"priority prio pri":    "write p1 (highest) to p9",
		"project proj pro":     "use a list (`todo add -l NAME`) or a #tag",
		"wait scheduled sched": "a start date hides a to-do until then (`--start DATE`)",
		"until":                `end a repeat with words such as "until 31 Jan"`,
		"depends dep":          "make the other to-do a subtask (`--parent ID`)",
		"tags":                 "write each tag as #tag",
	} {
		for name := range set(names) {
			all[name] = hint
		}
	}
	return all
}()

var (
	durationForm  = regexp.MustCompile(`^(?:(?:now|today)?\+)?([1-9][0-9]{0,3})([a-z]+)$`)
	durationUnits = dictionary(`min|mins|minutes=minutes, h|hour|hours=hours, d|day|days=days, w|wk|wks|week|weeks=weeks
		mo|mos|mth|mths|month|months=months, y|yr|yrs|year|years=years`)
	periods = dictionary(`daily|day=day, weekdays=weekday, weekly|week=week, biweekly|fortnight|fortnightly=2 weeks, monthly|month=month
		bimonthly=2 months, quarterly|quarter=quarter, semiannual=6 months, annual|annually|yearly|year=year, biannual|biyearly=2 years`)
	levels = dictionary(`h|high|1=p1, 2=p2, 3=p3, 4=p4, m|medium|5=p5, 6=p6, 7=p7, 8=p8, l|low|9=p9`)
)

// attribute translates a Taskwarrior attribute in lower case into a phrase: due:3d gives "in 3 days", and recur:weekly
// "every week". It returns "" if there is no translation. due:friday needs none.
func attribute(name, value string) string {
	span := ""
	if m := durationForm.FindStringSubmatch(value); m != nil && durationUnits[m[2]] != "" {
		span = m[1] + " " + durationUnits[m[2]]
		if hour, _ := parseNumber(m[1]); value == m[1]+"h" && 9 <= hour && hour <= 23 { // due:14h is a time of day
			span = ""
		}
	}
	switch {
	case name == "due" && span != "":
		return "in " + span
	case name == "recur" && periods[value] != "":
		return "every " + periods[value]
	case name == "recur" && span != "" && !strings.HasSuffix(span, "minutes") && !strings.HasSuffix(span, "hours"):
		return "every " + span
	case name == "priority" || name == "prio" || name == "pri":
		return levels[value]
	}
	return ""
}

// addAttribute appends the word l.text[from:to] if it is a Taskwarrior attribute such as recur:weekly, and reports
// whether it is one. The word's core is the phrase that the parser will read for it.
func (l *line) addAttribute(from, to int) bool {
	text := strings.TrimRight(l.text[from:to], ",;.")
	typedName, value, _ := strings.Cut(text, ":")
	name := strings.ToLower(typedName)
	if value == "" || attributeHints[name] == "" {
		return false
	}
	w := word{
		from:      from,
		coreFrom:  from,
		coreTo:    from + len(text),
		to:        to,
		core:      attribute(name, strings.ToLower(value)),
		attribute: text,
	}
	switch {
	case w.core != "": // it has a translation
		l.words = append(l.words, w)
	case name == "due": // due:friday becomes the two words "due" and "friday"
		w.core = name
		w.coreTo = from + len(typedName)
		w.to = from + len(typedName)
		l.words = append(l.words, w)
		l.addWord(w.to+1, to)
	default: // not understood, so it stays in the title
		w.core = asideCore
		l.words = append(l.words, w)
	}
	return true
}

// hasAttribute reports whether an attribute is among the words of a run.
func (l *line) hasAttribute(r *run) bool {
	for _, i := range l.searched[r.from:r.to] {
		if l.words[i].attribute != "" {
			return true
		}
	}
	return false
}

// attributeRemarks returns a remark for each attribute that stays in the title, for at most maxDates of them.
func (l *line) attributeRemarks() (remarks []string) {
	for _, w := range l.words {
		if w.attribute != "" && w.kind == Plain && !w.literal && len(remarks) < maxDates {
			name, _, _ := strings.Cut(strings.ToLower(w.attribute), ":")
			remarks = append(remarks, fmt.Sprintf("%q stays in the title: %s", w.attribute, attributeHints[name]))
		}
	}
	return remarks
}
