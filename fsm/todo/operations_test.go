package todo

func command(ops ...Op) Command { return Command{Ops: ops, Batch: len(ops) > 1} }

func add(list, title, date string) Op {
	return Op{Kind: Add, List: list, Fields: Fields{Title: title, Date: date}}
}

func withUID(uid string) Op {
	return Op{Kind: Add, List: "bob", Fields: Fields{Title: "x", More: &More{UID: uid}}}
}

func patch(list string, id uint64, f Fields) Op {
	return Op{Kind: Patch, List: list, ID: id, Fields: f}
}

func remove(list string, id uint64) Op { return Op{Kind: Delete, List: list, ID: id} }

func restore(id uint64) Op { return Op{Kind: Untrash, List: "bob", ID: id} }

func purge(id uint64) Op { return Op{Kind: Purge, List: "bob", ID: id} }

func move(list string, id uint64, to string) Op { return Op{Kind: Move, List: list, ID: id, To: to} }

func undo(rev uint64) Op { return Op{Kind: Undo, Rev: rev} }

func under(parent uint64) *More {
	if parent == 0 {
		return nil
	}
	return &More{Parent: parent}
}

func addUnder(parent uint64) Op {
	return Op{Kind: Add, List: "bob", Fields: Fields{Title: "x", More: under(parent)}}
}

func moveUnder(id, parent uint64) Op {
	return Op{Kind: Patch, List: "bob", ID: id, Fields: Fields{Set: FieldParent, More: under(parent)}}
}

func rename(list, to string) Op { return Op{Kind: PatchList, List: list, To: to} }

func patchList(list string, set ListSet, m ListMore) Op {
	return Op{Kind: PatchList, List: list, ListFields: &ListFields{Set: set, ListMore: m}}
}

func match(op Op, rev uint64) Op {
	op.If.Match = []ETag{{7, rev}}
	return op
}

func noneMatch(op Op, tags ...ETag) Op {
	op.If.NoneMatch = tags
	return op
}
