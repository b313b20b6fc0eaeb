// Package search finds entries by words. The beginning of a word is enough, case and accents do not matter, and the
// best matches come first.
//
// Each search scans all entries, at about 0.3 us per entry. An index for 1,000,000 entries would need 150 MB and take many
// seconds to build at each start.
package search

import (
	"cmp"
	"slices"

	"todod/fsm"
	"todod/fsm/todo"
)

// View is the part of the replica that a search reads. *fsm.View implements it.
type View interface {
	Lists(prefix, after string, limit int) (lists []todo.List, more bool)
	Scan(list string, q *fsm.Query, visit func(e *todo.Entry) bool)
	Entry(list string, id uint64) (todo.Entry, bool)
}

var _ View = (*fsm.View)(nil)

const (
	// pageLists is how many lists are read at a time.
	pageLists = 1000
	// pauseRows is how many entries are read between two calls of Query.Pause.
	pauseRows = 4096
)

// Query describes a search.
type Query struct {
	Words []string // folded, as fold.Words returns them; all must match
	List  string   // "" for all
	Done  *bool    // nil for both
	Limit int
	Pause func() error // called periodically during a long search; an error ends the search
}

// Found is an entry that matches.
type Found struct {
	List  string
	Entry todo.Entry
	Near  bool // it is only a fuzzy match
}

// Search returns the best matches in a view and reports whether there are more. If nothing matches, it tries similar words while
// time remains. It returns only errors from q.Pause.
func Search(v View, q Query) (page []Found, more bool, err error) {
	s := &scan{view: v, Query: &q}
	wanted := terms(q.Words)
	best, err := s.find(wanted)
	if err != nil {
		return nil, false, err
	}
	near := len(best) == 0
	if near {
		if wanted, ok := s.similar(wanted); ok {
			best, _ = s.find(wanted)
		}
	}
	for _, h := range best[:min(len(best), q.Limit)] {
		if e, ok := v.Entry(h.list, h.id); ok {
			page = append(page, Found{h.list, e, near})
		}
	}
	return page, len(best) > q.Limit, nil
}

// scan iterates over the entries in the scope of a query.
type scan struct {
	*Query
	view View
	rows int
}

func (s *scan) each(visit func(list string, e *todo.Entry)) error {
	if s.List != "" {
		return s.in(s.List, visit)
	}
	for after := ""; ; {
		lists, more := s.view.Lists("", after, pageLists)
		for i := range lists {
			after = lists[i].Name
			if err := s.in(after, visit); err != nil {
				return err
			}
		}
		if !more {
			return nil
		}
	}
}

func (s *scan) in(list string, visit func(list string, e *todo.Entry)) (err error) {
	s.view.Scan(list, &fsm.Query{}, func(e *todo.Entry) bool {
		if s.rows++; s.rows%pauseRows == 0 {
			err = s.Pause()
		}
		if s.Done == nil || e.Done == *s.Done {
			visit(list, e)
		}
		return err == nil
	})
	return err
}

// hit is an entry that matches.
type hit struct {
	score int
	rev   uint64
	list  string
	id    uint64
}

// compare sorts by how well entries match, then by the latest change.
func compare(a, b hit) int { return cmp.Or(b.score-a.score, cmp.Compare(b.rev, a.rev)) }

// find returns the best matches, up to one more than the limit.
func (s *scan) find(wanted []term) (best []hit, err error) {
	limit := s.Limit + 1
	keep := func() {
		slices.SortStableFunc(best, compare)
		best = best[:min(len(best), limit)]
	}
	cut := false // best[limit-1] is the worst that can be on the page
	texts := newTexts(wanted)
	err = s.each(func(list string, e *todo.Entry) {
		h := hit{texts.score(e, wanted), e.Rev, list, e.ID}
		if h.score == 0 || cut && compare(best[limit-1], h) <= 0 {
			return
		}
		if best = append(best, h); len(best) == 2*limit {
			keep()
			cut = true
		}
	})
	keep()
	return best, err
}
