package fsm

import (
	"cmp"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"todod/fsm/todo"
)

// As restricts the view to a principal at now (Unix ms). From then on it shows only what the principal may read, and
// all its methods take and return names of lists as that person uses them: NAME for their own list, OWNER/NAME for
// another. It returns false, and the view must not be used, if the principal is unknown or has expired.
//
// A view without a principal shows everything and uses stored names.
func (v *View) As(principal string, now int64) bool {
	defer v.guard(debug.SetPanicOnFault(true))
	v.lastList, v.cachedName, v.now = todo.List{}, "", max(now, v.meta.Time)
	return v.viewer.authenticate(principal, v.rows, v.meta, v.now, nil) && !v.viewer.anonymous()
}

// Now returns the time used to expire sessions, tokens and links. The clock of a single node may be wrong.
func (v *View) Now() time.Time { return time.UnixMilli(v.now) }

// Stored returns the stored name of a list, or a name that no list has if the view does not show the list. "" stays "".
func (v *View) Stored(list string) string {
	if list == "" {
		return ""
	}
	stored, right := v.viewer.resolveList(list)
	if right == todo.NoRight {
		return todo.TrashPrefix
	}
	return stored
}

// DisplayName translates a stored list name to the name that the view's principal uses.
func (v *View) DisplayName(stored string) string {
	defer v.guard(debug.SetPanicOnFault(true))
	return v.viewer.displayName(stored)
}

// HasAccounts reports whether the cluster has accounts.
func (v *View) HasAccounts() bool { return v.meta.hasAccounts() }

// Who returns the person and the session or token that the view belongs to. Both are empty for Root and without accounts.
func (v *View) Who() (Person, Credential) {
	defer v.guard(debug.SetPanicOnFault(true))
	p, _ := v.rows.person(v.viewer.id)
	return p, v.viewer.cred
}

// IsAdmin reports whether the view belongs to somebody who may change people, settings and the cluster.
func (v *View) IsAdmin() bool {
	defer v.guard(debug.SetPanicOnFault(true))
	return v.viewer.isAdmin()
}

// NeedsSeen reports whether it is time to send Seen for the view's session or token.
func (v *View) NeedsSeen() bool { return v.viewer.cred.needsSeen(v.meta, v.now) }

// May returns the right of the view's principal to a list.
func (v *View) May(list string) todo.Right {
	defer v.guard(debug.SetPanicOnFault(true))
	_, right := v.viewer.resolveList(list)
	return right
}

// People returns all people, dismissed ones too, sorted by name.
func (v *View) People() []Person {
	defer v.guard(debug.SetPanicOnFault(true))
	return v.rows.people()
}

// PersonNamed returns the person with a name in the form of todo.PersonName, if there is one.
func (v *View) PersonNamed(name string) (Person, bool) {
	defer v.guard(debug.SetPanicOnFault(true))
	return v.rows.person(v.rows.personNamed(name))
}

// HasPerson reports whether a person has exactly this name.
func (v *View) HasPerson(name string) bool {
	_, exists := v.PersonNamed(name)
	return exists
}

// Linked returns the person whose unexpired one-time link has the given hash.
func (v *View) Linked(hash string) (Person, bool) {
	defer v.guard(debug.SetPanicOnFault(true))
	return v.rows.personWithLink(hash, v.now)
}

// Credentials returns the sessions and tokens of a person, most recently used first. Lists have the names that the
// person uses. Those that the person may no longer read are left out, because a scope follows renames. So Lists may be
// empty without being nil. Expired credentials may be included.
func (v *View) Credentials(person string) []Credential {
	defer v.guard(debug.SetPanicOnFault(true))
	all, owner := v.rows.credentials(person), actor{rows: v.rows, firstPerson: v.meta.First, id: person}
	for i := range all {
		all[i].Lists = slices.DeleteFunc(all[i].Lists, func(stored string) bool { return !owner.mayRead(stored) })
		for j, stored := range all[i].Lists {
			all[i].Lists[j] = owner.displayName(stored)
		}
	}
	return all
}

// Share is somebody with whom a list is shared.
type Share struct {
	Person string // name
	May    todo.Right
}

// Shares returns the shares of a list, sorted by the person's name.
func (v *View) Shares(list string) (shares []Share) {
	defer v.guard(debug.SetPanicOnFault(true))
	num := v.list(list).Num
	for _, id := range v.rows.guests(num) {
		shares = append(shares, Share{v.rows.nameOf(id), v.rows.sharedRight(num, id)})
	}
	slices.SortFunc(shares, func(a, b Share) int { return strings.Compare(a.Person, b.Person) })
	return shares
}

