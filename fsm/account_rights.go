package fsm

import (
	"slices"
	"strings"

	"todod/fsm/internal/rule"
	"todod/fsm/todo"
)

// actor is the principal of a command or view, resolved in one state. It checks rights and translates list names.
//
// Lists of the first person, or of a cluster without accounts, are stored under their plain names. Other lists are
// prefixed with the owner's ID (see storedName). People refer to their own lists as NAME, and to others as OWNER/NAME.
type actor struct {
	rows        rows
	firstPerson string // ID of the first person, "" without accounts: then everything is allowed and names are as stored
	id          string // of the person; Root; or "" for the cluster itself
	cred        Credential
	version     uint64 // the version of the command; in a view, of the cluster
	cache       nameCache
}

// ownedPrefix begins the stored names of lists that do not belong to the first person. No name in a request can have it.
const ownedPrefix = "\x01"

// authenticate initialises the actor for a principal: the hash of a credential, Root, or "" for a node. It returns false if
// the credential is unknown or has expired at now (Unix ms). cache holds credentials by hash, and may be nil.
func (a *actor) authenticate(principal string, state rows, m *meta, now int64, cache map[string]Credential) bool {
	*a = actor{rows: state, firstPerson: m.First, id: principal, version: m.Version}
	if !a.hasAccounts() && principal != Root {
		a.id = "" // without accounts, credentials are ignored
	}
	if !a.hasAccounts() || principal == "" || principal == Root {
		return true
	}
	var ok bool
	a.cred, ok = cache[principal]
	if !ok {
		a.cred, ok = state.credential(principal)
	}
	a.id = a.cred.Person
	return ok && a.cred.valid(m, now)
}

// hasAccounts reports whether the cluster had accounts when the actor was identified.
func (a *actor) hasAccounts() bool { return a.firstPerson != "" }

// anonymous reports whether the actor has no principal although accounts are enabled.
func (a *actor) anonymous() bool { return a.hasAccounts() && a.id == "" }

// isAdmin reports whether the actor may change people, settings and the cluster.
func (a *actor) isAdmin() bool {
	if !a.hasAccounts() || a.id == Root || a.id == "" {
		return true
	}
	p, _ := a.rows.person(a.id)
	return p.Role == Admin
}

// storedName returns the name under which the replica stores a list of a person. It begins with the owner's ID, unless the
// owner is the first person.
func (a *actor) storedName(owner, name string) string {
	if trashed, ok := strings.CutPrefix(name, todo.TrashPrefix); ok {
		return todo.TrashPrefix + a.storedName(owner, trashed)
	}
	if owner == a.firstPerson {
		return name
	}
	return ownedPrefix + owner + "/" + name
}

// owner returns the ID of the owner of a stored list, and its name.
func (a *actor) owner(stored string) (id, name string) {
	if trashed, ok := strings.CutPrefix(stored, todo.TrashPrefix); ok {
		id, name = a.owner(trashed)
		return id, todo.TrashPrefix + name
	}
	if !strings.HasPrefix(stored, ownedPrefix) {
		return a.firstPerson, stored
	}
	id, name, _ = strings.Cut(stored[len(ownedPrefix):], "/")
	return id, name
}

// personID returns the ID of the person whose lists the actor refers to without an OWNER/ prefix.
func (a *actor) personID() string {
	if a.id == Root || a.id == "" {
		return a.firstPerson
	}
	return a.id
}

// resolveList returns the stored name of the list that the actor calls NAME or OWNER/NAME, and the actor's right to that
// list.
func (a *actor) resolveList(listName string) (storedName string, right todo.Right) {
	if !a.hasAccounts() {
		return listName, todo.Own
	}
	name := listName
	owner := a.personID()
	if ownerName, ownName, ok := strings.Cut(listName, "/"); ok {
		name = ownName
		owner = a.rows.personNamed(ownerName)
		if owner == "" {
			return listName, todo.NoRight
		}
	}
	storedName = a.storedName(owner, name)
	return storedName, a.rightTo(owner, storedName)
}

// rightTo returns what the actor may do with a stored list.
func (a *actor) rightTo(owner, stored string) todo.Right {
	if owner == a.id {
		return a.limitToCredential(stored, todo.Own)
	}
	right := a.rows.sharedRight(a.rows.listNum(stored), a.id)
	if (right == todo.NoRight || a.follows(rule.AdminsInheritShared)) && a.inheritsFrom(owner) {
		right = todo.Own
	}
	return a.limitToCredential(stored, right)
}

// inheritsFrom reports whether the actor has the owner's rights. Root always does, and an admin does if the owner is
// dismissed.
func (a *actor) inheritsFrom(owner string) bool {
	if a.id == Root {
		return true
	}
	p, _ := a.rows.person(owner)
	return p.Role == Dismissed && a.isAdmin()
}

