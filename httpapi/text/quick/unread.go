package quick

import (
	"regexp"
	"slices"
	"unicode"
	"unicode/utf8"
)

// Time zones and holidays are not read. The parser only recognises them, because a time beside one is not a local time of today.

var (
	zoneForm = regexp.MustCompile(`^((utc|gmt)[+-][0-9:]+|(africa|america|asia|australia|europe|pacific)/.+|mez|mesz|ortszeit|eest|aedt|nz[sd]t|hkt|sgt|kst|msk)$`)
	// regions name a time zone at the end of a line. Like owners, they also name one before "time".
	regions = set("eastern central mountain pacific")
	owners  = set("local my your his her our their meiner deiner ihrer unserer eurer deutscher")

	holidays = set(`
		christmas xmas easter thanksgiving halloween year's year’s valentine's valentine’s heiligabend weihnachten
		weihnachtstag silvester neujahr ostern karfreitag ostersonntag ostermontag himmelfahrt pfingsten
		pfingstsonntag pfingstmontag rosenmontag nikolaus muttertag vatertag valentinstag nye noël noel pâques
		paques toussaint pentecôte pentecote l'ascension réveillon reveillon saint-sylvestre saint-valentin navidad
		nochebuena nochevieja reyes pascua ramos rameaux boxing rentrée rentree gründonnerstag aschermittwoch advent
		feast-day`)
	partsOfHolidays = set("eve day morning afternoon evening night")
)

// namesZone reports whether a time zone begins at word i: "UTC+2", "Pacific", "New York time".
func (l *line) namesZone(words []string, i int) bool {
	// A region such as "central" is an ordinary word too, so by itself it counts only at the end of the line.
	if zoneForm.MatchString(words[i]) || regions[words[i]] && i == len(words)-1 {
		return true
	}
	// Otherwise look for a few capitalised words, or one such as "local", before "time".
	const longestName = 3
	for end := min(len(words), i+longestName); i < end; i++ {
		first, _ := utf8.DecodeRuneInString(l.text[l.words[l.searched[i]].coreFrom:]) // as typed; words are in lower case
		if !unicode.IsUpper(first) && !regions[words[i]] && !owners[words[i]] {
			return false
		}
		if wordAt(words, i+1) == "time" {
			return true
		}
	}
	return false
}

// isHoliday reports whether the words are only a holiday: "christmas eve", but not "christmas cards".
func isHoliday(words []string) bool {
	return holidays[words[0]] && !slices.ContainsFunc(words[1:], func(word string) bool { return word != "" && !partsOfHolidays[word] })
}
