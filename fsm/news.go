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

// newsSources find the items of a read. Each stays within its own bounds, and sets truncated if it reaches one.
var newsSources = []func(*newsRead){(*newsRead).addAssignments, (*newsRead).addComments}

// newsRead is one read of a person's news.
type newsRead struct {
	*View
	readerID  string // ID
	since     int64  // Unix ms
	lists     map[uint64]*newsList
	items     []NewsItem
	truncated bool
	pace      func(bytes int) error // see PacedNews
	err       error                 // of pace
}

// throttle counts a row with some bytes of text, and reports whether the read goes on.
func (n *newsRead) throttle(bytes int) bool {
	if n.err == nil {
		n.err = n.pace(bytes)
	}
	return n.err == nil
}

// newsList is a list whose changes can be news.
type newsList struct {
	todo.List
	displayName      string // the reader's name for it
	wantsAssignments bool   // the reader may be assigned there, and has not turned these notices off
	wantsComments    bool   // the reader has not turned those notices off
	sharedAt         uint64 // the rev at which the reader got the list; 0 for the owner
}

// PacedNews returns the news of the view's principal, newest first. more is true if a limit may have left some out. Call
// As first. It calls pace for each row with the bytes of its text. pace may wait. Its first error ends the read.
func (v *View) PacedNews(pace func(bytes int) error) (items []NewsItem, more bool, err error) {
	defer v.guard(debug.SetPanicOnFault(true))
	if !v.viewer.hasAccounts() {
		return nil, false, nil
	}
	n := &newsRead{
		View:     v,
		readerID: v.viewer.personID(),
		since:    v.meta.ageTime(v.now) - NewsDays*dayMS,
		lists:    map[uint64]*newsList{},
		pace:     pace,
	}
	for _, add := range newsSources {
		add(n)
	}
	slices.SortStableFunc(n.items, func(a, b NewsItem) int { return cmp.Compare(b.At, a.At) })
	return n.items[:min(len(n.items), MaxNews)], n.truncated || len(n.items) > MaxNews, n.err
}

// newsList returns a list with the reader's choices for it, and caches the result. It returns nil for a list that gives
// no news: one that is not among the reader's lists, is muted, is in the trash, or has no name history. Every list that
// was ever shared has a name history.
func (n *newsRead) newsList(listNum uint64) *newsList {
	found, cached := n.lists[listNum]
	if cached {
		return found
	}
	if name := n.rows.nameHistory(listNum).current; name != "" {
		l := n.rows.list(name)
		live := l.Num == listNum && !l.InTrash()
		if live && n.viewer.isListed(name) && !n.rows.muted(listNum, n.viewer.settingsOwner()) {
			choice := decodeNotify(n.rows.Get(notifyKey(listNum, n.viewer.settingsOwner())))
			wanted := choice&NoticeAssigned != 0 // this choice covers comments too
			found = &newsList{
				List:             l,
				displayName:      n.viewer.displayName(name),
				wantsAssignments: wanted && n.viewer.mayBeAssigned(&l, n.readerID),
				wantsComments:    wanted,
			}
			found.sharedAt, _ = binary.Uvarint(n.rows.Get(sharedAtKey(listNum, n.readerID)))
		}
	}
	n.lists[listNum] = found
	return found
}

// trace reads and checks the change whose key a scan has found.
func (n *newsRead) trace(at tracePlace) todo.Trace {
	return n.rows.traceByRev(at, n.rows.scannedTrace(at)).decode()
}

// addAssignments adds an item of news for each open entry that somebody else recently assigned to the reader. It scans the
// history of all lists, newest first, for the change that made each assignment. It sets n.truncated if it reaches a limit.
func (n *newsRead) addAssignments() {
	type place struct{ listNum, id uint64 }
	pending := map[place]*todo.Entry{} // nil: the entry is not the reader's, or its change was found
	var scanned, reads, size, throttledSize, found int

	n.rows.ScanKeysBack(prefixEnd(string(tabTraces)), string(tabTraces), func(key string) bool {
		scanned++
		if scanned > maxNewsScan || reads > maxNewsReads || size > maxNewsBytes || found > MaxNews {
			n.truncated = true
			return false
		}

		change := placeOfTrace(key)
		if !n.throttle(size - throttledSize) { // throttle may pause the scan, and returns false to end it
			return false
		}
		// Stop once the changes are too old for news. Reading the time costs a lookup, so only some keys are checked.
		if scanned%newsAgeEvery == 0 && n.trace(change).At < n.since {
			return false
		}
		throttledSize = size

		entryKey := place{change.listNum, change.entryID}
		list := n.newsList(entryKey.listNum)
		if list == nil || !list.wantsAssignments { // nil: the list gives the reader no news
			return true
		}

		e, known := pending[entryKey]
		if !known {
			current, ok := n.rows.entry(entryKey.listNum, entryKey.id)
			reads++
			size += current.Size()
			if ok && !current.Done && current.More.Get().Assignee == n.readerID {
				e = &current
			}
			pending[entryKey] = e
		}
		if e == nil {
			return true
		}

		trace := n.trace(change)
		reads++
		size += len(trace.From.More.Get().Notes) + len(trace.To.More.Get().Notes)
		if kind := assignmentIn(&trace, e); kind != "" {
			pending[entryKey] = nil
			if trace.Who != n.readerID && trace.At >= n.since {
				found++
				n.items = append(n.items, NewsItem{
					What:  kind,
					At:    trace.At,
					By:    n.viewer.personName(trace.Who),
					List:  list.displayName,
					ID:    e.ID,
					Title: e.Title,
					Date:  e.Date,
				})
			}
		}
		return true
	})
}

// assignmentIn returns how the change t gave the entry e to its present assignee: directly, as the next turn of a
// rotation, or not at all (""). The caller goes from the newest change to the oldest, and stops at the first match.
// t.From and t.To hold only the values that changed.
func assignmentIn(t *todo.Trace, e *todo.Entry) NewsKind {
	from := t.From.More.Get()
	to := t.To.More.Get()
	current := e.More.Get()
	endsTurn := to.Completed > from.Completed && current.Rotation != nil
	assigns := to.Assignee == current.Assignee
	keepsAssignee := to.Assignee == from.Assignee
	switch {
	case t.Kind == todo.Add && t.At == e.Created: // a new entry; a moved one was created earlier
		return NewsAssigned
	case t.Kind != todo.Patch || t.As != 0: // only an edit assigns; As marks an undo or an imported comment
		return ""
	case endsTurn && (assigns || keepsAssignee): // the next turn may go to the same person
		return NewsTurn
	case assigns:
		return NewsAssigned
	}
	return ""
}
