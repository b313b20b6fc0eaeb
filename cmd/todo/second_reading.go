package main

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"todod/cmd/internal/cli"
	"todod/fsm/todo"
	"todod/httpapi/api"
)

// maxCandidates limits how many to-dos the second reading compares with a line.
const maxCandidates = 5000

// search is the second reading of one line.
type search struct {
	*resolver
	named string              // the list that the line names, or ""
	usual string              // the default list, or ""
	lists map[string]api.List // those in which it looks

	// lostList is set if the exact reading gave ids and a list that does not exist. That list may have a new name.
	lostList bool
}

// second reads a person's line again, after the exact reading gave first and firstErr.
func (r *resolver) second(args []string, first target, firstErr error) (target, error) {
	which, last := args, []string(nil)
	if r.words == lastWord {
		which, last = r.splitWords(args, isIDs)
		if n := len(which); n > 1 && which[n-1] == "to" {
			which = which[:n-1]
		}
	}
	if len(which) == 0 {
		return first, firstErr
	}
	s, which, err := r.newSearch(which)
	if err != nil {
		return target{}, err
	}

	s.lostList = firstErr == nil
	t, err := s.find(which)
	switch {
	case errors.Is(err, errNoMatch):
		return first, s.noMatch(which, first, firstErr)
	case r.words == lastWord:
		t.words = last
	}
	return t, err
}

// newSearch finds the lists to look in. It returns which without the name of a list.
func (r *resolver) newSearch(which []string) (*search, []string, error) {
	s := &search{resolver: r, lists: map[string]api.List{}}
	if r.listGiven() {
		s.named = r.resolveShared(r.ctx, r.c, r.list)
	} else {
		s.usual = r.resolveShared(r.ctx, r.c, r.list)
		if list := r.resolveShared(r.ctx, r.c, which[0]); len(which) > 1 && r.isList(list) {
			s.named, which = list, which[1:]
		}
	}
	if s.named != "" {
		s.lists[s.named] = api.List{Name: s.named}
		return s, which, nil
	}
	for l, err := range r.c.AllLists(r.ctx, "", api.ReadOptions{ListIDs: true}) {
		if err != nil {
			return nil, nil, err
		}
		if !l.Archived || l.Name == s.usual {
			s.lists[l.Name] = l
		}
	}
	return s, which, nil
}

// isList reports whether a word names a list. If the cluster cannot say, the next request reports that.
func (r *resolver) isList(name string) bool {
	_, _, err := r.c.List(r.ctx, name, api.ReadOptions{})
	return name != "" && !isUnclear(err)
}

// errNoMatch means that no to-do fits the words of a line.
var errNoMatch = errors.New("no match")

// noMatch returns the error of a line that fits no to-do.
func (s *search) noMatch(which []string, first target, firstErr error) error {
	onlyList := len(which) == 1 && s.named == "" && s.isList(which[0])
	if firstErr != nil && (isIDs(which...) || onlyList) {
		return firstErr
	}
	text := fmt.Sprintf("no %s", s.among)
	if s.named != "" {
		text += " of the list " + s.named
	}
	text += fmt.Sprintf(" matches %q", strings.Join(which, " "))
	if s.words == dayWords && len(which) > 1 {
		text += ", or its last words are no day"
	}
	if firstErr == nil { // the exact reading took the first word for a list, which may have a new name
		if _, _, err := s.c.List(s.ctx, first.list, api.ReadOptions{}); err != nil {
			return notFound("%s; as for %s, %v", text, first.list, err)
		}
	}
	if s.among == trashedTodos {
		return notFound("%s: 'todo trash LIST' shows them", text)
	}
	return notFound("%s: 'todo ls --all' shows the open ones", text)
}

func (p pool) String() string {
	return [...]string{
		openTodos:    "open to-do",
		allTodos:     "to-do",
		doneTodos:    "done to-do",
		trashedTodos: "removed to-do",
		tickedTodos:  "completed to-do",
	}[p]
}

