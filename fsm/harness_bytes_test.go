package fsm

import (
	"bytes"

	"todod/fsm/todo"
)

// bytesOp returns the put of a binary or large value.
func bytesOp(list, key string, data []byte) todo.Op {
	op := valueOp(list, key, "", 0)
	op.SetBytes(data)
	return op
}

// lineOf returns the notes that describe data.
func lineOf(data []byte) string { return bytesOp("", "", data).Fields.More.Notes }

func undoOp(rev uint64) todo.Op { return todo.Op{Kind: todo.Undo, Rev: rev} }

// checkBytes recounts the holders of all bytes, and checks the limit of each list's trash.
func (n *node) checkBytes() {
	n.tb.Helper()
	v := n.view()
	defer v.Close()
	if err := v.RecountBytes(); err != nil {
		n.tb.Fatal(err)
	}
	for _, key := range n.keysOf(string(tabTrashedBytes)) {
		if size := v.rows.trashedBytes(firstNum(key)); size > n.r.limits.trashBytes {
			n.tb.Fatalf("the trash of list %d holds %d bytes, want at most %d", firstNum(key), size, n.r.limits.trashBytes)
		}
	}
}

// wantBytes checks the bytes that a person reads under a key. Without accounts, the name is ignored.
func (n *node) wantBytes(name, list, key string, want []byte) {
	n.tb.Helper()
	v := n.view()
	defer v.Close()
	v.As(hashOf(name), testTime+n.elapsed)
	e, _ := v.UID(list, key)
	if got, _ := v.AppendBytes(nil, e.More.BytesRef()); !bytes.Equal(got, want) {
		n.tb.Fatalf("%s in %s has %d bytes and the notes %q, want %s", key, list, len(got), e.More.Get().Notes, lineOf(want))
	}
}

// wantStoredValues checks how many values the replica keeps, with or without a holder.
func (n *node) wantStoredValues(want int) {
	n.tb.Helper()
	n.checkBytes()
	ids := map[uint64]bool{}
	for _, key := range n.keysOf(string(tabBytes)) {
		ids[firstNum(key)] = true
	}
	if len(ids) != want {
		n.tb.Fatalf("the replica keeps %d values, want %d", len(ids), want)
	}
}

// outlastQueue lets a day pass, after which the sweep deletes the bytes without a holder.
func (n *node) outlastQueue() {
	n.finishSweeps() // the rows of a purged list release their bytes only now
	n.passTime(dayMS)
	n.finishSweeps()
}