// findList returns a list that the actor may read, under the name that the actor uses. Its Num is 0 if there is none.
func (a *actor) findList(listName string) todo.List {
	stored, right := a.resolveList(listName)
	if right == todo.NoRight {
		return todo.List{Name: listName}
	}
	l := a.rows.list(stored)
	l.Name = listName
	return l
}

// lists implements View.Lists. It returns the lists that the actor may read, sorted by name and then by owner. A prefix
// OWNER/ selects the lists of one owner.
func (a *actor) lists(prefix, afterName string, limit int) (lists []todo.List, more bool) {
	if !a.hasAccounts() {
		return a.rows.lists(prefix, afterName, limit, todo.TrashPrefix)
	}

	owner, namePrefix := todo.CutOwner(prefix)
	last := sortKeyOfList(afterName)
	ownerID := a.personID()
	if owner != "" {
		ownerID = a.rows.personNamed(owner)
	}

	// Scan the lists of that owner, if the actor may read all of them.
	readsAll := !a.cred.isScoped() && (ownerID == a.personID() || a.inheritsFrom(ownerID))
	if readsAll {
		from := ""
		if afterName != "" {
			from = a.storedName(ownerID, last.name)
		}
		lists, more = a.rows.lists(a.storedName(ownerID, namePrefix), from, limit,
			todo.TrashPrefix, ownedPrefix, todo.TrashPrefix+ownedPrefix) // skips the trash, and the lists of other owners
	}
	for i := range lists {
		lists[i].Name = a.displayName(lists[i].Name)
	}

	// Add the lists that are shared with the actor, or that the scope of the token names.
	for _, l := range a.sharedOrScopedLists() {
		if listOwner, _ := a.owner(l.Name); readsAll && listOwner == ownerID {
			continue // an inherited list that was shared before
		}
		l.Name = a.displayName(l.Name)
		sortKey := sortKeyOfList(l.Name)
		ownerMatches := owner == "" || sortKey.owner == owner
		if ownerMatches && strings.HasPrefix(sortKey.name, namePrefix) && sortKey.compare(last) > 0 {
			lists = append(lists, l)
		}
	}

	slices.SortFunc(lists, func(x, y todo.List) int { return sortKeyOfList(x.Name).compare(sortKeyOfList(y.Name)) })
	if len(lists) > limit {
		return lists[:limit], true
	}
	return lists, more
}

// sharedOrScopedLists returns the readable lists that a scan by owner does not find: lists shared with the actor, or the
// lists to which a token is restricted.
func (a *actor) sharedOrScopedLists() (lists []todo.List) {
	if !a.cred.isScoped() {
		return a.rows.sharedWith(a.id)
	}
	for _, stored := range a.cred.Lists {
		owner, _ := a.owner(stored)
		if l := a.rows.list(stored); l.Num != noList && a.rightTo(owner, stored) != todo.NoRight {
			lists = append(lists, l)
		}
	}
	return lists
}

// listSortKey is the sort key of a list: by name, then by owner, with the actor's own list first.
type listSortKey struct{ name, owner string }

func sortKeyOfList(listName string) listSortKey {
	owner, name := todo.CutOwner(listName)
	return listSortKey{name, owner}
}

func (p listSortKey) compare(q listSortKey) int {
	return cmp.Or(strings.Compare(p.name, q.name), strings.Compare(p.owner, q.owner))
}

// lists returns a page of the lists whose stored names begin with prefix and come after afterName. It leaves out names
// that begin with an element of skip, unless prefix does too. Such names must sort first, because the scan just starts
// behind them.
func (r rows) lists(prefix, afterName string, limit int, skip ...string) (lists []todo.List, more bool) {
	from := textKey(tabList, prefix)
	for _, skipped := range skip {
		if !strings.HasPrefix(prefix, skipped) && strings.HasPrefix(skipped, prefix) {
			from = max(from, prefixEnd(textKey(tabList, skipped)))
		}
	}
	if afterName != "" {
		from = max(from, textKey(tabList, afterName)+"\x00")
	}
	r.Scan(from, prefixEnd(textKey(tabList, prefix)), func(key string, payload []byte) bool {
		more = len(lists) == limit
		if more {
			return false
		}
		lists = append(lists, decodeList(trimTable(key), payload))
		return true
	})
	return lists, more
}
