// Package search finds entries by words. The beginning of a word is enough, case and accents do not matter, and the
// best matches come first.
//
// A search looks at every entry. With a Cache it finds their folded texts in memory, and reads only the best matches from the
// replica. An index of words for 1,000,000 entries would need 150 MB and take many seconds to build at each start.
package search

import (
	"cmp"
	"slices"
	"strings"

	"todod/fsm"
	"todod/fsm/todo"
)

// View is the part of the replica that a search reads. *fsm.View implements it.
type View interface {
	Lists(prefix, after string, limit int) (lists []todo.List, more bool)
	Scan(list string, q *fsm.Query, visit func(e *todo.Entry) bool)
	Entry(list string, id uint64) (todo.Entry, bool)
	Comments(list string, id uint64) ([]todo.Comment, bool)
}

var _ View = (*fsm.View)(nil)

const (
	// pageLists is how many lists are read at a time.
	pageLists = 1000
	// pauseRows is how many entries are read between two calls of Query.Pause. Every rowBytes of an entry count as one.
	pauseRows, rowBytes = 4096, 128
)

// Query describes a search.
type Query struct {
	Words []string // folded, as fold.Words returns them; all must match
	List  string   // "" for all
	Done  *bool    // nil for both
	Limit int
	After *Hit         // the last match of the previous page; nil for the first page
	Pause func() error // called periodically during a long search; an error ends the search
	Cache *Cache       // nil for none; it changes no result

	WithValues bool // a search of all lists includes the lists of values
}

// Hits returns the best matches in a view, up to one more than the limit. If nothing matches, it tries parts of words and
// similar words while time remains, and near reports that it found such matches. It returns only errors from q.Pause.
func Hits(v View, q Query) (best []Hit, near bool, err error) {
	s := &scan{view: v, Query: &q}
	wanted := terms(q.Words)
	if best, err = s.find(wanted); err != nil {
		return nil, false, err
	}
	if !s.matched {
		if wanted, ok := s.similar(wanted); ok {
			best, _ = s.find(wanted) // if time runs out, the hits so far will do
			near = len(best) > 0
		}
	}
	return best, near, nil
}

// scan iterates over the entries in the scope of a query.
type scan struct {
	*Query
	view    View
	rows    int  // since the last pause
	matched bool // on this page or an earlier one

	cachedBytes int   // bytes that the cache holds of the lists of this pass
	scratch     block // the block that was read last
}

// visitor gets the folded texts of an entry.
type visitor func(list string, id, rev uint64, t *texts)

// each visits the entries of the list s.List or, if that is "", of all lists. It may skip those that lack a wanted term.
func (s *scan) each(wanted []term, visit visitor) error {
	s.cachedBytes = 0 // each pass counts anew how much of the cache it has filled
	if s.List != "" {
		return s.eachInList(s.List, wanted, visit)
	}
	for after := ""; ; {
		lists, more := s.view.Lists("", after, pageLists)
		for i := range lists {
			after = lists[i].Name
			if lists[i].More.Get().Values && !s.WithValues {
				continue
			}
			// A list counts as a row, so that a search of many empty lists also pauses for other scans.
			if err := cmp.Or(s.eachInList(after, wanted, visit), s.countAndPause(1)); err != nil {
				return err
			}
		}
		if !more {
			return nil
		}
	}
}

// eachInList visits the entries of one list that pass the filter s.Done, from the cache if possible. It fails only if
// s.Pause ends the search.
func (s *scan) eachInList(list string, wanted []term, visit visitor) (err error) {
	if ok, err := s.eachInCache(list, wanted, visit); ok {
		return err
	}

	entryTexts := newTexts(wanted)
	s.view.Scan(list, &fsm.Query{}, func(e *todo.Entry) bool {
		if s.Done == nil || e.Done == *s.Done {
			e = s.withComments(list, e)
			entryTexts.read(e)
			visit(list, e.ID, e.Rev, entryTexts)
		}
		err = s.countAndPause(max(1, e.Size()/rowBytes))
		return err == nil
	})
	return err
}

// withComments returns an entry whose notes end with the texts and file names of its comments.
func (s *scan) withComments(list string, e *todo.Entry) *todo.Entry {
	if e.More.Get().Thread.Len() == 0 { // no comments
		return e
	}
	comments, _ := s.view.Comments(list, e.ID)
	texts := []string{e.More.Notes}
	for _, c := range comments {
		if c.File != nil { // an attachment is found by its name
			c.Text = c.File.Name
		}
		texts = append(texts, c.Text)
	}

	moreCopy := *e.More
	moreCopy.Notes = strings.Join(texts, "\n")
	entryCopy := *e
	entryCopy.More = &moreCopy
	return &entryCopy
}

// countAndPause counts rows as read, and calls s.Pause after every pauseRows of them.
func (s *scan) countAndPause(rows int) error {
	s.rows += rows
	if s.rows < pauseRows {
		return nil
	}
	s.rows = 0
	return s.Pause()
}

// Hit is the place of a matching entry in the order of a search.
type Hit struct {
	Score int
	Rev   uint64
	List  string
	ID    uint64
}

// compare sorts by how well entries match, then by the latest change.
func compare(a, b Hit) int {
	if order := cmp.Or(b.Score-a.Score, cmp.Compare(b.Rev, a.Rev)); order != 0 {
		return order
	}
	return cmp.Or(cmp.Compare(a.List, b.List), cmp.Compare(a.ID, b.ID))
}

// find returns the best matches, up to one more than the limit. The cache only chooses candidates: if a stored entry disagrees
// with it, the rest of the search scans.
func (s *scan) find(wanted []term) ([]Hit, error) {
	best, err := s.rank(wanted)
	if err != nil || s.cachedBytes == 0 || s.confirms(best, wanted) {
		return best, err
	}
	s.Cache = nil
	s.matched = false
	return s.rank(wanted)
}

// rank scores the entries in scope, and returns the best hits after the cursor s.After, best first. It returns up to
// s.Limit+1 hits; the extra one shows that there is a next page. It sets s.matched if any entry matches, on any page.
func (s *scan) rank(wanted []term) (best []Hit, err error) {
	limit := s.Limit + 1
	sortAndTrim := func() {
		slices.SortStableFunc(best, compare)
		best = best[:min(len(best), limit)]
	}
	trimmed := false // once true, best[limit-1] is the worst hit that can be on the page
	err = s.each(wanted, func(list string, id, rev uint64, entryTexts *texts) {
		hit := Hit{entryTexts.score(wanted), rev, list, id}
		s.matched = s.matched || hit.Score > 0
		if hit.Score == 0 {
			return
		}
		if s.After != nil && compare(hit, *s.After) <= 0 { // it is on an earlier page
			return
		}
		if trimmed && compare(best[limit-1], hit) <= 0 {
			return
		}
		best = append(best, hit)
		if len(best) == 2*limit { // trimming in batches bounds memory without a sort for each hit
			sortAndTrim()
			trimmed = true
		}
	})
	sortAndTrim()
	return best, err
}
