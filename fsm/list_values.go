package fsm

import (
	"runtime/debug"
	"slices"

	"todod/fsm/internal/rule"
	"todod/fsm/todo"
)

// Scan implements todo.View.
func (v *applyView) Scan(num uint64, visit func(e *todo.Entry, rowSize int) bool) {
	var buf entryBuffer
	prefix := numKey(tabEntry, num)
	v.rows.Scan(prefix, prefixEnd(prefix), func(_ string, payload []byte) bool {
		return visit(buf.decode(payload), len(payload))
	})
}

// CountEntries returns how many entries all lists have, and how many of them are in lists of values. It leaves out the trash.
// It reads the row of each list, and returns zeros if the replica has failed.
func (r *Replica) CountEntries() (entries, values uint64) {
	_ = r.Read(func(v *View) { // Config.Fatal has the error
		defer v.guard(debug.SetPanicOnFault(true))
		afterTrash := prefixEnd(textKey(tabList, todo.TrashPrefix))
		v.rows.Scan(afterTrash, prefixEnd(string(tabList)), func(key string, payload []byte) bool {
			list := decodeList(trimTable(key), payload)
			entries += list.Entries
			if list.More.Get().Values {
				values += list.Entries
			}
			return true
		})
	})
	return entries, values
}

// changesMark reports whether a PatchList sets or clears the mark of a list of values, which only the owner may.
// Any writer may decide an undecided list, because their first entry would do so too.
func (a *actor) changesMark(op *todo.Op) bool {
	fields := op.ListFields
	if fields.Set2&todo.ListValues == 0 {
		return false
	}
	more := a.rows.list(op.List).More.Get()
	return fields.Values != more.Values && !more.Undecided
}

// SenderOwns implements todo.Owners.
func (v *applyView) SenderOwns(list string) bool {
	owner, _ := v.sender.owner(list)
	return !v.sender.hasAccounts() || v.sender.rightTo(owner, list) == todo.Own
}

// MeansShared reports whether a program has no list of a name, but a share with that short name.
func (v *View) MeansShared(list string) bool {
	defer v.guard(debug.SetPanicOnFault(true))
	if !v.HasAccounts() || v.list(list).Num != noList || !v.rows.isProgram(v.viewer.id) {
		return false
	}
	return slices.ContainsFunc(v.rows.sharedWith(v.viewer.id), func(shared todo.List) bool {
		_, name := v.viewer.owner(shared.Name)
		return name == list
	})
}

// hidesSharedList reports whether the changes in r.txn give a program a list with the name of one that is shared with it.
// The short name would then mean its own list. So two programs could both win a lock, or one could read an empty configuration.
func (r *Replica) hidesSharedList(sender *actor) bool {
	if !sender.hasAccounts() || !r.follows(rule.ProgramsHideNoShares) {
		return false
	}
	for i := range r.txn.Lists {
		list := &r.txn.Lists[i]
		isNew := list.Num >= r.meta.NextList
		isRenamed := slices.ContainsFunc(r.txn.Renamed, func(to todo.Renaming) bool { return to.To == list.Name })
		if !isNew && !isRenamed {
			continue
		}

		owner, name := sender.owner(list.Name)
		hasName := func(shared todo.List) bool {
			_, sharedName := sender.owner(shared.Name)
			return sharedName == name
		}
		if r.rows().isProgram(owner) && slices.ContainsFunc(r.rows().sharedWith(owner), hasName) {
			return true
		}
	}
	return false
}
