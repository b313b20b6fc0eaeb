package httpapi

import (
	"strconv"

	"todod/fsm"
	"todod/fsm/todo"
)

// changeEvent is a change in the form in which it is sent. It is encoded once for all followers.
type changeEvent struct {
	rev   uint64
	text  []byte            // the whole event
	list  string            // the list, if there is only one
	parts map[string][]byte // the event for the followers of each list, if there are several
}

func newChangeEvent(epoch uint64, c *fsm.Change) *changeEvent {
	e := &changeEvent{rev: c.Rev, text: appendChange(nil, epoch, c, c.Items)}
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
		e.parts[list] = appendChange(nil, epoch, c, items)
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

// appendChange appends some items of a change as a server-sent event with an api.Change.
func appendChange(b []byte, epoch uint64, c *fsm.Change, items []todo.Item) []byte {
	b = append(appendEventID(b, epoch, c.Rev), "\nevent: "...)
	if len(items) == 1 {
		b = append(b, opName(items[0].Kind)...)
	} else {
		b = append(b, "batch"...)
	}
	b = append(b, "\ndata: {\"rev\":"...)
	b = strconv.AppendUint(b, c.Rev, 10)
	b = append(b, `,"time":`...)
	b = appendTime(b, c.Time)
	b = append(b, `,"items":[`...)
	for i := range items {
		if i > 0 {
			b = append(b, ',')
		}
		b = appendItem(b, epoch, &items[i])
	}
	return append(b, "]}\n\n"...) // JSON has no line ends, so the data is one line
}

// appendItem appends an api.BatchChange.
func appendItem(b []byte, epoch uint64, item *todo.Item) []byte {
	b = append(append(b, `{"op":"`...), opName(item.Kind)...)
	b = append(b, `","list":`...)
	b = appendString(b, item.List)
	if item.Entry.ID != 0 {
		b = append(b, `,"id":`...)
		b = strconv.AppendUint(b, item.Entry.ID, 10)
		if item.Kind != todo.Delete && item.Kind != todo.Purge {
			b = append(b, `,"entry":`...)
			b = appendEntry(b, epoch, item.List, &item.Entry)
		}
	}
	if item.Origin.ID != 0 || item.Left().List != "" {
		b = append(b, `,"from":{"list":`...)
		b = appendString(b, item.Origin.List)
		if item.Origin.ID != 0 {
			b = strconv.AppendUint(append(b, `,"id":`...), item.Origin.ID, 10)
		}
		b = append(b, '}')
	}
	if a := item.Alarm; a != nil {
		b = appendTime(append(b, `,"reminder":{"at":`...), a.At)
		if a.Date != "" {
			b = appendString(append(b, `,"date":`...), a.Date)
		}
		b = append(b, '}')
	}
	return append(b, '}')
}

func opName(k todo.Kind) string {
	if int(k) < len(opNames) && opNames[k] != "" {
		return opNames[k]
	}
	return "other" // from a later version
}

// appendEventID appends the line with the id of an event.
func appendEventID(b []byte, epoch, rev uint64) []byte {
	b = strconv.AppendUint(append(b, "id: "...), epoch, 10)
	return strconv.AppendUint(append(b, '.'), rev, 10)
}
