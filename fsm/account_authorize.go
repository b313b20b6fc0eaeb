package fsm

import (
	"todod/fsm/internal/rule"
	"todod/fsm/todo"
)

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
