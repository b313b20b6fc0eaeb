package todos

import (
	"slices"

	"todod/fsm/todo"
	"todod/server"
)

// matchTree relates the matches of a bulk delete, move or copy to their parents and subtasks.
type matchTree struct {
	view   *server.Reading
	list   string
	chosen map[uint64]bool // the matches that are not spared
	keys   *KeyRange       // of a deletion by prefix, whose other parts have further matches; otherwise nil
}

func newMatchTree(view *server.Reading, list string, matches []todo.Entry) *matchTree {
	t := &matchTree{view: view, list: list, chosen: map[uint64]bool{}}
	for i := range matches {
		t.chosen[matches[i].ID] = true
	}
	return t
}

// spareOpenWork takes the matches that open work or a program needs out of t.chosen. It returns the IDs of those that stay.
func (t *matchTree) spareOpenWork(matches []todo.Entry) (kept []uint64) {
	var needed []*todo.Entry
	for i := range matches {
		e := &matches[i]
		if t.isNeeded(e) {
			needed = append(needed, e)
		}
	}
	for _, e := range needed {
		delete(t.chosen, e.ID)
	}
	for _, e := range needed {
		if !t.goesAlong(e) {
			kept = append(kept, e.ID)
		}
	}
	return kept
}

// isNeeded reports whether a delete must leave a match.
func (t *matchTree) isNeeded(e *todo.Entry) bool {
	if t.hasOpenWorkBelow(e.ID) {
		return true
	}
	return e.Done && (t.hasAncestor(e, isOpenRepeat) || t.isSparedValue(e.ID))
}

// countBelow returns the number of subtasks of an entry, at any depth.
func (t *matchTree) countBelow(id uint64) (count int) {
	for _, subtaskID := range t.view.Subtasks(t.list, id) {
		count += 1 + t.countBelow(subtaskID)
	}
	return count
}

// isSparedValue reports whether an entry is a value that the delete must leave.
func (t *matchTree) isSparedValue(id uint64) bool {
	if t.keys != nil { // only a filter spares it: a tick says nothing about whether a program still needs a value
		return false
	}
	e, _ := t.view.Entry(t.list, id) // a match lacks the texts
	return e.IsPlainValue() && !t.view.HasSubtasks(t.list, id)
}

// isOpenRepeat reports whether an entry will open its subtasks again when it is completed.
func isOpenRepeat(e *todo.Entry) bool { return !e.Done && e.More.Get().Repeat != "" }

// hasOpenWorkBelow reports whether an entry has an open subtask, at any depth, that is no match.
func (t *matchTree) hasOpenWorkBelow(id uint64) bool {
	return slices.ContainsFunc(t.view.Subtasks(t.list, id), func(subtaskID uint64) bool {
		subtask, _ := t.view.Entry(t.list, subtaskID)
		if !subtask.Done && !t.chosen[subtaskID] && !t.keys.selects(&subtask) {
			return true
		}
		return t.hasOpenWorkBelow(subtaskID)
	})
}

// goesAlong reports whether an entry is below a chosen one, which takes it along.
func (t *matchTree) goesAlong(e *todo.Entry) bool {
	return t.hasAncestor(e, func(ancestor *todo.Entry) bool { return t.chosen[ancestor.ID] })
}

// hasAncestor reports whether any entry above e passes a test.
func (t *matchTree) hasAncestor(e *todo.Entry, test func(ancestor *todo.Entry) bool) bool {
	ancestorID := e.More.Get().Parent
	for depth := 0; ancestorID != 0 && depth < todo.MaxDepth; depth++ {
		ancestor, _ := t.view.Entry(t.list, ancestorID)
		if test(&ancestor) {
			return true
		}
		ancestorID = ancestor.More.Get().Parent
	}
	return false
}
