package todos

import (
	"cmp"
	"context"
	"slices"

	"todod/fsm/todo"
	"todod/httpapi/internal/web"
	"todod/server"
)

// chooseOpsIf is chooseOps for a request with a condition on its list.
//
// The view decides the condition. That protects what the client has not seen, because each operation names the rev of
// its entry. Where it can, Apply checks the condition again, so that only one of two concurrent requests succeeds.
func (b *bulk) chooseOpsIf(ctx context.Context, view *server.Reading, cmd *todo.Command) error {
	if err := b.checkRight(view); err != nil {
		return err
	}
	if !web.ListMeets(view, b.list, b.condition) {
		cmd.Ops = []todo.Op{b.failingOp()}
		return nil
	}

	if err := b.chooseOps(ctx, view, cmd); err != nil {
		return err
	}
	if b.canGuard(view, cmd.Ops) {
		emptyPatch := todo.Op{Kind: todo.PatchList, List: b.list, If: b.condition}
		cmd.Ops = slices.Insert(cmd.Ops, 0, emptyPatch)
	}
	return nil
}

// failingOp returns an operation whose condition never holds. The refusal must come from Apply, because the request
// may be the retry of a change that has itself outdated the ETag. Apply then gives the first answer.
func (b *bulk) failingOp() todo.Op {
	anyETag := []todo.ETag{todo.AnyETag}
	return todo.Op{
		Kind:   todo.Add,
		List:   cmp.Or(b.To, b.list), // a list that the change would write to
		Fields: todo.Fields{Title: "never added"},
		If:     todo.Condition{Match: anyETag, NoneMatch: anyETag},
	}
}

// canGuard reports whether a patch of the list fits before ops, without a further right or a lower limit.
func (b *bulk) canGuard(view *server.Reading, ops []todo.Op) bool {
	if len(ops) == 0 || len(ops) == todo.MaxBatch {
		return false
	}
	isOneTree := len(ops) == 1 && view.HasSubtasks(b.list, ops[0].ID) // as a single operation, it may be larger than a batch
	return !isOneTree && view.May(b.list) >= todo.Write
}
