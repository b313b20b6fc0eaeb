package which

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"todod/cmd/todo/internal/app"
	"todod/httpapi/api"
	"todod/httpapi/text/fold"
)

// likeness says how closely a title fits the typed words. A closer fit has a lower value.
type likeness int

const (
	wholeTitle likeness = iota // it equals them
	wholeWords                 // it has each word
	wordStarts                 // it has a word that begins with each; such a match is always confirmed
)

// matcher returns a function that reports whether a title fits the arguments at least this closely.
// Without anyOrder, their words must stand together in the title.
// The likeness wholeTitle needs an equal title, wholeWords each word, and wordStarts the beginning of a word for each.
// Case and accents do not matter.
func (like likeness) matcher(args []string, anyOrder bool) func(title string) bool {
	text := strings.Join(args, " ")
	folded := fold.String(text)
	want := wordsOf(text)
	// A last argument of only punctuation has no word to compare. It must not count as a matched part of the phrase.
	endsInWord := len(wordsOf(args[len(args)-1])) > 0
	return func(title string) bool {
		// Arguments without any word would fit every title, so they too must equal it.
		if equal := fold.String(title) == folded; equal || like == wholeTitle || len(want) == 0 {
			return equal
		}
		titleWords := wordsOf(title)
		if anyOrder && like.hasAll(titleWords, want) {
			return true
		}
		return endsInWord && hasPhrase(titleWords, want)
	}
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

// filter returns the to-dos whose titles fit the arguments.
func (like likeness) filter(all []api.Entry, args []string, anyOrder bool) []api.Entry {
	fits := like.matcher(args, anyOrder)
	return slices.DeleteFunc(slices.Clone(all), func(e api.Entry) bool { return !fits(e.Title) })
}

// byTitle returns the candidates for which the first arguments are words of a title. It tries whole words before
// beginnings of words, and open to-dos before done ones. A match by beginnings needs a confirmation, and so does a
// change to a done to-do that was found only as a fallback.
func (s *search) byTitle(args []string) ([]candidate, error) {
	if app.IsKey(args[0]) { // a key is exact
		return nil, nil
	}

	pools := s.searchIn.inOrder()
	todosIn := map[pool][]api.Entry{}
	for _, closeness := range []likeness{wholeWords, wordStarts} {
		for _, p := range pools {
			if closeness == wholeWords { // the first pass reads the to-dos, and the second reuses them
				var err error
				if todosIn[p], err = s.read(p, titleFilter(args[0])); err != nil {
					return nil, err
				}
			}

			var found []candidate
			// 'todo reopen' searches done to-dos, and repeats that were completed before. It prefers the repeats, which
			// are open.
			if p == tickedTodos {
				found = s.longestTitle(stillOpen(todosIn[p]), args, closeness)
			}
			if found == nil {
				found = s.longestTitle(todosIn[p], args, closeness)
			}

			if found != nil {
				changesDone := p != pools[0] && !s.readOnly // a second pool is always that of the done to-dos
				return markUnsureIf(closeness == wordStarts || changesDone, found), nil
			}
		}
	}
	return nil, nil
}

func stillOpen(all []api.Entry) []api.Entry {
	return slices.DeleteFunc(slices.Clone(all), func(e api.Entry) bool { return e.Done })
}

// longestTitle returns the candidates among entries whose titles match the longest prefix of args. The other arguments
// become trailing words: "pay rent p1" gives the to-do "Pay rent" and the word "p1".
func (s *search) longestTitle(entries []api.Entry, args []string, closeness likeness) []candidate {
	lengths := s.titleLengths(args)
	for i, titleLen := range lengths {
		// If the title might end earlier, only the order of its words shows that an argument belongs to it. That holds
		// for all but the longest prefix, and always if a free text such as a comment may follow.
		endIsKnown := i == 0 && s.trailing != textWords
		anyOrder := titleLen == 1 || endIsKnown
		matches := closeness.filter(entries, args[:titleLen], anyOrder)
		todos := s.preferWholeTitles(matches, args[:titleLen])
		if len(todos) == 0 {
			continue
		}

		found := s.titleCandidates(todos, args, titleLen)
		if s.countBeforeDay(args) < len(args) { // "call monday" may be "Call" and a new day, or the title "Call Monday"
			found = append(found, s.titleCandidates(s.titlesWithDay(entries, args), args, len(args))...)
		}
		// All matches are in other lists. Also offer the default list's to-dos whose whole title is a shorter prefix.
		if len(inList(todos, s.defaultList)) == 0 {
			for _, shorter := range lengths[i+1:] {
				inDefault := wholeTitle.filter(inList(entries, s.defaultList), args[:shorter], true)
				found = append(found, s.titleCandidates(inDefault, args, shorter)...)
			}
		}
		return found
	}
	return nil
}

// titlesWithDay returns the to-dos for which the day at the end of the arguments may be part of the title. That needs
// the whole title, unless a flag of 'todo edit' makes the line complete without a day.
func (s *search) titlesWithDay(all []api.Entry, args []string) []api.Entry {
	if s.trailing == fieldWords && len(app.TypedFlags(s.cmd)) > 0 {
		return s.preferWholeTitles(wholeWords.filter(all, args, true), args)
	}
	return wholeTitle.filter(all, args, true)
}

// preferWholeTitles lets a whole title hide the other matches in its list. A whole title in the default list hides all
// others.
func (s *search) preferWholeTitles(found []api.Entry, title []string) []api.Entry {
	whole := wholeTitle.filter(found, title, true)
	if own := inList(whole, s.defaultList); len(own) > 0 {
		return own
	}
	others := slices.DeleteFunc(found, func(e api.Entry) bool { return len(inList(whole, e.List)) > 0 })
	return append(others, whole...)
}

// titleCandidates returns a candidate for each of the to-dos, whose titles match args[:titleLen]. They need a
// confirmation if the arguments may mean something else.
func (s *search) titleCandidates(todos []api.Entry, args []string, titleLen int) (found []candidate) {
	words := args[titleLen:]
	isListName := s.namedList == "" && !s.onlyReads(words) && s.hasList(strings.Join(args[:titleLen], " "))
	idsBecomeWords := s.listIsMissing && titleLen == 1 && len(words) > 0
	longValue := s.trailing == valueWords && titleLen < beforeLastWord(args) // its first words may be meant for the title

	slices.SortFunc(todos, func(x, y api.Entry) int { return cmp.Or(cmp.Compare(x.List, y.List), cmp.Compare(x.ID, y.ID)) })
	for _, e := range todos {
		r := candidateOf(app.Confirmed{e}, words)
		r.byTitle = true
		found = append(found, r)
	}
	return markUnsureIf(isListName || idsBecomeWords || longValue, found)
}

// hasList reports whether one of the searched lists has a name, with any capitals and any owner.
func (s *search) hasList(name string) bool {
	for list := range s.lists {
		if strings.EqualFold(list, name) || strings.EqualFold(path.Base(list), name) {
			return true
		}
	}
	return false
}

// titlesWithID returns the open to-dos in whose titles the last of n ids and the next word stand together, or whose
// titles have all the arguments.
func (s *search) titlesWithID(args []string, n int) ([]api.Entry, error) {
	pair := args[n-1 : n+1]
	open, err := s.read(openTodos, titleFilter(pair[0])+" "+titleFilter(pair[1]))
	if app.IsBadReference(err) { // too many titles fit, and an id is how to name one of them
		return nil, nil
	}
	together := wholeWords.matcher(pair, false)
	inAnyOrder := wholeWords.matcher(args, s.trailing == fieldWords)
	return slices.DeleteFunc(open, func(e api.Entry) bool { return !together(e.Title) && !inAnyOrder(e.Title) }), err
}

// withListAsWord handles arguments such as "work report", whose first word names a list but may also be a word of a
// title. found has the candidates in that list. It adds or prefers those of any list whose titles have the word.
func (s *search) withListAsWord(found []candidate, args []string) ([]candidate, error) {
	if s.countLeadingIDs(args[1:]) > 0 { // a list and ids leave no doubt
		return found, nil
	}
	everywhere, err := s.newSearch("")
	if err != nil {
		return nil, err
	}
	asTitle, err := everywhere.byTitle(args)
	// Nothing in the list fits, or only a day follows its name. So the name is part of a title.
	if len(found) == 0 || s.isDay(args[1:]) {
		// That overrules the name of a real list, so a command that changes the to-do asks first.
		return markUnsureIf(len(asTitle) > 0 && !s.onlyReads(asTitle[0].Words), asTitle), err
	}

	// Add the sure matches that are new and whose title reaches at least as far into the arguments.
	for _, other := range asTitle {
		isKnown := func(r candidate) bool { return r.List == other.List && r.IDs[0] == other.IDs[0] }
		if !other.unsure && len(other.Words) <= len(found[0].Words) && !slices.ContainsFunc(found, isKnown) {
			found = append(found, other)
		}
	}
	if app.IsBadReference(err) { // too many titles have the word, so the matches in the list stand alone
		err = nil
	}
	return found, err
}

// titleFilter returns a filter that finds at least the titles that an argument can name.
func titleFilter(arg string) string {
	words := fold.Words(arg)
	if len(words) == 0 {
		return ""
	}
	return `title:"` + slices.MaxFunc(words, func(x, y string) int { return len(x) - len(y) }) + `"`
}
