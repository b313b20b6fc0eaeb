package change

import (
	"context"
	"slices"

	"todod/cmd/internal/cli"
	"todod/fsm/todo"
	"todod/httpapi/api"
)

// prefixPlan says what becomes of the keys with a prefix, in all parts together. Its keys are in their order.
type prefixPlan struct {
	api.KeysPart
	asOf uint64   // the rev at which the first part was chosen
	revs []uint64 // of the parts that have changed something

	undoable []uint64 // those of revs whose parts have put something into the trash
}

// deleteInParts lets a node delete the keys, or with opt.DryRun plan that. After an error, the plan has the earlier parts.
func (r *prefixRemoval) deleteInParts(ctx context.Context, c *api.Client, opt api.PartsOptions) (prefixPlan, error) {
	plan := prefixPlan{Deleted: []string{}}
	opt.Purge = r.purge
	err := c.DeleteInParts(ctx, r.list, r.prefix, opt, func(res api.BulkResult, meta api.Meta) {
		if plan.asOf == 0 {
			plan.asOf = res.Rev
		}
		if meta.Rev != 0 {
			plan.revs = append(plan.revs, meta.Rev)
		}
		if meta.Rev != 0 && (meta.Replayed || len(res.Part.Ended) < len(res.Part.Deleted)) { // a replay may name no key
			plan.undoable = append(plan.undoable, meta.Rev)
		}
		plan.Ended = append(plan.Ended, res.Part.Ended...)
		plan.Deleted = append(plan.Deleted, res.Part.Deleted...)
		plan.Trashed = append(plan.Trashed, res.Part.Trashed...)
		plan.Kept = append(plan.Kept, res.Part.Kept...)
		plan.Changed = append(plan.Changed, res.Part.Changed...)
		plan.Subtasks += res.Part.Subtasks
		plan.Bytes += res.Part.Bytes
	})

	slices.Sort(plan.Deleted)
	plan.Deleted = slices.Compact(plan.Deleted) // a dry run names a subtask in its own part, and in that of its parent
	slices.Sort(plan.Trashed)
	plan.Trashed = slices.Compact(plan.Trashed)
	return plan, err
}

// fitsTrash reports whether the trash of a list holds all that the plan deletes. Text counts like binary values, because
// an undo needs the changes of all parts, and those have the text.
func (p *prefixPlan) fitsTrash() bool {
	return len(p.Deleted)-len(p.Ended)+p.Subtasks <= todo.MaxTrash && p.Bytes <= todo.MaxTrashBytes
}

// describeEnded returns a text such as ", 2 keys with a lifetime permanently", or "" if none has one.
func (p *prefixPlan) describeEnded() string {
	if len(p.Ended) == 0 {
		return ""
	}
	return ", " + cli.Count(len(p.Ended), "key", "keys") + " with a lifetime permanently"
}
