package todo

import "slices"

// MaxExpectedLists limits Command.Lists, which is searched for each operation.
const MaxExpectedLists = 100

// expects reports whether the lists that an operation names are among those that the sender meant.
func (tx *Txn) expects(ids []uint64, op *Op) bool {
	meant := func(name string) bool { return slices.Contains(ids, tx.list(name).Identity) }
	return ids == nil || meant(op.List) && (op.Kind != Move && op.Kind != Copy || meant(op.To))
}
