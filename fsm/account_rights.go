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
	rows  rows
	first string // ID of the first person, "" without accounts: then everything is allowed and names are as stored
	id    string // of the person; Root; or "" for the cluster itself
	cred  Credential
	rules uint64 // the version of the command; in a view, of the cluster
	cache nameCache
}

// ownedPrefix begins the stored names of lists that do not belong to the first person. No name in a request can have it.
const ownedPrefix = "\x01"

// authenticate initialises the actor for a principal at now (Unix ms). It returns false if the principal is unknown or
// has expired. known is a cache of credentials.
func (a *actor) authenticate(principal string, in rows, m *meta, now int64, known map[string]Credential) bool {
	*a = actor{rows: in, first: m.First, id: principal, rules: m.Version}
	if !a.hasAccounts() && principal != Root {
		a.id = "" // without accounts, credentials are ignored
	}
	if !a.hasAccounts() || principal == "" || principal == Root {
		return true
	}
	var ok bool
	a.cred, ok = known[principal]
	if !ok {
		a.cred, ok = in.credential(principal)
	}
	a.id = a.cred.Person
	return ok && a.cred.valid(m, now)
}

// hasAccounts reports whether the cluster had accounts when the actor was identified.
func (a *actor) hasAccounts() bool { return a.first != "" }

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

// storedName returns the name under which the replica stores a list of a person.
func (a *actor) storedName(owner, name string) string {
	if trashed, ok := strings.CutPrefix(name, todo.TrashPrefix); ok {
		return todo.TrashPrefix + a.storedName(owner, trashed)
	}
	if owner == a.first {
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
		return a.first, stored
	}
	id, name, _ = strings.Cut(stored[len(ownedPrefix):], "/")
	return id, name
}

// self returns the ID of the person whose lists the actor refers to without an OWNER/ prefix.
func (a *actor) self() string {
	if a.id == Root || a.id == "" {
		return a.first
	}
	return a.id
}

// list returns the stored name of a list, and what the actor may do with it.
func (a *actor) list(called string) (stored string, may todo.Right) {
	if !a.hasAccounts() {
		return called, todo.Own
	}
	name := called
	owner := a.self()
	if at := strings.IndexByte(called, '/'); at >= 0 {
		name = called[at+1:]
		owner = a.rows.personNamed(called[:at])
		if owner == "" {
			return called, todo.NoRight
		}
	}
	stored = a.storedName(owner, name)
	return stored, a.may(owner, stored)
}

// may returns what the actor may do with a stored list.
func (a *actor) may(owner, stored string) todo.Right {
	if owner == a.id {
		return a.limit(stored, todo.Own)
	}
	right := a.rows.shared(a.rows.listNum(stored), a.id)
	if (right == todo.NoRight || a.follows(rule.AdminsInheritShared)) && a.inherits(owner) {
		right = todo.Own
	}
	return a.limit(stored, right)
}

// inherits reports whether the actor has the owner's rights. Root always does, and an admin does if the owner is dismissed.
func (a *actor) inherits(owner string) bool {
	if a.id == Root {
		return true
	}
	p, _ := a.rows.person(owner)
	return p.Role == Dismissed && a.isAdmin()
}

