package server

import (
	"context"

	"todod/fsm"
)

// Names implements todo.StoredNames for a principal. The names in question are old, so a stale view knows them.
// It opens a view for each question. A caller that holds a view must use that instead.
type Names struct {
	Node      ReadWriter
	Principal string
}

// HasList implements todo.StoredNames.
func (n Names) HasList(name string) bool { return n.ask((*fsm.View).HasList, name) }

// HasPerson implements todo.StoredNames.
func (n Names) HasPerson(name string) bool { return n.ask((*fsm.View).HasPerson, name) }

// ask answers no if there is no view. The request then fails at its own read or write.
func (n Names) ask(has func(*fsm.View, string) bool, name string) bool {
	view, err := n.Node.Read(context.Background(), ReadOptions{Level: Stale, Principal: n.Principal})
	if err != nil {
		return false
	}
	defer view.Close()
	return has(view.View, name)
}
