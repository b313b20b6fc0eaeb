package propose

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
	given        map[listKey]*state // to-dos that the command created, or gave a key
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
	return &keys{given: map[listKey]*state{}, removed: map[*state]bool{}}
}

// byKey returns the to-do that a key names after the operations so far, nil if there is none.
func (p *planner) byKey(list, key string) *state {
	if e := p.keys.given[listKey{list, key}]; e != nil && !p.isRemoved(list, e) {
		return e
	}
	view, ok := p.view.(keyView)
	if !ok || p.read > todo.MaxBatchBytes || slices.Contains(p.keys.deletedLists, list) {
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

// isRemoved reports whether the command has removed a to-do, or one above it.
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

// followKeys records what operation i does to the keys that later operations may name.
func (p *planner) followKeys(i int) {
	if p.keys == nil || i == len(p.c.Ops)-1 {
		return
	}
	op, made := &p.c.Ops[i], p.made[i]
	switch op.Kind {
	case todo.Add:
		p.keys.give(op.List, made)
	case todo.Put, todo.Patch:
		if made == nil {
			made = p.target(op)
		}
		p.keys.give(op.List, made)
	case todo.Move:
		p.keys.remove(p.target(op))
		p.keys.give(op.To, made)
	case todo.Delete:
		p.keys.remove(p.target(op))
	case todo.DeleteList:
		p.keys.deleteList(op.List)
	}
}

func (k *keys) give(list string, e *state) {
	if e != nil && e.More.Get().UID != "" {
		k.given[listKey{list, e.More.UID}] = e
	}
}

func (k *keys) remove(e *state) {
	if e != nil {
		k.removed[e] = true
	}
}

func (k *keys) deleteList(list string) {
	k.deletedLists = append(k.deletedLists, list)
	for name := range k.given {
		if name.list == list {
			delete(k.given, name)
		}
	}
}
