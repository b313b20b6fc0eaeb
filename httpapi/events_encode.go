package httpapi

import (
	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/internal/wire"
)

// changeEvent is a change in the form in which it is sent. It is encoded once for all followers.
type changeEvent struct {
	rev   uint64
	text  []byte            // the whole event
	list  string            // the list, if there is only one
	parts map[string][]byte // the event for the followers of each list, if there are several
}

func newChangeEvent(epoch uint64, c *fsm.Change) *changeEvent {
	e := &changeEvent{rev: c.Rev, text: wire.AppendChange(nil, epoch, c, c.Items)}
	for i := range c.Items {
		for _, list := range listsOf(&c.Items[i]) {
			switch {
			case i == 0 && e.list == "":
				e.list = list
			case list != e.list && e.parts == nil:
				e.parts = map[string][]byte{}
			}
		}
	}
	if e.parts == nil {
		return e
	}
	byList := map[string][]todo.Item{}
	for i := range c.Items {
		for _, list := range listsOf(&c.Items[i]) {
			byList[list] = append(byList[list], c.Items[i])
		}
	}
	for list, items := range byList {
		e.parts[list] = wire.AppendChange(nil, epoch, c, items)
	}
	return e
}

// listsOf returns the list of an item and the list that its entry left.
func listsOf(it *todo.Item) []string {
	if left := it.Left().List; left != "" && left != it.List {
		return []string{it.List, left}
	}
	return []string{it.List}
}

// of returns the event for followers of a list, or nil if it does not concern them. "" means all lists.
func (e *changeEvent) of(list string) []byte {
	switch {
	case list == "" || list == e.list && e.parts == nil:
		return e.text
	case e.parts != nil:
		return e.parts[list]
	}
	return nil
}

// lists calls visit with each list of the change.
func (e *changeEvent) lists(visit func(string)) {
	if e.parts == nil {
		visit(e.list)
		return
	}
	for list := range e.parts {
		visit(list)
	}
}

// size estimates the memory that the event uses.
func (e *changeEvent) size() int {
	n := 128 + cap(e.text)
	for list, text := range e.parts {
		n += 64 + len(list) + cap(text)
	}
	return n
}
