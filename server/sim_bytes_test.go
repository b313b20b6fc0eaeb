package server

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"

	"todod/fsm"
	"todod/fsm/todo"
)

// The simulator stores binary values, and gives them further holders or takes those away.

// The lists of those values, and of their copies.
const bytesList, copiesList = "bytes", "copies"

// putBytesCommand returns the put of a binary value.
func putBytesCommand(key string, data []byte) todo.Command {
	op := todo.Op{Kind: todo.Patch, List: bytesList, Key: key, Create: true}
	op.Fields = todo.Fields{Set: todo.FieldTitle, Title: key}
	op.SetBytes(data)
	return todo.Command{Ops: []todo.Op{op}}
}

// bytesModel has the values that each key may have. A key is missing until a put of it was acknowledged, and after a try
// to delete it.
type bytesModel struct {
	mu      sync.Mutex
	allowed map[string][]string
}

// allow sets the values that a key may have. Without any, the key is no longer checked.
func (m *bytesModel) allow(key string, values ...string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.allowed == nil {
		m.allowed = map[string][]string{}
	}
	m.allowed[key] = values
}

// storeBytes is the action of a story. It puts a value under a new key, and overwrites it. It then copies the value,
// undoes the overwrite, deletes the key or purges it. It ends at the first write that is not acknowledged.
func (w *world) storeBytes(id string) {
	number := w.logicalClock.Add(1)
	key := fmt.Sprint("value ", number)
	data := make([]byte, fsm.ChunkSize+1+w.intN(1000))
	_, _ = rand.NewChaCha8([32]byte{byte(number)}).Read(data) // it never fails
	small, large := string(data[:100]), string(data)

	write := func(cmd todo.Command) (res fsm.Result, acknowledged bool) {
		n := w.connect(id)
		if n == nil {
			return res, false
		}
		res, err := n.Write(context.Background(), cmd, asOwner(noIdempotencyKey))
		w.tracef("%s at %s: kind %d, code %d, %v", key, id, cmd.Ops[0].Kind, res.Code, err)
		if err == nil && res.Code != todo.OK {
			w.errorf("%s answered a write of %s with code %d", id, key, res.Code)
		}
		return res, err == nil && res.Code == todo.OK
	}

	if _, ok := write(putBytesCommand(key, []byte(small))); !ok {
		return
	}
	w.bytesModel.allow(key, small, large)
	put, ok := write(putBytesCommand(key, data))
	if !ok {
		return
	}

	entryID := put.Items[0].Entry.ID
	deletion := todo.Op{Kind: todo.Delete, List: bytesList, ID: entryID}
	switch w.intN(4) {
	case 0:
		w.bytesModel.allow(key, large)
		write(todo.Command{Ops: []todo.Op{{Kind: todo.Copy, List: bytesList, ID: entryID, To: copiesList}}})
	case 1:
		if _, ok := write(todo.Command{Ops: []todo.Op{{Kind: todo.Undo, Rev: put.Rev}}}); ok {
			w.bytesModel.allow(key, small)
		}
	case 2:
		w.bytesModel.allow(key)
		write(todo.Command{Ops: []todo.Op{deletion}})
	case 3:
		w.bytesModel.allow(key)
		write(todo.Command{Batch: true, Ops: []todo.Op{deletion, {Kind: todo.Purge, List: bytesList, ID: entryID}}})
	}
}

// checkBytes recounts the holders of all bytes at each member, and looks for the acknowledged values there.
func (w *world) checkBytes() {
	w.bytesModel.mu.Lock()
	defer w.bytesModel.mu.Unlock()
	for _, id := range w.members() {
		err := w.groupOf(id).replica.Read(func(v *fsm.View) {
			if err := v.RecountBytes(); err != nil {
				w.errorf("at %s: %v", id, err)
			}
			v.As(fsm.Root, 0) // with the right to see everything
			for key, allowed := range w.bytesModel.allowed {
				if got := bytesOf(v, key); allowed != nil && !slices.Contains(allowed, got) {
					w.errorf("%s lost the acknowledged bytes of %s, and has %d others", id, key, len(got))
				}
			}
		})
		if err != nil {
			w.errorf("read at %s: %v", id, err)
		}
	}
}

// bytesOf returns the bytes of a key, or "" if it has none.
func bytesOf(v *fsm.View, key string) string {
	e, _ := v.UID(bytesList, key)
	data, _ := v.AppendBytes(nil, e.More.BytesRef())
	return string(data)
}
