package fsm

import (
	"cmp"
	"encoding/binary"
	"runtime/debug"
	"slices"

	"todod/fsm/todo"
)

// News are what others did that concerns a person. They are worked out at each read, with the person's present rights, and have no
// table of their own.

const (
	// NewsDays is how far back news reach.
	NewsDays = 30
	// MaxNews limits the items of one read.
	MaxNews = 100
	// maxNewsScan limits the keys of the history that one read looks at. They belong to all lists.
	maxNewsScan = 100_000
	// maxNewsReads limits the changed entries that one read decodes, and maxNewsBytes their size.
	maxNewsReads = 10_000
	maxNewsBytes = 8 << 20
	// newsAgeEvery is after how many keys the scan checks whether it has passed NewsDays.
	newsAgeEvery = 256
)

// NewsSeen names the preference for the time of the newest item of news that a person has seen. It needs cluster version 3.
const NewsSeen = "news_seen"

// NewsKind says why an item is news. Its values are those of the API.
type NewsKind string

// The kinds of news.
const (
	NewsAssigned NewsKind = "assigned" // somebody assigned the entry to the person
	NewsTurn     NewsKind = "turn"     // somebody completed the entry, and now it is the person's turn
	NewsComment  NewsKind = "comment"  // somebody added a comment or an attachment that concerns the person
)

// NewsItem is one thing that somebody else did.
type NewsItem struct {
	What        NewsKind
	At          int64  // Unix ms
	By          string // the name of the author
	List        string // as the reader calls it
	ID          uint64
	Title, Date string // of the entry, as they are now

	Comment        uint64 // its number, with NewsComment
	Text, FileType string // as todo.Comment.Excerpt returns them
}

// newsSources find the items of a read. Each stays within its own bounds, and sets cut if it reaches one.
var newsSources = []func(*newsRead){(*newsRead).addAssignments, (*newsRead).addComments}

// newsRead is one read of a person's news.
type newsRead struct {
	*View
	me    string // ID
	since int64  // Unix ms
	lists map[uint64]*newsList
	items []NewsItem
	cut   bool
	pace  func(bytes int) error // see PacedNews
	err   error                 // of pace
}

// spend counts a row with some bytes of text, and reports whether the read goes on.
func (n *newsRead) spend(bytes int) bool {
	if n.err == nil {
		n.err = n.pace(bytes)
	}
	return n.err == nil
}

// newsList is a list whose changes can be news.
type newsList struct {
	todo.List
	called      string // the reader's name for it
	assignments bool   // the reader may be assigned there, and has not turned these notices off
	comments    bool   // the reader has not turned those notices off
	sharedAt    uint64 // the rev at which the reader got the list; 0 for the owner
}

// News returns the news of the view's principal, newest first. more is true if a limit may have left some out. Call As first.
func (v *View) News() (items []NewsItem, more bool) {
	items, more, _ = v.PacedNews(func(int) error { return nil })
	return items, more
}

// PacedNews is like News, and calls pace for each row with the bytes of its text. pace may wait. Its first error ends the read.
func (v *View) PacedNews(pace func(bytes int) error) (items []NewsItem, more bool, err error) {
	defer v.guard(debug.SetPanicOnFault(true))
	if !v.as.hasAccounts() {
		return nil, false, nil
	}
	n := &newsRead{View: v, me: v.as.self(), since: v.meta.ageTime(v.now) - NewsDays*dayMS, lists: map[uint64]*newsList{}, pace: pace}
	for _, add := range newsSources {
		add(n)
	}
	slices.SortStableFunc(n.items, func(a, b NewsItem) int { return cmp.Compare(b.At, a.At) })
	return n.items[:min(len(n.items), MaxNews)], n.cut || len(n.items) > MaxNews, n.err
}

// newsList returns the list with a number. It returns nil if it is not among the reader's lists or is muted, if it is in the
// trash, or if it has no row of names. Every list that was ever shared has one.
func (n *newsRead) newsList(num uint64) *newsList {
	found, known := n.lists[num]
	if known {
		return found
	}
	if name := n.rows.names(num).now; name != "" {
		l := n.rows.list(name)
		live := l.Num == num && !l.InTrash()
		if live && n.as.isListed(name) && !n.rows.muted(num, n.as.settings()) {
			choice := decodeNotify(n.rows.Get(notifyKey(num, n.as.settings())))
			wanted := choice&NoticeAssigned != 0 // this choice covers comments too
			found = &newsList{
				List:        l,
				called:      n.as.displayName(name),
				assignments: wanted && n.as.mayBeAssigned(&l, n.me),
				comments:    wanted,
			}
			found.sharedAt, _ = binary.Uvarint(n.rows.Get(sharedAtKey(num, n.me)))
		}
	}
	n.lists[num] = found
	return found
}

// trace reads and checks the change whose key a scan has found.
func (n *newsRead) trace(at tracePlace) todo.Trace {
	return n.rows.traceByRev(at, n.rows.scannedTrace(at)).decode()
}

// addAssignments adds an item for each open entry of the reader, if somebody else made the change that gave it to them.
func (n *newsRead) addAssignments() {
	type place struct{ num, id uint64 }
	pending := map[place]*todo.Entry{} // nil: the entry is not the reader's, or its change was found
	var scanned, reads, size, spent, found int

	n.rows.ScanKeysBack(after(string(tabTraces)), string(tabTraces), func(key string) bool {
		scanned++
		if scanned > maxNewsScan || reads > maxNewsReads || size > maxNewsBytes || found > MaxNews {
			n.cut = true
			return false
		}

		change := placeOfTrace(key)
		if !n.spend(size - spent) {
			return false
		}
		if scanned%newsAgeEvery == 0 && n.trace(change).At < n.since { // the rest of the history is too old
			return false
		}
		spent = size

		at := place{change.num, change.id}
		l := n.newsList(at.num)
		if l == nil || !l.assignments {
			return true
		}

		e, known := pending[at]
		if !known {
			now, ok := n.rows.entry(at.num, at.id)
			reads++
			size += now.Size()
			if ok && !now.Done && now.More.Get().Assignee == n.me {
				e = &now
			}
			pending[at] = e
		}
		if e == nil {
			return true
		}

		t := n.trace(change)
		reads++
		size += len(t.From.More.Get().Notes) + len(t.To.More.Get().Notes)
		if what := assignmentIn(&t, e); what != "" {
			pending[at] = nil
			if t.Who != n.me && t.At >= n.since {
				found++
				n.items = append(n.items, NewsItem{
					What:  what,
					At:    t.At,
					By:    n.as.personName(t.Who),
					List:  l.called,
					ID:    e.ID,
					Title: e.Title,
					Date:  e.Date,
				})
			}
		}
		return true
	})
}

// assignmentIn returns how a change gave an entry to its present assignee, or "" if it did not. No later change may have done so.
// An undo, a move and a return from the trash assign nothing.
func assignmentIn(t *todo.Trace, e *todo.Entry) NewsKind {
	from := t.From.More.Get()
	to := t.To.More.Get()
	now := e.More.Get()
	switch {
	case t.Kind == todo.Add && t.At == e.Created:
		return NewsAssigned
	case t.Kind != todo.Patch || t.As != 0:
		return ""
	case to.Completed > from.Completed && now.Rotation != nil && (to.Assignee == now.Assignee || to.Assignee == from.Assignee):
		return NewsTurn
	case to.Assignee == now.Assignee:
		return NewsAssigned
	}
	return ""
}
