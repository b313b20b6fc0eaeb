package change

import (
	"context"
	"iter"

	"todod/cmd/todo/internal/show"
	"todod/fsm/todo"
	"todod/httpapi/api"
)

// prefixPlan says what becomes of the keys with a prefix. Its keys are in their order.
type prefixPlan struct {
	deleted []string
	needed  []string // kept, because they have open subtasks that are not selected
	changed []string // kept, because the question did not show them as they are now

	rev      uint64            // of the cluster, before the keys were read
	roots    []uint64          // the IDs of the deleted keys that do not go along with another one
	etags    map[string]string // of the deleted keys
	subtasks int               // the done subtasks that go along without being selected
	bytes    int               // of all values and notes that go
}

// planNode is a to-do that has the prefix, or is below one that has it.
type planNode struct {
	id, parent uint64
	key, etag  string
	size       int
	done       bool
	selected   bool
	needed     bool
}

func planNodeOf(e api.Entry) *planNode {
	n := &planNode{id: e.ID, parent: e.Parent, key: e.UID, etag: e.ETag, size: len(e.Notes), done: e.Done}
	if e.Bytes != nil {
		n.size = e.Bytes.Size
	}
	return n
}

func (n *planNode) isDeleted() bool { return n.selected && !n.needed }

// planTree has the nodes by their IDs.
type planTree map[uint64]*planNode

// above iterates over the ancestors of a node. It ends even if reads at different moments have given a cycle.
func (t planTree) above(n *planNode) iter.Seq[*planNode] {
	return func(yield func(*planNode) bool) {
		ancestor := t[n.parent]
		for depth := 0; ancestor != nil && depth < todo.MaxDepth && yield(ancestor); depth++ {
			ancestor = t[ancestor.parent]
		}
	}
}

// goesAlong reports whether a node is below a deleted one.
func (t planTree) goesAlong(n *planNode) bool {
	for ancestor := range t.above(n) {
		if ancestor.isDeleted() {
			return true
		}
	}
	return false
}

// spareOpenWork marks the nodes above each open to-do that is not selected.
func (t planTree) spareOpenWork() {
	for _, n := range t {
		if n.selected || n.done {
			continue
		}
		for ancestor := range t.above(n) {
			ancestor.needed = true
		}
	}
}

// planPrefix reads the keys with a prefix, and decides which of them to delete. If shown is not nil, it selects only the
// keys that have their ETag from there.
func planPrefix(ctx context.Context, c *api.Client, list, prefix string, shown map[string]string) (prefixPlan, error) {
	_, before, err := c.List(ctx, list, api.ReadOptions{}) // a missing list would look like an empty one
	if err != nil {
		return prefixPlan{}, err
	}
	matches, tree, err := readPrefixTree(ctx, c, list, prefix)
	if err != nil {
		return prefixPlan{}, err
	}
	for _, n := range matches {
		n.selected = shown == nil || shown[n.key] == n.etag
	}
	tree.spareOpenWork()

	plan := prefixPlan{rev: before.Index, deleted: []string{}, etags: map[string]string{}}
	for _, n := range matches {
		goesAlong := tree.goesAlong(n)
		switch {
		case n.isDeleted() || goesAlong:
			plan.deleted = append(plan.deleted, n.key)
			plan.etags[n.key] = n.etag
			plan.bytes += n.size
		case n.selected || n.needed:
			plan.needed = append(plan.needed, n.key)
		default:
			plan.changed = append(plan.changed, n.key)
		}
		if n.isDeleted() && !goesAlong {
			plan.roots = append(plan.roots, n.id)
		}
	}

	for _, n := range tree {
		if _, isCounted := plan.etags[n.key]; !isCounted && tree.goesAlong(n) {
			plan.subtasks++
			plan.bytes += n.size
		}
	}
	return plan, nil
}

// readPrefixTree returns the to-dos whose keys have a prefix, and a tree of them and all their subtasks.
func readPrefixTree(ctx context.Context, c *api.Client, list, prefix string) (matches []*planNode, tree planTree, err error) {
	tree = planTree{}
	for e, err := range c.AllKeys(ctx, list, prefix, api.ReadOptions{}) {
		if err != nil {
			return nil, nil, err
		}
		tree[e.ID] = planNodeOf(e)
		matches = append(matches, tree[e.ID])
	}

	var parentIDs []uint64
	withSubtasks := api.KeysQuery{Prefix: prefix, Filter: "has:sub", Limit: todo.MaxPage}
	for e, err := range c.AllFoundKeys(ctx, list, withSubtasks, api.ReadOptions{}) {
		if err != nil {
			return nil, nil, err
		}
		parentIDs = append(parentIDs, e.ID)
	}
	subtasks, err := show.Subtasks(ctx, c, list, parentIDs, api.ReadOptions{})
	for _, e := range subtasks {
		if tree[e.ID] == nil {
			tree[e.ID] = planNodeOf(e)
		}
	}
	return matches, tree, err
}

// fitsTrash reports whether the trash of a list holds all that the plan deletes. Text counts like binary values, because
// an undo needs the changes of all parts, and those have the text.
func (p *prefixPlan) fitsTrash() bool {
	return len(p.deleted)+p.subtasks <= todo.MaxTrash && p.bytes <= todo.MaxTrashBytes
}
