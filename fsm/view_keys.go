package fsm

import (
	"errors"
	"runtime/debug"

	"todod/fsm/boltstore"
	"todod/fsm/todo"
)

// PageOfKeys calls visit for up to limit entries of a list whose stored UIDs begin with prefix and come after afterKey, in byte
// order. It reports whether there are more. An entry stays valid as described for Scan.
func (v *View) PageOfKeys(list, prefix, afterKey string, limit int, visit func(e *todo.Entry)) (more bool) {
	budget := v.pages
	count := 0
	v.ScanKeys(list, prefix, afterKey, func(e *todo.Entry) bool {
		more = count == limit || budget.full()
		if more {
			return false
		}
		count++
		budget.size += e.Size()
		visit(e)
		return true
	})
	return more
}

// ScanKeys visits the entries of PageOfKeys without a limit, until visit returns false.
func (v *View) ScanKeys(list, prefix, afterKey string, visit func(e *todo.Entry) bool) {
	defer v.guard(debug.SetPanicOnFault(true))
	num := v.list(list).Num
	if num == 0 {
		return
	}

	first := uidKey(num, prefix)
	from := max(first, uidKey(num, afterKey)+"\x00")
	buf := &entryBuffer{}
	v.rows.Scan(from, after(first), func(_ string, id []byte) bool {
		row := v.rows.Get(numKey(tabEntry, num, decodeID(id)))
		if row == nil {
			boltstore.PanicCorrupt(errors.New("the index by uid names a missing entry"))
		}
		e := buf.decode(row)
		v.nameEntry(list, e, &buf.more)
		return visit(e)
	})
}