// find reads which as ids or keys, or else as a title. Both may be followed by WORDS.
func (s *search) find(which []string) (target, error) {
	refs := countRefs(which)
	switch {
	case s.removes && len(which) == 1 && doneWords[which[0]]:
		return s.allDone()
	case refs == len(which) && s.words != textWords:
		return s.byNumber(which, nil)
	case refs == 0 || s.words == noWords || s.words == lastWord:
		return s.byTitle(which)
	}

	if s.titles && !slices.ContainsFunc(which, isKey) { // "2 eggs" may be a title
		open, err := s.read(openTodos, titleFilter(which[0]))
		if err != nil {
			return target{}, err
		}
		if len(wholeTitle.among(inList(open, cmp.Or(s.named, s.usual)), which, true)) > 0 {
			return s.byTitle(which)
		}
	}
	for n := 1; n <= refs; n++ {
		if s.areOnlyWords(which[n:]) {
			return s.byNumber(which[:n], which[n:])
		}
	}
	if s.words == dayWords {
		return s.byTitle(which)
	}
	return s.byNumber(which[:1], which[1:])
}

// isRef reports whether an argument is a key or valid ids. A date such as 2031-05-06 is neither.
func isRef(arg string) bool {
	_, err := parseIDs([]string{arg})
	return err == nil || isKey(arg)
}

// areOnlyWords reports whether the verb understands all of the arguments as its WORDS.
func (s *search) areOnlyWords(words []string) bool {
	switch s.words {
	case dayWords:
		_, _, ok := s.dayOf(words)
		return ok && !cli.Given(s.cmd.Flag("to"))
	case fieldWords:
		return s.fieldsOf(words, "", "").Title == "" || saysDone(words)
	}
	return s.words == textWords
}

// byNumber finds the list of bare ids or keys.
func (s *search) byNumber(refs, words []string) (target, error) {
	if list := cmp.Or(s.named, s.usual); list != "" {
		return s.byRefs(list, refs, words)
	}
	if slices.ContainsFunc(refs, isKey) {
		return s.byKeyInAnyList(refs, words)
	}
	ids, err := parseIDs(refs)
	if err != nil {
		return target{}, err
	}

	for _, p := range s.among.inOrder() {
		found, err := s.read(p, fmt.Sprintf("id>=%d id<=%d", slices.Min(ids), slices.Max(ids)))
		if err != nil {
			return target{}, err
		}
		found = slices.DeleteFunc(found, func(e api.Entry) bool { return !slices.Contains(ids, e.ID) })
		choices := listsWithAll(found, ids)
		if len(choices) == 0 {
			continue
		}
		list := choices[0][0].List
		onlyInHome := len(found) == len(ids) && list == s.resolveShared(s.ctx, s.c, homeList)
		return s.choose(choices, words, s.question(list, words, len(s.lists) > 1 && !onlyInHome && !s.onlyReads(words)))
	}
	return target{}, notFound("no list has the %s %s: 'todo ls' shows the ids", s.among, formatRanges(ids))
}

// listsWithAll groups to-dos by list, in the order of ids. It leaves out the lists that lack one of the ids.
func listsWithAll(found []api.Entry, ids []uint64) (groups []confirmed) {
	slices.SortFunc(found, func(x, y api.Entry) int {
		return cmp.Or(cmp.Compare(x.List, y.List), slices.Index(ids, x.ID)-slices.Index(ids, y.ID))
	})
	for len(found) > 0 {
		group := inList(found, found[0].List)
		if len(group) == len(ids) {
			groups = append(groups, group)
		}
		found = found[len(group):]
	}
	return groups
}

// byKeyInAnyList finds the lists that have all of the keys.
func (s *search) byKeyInAnyList(refs, words []string) (target, error) {
	var choices []confirmed
	for list := range s.lists {
		t, err := s.byRefs(list, refs, words)
		var group confirmed
		for i := 0; err == nil && i < len(t.ids); i++ {
			e := api.Entry{List: list, ID: t.ids[i], Title: strings.Join(refs, " ")}
			if s.among != trashedTodos {
				e, _, err = s.c.Entry(s.ctx, list, t.ids[i], api.ReadOptions{})
			}
			group = append(group, e)
		}
		if err == nil {
			choices = append(choices, group)
		} else if cli.Code(err) != cli.NotFound {
			return target{}, err
		}
	}
	if len(choices) == 0 {
		return target{}, notFound("no list has %s", strings.Join(refs, " "))
	}
	slices.SortFunc(choices, func(x, y confirmed) int { return cmp.Compare(x[0].List, y[0].List) })
	return s.choose(choices, words, s.question(choices[0][0].List, words, false))
}