// limitToCredential lowers a right to what the credential allows.
func (a *actor) limitToCredential(stored string, right todo.Right) todo.Right {
	switch {
	case a.cred.isScoped() && !slices.Contains(a.cred.Lists, stored):
		return todo.NoRight
	case a.cred.ReadOnly:
		return min(right, todo.Read)
	}
	return right
}

// displayName translates a stored list name to the name that the actor uses.
func (a *actor) displayName(stored string) string {
	if !a.hasAccounts() {
		return stored
	}
	owner, name := a.owner(stored)
	if owner == a.personID() {
		return name
	}
	p, _ := a.rows.person(owner)
	return todo.WithOwner(p.Name, name)
}

// listNum returns the number of the list that has or had a stored name, even while it is in the trash.
func (r rows) listNum(stored string) uint64 {
	l := r.list(stored)
	if l.Num == noList {
		l.Num = l.More.Get().Was
	}
	if l.Num == noList {
		l.Num = r.trashedList(stored).Num
	}
	return l.Num
}

// showResult replaces the stored names in a result by those that the actor uses.
func (a *actor) showResult(res *Result) {
	if !a.hasAccounts() {
		return
	}
	if a.follows(rule.HiddenMoves) && res.Code == todo.Moved && !a.mayFollowMove(&res.Items[0]) {
		res.Code, res.Items = todo.NoEntry, nil
	}
	for i := range res.Items {
		if !a.showItem(&res.Items[i]) && res.Code == todo.Moved { // moved to a list that the actor may not read
			res.Code, res.Items = todo.NoEntry, nil
		}
	}
}

// mayFollowMove reports whether the actor may learn where a moved entry is. If the entry is gone, its last list is known only by
// a name that another list may have now. Then only the owner may.
func (a *actor) mayFollowMove(it *todo.Item) bool {
	if owner, _ := a.owner(it.List); !a.hasAccounts() || !a.cred.isScoped() && (owner == a.id || a.inheritsFrom(owner)) {
		return true
	}
	_, there := a.rows.entry(a.rows.list(it.List).Num, it.Entry.ID)
	return there
}

// mayUseTrashed reports whether the credential covers the last deleted list with a name. A token's scope does not reach back to a
// list that was deleted before the token was made.
func (a *actor) mayUseTrashed(stored string) bool {
	if !a.cred.isScoped() {
		return true
	}
	l := a.rows.trashedList(stored)
	return a.cred.madeBefore(l.Rev, l.More.Get().Deleted)
}

// showItem prepares an item about the present lists for the actor. It returns false if the actor may see nothing of it. For past
// changes, see changeFilter.
func (a *actor) showItem(it *todo.Item) bool {
	if !a.hasAccounts() {
		return true
	}
	share := it.Kind == todo.Share
	visible := a.restrictItem(it, a.mayRead(it.List), !share && it.Origin.List != "" && a.mayRead(it.Origin.List))
	if visible || share {
		a.nameItem(it)
	}
	return visible
}

// restrictItem hides the list or the origin of an item if the actor may not read it. An entry moved from a hidden list appears
// as added, and an entry moved to one appears as deleted. A person who lost a share sees the list as deleted. It returns false
// if nothing is left.
func (a *actor) restrictItem(item *todo.Item, readsList, readsOrigin bool) bool {
	if item.Kind == todo.Share {
		guest := item.Origin.List // a share keeps the ID of its guest there
		if !readsList {
			item.Kind = todo.DeleteList
			item.Origin = todo.Ref{}
			item.Unshared = true
		}
		return readsList || guest == a.id // a guest learns that their own share has ended
	}
	if item.Origin.List != "" && !readsOrigin {
		item.Kind, item.Origin = todo.Add, todo.Ref{}
	}
	if source := item.Left(); !readsList { // Left returns the old place of a moved entry, or no ID
		if source.ID == 0 { // the entry did not come from a readable list either
			return false
		}
		item.Kind = todo.Delete
		item.List = source.List
		item.Entry.ID = source.ID
		item.Origin = todo.Ref{}
	}
	return true
}

// nameItem replaces the stored names and IDs in an item by the names that the actor uses.
func (a *actor) nameItem(it *todo.Item) {
	a.nameEntry(it.List, &it.Entry, nil)
	it.List = a.displayName(it.List)
	switch {
	case !a.hasAccounts() || it.Origin.List == "":
	case it.Kind == todo.Share:
		it.Origin.List = a.rows.nameOf(it.Origin.List)
	default:
		it.Origin.List = a.displayName(it.Origin.List)
	}
}

func (a *actor) mayRead(stored string) bool {
	owner, _ := a.owner(stored)
	return a.rightTo(owner, stored) >= todo.Read
}

// isListed reports whether a stored list is among those that the actor's views show. An inherited one is only if it is shared with them.
func (a *actor) isListed(stored string) bool {
	owner, _ := a.owner(stored)
	return a.mayRead(stored) &&
		(owner == a.id || a.id == Root || a.cred.isScoped() || a.rows.sharedRight(a.rows.listNum(stored), a.id) != todo.NoRight)
}
