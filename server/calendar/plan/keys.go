package plan

import (
	"slices"

	"todod/fsm/todo"
)

// keyView is implemented by a View that finds to-dos by their keys.
type keyView interface {
	UID(list, uid string) (todo.Entry, bool)
}

// keys follows which to-do each key names in the course of a command. The planner reads by key only to compute dates. It leaves
// the key in the operation, and Apply resolves it again.
type keys struct {
	assigned     map[listKey]*state // to-dos that the command created, or gave a key
	removed      map[*state]bool    // to-dos that it deleted or moved away
	deletedLists []string
}

type listKey struct{ list, key string }

// newKeys returns nil for a command without keys.
func newKeys(c *todo.Command) *keys {
	if !slices.ContainsFunc(c.Ops, func(op todo.Op) bool { return op.Key != "" }) {
		return nil
	}
	if len(c.Ops) == 1 {
		return &keys{} // no later operation needs to follow it
	}
	return &keys{assigned: map[listKey]*state{}, removed: map[*state]bool{}}
}

// byKey returns the to-do that a key names after the command's operations so far, nil if there is none. A key that
// the command has assigned comes before the stored keys.
func (p *planner) byKey(list, key string) *state {
	if e := p.keys.assigned[listKey{list, key}]; e != nil && !p.isRemoved(list, e) {
		return e
	}
	view, ok := p.view.(keyView)
	// Apply refuses a batch that reads too much, and a list that the command has deleted has no stored keys.
	if !ok || p.readBytes > todo.MaxBatchBytes || slices.Contains(p.keys.deletedLists, list) {
		return nil
	}
	stored, ok := view.UID(list, key)
	if !ok {
		return nil
	}
	if e := p.remember(list, stored); !p.isRemoved(list, e) {
		return e
	}
	return nil
}

// isRemoved reports whether the command has deleted or moved away a to-do or one of its ancestors.
func (p *planner) isRemoved(list string, e *state) bool {
	if len(p.keys.removed) == 0 {
		return false
	}
	for range todo.MaxDepth {
		if p.keys.removed[e] {
			return true
		}
		e = p.byID(list, e.More.Get().Parent)
		if e == nil {
			break
		}
	}
	return false
}

// followKeys records which keys operation i of the command assigns or removes, so that later operations can find
// their to-dos by key.
func (p *planner) followKeys(i int) {
	if p.keys == nil || i == len(p.command.Ops)-1 { // the command uses no keys, or no operation follows
		return
	}
	op := &p.command.Ops[i]
	entry := p.createdBy[i] // nil if the operation creates no to-do
	switch op.Kind {
	case todo.Add:
		p.keys.assign(op.List, entry)
	case todo.Put, todo.Patch:
		if entry == nil {
			entry = p.target(op)
		}
		p.keys.assign(op.List, entry)
	case todo.Move:
		p.keys.remove(p.target(op))
		p.keys.assign(op.To, entry)
	case todo.Delete:
		p.keys.remove(p.target(op))
	case todo.DeleteList:
		p.keys.deleteList(op.List)
	}
}

func (k *keys) assign(list string, e *state) {
	if e != nil && e.More.Get().UID != "" {
		k.assigned[listKey{list, e.More.UID}] = e
	}
}

func (k *keys) remove(e *state) {
	if e != nil {
		k.removed[e] = true
	}
}

func (k *keys) deleteList(list string) {
	k.deletedLists = append(k.deletedLists, list)
	for name := range k.assigned {
		if name.list == list {
			delete(k.assigned, name)
		}
	}
}
