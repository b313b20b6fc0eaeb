package main

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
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
	usual string              // the default list; "" if there is none, or if the line names a list
	lists map[string]api.List // those in which it looks

	// lostList is set if the exact reading gave ids and a list that does not exist. That list may have a new name.
	lostList bool
}

// second reads a person's line again, after the exact reading gave first and firstErr.
func (r *resolver) second(args []string, first target, firstErr error) (target, error) {
	if r.words == lastWord { // the command reads that word itself
		args, _ = r.splitWords(args, isIDs)
		if n := len(args); n > 1 && args[n-1] == "to" {
			args = args[:n-1]
		}
	}
	if len(args) == 0 {
		return first, firstErr
	}
	named, rest := r.splitExistingList(args)
	s, err := r.newSearch(named)
	if err != nil {
		return target{}, err
	}
	if s.removes && len(rest) == 1 && doneWords[rest[0]] {
		return s.allDone()
	}

	s.lostList = firstErr == nil
	found, err := s.find(rest)
	if err == nil && len(rest) < len(args) {
		found, err = s.withListAsWord(found, args)
	}
	switch {
	case err != nil && r.looseNames, err != nil && !isUnclear(err):
		return target{}, err
	case !r.looseNames && !isOneOpenTodo(found): // the output is piped, so nobody is asked
		return first, firstErr
	case len(found) == 0:
		return first, s.noMatch(rest, first, firstErr)
	}
	return s.choose(found, s.question(found[0]))
}

func isOneOpenTodo(found []reading) bool {
	return len(found) == 1 && !found[0].unsure && len(found[0].todos) == 1 && !found[0].todos[0].Done
}

// reconsider looks for another meaning of a person's line that the exact reading has understood as t. An id before
// WORDS may begin a title, and the end of a title may be a day.
func (r *resolver) reconsider(args []string, t target) (target, error) {
	idBeforeWords := len(t.words) > 0 && r.words != lastWord && r.idCut(t.typed) > 0
	if !idBeforeWords && r.beforeDay(t.typed) == len(t.typed) {
		return t, nil
	}
	named := ""
	if r.listGiven() || len(t.typed) < len(args) {
		named = t.list
	}
	s, err := r.newSearch(named)
	if err != nil {
		return target{}, err
	}
	found, err := s.find(t.typed)
	if err != nil || len(found) == 0 {
		return t, err
	}
	return s.choose(found, s.question(found[0]))
}

// splitExistingList returns the list that --list or the first of several arguments names, or "", and the other arguments.
func (r *resolver) splitExistingList(args []string) (named string, rest []string) {
	if r.listGiven() {
		return r.resolveShared(r.ctx, r.c, r.list), args
	}
	if list := r.resolveShared(r.ctx, r.c, args[0]); len(args) > 1 && isList(r.ctx, r.c, list) {
		return list, args[1:]
	}
	return "", args
}

// newSearch returns a search in the named list, or in all lists if named is "".
func (r *resolver) newSearch(named string) (*search, error) {
	s := &search{resolver: r, named: named, lists: map[string]api.List{}}
	if named != "" {
		s.lists[named] = api.List{Name: named}
		return s, nil
	}
	s.usual = r.resolveShared(r.ctx, r.c, r.list)
	for l, err := range r.c.AllLists(r.ctx, "", api.ReadOptions{ListIDs: true}) {
		if err != nil {
			return nil, err
		}
		if !l.Archived || l.Name == s.usual {
			s.lists[l.Name] = l
		}
	}
	return s, nil
}

