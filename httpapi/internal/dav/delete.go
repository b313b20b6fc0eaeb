package dav

import (
	"context"
	"net/http"

	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/httpapi/internal/problem"
	"todod/server"
)

// maxRemovalBytes limits the to-dos in one batch of a DELETE. It leaves room, because the view and the list may count differently.
const maxRemovalBytes = todo.MaxBatchBytes / 2

var errTreeBusy = problem.New(api.CodeOverloaded, "the to-do or its subtasks kept changing: try again")

// deleteDAV moves a to-do or a list to the trash.
func deleteDAV(d *dav) (err error) {
	switch {
	case d.address == "":
		return problem.New(api.CodeForbidden, "only lists and to-dos can be deleted")
	case d.file == "":
		_, err = d.writePlanned(d.deleteList)
	default:
		err = d.deleteTodo()
	}
	if err != nil {
		return err
	}
	return d.exchange.SendStatus(http.StatusNoContent)
}

// deleteList builds the command that deletes a list. For somebody else's list, it only ends the caller's share.
func (d *dav) deleteList(r *server.Reading) (cmd todo.Command, err error) {
	l, err := d.pathList(r)
	if err != nil {
		return cmd, err
	}
	op := todo.Op{Kind: todo.DeleteList, List: l.Name}
	owner, _ := todo.CutOwner(l.Name)
	if caller, _ := r.Who(); caller.Name != "" && (owner != "" || r.May(l.Name) < todo.Own) { // also for an admin who inherited it
		op.Kind, op.To = todo.Share, caller.Name // with NoRight
	}
	cmd.Ops = []todo.Op{op}
	return cmd, nil
}

// deleteTodo deletes the to-do in the path, and moves its subtasks up a level. That may take several batches.
// An app may delete all the subtasks at the same time, and each of those deletions makes a batch fail. So deleteTodo
// retries until the write timeout, which is more often than server.WritePlanned does.
func (d *dav) deleteTodo() error {
	ctx, cancel := context.WithTimeout(d.r.Context(), d.env.Timeout)
	defer cancel()

	for ctx.Err() == nil {
		var isLastBatch bool
		res, err := d.writePlannedWithin(ctx, func(r *server.Reading) (cmd todo.Command, err error) {
			list, err := d.pathList(r)
			if err != nil {
				return cmd, err
			}
			entry, ok := r.File(list.Name, d.file)
			if !ok {
				return cmd, errNoFile
			}
			if !d.ifMatch(r, &list, &entry) {
				return cmd, errDAVCondition
			}
			cmd, isLastBatch = removal(r, &list, &entry)
			return cmd, nil
		})

		if err == nil && isLastBatch {
			return nil
		}
		if err != nil && !isConcurrentChange(&res) {
			return err
		}
	}
	return errTreeBusy
}

// removal returns the batch that moves the subtasks of e to the parent of e, and then deletes e. Each operation is
// guarded by the revision of its to-do, so a subtask that is added meanwhile goes to the trash too. If the subtasks
// do not fit into one batch, the batch only moves some of them, and deletes is false.
func removal(r *server.Reading, l *todo.List, e *todo.Entry) (cmd todo.Command, deletes bool) {
	// An empty patch checks the to-do first, because its parent may be gone.
	cmd.Batch = true
	cmd.Ops = []todo.Op{{Kind: todo.Patch, List: l.Name, ID: e.ID, At: e.Rev}}

	parent := todo.More{Parent: e.More.Get().Parent, Above: e.More.Get().Above}
	reparent := todo.Fields{Set: todo.FieldParent | todo.FieldAbove, More: parent.Normalized()}
	size := e.Size()
	for _, id := range r.Subtasks(l.Name, e.ID) {
		subtask, _ := r.Entry(l.Name, id)
		size += subtask.Size() + len(parent.Above)
		ops := []todo.Op{{Kind: todo.Patch, List: l.Name, ID: id, At: subtask.Rev, Fields: reparent}}

		// If the subtask is being deleted too and needs several batches, its first batch moves its children below e,
		// without changing its own revision. An empty patch of its first child makes this batch fail then.
		if _, fits := removal(r, l, &subtask); !fits {
			first, _ := r.Entry(l.Name, r.Subtasks(l.Name, id)[0])
			size += first.Size()
			ops = append(ops, todo.Op{Kind: todo.Patch, List: l.Name, ID: first.ID, At: first.Rev})
		}

		if len(cmd.Ops)+len(ops) >= todo.MaxBatch || size > maxRemovalBytes {
			return cmd, false
		}
		cmd.Ops = append(cmd.Ops, ops...)
	}
	cmd.Ops = append(cmd.Ops, todo.Op{Kind: todo.Delete, List: l.Name, ID: e.ID, At: e.Rev})
	return cmd, true
}

// lostParent reports whether a change only gave a subtask the parent of its deleted parent.
func lostParent(r *server.Reading, l *todo.List, t *todo.Trace) bool {
	if t.Changed()&^todo.FieldAbove != todo.FieldParent {
		return false
	}
	parent, ok := r.Trashed(l.Name, t.From.More.Get().Parent)
	return ok && parent.Kind == todo.Deleted && parent.Rev >= t.Rev && parent.Entry.More.Get().Parent == t.To.More.Get().Parent
}
