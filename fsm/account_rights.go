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

// authorize checks that the actor may run a command, and replaces the names in it by the stored ones. Otherwise it
// returns the code and the index of the refused operation. A list that the actor may not read is reported as missing.
func (a *actor) authorize(cmd *todo.Command) (code todo.Code, opIndex int) {
	if !a.hasAccounts() {
		// Without accounts everything is allowed. From version 4 sharing is refused, since there is nobody to share
		// with.
		shares := len(cmd.Ops) > 0 && cmd.Ops[0].Kind == todo.Share && cmd.Ops[0].May != todo.NoRight
		if shares && a.follows(rule.SharingNeedsAccounts) {
			return NoAccounts, 0
		}
		return todo.OK, 0
	}
	if a.anonymous() {
		return SignedOut, 0
	}

	for i := range cmd.Ops {
		op := &cmd.Ops[i]
		if op.Kind == todo.Undo {
			code = a.mayUndo(op.Rev)
		} else {
			code = a.authorizeOp(op)
		}
		if code != todo.OK {
			return code, i
		}
		if a.follows(rule.OwnerSetsZone) && cmd.Zone != "" && !a.changesOwnLists(op) {
			cmd.Zone = "" // the sender's time zone must not change the list of somebody else
		}
	}
	return todo.OK, 0
}

// changesOwnLists reports whether an authorized operation is sure to change only lists of the actor. Only these adopt the time zone
// of the actor's program.
func (a *actor) changesOwnLists(op *todo.Op) bool {
	own := func(storedName string) bool { owner, _ := a.owner(storedName); return owner == a.personID() }
	switch op.Kind {
	case todo.Undo:
		return false
	case todo.Copy:
		return own(op.To)
	case todo.Move:
		return own(op.To) && own(op.List)
	}
	return own(op.List)
}

// authorizeListOp makes the further checks of an operation on a whole list, from version 2. A token that is limited to some
// lists may neither restore nor purge a list that was deleted before the token was made.
func (a *actor) authorizeListOp(op *todo.Op) todo.Code {
	switch owner, _ := a.owner(op.List); op.Kind {
	case todo.PatchList:
		if op.ListFields != nil && a.rightTo(owner, op.List) != todo.Own { // a guest may not change the mark or the time zone
			if a.changesMark(op) {
				return NotOwnersMark
			}
			return a.authorizeGuestsZone(op)
		}
	case todo.UntrashList:
		if !a.mayUseTrashed(op.List) {
			return todo.NoTrashedList
		}
	case todo.PurgeList:
		// Without a live list, the purge means the one in the trash.
		if a.rows.list(op.List).Num == noList && !a.mayUseTrashed(op.List) {
			return todo.NoList
		}
	}
	return todo.OK
}

// authorizeOp returns todo.OK if the actor may run an operation, or else the refusal. It rewrites op for storage: names of
// lists become stored names, and names of people become IDs.
func (a *actor) authorizeOp(op *todo.Op) (code todo.Code) {
	needs, needsAtDestination := op.Needs()
	// Guests leave a list by setting their own share to NoRight.
	leaves := op.Kind == todo.Share && op.May == todo.NoRight && a.id != "" && a.rows.personNamed(op.To) == a.id
	if leaves {
		needs = todo.Read // everybody may leave a list
	}
	op.List, code = a.authorizeList(op.List, needs)
	if code == todo.OK && a.follows(rule.WholeListRights) {
		code = a.authorizeListOp(op)
	}
	if code != todo.OK {
		return code
	}

	switch op.Kind {
	case todo.Add, todo.Put, todo.Patch:
		a.resolvePeople(op)
	case todo.Untrash, todo.Purge:
		if a.leftBeforeShare(a.rows.list(op.List).Num, op.ID) {
			code = todo.NotInTrash
		}
	case todo.DeleteComment:
		code = a.mayDeleteComment(op)
	case todo.AddComment:
		if a.follows(rule.ReplacingNeedsRight) && op.Comment != 0 { // it replaces that comment
			code = a.mayDeleteComment(op)
		}
	case todo.Move, todo.Copy:
		op.To, code = a.authorizeList(op.To, needsAtDestination)
	case todo.PatchList, todo.UntrashList: // the list stays with its owner
		if owner, _ := a.owner(op.List); op.To != "" { // it gets a new name
			op.To = a.storedName(owner, op.To)
			if a.limitToCredential(op.To, todo.Own) != todo.Own {
				code = Forbidden // the token is restricted to other lists
			}
		}
	case todo.AddList:
		// A CalDAV address is stored with its owner, like a name.
		if f := op.ListFields; f != nil && f.Address != "" {
			fields := *f
			owner, _ := a.owner(op.List)
			fields.Address = a.storedName(owner, f.Address)
			op.ListFields = &fields
		}
	case todo.Share:
		person, ok := a.rows.person(a.rows.personNamed(op.To)) // here op.To names the guest
		owner, _ := a.owner(op.List)
		allowedForToken := leaves && !a.cred.ReadOnly // a phone leaves a list by deleting it
		switch {
		case a.cred.Token && !allowedForToken: // otherwise only a session may change shares
			code = Forbidden
		case !ok || person.Role == Dismissed || person.ID == owner:
			code = NoPerson
		case op.May != todo.NoRight && a.sharesFull(op.List, person.ID):
			code = SharesFull
		}
		op.To = person.ID
	}

	return code
}

// authorizeList returns the stored name of a list, and a refusal unless the actor has the right that is needed.
func (a *actor) authorizeList(listName string, needs todo.Right) (stored string, code todo.Code) {
	stored, right := a.resolveList(listName)
	switch {
	case right == todo.NoRight, right != todo.Own && a.rows.list(stored).Num == noList: // only the owner creates lists
		return stored, todo.NoList
	case right < needs:
		return stored, Forbidden
	}
	return stored, todo.OK
}

// mayUndo returns todo.OK if the actor may undo a rev. That needs the right of the original operation, and at least
// Write, to every list that the rev changed. A share gives no right to an earlier rev. If the actor may read none of these
// lists, the rev is reported as missing.
func (a *actor) mayUndo(rev uint64) todo.Code {
	items := a.rows.changedPlaces(rev)
	code := todo.OK
	readsAny := false
	for i := range items {
		item := &items[i]
		// Left returns where a moved entry came from, or the old name of a renamed list. To marks the operation as a
		// rename.
		needs, _ := (&todo.Op{Kind: item.Kind, To: item.Left().List}).Needs()
		needs = max(needs, todo.Write)
		change := item.ListChange
		zoneChanged := change != nil && (change.From.TZ != change.To.TZ || change.From.TZChosen != change.To.TZChosen)
		if zoneChanged && a.follows(rule.OwnerSetsZone) { // from version 2 only the owner may change the time zone
			needs = todo.Own
		}
		if change != nil && change.From.Values != change.To.Values {
			needs = todo.Own
		}

		// From version 2 a token for some lists cannot bring back a list that was deleted before the token was made.
		if a.follows(rule.WholeListRights) && item.Kind == todo.DeleteList && !a.mayUseTrashed(item.List) {
			return todo.NoRev
		}
		for _, name := range []string{item.List, item.Left().List} { // a move or a rename has a second list name
			if name == "" {
				continue
			}
			owner, _ := a.owner(name)
			right := a.rightTo(owner, name)
			if rev < a.sharedSince(a.rows.listNum(name)) {
				right = todo.NoRight
			}
			readsAny = readsAny || right >= todo.Read
			if right < needs {
				code = Forbidden
			}
		}
	}

	if code == Forbidden && !readsAny {
		return todo.NoRev
	}
	return code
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
