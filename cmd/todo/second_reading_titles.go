package main

import (
	"cmp"
	"slices"
	"strings"

	"todod/fsm/todo/fold"
	"todod/httpapi/api"
)

// likeness says how closely a title must fit the typed words.
type likeness int

const (
	wholeTitle likeness = iota // it has each word
	wordStarts                 // it has a word that begins with each; such a match is always confirmed
)

// byTitle finds the to-do whose title the first arguments name. Whole words come before beginnings, open to-dos before
// done ones, and the default list before the others.
func (s *search) byTitle(which []string) (target, error) {
	if isKey(which[0]) { // a key is exact
		return target{}, errNoMatch
	}
	read := map[pool][]api.Entry{}
	for _, like := range []likeness{wholeTitle, wordStarts} {
		for _, p := range s.among.inOrder() {
			if like == wholeTitle {
				var err error
				if read[p], err = s.read(p, titleFilter(which[0])); err != nil {
					return target{}, err
				}
			}
			for _, list := range slices.Compact([]string{cmp.Or(s.named, s.usual), s.named}) {
				found, n := s.bestTitle(inList(read[p], list), which, like)
				if len(found) == 0 {
					continue
				}
				changesDone := p != s.among.inOrder()[0] && !s.reads
				idsBecomeWords := s.lostList && n < len(which)
				question := s.question(found[0].List, which[n:], like == wordStarts || changesDone || idsBecomeWords)
				if n == len(which) && s.isOnlyOpenMatch(stillOpen(read[p]), which) {
					question = ""
				}
				return s.chooseTitle(found, which[n:], question)
			}
		}
	}
	return target{}, errNoMatch
}

// isOnlyOpenMatch reports whether a line consists of words that only one open to-do has, and there is no default list.
// Since release 0.5.0 such a line works without a question, also in a shared list.
func (s *search) isOnlyOpenMatch(open []api.Entry, which []string) bool {
	words := fold.Words(strings.Join(which, " "))
	others := slices.DeleteFunc(slices.Clone(open), func(e api.Entry) bool { return !hasWords(e.Title, words) })
	return s.titles && s.list == "" && len(others) == 1 && !s.isList(which[0])
}

func (s *search) chooseTitle(found []api.Entry, words []string, question string) (target, error) {
	slices.SortFunc(found, func(x, y api.Entry) int { return cmp.Or(cmp.Compare(x.List, y.List), cmp.Compare(x.ID, y.ID)) })
	var choices []confirmed
	for _, e := range found {
		choices = append(choices, confirmed{e})
	}
	if s.removes {
		question = "Remove it?"
	}
	return s.choose(choices, words, question)
}

// bestTitle is longestTitle, but for 'todo reopen' a repeat comes before a to-do that is done, as in release 0.5.0.
func (s *search) bestTitle(all []api.Entry, which []string, like likeness) ([]api.Entry, int) {
	if s.among == tickedTodos {
		if found, n := s.longestTitle(stillOpen(all), which, like); len(found) > 0 {
			return found, n
		}
	}
	return s.longestTitle(all, which, like)
}

func stillOpen(all []api.Entry) []api.Entry {
	return slices.DeleteFunc(slices.Clone(all), func(e api.Entry) bool { return e.Done })
}

// longestTitle returns the to-dos that the most arguments name, and how many arguments those are. The others are WORDS.
func (s *search) longestTitle(all []api.Entry, which []string, like likeness) ([]api.Entry, int) {
	for n := len(which); n > 0; n-- {
		whole := n == len(which)
		if !whole && s.words != fieldWords && !s.areOnlyWords(which[n:]) {
			continue
		}
		// Before WORDS, several arguments count as the title only in its order.
		anyOrder := n == 1 || whole && s.words != textWords
		if found := like.among(all, which[:n], anyOrder); len(found) > 0 {
			return found, n
		}
	}
	return nil, 0
}

// among returns the to-dos whose title equals the arguments, or else those whose title has their words.
func (like likeness) among(all []api.Entry, args []string, anyOrder bool) []api.Entry {
	text := strings.Join(args, " ")
	title, want := fold.String(text), wordsOf(text)
	endsInWord := len(wordsOf(args[len(args)-1])) > 0
	var equal, found []api.Entry
	for _, e := range all {
		switch has := wordsOf(e.Title); {
		case fold.String(e.Title) == title:
			equal = append(equal, e)
		case len(want) == 0:
		case anyOrder && like.hasAll(has, want), endsInWord && hasPhrase(has, want):
			found = append(found, e)
		}
	}
	if len(equal) > 0 {
		return equal
	}
	return found
}

func (like likeness) hasAll(has, want []string) bool {
	for _, word := range want {
		fits := func(own string) bool { return own == word || like == wordStarts && strings.HasPrefix(own, word) }
		if !slices.ContainsFunc(has, fits) {
			return false
		}
	}
	return true
}

// hasPhrase reports whether has contains the words of want next to each other.
func hasPhrase(has, want []string) bool {
	return strings.Contains(" "+strings.Join(has, " ")+" ", " "+strings.Join(want, " ")+" ")
}

// wordsOf returns the folded words of a text. Unlike fold.Words, it keeps a word that occurs twice.
func wordsOf(text string) (words []string) {
	fold.EachWord(fold.Append(nil, text), func(word []byte, _ int) { words = append(words, string(word)) })
	return words
}

// titleFilter returns a filter that finds at least the titles that an argument can name.
func titleFilter(arg string) string {
	words := fold.Words(arg)
	if len(words) == 0 {
		return ""
	}
	return `title:"` + slices.MaxFunc(words, func(x, y string) int { return len(x) - len(y) }) + `"`
}
