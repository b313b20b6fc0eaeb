package main

import (
	"slices"

	"todod/cmd/internal/cli"
	"todod/fsm/todo"
	"todod/httpapi/api"
)

// allDone offers the done to-dos of one list for removal.
func (s *search) allDone() (target, error) {
	found, err := s.read(doneTodos, "")
	if err != nil {
		return target{}, err
	}
	choices := readingsByList(found, nil)
	if len(choices) == 0 {
		return target{}, notFound("no to-do is done, so nothing was removed")
	}

	t, err := s.choose(choices, "Move to the trash?")
	if err != nil {
		return t, err
	}
	open, err := s.read(openTodos, "has:parent")
	if err != nil {
		return t, err
	}
	s.confirmed = topmost(s.confirmed, inList(open, t.list))
	if len(s.confirmed) > todo.MaxBatch {
		return t, cli.UsageError("these are too many: at most %d to-dos at once", todo.MaxBatch)
	}
	return target{list: t.list, ids: idsOf(s.confirmed)}, nil
}

// topmost returns the chosen to-dos that are not below another chosen one, whose removal takes them along.
// others has the remaining subtasks of their list.
func topmost(chosen, others []api.Entry) []api.Entry {
	parents := map[uint64]uint64{}
	for _, e := range slices.Concat(chosen, others) {
		parents[e.ID] = e.Parent
	}
	ids := idsOf(chosen)
	return slices.DeleteFunc(slices.Clone(chosen), func(e api.Entry) bool {
		above := e.Parent
		for steps := 0; above != 0 && steps < len(parents); steps++ { // two reads may disagree, and form a cycle
			if slices.Contains(ids, above) {
				return true
			}
			above = parents[above]
		}
		return false
	})
}
