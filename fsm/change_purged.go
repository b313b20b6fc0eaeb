package fsm

import (
	"slices"

	"todod/fsm/internal/rule"
	"todod/fsm/todo"
)

// Change rows and the results of idempotency keys keep the text of a to-do that was deleted permanently. This file hides that
// text when they are read, so a purge rewrites no row. A value that has expired counts as deleted permanently.

// IsRecent reports whether a change is at most a minute old at now. Both times are Unix ms. Readers get a recent change whole,
// so a watcher that keeps up misses no value. A change far ahead of now stems from a wrong clock, and is not recent.
func IsRecent(changedAt, now int64) bool { return max(now-changedAt, changedAt-now) <= minute }

// leftOut is the kind of an item that no reader gets. The item keeps its index, by which the audience knows its lists.
const leftOut todo.Kind = 0

func isLeftOut(item todo.Item) bool { return item.Kind == leftOut }

// purgeFinder tells which to-dos of one state were deleted permanently, alone, with their list or with the trash.
type purgeFinder struct {
	rows       rows
	hidden     []hiddenItem         // by hidePurged
	hasGarbage bool                 // some rows wait to be swept
	numsByName map[string][]uint64  // cache for namesakes
	renamed    map[uint64]listNames // cache for renamedLists
}

// hiddenItem is an item that hidePurged has hidden. Of its entry, it has only the ID and the key.
type hiddenItem struct {
	rev  uint64
	item todo.Item
}

func newPurgeFinder(state rows, m *meta) *purgeFinder {
	return &purgeFinder{rows: state, hasGarbage: m.Garbage > 0}
}

// hidePurged marks the items of a change as leftOut if their to-dos were deleted permanently, unless the change is recent.
// Deletions and purges stay, since their events have no text. A move becomes a deletion from the old list.
func (p *purgeFinder) hidePurged(c *Change, now int64) {
	if IsRecent(c.Time, now) {
		return
	}
	for i := range c.Items {
		item := &c.Items[i]
		if item.Kind == todo.Delete || item.Kind == todo.Purge || item.Entry.ID == wholeList || !p.isPurged(c, i) {
			continue
		}

		onlyKey := (&todo.More{UID: item.Entry.More.Get().UID}).Normalized()
		hidden := hiddenItem{c.Rev, *item}
		hidden.item.Entry = todo.Entry{ID: item.Entry.ID, More: onlyKey}
		p.hidden = append(p.hidden, hidden)
		if item.Kind != todo.Move {
			*item = todo.Item{Kind: leftOut}
			continue
		}

		deleted := todo.Entry{ID: item.Origin.ID, More: onlyKey}
		*item = todo.Item{Kind: todo.Delete, List: item.Origin.List, Entry: deleted, Changed: true}
		if c.audience != nil {
			c.audience.lists[i] = itemLists{list: c.audience.lists[i].origin}
		}
	}
}

// isPurged reports whether the to-do of item i of a change was deleted permanently.
func (p *purgeFinder) isPurged(c *Change, i int) bool {
	item := &c.Items[i]
	if c.audience == nil {
		return p.isPurgedByName(item.List, c.Rev, &item.Entry)
	}
	listNum := c.audience.lists[i].list
	return !p.isInList(listNum, item.Entry.ID) && p.rows.purged(listNum, item.Entry.ID)
}

// isInList answers the usual case with one lookup. If it returns false, the entry may still exist.
func (p *purgeFinder) isInList(listNum, id uint64) bool {
	return !p.hasGarbage && p.rows.Raw(numKey(tabEntry, listNum, id)) != nil
}

// isPurgedByName reports whether a to-do was deleted permanently, given the stored name that its list had at a rev.
// No ID is used twice under one name, so at most one of the lists that had the name knows the ID.
func (p *purgeFinder) isPurgedByName(name string, rev uint64, e *todo.Entry) bool {
	for _, listNum := range p.namesakes(name) {
		if p.isInList(listNum, e.ID) {
			return false
		}
		if p.rows.exists(listNum, e.ID) {
			return p.rows.purged(listNum, e.ID)
		}
	}

	for listNum, names := range p.renamedLists() {
		forgotName := names.since >= rev
		hadName := !names.same(rev) && names.has(rev, name)
		if (forgotName || hadName) && p.holds(listNum, e) && !p.rows.purged(listNum, e.ID) {
			return false
		}
	}
	return true
}

// holds reports whether a list or its trash has an entry with the ID and the time of creation of e.
func (p *purgeFinder) holds(listNum uint64, e *todo.Entry) bool {
	if stored, ok := p.rows.entry(listNum, e.ID); ok {
		return stored.Created == e.Created
	}
	t, ok := p.rows.trashed(listNum, e.ID)
	return ok && t.Entry.Created == e.Created
}

// namesakes returns the numbers of the list with a stored name, and of those that had it when they went to the trash.
func (p *purgeFinder) namesakes(name string) []uint64 {
	nums, cached := p.numsByName[name]
	if cached {
		return nums
	}
	for _, l := range slices.Concat([]todo.List{p.rows.list(name)}, p.rows.trashedLists(name)) {
		if l.Num != noList {
			nums = append(nums, l.Num)
		}
	}
	if p.numsByName == nil {
		p.numsByName = map[string][]uint64{}
	}
	p.numsByName[name] = nums
	return nums
}

// renamedLists returns the names of all lists that had another name once, by number.
func (p *purgeFinder) renamedLists() map[uint64]listNames {
	if p.renamed != nil {
		return p.renamed
	}
	p.renamed = map[uint64]listNames{}
	p.rows.Scan(string(tabNames), prefixEnd(string(tabNames)), func(key string, payload []byte) bool {
		if names := decodeNames(payload); names.since != 0 || len(names.former) > 0 {
			p.renamed[lastNum(key)] = names
		}
		return true
	})
	return p.renamed
}

// namesPurged reports whether a stored result has a to-do that was deleted permanently since.
func (r *Replica) namesPurged(res *Result, sender *actor) bool {
	finder := newPurgeFinder(r.rows(), &r.meta)
	return slices.ContainsFunc(res.Items, func(item todo.Item) bool {
		hasLifetime := item.Entry.More.Get().TTL != 0
		if item.Entry.ID == wholeList || hasLifetime && !r.follows(rule.RetriesHideExpired) {
			return false
		}
		storedName, _ := sender.resolveList(item.List)
		return finder.isPurgedByName(storedName, res.Rev, &item.Entry)
	})
}

// dropTexts elides a result. Its items keep what the status and the headers of an answer need.
func (res *Result) dropTexts() {
	res.Elided = true
	for i := range res.Items {
		item := &res.Items[i]
		item.Entry = todo.Entry{ID: item.Entry.ID, Rev: item.Entry.Rev}
		item.ListChange = nil
	}
}

// withoutTexts returns an encoded result as backups store it. That of a single add has no texts, and stays as it is.
func withoutTexts(encoded []byte) []byte {
	in := &reader{unread: encoded}
	res := in.result()
	in.mustEnd()
	hasText := func(item todo.Item) bool { return item.Entry.Title != "" || item.ListChange != nil }
	if !slices.ContainsFunc(res.Items, hasText) {
		return encoded
	}
	res.dropTexts()
	return AppendResult(nil, &res)
}
