package todo

// command returns a command of the operations, which is a batch if there are several.
func command(ops ...Op) Command { return Command{Ops: ops, Batch: len(ops) > 1} }

// add adds an entry, and creates its list if necessary.
func add(list, title, date string) Op {
	return Op{Kind: Add, List: list, Fields: Fields{Title: title, Date: date}}
}

// addWithUID adds an entry with a UID to the list bob.
func addWithUID(uid string) Op {
	return Op{Kind: Add, List: "bob", Fields: Fields{Title: "x", More: &More{UID: uid}}}
}

// patch changes the fields of an entry that f.Set names.
func patch(list string, id uint64, f Fields) Op {
	return Op{Kind: Patch, List: list, ID: id, Fields: f}
}

// remove moves an entry to the trash.
func remove(list string, id uint64) Op { return Op{Kind: Delete, List: list, ID: id} }

// restore takes an entry of the list bob out of the trash.
func restore(id uint64) Op { return Op{Kind: Untrash, List: "bob", ID: id} }

// purge permanently deletes an entry in the trash of the list bob.
func purge(id uint64) Op { return Op{Kind: Purge, List: "bob", ID: id} }

// move takes an entry to another list.
func move(list string, id uint64, to string) Op { return Op{Kind: Move, List: list, ID: id, To: to} }

// undo takes back the command that made a rev.
func undo(rev uint64) Op { return Op{Kind: Undo, Rev: rev} }

// under returns the fields of a subtask of parent, or nil for 0, the top level.
func under(parent uint64) *More {
	if parent == 0 {
		return nil
	}
	return &More{Parent: parent}
}

// addUnder adds an entry to the list bob, below parent. 0 is the top level.
func addUnder(parent uint64) Op {
	return Op{Kind: Add, List: "bob", Fields: Fields{Title: "x", More: under(parent)}}
}

// moveUnder gives an entry of the list bob another parent. 0 is the top level.
func moveUnder(id, parent uint64) Op {
	return Op{Kind: Patch, List: "bob", ID: id, Fields: Fields{Set: FieldParent, More: under(parent)}}
}

// rename gives a list another name.
func rename(list, to string) Op { return Op{Kind: PatchList, List: list, To: to} }

// patchList changes the fields of a list that set names to their values in m.
func patchList(list string, set ListSet, m ListMore) Op {
	return Op{Kind: PatchList, List: list, ListFields: &ListFields{Set: set, ListMore: m}}
}

// ifMatch makes an operation depend on the rev of its entry or list, as If-Match does.
func ifMatch(op Op, rev uint64) Op {
	op.If.Match = []ETag{{testEpoch, rev}}
	return op
}

// ifNoneMatch gives an operation the condition of If-None-Match.
func ifNoneMatch(op Op, tags ...ETag) Op {
	op.If.NoneMatch = tags
	return op
}