// limit lowers a right to what the credential allows.
func (a *actor) limit(stored string, right todo.Right) todo.Right {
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
	if owner == a.self() {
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
func (a *actor) authorize(cmd *todo.Command) (code todo.Code, at int) {
	if !a.hasAccounts() {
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
	own := func(stored string) bool { owner, _ := a.owner(stored); return owner == a.self() }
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

// authorizeListOp has the checks of operations on whole lists that version 2 added.
func (a *actor) authorizeListOp(op *todo.Op) todo.Code {
	switch owner, _ := a.owner(op.List); op.Kind {
	case todo.PatchList:
		if op.ListFields != nil && a.may(owner, op.List) != todo.Own { // a guest may not change the time zone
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

func (a *actor) authorizeOp(op *todo.Op) (code todo.Code) {
	needs, needsTo := op.Needs()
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
		a.storePeople(op)
	case todo.DeleteComment:
		code = a.mayDeleteComment(op)
	case todo.AddComment:
		if a.follows(rule.ReplacingNeedsRight) && op.Comment != 0 { // it replaces that comment
			code = a.mayDeleteComment(op)
		}
	case todo.Move, todo.Copy:
		op.To, code = a.authorizeList(op.To, needsTo)
	case todo.PatchList, todo.UntrashList: // the list stays with its owner
		if owner, _ := a.owner(op.List); op.To != "" {
			op.To = a.storedName(owner, op.To)
			if a.limit(op.To, todo.Own) != todo.Own {
				code = Forbidden // the token is restricted to other lists
			}
		}
	case todo.AddList:
		// A CalDAV address is stored with its owner, like a name.
		if f := op.ListFields; f != nil && f.Address != "" {
			own := *f
			owner, _ := a.owner(op.List)
			own.Address = a.storedName(owner, f.Address)
			op.ListFields = &own
		}
	case todo.Share:
		person, ok := a.rows.person(a.rows.personNamed(op.To)) // here op.To names the guest
		switch owner, _ := a.owner(op.List); {
		case a.cred.Token && (!leaves || a.cred.ReadOnly): // a phone leaves a list by deleting it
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

func (a *actor) authorizeList(called string, needs todo.Right) (stored string, code todo.Code) {
	stored, may := a.list(called)
	switch {
	case may == todo.NoRight, may != todo.Own && a.rows.list(stored).Num == noList: // only the owner creates lists
		return stored, todo.NoList
	case may < needs:
		return stored, Forbidden
	}
	return stored, todo.OK
}

// mayUndo checks the right to every list that a rev changed. A rev that only changed lists that the actor may not read
// is reported as missing.
func (a *actor) mayUndo(rev uint64) todo.Code {
	items, _ := a.rows.change(rev)
	code := todo.OK
	reads := false
	for i := range items {
		it := &items[i]
		needs, _ := (&todo.Op{Kind: it.Kind, To: it.Left().List}).Needs() // To is set for a renamed list
		needs = max(needs, todo.Write)
		change := it.ListChange
		zoneChanged := change != nil && (change.From.TZ != change.To.TZ || change.From.TZChosen != change.To.TZChosen)
		if zoneChanged && a.follows(rule.OwnerSetsZone) {
			needs = todo.Own
		}

		if a.follows(rule.WholeListRights) && it.Kind == todo.DeleteList && !a.mayUseTrashed(it.List) {
			return todo.NoRev
		}
		for _, name := range []string{it.List, it.Left().List} { // a move or a rename has a second list name
			if name == "" {
				continue
			}
			owner, _ := a.owner(name)
			may := a.may(owner, name)
			reads = reads || may >= todo.Read
			if may < needs {
				code = Forbidden
			}
		}
	}

	if code == Forbidden && !reads {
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
	if owner, _ := a.owner(it.List); !a.hasAccounts() || !a.cred.isScoped() && (owner == a.id || a.inherits(owner)) {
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
// changes, see sight.
func (a *actor) showItem(it *todo.Item) bool {
	if !a.hasAccounts() {
		return true
	}
	share := it.Kind == todo.Share
	visible := a.restrictItem(it, a.reads(it.List), !share && it.Origin.List != "" && a.reads(it.Origin.List))
	if visible || share {
		a.nameItem(it)
	}
	return visible
}

// restrictItem hides the list or the origin of an item if the actor may not read it. An entry moved from a hidden list appears
// as added, and an entry moved to one appears as deleted. A person who lost a share sees the list as deleted. It returns false
// if nothing is left.
func (a *actor) restrictItem(it *todo.Item, readsList, readsOrigin bool) bool {
	if it.Kind == todo.Share {
		person := it.Origin.List // a share keeps the ID of its guest there
		if !readsList {
			it.Kind = todo.DeleteList
			it.Origin = todo.Ref{}
			it.Unshared = true
		}
		return readsList || person == a.id
	}
	if it.Origin.List != "" && !readsOrigin {
		it.Kind, it.Origin = todo.Add, todo.Ref{}
	}
	if left := it.Left(); !readsList {
		if left.ID == 0 { // the entry did not come from a readable list either
			return false
		}
		it.Kind = todo.Delete
		it.List = left.List
		it.Entry.ID = left.ID
		it.Origin = todo.Ref{}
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

func (a *actor) reads(stored string) bool {
	owner, _ := a.owner(stored)
	return a.may(owner, stored) >= todo.Read
}

// isListed reports whether a stored list is among those that the actor's views show. An inherited one is only if it is shared with them.
func (a *actor) isListed(stored string) bool {
	owner, _ := a.owner(stored)
	return a.reads(stored) &&
		(owner == a.id || a.id == Root || a.cred.isScoped() || a.rows.shared(a.rows.listNum(stored), a.id) != todo.NoRight)
}
