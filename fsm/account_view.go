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
	v.last, v.called, v.now = todo.List{}, "", max(now, v.meta.Time)
	return v.as.authenticate(principal, v.rows, v.meta, v.now, nil) && !v.as.anonymous()
}

// Now returns the time used to expire sessions, tokens and links. The clock of a single node may be wrong.
func (v *View) Now() time.Time { return time.UnixMilli(v.now) }

// Stored returns the stored name of a list, or a name that no list has if the view does not show the list. "" stays "".
func (v *View) Stored(list string) string {
	if list == "" {
		return ""
	}
	stored, may := v.as.list(list)
	if may == todo.NoRight {
		return todo.TrashPrefix
	}
	return stored
}

// DisplayName translates a stored list name to the name that the view's principal uses.
func (v *View) DisplayName(stored string) string {
	defer v.guard(debug.SetPanicOnFault(true))
	return v.as.displayName(stored)
}

// HasAccounts reports whether the cluster has accounts.
func (v *View) HasAccounts() bool { return v.meta.hasAccounts() }

// Who returns the person and the session or token that the view belongs to. Both are empty for Root and without accounts.
func (v *View) Who() (Person, Credential) {
	defer v.guard(debug.SetPanicOnFault(true))
	p, _ := v.rows.person(v.as.id)
	return p, v.as.cred
}

// IsAdmin reports whether the view belongs to somebody who may change people, settings and the cluster.
func (v *View) IsAdmin() bool {
	defer v.guard(debug.SetPanicOnFault(true))
	return v.as.isAdmin()
}

// NeedsSeen reports whether it is time to send Seen for the view's session or token.
func (v *View) NeedsSeen() bool {
	return v.as.cred.Idle != 0 && v.now-v.as.cred.Used >= seenEvery
}

// May returns the right of the view's principal to a list.
func (v *View) May(list string) todo.Right {
	defer v.guard(debug.SetPanicOnFault(true))
	_, may := v.as.list(list)
	return may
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

// Linked returns the person whose unexpired one-time link has the given hash.
func (v *View) Linked(hash string) (Person, bool) {
	defer v.guard(debug.SetPanicOnFault(true))
	return v.rows.linked(hash, v.now)
}

// Credentials returns the sessions and tokens of a person, most recently used first. Lists have the names that the
// person uses. Expired credentials may be included.
func (v *View) Credentials(person string) []Credential {
	defer v.guard(debug.SetPanicOnFault(true))
	all, owner := v.rows.credentials(person), actor{rows: v.rows, first: v.meta.First, id: person}
	for i := range all {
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
		shares = append(shares, Share{v.rows.nameOf(id), v.rows.shared(num, id)})
	}
	slices.SortFunc(shares, func(a, b Share) int { return strings.Compare(a.Person, b.Person) })
	return shares
}

// find returns a list that the actor may read, under the name that the actor uses. Its Num is 0 if there is none.
func (a *actor) find(called string) todo.List {
	stored, may := a.list(called)
	if may == todo.NoRight {
		return todo.List{Name: called}
	}
	l := a.rows.list(stored)
	l.Name = called
	return l
}

// lists implements View.Lists. It returns the lists that the actor may read, sorted by name and then by owner. A prefix
// OWNER/ selects the lists of one owner.
func (a *actor) lists(prefix, afterName string, limit int) (lists []todo.List, more bool) {
	if !a.hasAccounts() {
		return a.rows.lists(prefix, afterName, limit, todo.TrashPrefix)
	}

	owner, name := todo.CutOwner(prefix)
	last := listPlace(afterName)
	id := a.self()
	if owner != "" {
		id = a.rows.personNamed(owner)
	}

	// Scan the lists of that owner, if the actor may read all of them.
	owns := !a.cred.isScoped() && (id == a.self() || a.inherits(id))
	if owns {
		from := ""
		if afterName != "" {
			from = a.storedName(id, last.name)
		}
		lists, more = a.rows.lists(a.storedName(id, name), from, limit, todo.TrashPrefix, ownedPrefix, todo.TrashPrefix+ownedPrefix)
	}
	for i := range lists {
		lists[i].Name = a.displayName(lists[i].Name)
	}

	// Add the lists that are shared with the actor, or that the scope of the token names.
	for _, l := range a.others() {
		if of, _ := a.owner(l.Name); owns && of == id {
			continue // an inherited list that was shared before
		}
		l.Name = a.displayName(l.Name)
		sortKey := listPlace(l.Name)
		ownerMatches := owner == "" || sortKey.owner == owner
		if ownerMatches && strings.HasPrefix(sortKey.name, name) && sortKey.compare(last) > 0 {
			lists = append(lists, l)
		}
	}

	slices.SortFunc(lists, func(x, y todo.List) int { return listPlace(x.Name).compare(listPlace(y.Name)) })
	if len(lists) > limit {
		return lists[:limit], true
	}
	return lists, more
}

// others returns the readable lists that a scan by owner does not find: lists shared with the actor, or the lists to
// which a token is restricted.
func (a *actor) others() (lists []todo.List) {
	if !a.cred.isScoped() {
		return a.rows.sharedWith(a.id)
	}
	for _, stored := range a.cred.Lists {
		owner, _ := a.owner(stored)
		if l := a.rows.list(stored); l.Num != noList && a.may(owner, stored) != todo.NoRight {
			lists = append(lists, l)
		}
	}
	return lists
}

// place is the sort key of a list: by name, then by owner, with the actor's own list first.
type place struct{ name, owner string }

func listPlace(called string) place {
	owner, name := todo.CutOwner(called)
	return place{name, owner}
}

func (p place) compare(q place) int {
	return cmp.Or(strings.Compare(p.name, q.name), strings.Compare(p.owner, q.owner))
}

// lists returns a page of lists by their stored names, which begin with prefix and come after afterName. It skips names
// that begin with one of skip, unless prefix does too. These sort before all other names.
func (r rows) lists(prefix, afterName string, limit int, skip ...string) (lists []todo.List, more bool) {
	from := textKey(tabList, prefix)
	for _, others := range skip {
		if !strings.HasPrefix(prefix, others) && strings.HasPrefix(others, prefix) {
			from = max(from, after(textKey(tabList, others)))
		}
	}
	if afterName != "" {
		from = max(from, textKey(tabList, afterName)+"\x00")
	}
	r.Scan(from, after(textKey(tabList, prefix)), func(key string, payload []byte) bool {
		more = len(lists) == limit
		if more {
			return false
		}
		lists = append(lists, decodeList(trimTable(key), payload))
		return true
	})
	return lists, more
}
