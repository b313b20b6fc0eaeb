package fsm

import (
	"runtime/debug"
	"slices"

	"todod/fsm/todo"
)

// Follower reads the changes of one list, or of all lists, from a series of views of the same principal and epoch. One goroutine
// uses it.
type Follower struct {
	names Names // stored names; none for all lists
	past  listEvents
}

// Follow returns a follower of a list, or of all lists for "". It gets the list's changes under the names that it had after the
// rev since, and later those under its present name. ok is false if the former names are no longer kept.
func (v *View) Follow(list string, since uint64) (f *Follower, ok bool) {
	defer v.guard(debug.SetPanicOnFault(true))
	f = &Follower{}
	if list == "" {
		return f, true
	}
	stored, may := v.as.list(list)
	if may == todo.NoRight { // the follower still learns that its share has ended, or begun
		f.names.now = stored
		return f, true
	}
	f.names, ok = v.rows.namesSince(stored, since)
	return f, ok
}

// Renamed reports whether the list had another name at any time after a rev.
func (f *Follower) Renamed(since uint64) bool { return !f.names.Same(since + 1) }

// Changes is like View.Changes, but leaves out the items of other lists. since must not decrease from call to call.
func (f *Follower) Changes(v *View, since uint64, limit, size int) (changes []Change, upto uint64, ok bool) {
	return f.changes(v, since, limit, size, &f.names)
}

// changes returns the follower's changes, each reduced to the items of the list only.
func (f *Follower) changes(v *View, since uint64, limit, size int, only *Names) (changes []Change, upto uint64, ok bool) {
	defer v.guard(debug.SetPanicOnFault(true))
	if since+1 < v.meta.FirstChange {
		return nil, since, false
	}
	s := sight{v: v, past: &f.past, followed: &f.names, chosen: f.names.now != ""}
	upto = max(since, v.meta.Rev)
	v.scanChanges(v.as.cred.Person, since, func(rev uint64, payload []byte) bool {
		if c, ok := changeOf(&f.names, rev, &reader{b: payload}); ok && s.show(&c, only) {
			changes = append(changes, c)
		}
		size -= len(payload)
		if len(changes) >= limit || size <= 0 {
			upto = rev
			return false
		}
		return !s.doubt
	})
	if s.doubt {
		return nil, since, false
	}
	return changes, upto, true
}

// Show filters a change from an unrestricted view down to the items that this view may show, and translates their list
// names. It returns false if no item is left, or if the right to one is in doubt.
func (v *View) Show(c *Change) bool {
	defer v.guard(debug.SetPanicOnFault(true))
	s := sight{v: v, past: &listEvents{}, followed: &Names{}}
	return s.show(c, s.followed) && !s.doubt
}

// sight filters changes by the rights of a view's reader:
//   - The owner of a list sees all its changes.
//   - A guest sees a change to an entry if the list was shared with the guest at that time, and still is.
//   - A guest sees a change to the list itself, such as a rename, if the list was shared at that time.
//   - The rules for guests also apply to a token that is limited to some lists.
//   - An admin who watches all lists counts as a guest of inherited lists.
type sight struct {
	v        *View
	followed *Names
	chosen   bool     // the reader has named the lists, so they may be inherited ones
	scope    []uint64 // cache for inScope

	// For changes without an audience:
	past   *listEvents
	grants *grantLog
	doubt  bool // the principal may have the right to a change, but that is not known
}

// show reduces a change to the visible items of the list only, and translates their names. It returns false if none is left.
func (s *sight) show(c *Change, only *Names) bool {
	c.private = s.v.HasAccounts()
	if !s.v.as.hasAccounts() && only.now == "" { // there is nothing to filter by
		return true
	}
	items := make([]todo.Item, 0, len(c.Items))
	follows := false
	for i, it := range c.Items {
		if !only.concerns(c.Rev, &it) || !s.restrict(c, i, &it) || !only.concerns(c.Rev, &it) { // a move may lose one of its lists
			continue
		}
		follows = follows || s.followed.concerns(c.Rev, &it)
		s.v.as.nameItem(&it)
		items = append(items, it)
	}
	c.Items = items
	if follows && s.v.as.hasAccounts() {
		c.By = s.v.as.personName(c.By)
	}
	return follows
}

// restrict removes from it, a copy of item i, what the principal may not see. It returns false if nothing is left.
func (s *sight) restrict(c *Change, i int, it *todo.Item) bool {
	if !s.v.as.hasAccounts() {
		return true
	}
	if it.Kind == todo.Ring && s.v.as.cred.Person != "" && s.v.as.remindsOther(it.List, &it.Entry) {
		return false
	}
	shared, scoped := s.access(c, i, ownList)
	origin := shared && scoped
	if it.Origin.ID != 0 { // the entry was moved or copied
		shared, scoped := s.access(c, i, originList)
		origin = shared && scoped
	}
	if it.Kind == todo.Share && !scoped {
		return false
	}
	return s.v.as.restrictItem(it, shared && scoped, origin)
}

// itemSide selects one of the two lists of an item.
type itemSide bool

const (
	ownList    itemSide = false // the list that the item changed
	originList itemSide = true  // the list that its entry was moved or copied from
)

// access reports whether the person may see item i of a change, and whether the scope of their token has its list. With origin it
// looks at the list that the entry came from.
func (s *sight) access(c *Change, i int, side itemSide) (shared, scoped bool) {
	a := &s.v.as
	it := &c.Items[i]
	name := it.List
	if side == originList {
		name = it.Origin.List
	}
	owner, _ := a.owner(name)
	owns := owner == a.id
	seesInherited := s.chosen || a.id == Root || a.cred.isScoped()
	if !owns && seesInherited {
		owns = a.inherits(owner)
	}
	switch {
	case owns && !a.cred.isScoped():
		return true, true
	case c.audience == nil: // an old change, which does not record its readers
		return s.accessByName(c, i, name, owns)
	}
	num := c.audience.lists[i].list
	whole := it.Entry.ID == wholeList
	if side == originList {
		num = c.audience.lists[i].origin
	}
	shared = owns
	if !owns && listened(c.audience.people, a.id, num) {
		shared = whole || a.rows.shared(num, a.id) != todo.NoRight // entries need a share that still exists
	}
	scoped = s.inScope(c, name, num)
	if !scoped && whole {
		scoped = listened(c.audience.tokens, a.cred.Hash, num)
	}
	return shared, scoped
}

// inScope reports whether the credential covers the list with a number, which had a name in a change.
func (s *sight) inScope(c *Change, name string, num uint64) bool {
	a := &s.v.as
	if !a.cred.isScoped() { // it is not limited to some lists
		return true
	}
	if a.cred.madeBefore(c.Rev, c.Time) && slices.Contains(a.cred.Lists, name) {
		return true
	}
	if s.scope == nil { // the name may have meant another list then, so compare numbers
		for _, stored := range a.cred.Lists {
			s.scope = append(s.scope, a.rows.list(stored).Num)
			if a.mayUseTrashed(stored) {
				s.scope = append(s.scope, a.rows.trashedList(stored).Num)
			}
		}
	}
	return num != noList && slices.Contains(s.scope, num)
}
