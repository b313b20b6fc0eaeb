package todos

import (
	"context"
	"slices"
	"strings"

	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/httpapi/internal/web"
	"todod/httpapi/internal/write"
	"todod/server"
)

// maxPartBytes keeps one part of a deletion by prefix well below todo.MaxBatchBytes.
const maxPartBytes = todo.MaxBatchBytes / 2

// KeyRange selects the keys of a deletion by prefix.
type KeyRange struct {
	Prefix  string
	InParts bool   // delete as many keys as fit into one command, instead of refusing too many
	After   string // only later keys
	AsOf    uint64 // only keys that have not changed after this rev; 0 for all
}

func (r *KeyRange) selects(e *todo.Entry) bool {
	return r != nil && strings.HasPrefix(e.More.Get().UID, r.Prefix) && (r.AsOf == 0 || e.Rev <= r.AsOf)
}

// DeleteByPrefix moves the entries with some keys to the trash as one bulk change, and sends the result.
// With purge it deletes the values among them permanently.
func DeleteByPrefix(req *web.Request, keys KeyRange, purge, dryRun bool) error {
	change := &bulk{server: req.Server, list: req.List, kind: todo.Delete, keys: &keys, purge: purge}
	if dryRun {
		return change.sendDryRun(req)
	}

	// A retry may find other entries, so an idempotency key covers the request instead of its operations.
	request := []any{req.List, keys.Prefix}
	if purge { // stored idempotency keys have fingerprints without it
		request = append(request, "purge")
	}
	if keys.InParts || keys.AsOf != 0 {
		request = append(request, keys)
	}
	requestHash, err := write.Fingerprint(request...)
	if err != nil {
		return err
	}
	res, err := write.With(req, todo.Command{Batch: true, Choice: requestHash}, write.Options{ChooseOps: change.chooseOps})
	if err != nil {
		return err
	}

	if !keys.InParts {
		return sendResult(req, &res, change.result)
	}
	if res.Replayed { // the retry has chosen in a later state, so this part must be asked for again
		change.part = api.KeysPart{More: true, After: keys.After}
		for i := range res.Items {
			change.part.Deleted = append(change.part.Deleted, res.Items[i].Entry.More.Get().UID)
		}
	}
	return req.Answer(change.result(&res))
}

// findKeys visits the entries that b.keys selects, in the order of their keys. In parts, it stops when one command is full.
func (b *bulk) findKeys(ctx context.Context, view *server.Reading, visit func(e *todo.Entry) bool) {
	b.part = api.KeysPart{}
	tree := newMatchTree(view, b.list, nil)
	count, size := 0, 0
	view.ScanKeys(b.list, b.keys.Prefix, b.keys.After, func(e *todo.Entry) bool {
		count += 1 + tree.countBelow(e.ID)
		size += e.Size()
		b.part.More = b.keys.InParts && b.part.After != "" && (count > todo.MaxBatch || size > maxPartBytes)
		if b.part.More {
			return false
		}
		b.part.After = strings.Clone(e.More.UID)
		if !b.keys.selects(e) {
			b.part.Changed = append(b.part.Changed, b.part.After)
			return ctx.Err() == nil
		}
		return visit(e)
	})
}

// isPurged reports whether a deletion by prefix deletes an entry permanently. It never does that to a to-do.
func (b *bulk) isPurged(view *server.Reading, id uint64) bool {
	if !b.purge {
		return false
	}
	list, _ := view.List(b.list)
	e, _ := view.Entry(b.list, id)
	return list.HoldsValue(&e) && !view.HasSubtasks(b.list, id)
}

// skipsTrash reports whether every delete of an entry is permanent, because it is a value with a lifetime.
func skipsTrash(view *server.Reading, list string, e *todo.Entry) bool {
	return view.Version() >= todo.EndedLifetimesSince && e.MayExpire() && !view.HasSubtasks(list, e.ID)
}

// describePart notes in b.part what happens to the keys. roots are the entries that are deleted with their subtasks.
func (b *bulk) describePart(view *server.Reading, roots []todo.Entry) {
	for _, id := range b.kept {
		e, _ := view.Entry(b.list, id)
		b.part.Kept = append(b.part.Kept, strings.Clone(e.More.UID))
	}

	var ids []uint64
	for i := range roots {
		ids = append(ids, roots[i].ID)
	}
	for i := 0; i < len(ids); i++ {
		ids = append(ids, view.Subtasks(b.list, ids[i])...)
		e, _ := view.Entry(b.list, ids[i])
		b.part.Bytes += max(len(e.More.Get().Notes), e.More.BytesRef().Size)
		if !strings.HasPrefix(e.More.Get().UID, b.keys.Prefix) {
			b.part.Subtasks++
			continue
		}
		key := strings.Clone(e.More.UID)
		b.part.Deleted = append(b.part.Deleted, key)
		switch {
		case skipsTrash(view, b.list, &e):
			b.part.Ended = append(b.part.Ended, key)
		case b.purge && !b.isPurged(view, e.ID):
			b.part.Trashed = append(b.part.Trashed, key)
		}
	}
	slices.Sort(b.part.Deleted)
	slices.Sort(b.part.Kept)
}

// partIfAsked returns b.part for a deletion in parts, and otherwise nil.
func (b *bulk) partIfAsked() *api.KeysPart {
	if b.keys == nil || !b.keys.InParts {
		return nil
	}
	return &b.part
}
