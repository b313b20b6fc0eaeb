package ui

import (
	"context"
	"errors"
	"fmt"

	tea "charm.land/bubbletea/v2"

	"todod/cmd/internal/cli"
	"todod/cmd/todo/internal/show"
	"todod/httpapi/api"
)

// revealQuestion is the error of an add or a move that would make a list of values an ordinary one. The user must agree first.
type revealQuestion struct{ list api.List }

func (q revealQuestion) Error() string {
	count := cli.Count(show.HiddenValues(q.list), "value", "values")
	return fmt.Sprintf("%s of %s would then reach phones. Continue? [y/N]", count, q.list.Name)
}

// revealCheck returns the step before a write that brings an entry into a list. It fails with a revealQuestion if the user
// must be asked. moved is nil for a new to-do. The step reads the list again, because the screen does not follow values.
func (m *model) revealCheck(name string, moved *api.Entry) func(ctx context.Context) error {
	known := m.byName[name]
	mayReveal := known != nil && known.Values && !m.revealAgreed
	return func(ctx context.Context) error {
		if !mayReveal {
			return nil
		}
		if moved != nil && show.IsValue(moved) {
			subtasks, err := show.Subtasks(ctx, m.client, moved.List, []uint64{moved.ID}, anyNode)
			if err != nil || len(subtasks) == 0 {
				return err
			}
		}
		list, _, err := m.client.List(ctx, name, anyNode)
		if err != nil || show.HiddenValues(list) == 0 {
			return err
		}
		return revealQuestion{list}
	}
}

// askIfNeeded keeps the text of a write that ended with a revealQuestion until the next key, and reports whether it did.
func (m *model) askIfNeeded(result writeResult) bool {
	question, ok := errors.AsType[revealQuestion](result.err)
	if !ok || result.typed == nil {
		return false
	}
	typed := *result.typed
	typed.failure = question.Error()
	m.questions = append(m.questions, typed)
	return true
}

// answer sends the text of the oldest question again after a y. Any other key drops it.
func (m *model) answer(key string) tea.Cmd {
	typed := m.questions[0]
	m.questions = m.questions[1:]
	if key != "y" {
		m.message = cli.ErrDeclined.Error()
		return nil
	}

	m.revealAgreed = true
	defer func() { m.revealAgreed = false }()
	m.prompt = typed.prompt
	m.promptEntry = typed.entry
	return m.submit(typed.text)
}
