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
		_, err = d.proposeDAV(d.deleteList)
	default:
		err = d.deleteTodo()
	}
	if err != nil {
		return err
	}
	return d.x.SendStatus(http.StatusNoContent)
}

// deleteList builds the command that deletes a list. For somebody else's list, it only ends the caller's share.
func (d *dav) deleteList(r *server.Reading) (cmd todo.Command, err error) {
	l, err := d.pathList(r)
	if err != nil {
		return cmd, err
	}
	op := todo.Op{Kind: todo.DeleteList, List: l.Name}
	owner, _ := todo.CutOwner(l.Name)
	if who, _ := r.Who(); who.Name != "" && (owner != "" || r.May(l.Name) < todo.Own) { // also for an admin who inherited it
		op.Kind, op.To = todo.Share, who.Name // with NoRight
	}
	cmd.Ops = []todo.Op{op}
	return cmd, nil
}

// deleteTodo deletes only the to-do in the path. An app may delete all its subtasks at the same time, and each of those
// refuses the command. So it tries more often than server.Propose, until the time of a write is over.
func (d *dav) deleteTodo() error {
	ctx, cancel := context.WithTimeout(d.r.Context(), d.env.Timeout)
	defer cancel()

	for ctx.Err() == nil {
		var deletes bool
		res, err := d.proposeWithin(ctx, func(r *server.Reading) (cmd todo.Command, err error) {
			l, err := d.pathList(r)
			if err != nil {
				return cmd, err
			}
			e, ok := r.File(l.Name, d.file)
			if !ok {
				return cmd, errNoFile
			}
			if !d.ifMatch(r, &l, &e) {
				return cmd, errDAVCondition
			}
			cmd, deletes = removal(r, &l, &e)
			return cmd, nil
		})

		if err == nil && deletes {
			return nil
		}
		if err != nil && !isConcurrentChange(&res) {
			return err
		}
	}
	return errTreeBusy
}

// removal returns the batch that gives the subtasks of a to-do its parent, and then deletes it. Each of them is guarded by its
// revision, so a subtask that is added meanwhile goes to the trash too. If the subtasks do not fit into one batch, it takes only
// some, and deletes is false.
func removal(r *server.Reading, l *todo.List, e *todo.Entry) (cmd todo.Command, deletes bool) {
	// An empty patch checks the to-do first, because its parent may be gone. todo.Check would need cluster version 6.
	cmd.Batch = true
	cmd.Ops = []todo.Op{{Kind: todo.Patch, List: l.Name, ID: e.ID, At: e.Rev}}

	parent := todo.More{Parent: e.More.Get().Parent, Above: e.More.Get().Above}
	lift := todo.Fields{Set: todo.FieldParent | todo.FieldAbove, More: parent.Normalized()}
	size := e.Size()
	for _, id := range r.Subtasks(l.Name, e.ID) {
		subtask, _ := r.Entry(l.Name, id)
		size += subtask.Size() + len(parent.Above)
		ops := []todo.Op{{Kind: todo.Patch, List: l.Name, ID: id, At: subtask.Rev, Fields: lift}}

		// The first batch of the subtask's own DELETE would put to-dos below e, without changing the subtask's revision.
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