// noMatch returns the error of a line that fits no to-do.
func (s *search) noMatch(which []string, first target, firstErr error) error {
	onlyList := len(which) == 1 && s.named == "" && isList(s.ctx, s.c, which[0])
	hasNoTitle := isIDs(which...) || onlyList
	if firstErr != nil && hasNoTitle {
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
	advice := "'todo ls --all' shows the open ones"
	if s.removes {
		advice += ", and " + removeByKey
	}
	return notFound("%s: %s", text, cli.Hint(s.cmd, advice))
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

// find returns the readings of a line without its list. It begins with ids, keys or words of a title, and WORDS may follow.
func (s *search) find(args []string) ([]reading, error) {
	n := s.idCut(args)
	if n == 0 {
		return s.byTitle(args)
	}
	if n == len(args) || slices.ContainsFunc(args[:n], isKey) {
		return s.byNumber(args[:n], args[n:])
	}
	titles, err := s.titlesWithID(args, n)
	if err != nil {
		return nil, err
	}
	found, err := s.byNumber(args[:n], args[n:])
	if len(titles) == 0 {
		return found, err
	}

	if err == nil && found[0].todos == nil { // the question shows them
		found[0].todos, err = s.todosOf(found[0].target)
	}
	byTitle := s.longestTitle(titles, args, wholeWords)
	idIsUnknown := cli.Code(err) == cli.NotFound || errors.Is(err, api.CodeMoved)
	if byTitle != nil && idIsUnknown {
		return byTitle, nil
	}
	return append(doubtIf(true, found), byTitle...), err
}

// byNumber returns a reading for each list that bare ids or keys may belong to.
func (s *search) byNumber(refs, words []string) ([]reading, error) {
	if list := cmp.Or(s.named, s.usual); list != "" {
		t, err := s.byRefs(list, refs, words)
		return []reading{{target: t}}, err
	}
	if slices.ContainsFunc(refs, isKey) {
		return s.byKeyInAnyList(refs, words)
	}
	ids, err := parseIDs(refs)
	if err != nil {
		return nil, err
	}

	for _, p := range s.among.inOrder() {
		todos, err := s.read(p, fmt.Sprintf("id>=%d id<=%d", slices.Min(ids), slices.Max(ids)))
		if err != nil {
			return nil, err
		}
		todos = slices.DeleteFunc(todos, func(e api.Entry) bool { return !slices.Contains(ids, e.ID) })
		slices.SortFunc(todos, func(x, y api.Entry) int { return slices.Index(ids, x.ID) - slices.Index(ids, y.ID) })
		found := slices.DeleteFunc(readingsByList(todos, words), func(r reading) bool { return len(r.ids) < len(ids) })
		if len(found) > 0 {
			onlyInHome := len(todos) == len(ids) && found[0].list == s.resolveShared(s.ctx, s.c, homeList)
			listIsGuessed := len(s.lists) > 1 && !onlyInHome
			return doubtIf(listIsGuessed && !s.onlyReads(words), found), nil
		}
	}
	return nil, notFound("no list has the %s %s: 'todo ls' shows the ids", s.among, formatRanges(ids))
}

// readingsByList returns a reading for each list, with its to-dos in their order.
func readingsByList(todos []api.Entry, words []string) (found []reading) {
	slices.SortStableFunc(todos, func(x, y api.Entry) int { return cmp.Compare(x.List, y.List) })
	for len(todos) > 0 {
		group := inList(todos, todos[0].List)
		found = append(found, readingOf(group, words))
		todos = todos[len(group):]
	}
	return found
}

// byKeyInAnyList returns a reading for each list that has all of the keys.
func (s *search) byKeyInAnyList(refs, words []string) (found []reading, _ error) {
	for _, list := range slices.Sorted(maps.Keys(s.lists)) {
		t, err := s.byRefs(list, refs, words)
		var todos confirmed
		if err == nil {
			todos, err = s.todosOf(t)
		}
		if err == nil {
			found = append(found, readingOf(todos, words))
		} else if cli.Code(err) != cli.NotFound {
			return nil, err
		}
	}
	if len(found) == 0 {
		return nil, notFound("no list has %s", strings.Join(refs, " "))
	}
	return found, nil
}

// todosOf reads the to-dos of a target. Those in the trash are not read.
func (s *search) todosOf(t target) (todos confirmed, err error) {
	if s.among != trashedTodos {
		return readTodos(s.ctx, s.c, t)
	}
	for _, id := range t.ids {
		todos = append(todos, api.Entry{List: t.list, ID: id, Title: "in the trash"})
	}
	return todos, nil
}

// inOrder returns the pools to search, one after the other.
func (p pool) inOrder() []pool {
	if p == allTodos {
		return []pool{openTodos, doneTodos}
	}
	return []pool{p}
}

// filter returns the filter that finds the to-dos of a pool in a list.
func (p pool) filter() string {
	return map[pool]string{openTodos: "open", doneTodos: "done", tickedTodos: "(done | has:completed)"}[p]
}

// read returns the to-dos of a pool that match a filter, in the lists of the search. The trash is read whole.
func (s *search) read(p pool, filter string) ([]api.Entry, error) {
	if p == trashedTodos {
		return s.readTrash()
	}
	q := api.EntriesQuery{Filter: strings.TrimSpace(p.filter() + " " + filter), Limit: todo.MaxPage}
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
			t.List = list
			t.ETag = "" // a to-do does not change in the trash
			found = append(found, t.Entry)
			if len(found) > maxCandidates {
				return nil, errTooMany
			}
		}
	}
	return found, nil
}

// inList returns the to-dos of one list.
func inList(all []api.Entry, list string) []api.Entry {
	return slices.DeleteFunc(slices.Clone(all), func(e api.Entry) bool { return e.List != list })
}