// inOrder returns the pools to search, one after the other.
func (p pool) inOrder() []pool {
	if p == allTodos {
		return []pool{openTodos, doneTodos}
	}
	return []pool{p}
}

// read returns the to-dos of a pool that match a filter, in the lists of the search. The trash is read whole.
func (s *search) read(p pool, filter string) ([]api.Entry, error) {
	if p == trashedTodos {
		return s.readTrash()
	}
	q := api.EntriesQuery{Filter: filter, Done: new(p == doneTodos), Limit: todo.MaxPage}
	if p == tickedTodos {
		q.Done = nil
		q.Filter = "(done | has:completed) " + filter
	}
	all := s.c.AllFound(s.ctx, "", q, api.ReadOptions{})
	if s.named != "" {
		all = s.c.AllEntries(s.ctx, s.named, q, api.ReadOptions{})
	}
	var found []api.Entry
	for e, err := range all {
		if err != nil {
			return nil, err
		}
		if _, searched := s.lists[e.List]; searched || s.named != "" {
			found = append(found, e)
		}
		if len(found) > maxCandidates {
			return nil, errTooMany
		}
	}
	return found, nil
}

var errTooMany = cli.UsageError("more than %d to-dos may be meant: give the list and the id", maxCandidates)

func (s *search) readTrash() (found []api.Entry, _ error) {
	for list := range s.lists {
		for t, err := range s.c.AllTrash(s.ctx, list, api.ReadOptions{}) {
			if err != nil {
				return nil, err
			}
			t.List, t.ETag = list, "" // a to-do does not change in the trash
			found = append(found, t.Entry)
			if len(found) > maxCandidates {
				return nil, errTooMany
			}
		}
	}
	return found, nil
}

// inList returns the to-dos of one list, or all if list is "".
func inList(all []api.Entry, list string) []api.Entry {
	return slices.DeleteFunc(slices.Clone(all), func(e api.Entry) bool { return list != "" && e.List != list })
}

// question returns what to ask before the verb acts on the only match, or "" if it may go ahead.
func (s *search) question(list string, words []string, unsure bool) string {
	l := s.lists[list]
	shared := l.Owner != "" || l.Shared
	switch {
	case shared && list != s.usual && !s.onlyReads(words):
		return cli.Safe(list) + " is a shared list. Change it there?"
	case unsure:
		return "Do you mean this?"
	}
	return ""
}

// onlyReads reports whether the verb changes nothing with these WORDS.
func (s *search) onlyReads(words []string) bool {
	return s.reads || s.cmd.Name() == "comment" && len(words) == 0 && !s.cmd.Flag("rm").Changed
}

// choose lets the user pick one of several choices. For a single one, it asks the question unless that is "".
// The to-dos that the user has picked are noted as confirmed.
func (s *search) choose(choices []confirmed, words []string, question string) (target, error) {
	chosen := choices[0]
	switch {
	case len(choices) > 1:
		shown := choices[:min(len(choices), maxHints)]
		for i, choice := range shown {
			for j, e := range choice[:min(len(choice), maxHints)] {
				label := fmt.Sprint(i+1, ")")
				if j > 0 {
					label = ""
				}
				fmt.Fprintf(s.cmd.ErrOrStderr(), "%4s %s\n", label, s.describe(e))
			}
			if more := len(choice) - maxHints; more > 0 {
				printHint(s.cmd, "     ... and %d more", more)
			}
		}
		if more := len(choices) - len(shown); more > 0 {
			printHint(s.cmd, "     ... and %d more; a list or more words narrow them down", more)
		}
		n, err := strconv.Atoi(ask(s.cmd, fmt.Sprintf("Which one? [1-%d]", len(shown))))
		if err != nil || n < 1 || n > len(shown) {
			return target{}, errDeclined
		}
		chosen = shown[n-1]
		s.confirmed = chosen
	case question != "":
		s.printTodos(s.cmd, chosen)
		if err := confirm(s.cmd, false, question); err != nil {
			return target{}, err
		}
		s.confirmed = chosen
	}
	return target{chosen[0].List, idsOf(chosen), words}, nil
}
