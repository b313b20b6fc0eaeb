package main

import (
	"slices"

	"todod/cmd/internal/cli"
)

// This file splits WHICH from WORDS. A script's line is split by its form alone. A person's line may have several splits,
// and the titles decide among them.

// splitWords splits off the WORDS that scripts may give too. areIDs reports whether arguments stand for ids.
func (r *resolver) splitWords(args []string, areIDs func(...string) bool) (which, words []string) {
	n := len(args)
	switch {
	case r.words == lastWord:
		n--
	case r.words == valueWords:
		n = beforeExactValue(args)
	case r.words != textWords:
	case r.listGiven(), len(args) == 1, r.list != "" && areIDs(args[0]):
		n = 1 // ID TEXT...
	default:
		n = 2 // LIST ID TEXT...
	}
	return args[:n], args[n:]
}

// beforeExactValue returns how many arguments precede the value in a script's line, such as 'todo tag work 6 a b'.
// The value follows the ids. After a title it is the last word.
func beforeExactValue(args []string) int {
	for list := range 2 { // a list may precede the ids
		if refs := countRefs(args[list:]); refs > 0 {
			return min(beforeLastWord(args), list+refs)
		}
	}
	return beforeLastWord(args)
}

// beforeLastWord returns how many arguments precede the last one and its filler, such as "to eve".
func beforeLastWord(args []string) int {
	n := len(args) - 1
	if n > 1 && isFiller(args[n-1]) {
		n--
	}
	return n
}

func isFiller(word string) bool { return word == "to" || word == "as" || word == "with" }

// idCut returns how many of a person's arguments are ids or keys. It returns 0 if the verb cannot take the others as WORDS.
func (r *resolver) idCut(args []string) int {
	refs := countRefs(args)
	switch {
	case r.words == valueWords:
		return min(refs, beforeLastWord(args))
	case r.words == textWords:
		return min(refs, 1)
	case refs == len(args):
		return refs
	}
	for n := 1; n <= refs; n++ {
		if r.isDay(args[n:]) {
			return n
		}
		if r.words == fieldWords && r.areFields(args[n:]) {
			return n
		}
	}
	if r.words == fieldWords { // the other arguments are a new title
		return min(refs, 1)
	}
	return 0
}

// titleCuts returns the numbers of a person's arguments that may be words of a title, highest first.
func (r *resolver) titleCuts(args []string) (cuts []int) {
	most := r.beforeDay(args)
	switch r.words {
	case noWords, lastWord:
		return []int{most}
	case valueWords:
		most = beforeLastWord(args)
	}
	for n := most; n > 0; n-- {
		if r.words != dayWords || n == len(args) || r.isDay(args[n:]) {
			cuts = append(cuts, n)
		}
	}
	return cuts
}

// beforeDay returns how many arguments precede the day at the end of a line, or all of them if there is no day.
// A number that the day does not need may belong to the title, as in "Node 22 monday".
func (r *resolver) beforeDay(args []string) int {
	for n := 1; n < len(args); n++ {
		if isIDs(args[n]) && r.isDay(args[n+1:]) {
			continue
		}
		if r.isDay(args[n:]) {
			return n
		}
	}
	return len(args)
}

// isDay reports whether the verb takes these WORDS as a day. It takes none if a flag gives the day.
func (r *resolver) isDay(words []string) bool {
	flag, takesDay := map[wordsKind]string{dayWords: "to", fieldWords: "date"}[r.words]
	if !takesDay || cli.Given(r.cmd.Flag(flag)) {
		return false
	}
	_, _, ok := r.dayOf(words)
	return ok
}

// areFields reports whether 'todo edit' understands all of these WORDS, so that none becomes the title.
func (r *resolver) areFields(words []string) bool {
	return r.fieldsOf(words, "", "").Title == "" || saysDone(words)
}

// countRefs returns how many of the first words are ids or keys.
func countRefs(words []string) int {
	if n := slices.IndexFunc(words, func(word string) bool { return !isRef(word) }); n >= 0 {
		return n
	}
	return len(words)
}

// isRef reports whether an argument is a key or valid ids. A date such as 2031-05-06 is neither.
func isRef(arg string) bool {
	_, err := parseIDs([]string{arg})
	return err == nil || isKey(arg)
}
