package todo

import (
	"cmp"
	"slices"
)

// MaxRotation limits the people who take turns at a to-do.
const MaxRotation = 16

// People is implemented by a View that has accounts. Without it nobody can be assigned.
type People interface {
	// MayBeAssigned reports whether the person with an ID may write a list.
	MayBeAssigned(list *List, person string) bool
}

func (tx *Txn) mayBeAssigned(list List, person string) bool {
	people, ok := tx.view.(People)
	return ok && people.MayBeAssigned(&list, person)
}

// checkPeople checks that the assignee and the people in the rotation of e may write the list. It checks only those who
// are new since old, so that a client can send back a to-do that names somebody who has lost that right. old is nil for
// a new entry.
func (tx *Txn) checkPeople(list *List, e, old *Entry) Code {
	after, before := e.More.Get(), old.more()
	if after.Assignee != "" && after.Assignee != before.Assignee && !tx.mayBeAssigned(*list, after.Assignee) {
		return BadAssignee
	}
	for i, person := range after.Rotation {
		isNew := !slices.Contains(before.Rotation, person)
		if slices.Contains(after.Rotation[:i], person) { // named twice
			return BadRotation
		}
		if isNew && !tx.mayBeAssigned(*list, person) {
			return BadRotation
		}
	}
	return OK
}

// passTurn assigns the next occurrence of an entry to the next person of its rotation who may write the list. That is the first
// one if the assignee is not in the rotation. If there is none, the assignee stays.
func (tx *Txn) passTurn(list *List, m *More) *More {
	at := slices.Index(m.Rotation, cmp.Or(m.InsteadOf(), m.Assignee))
	for i := range m.Rotation {
		if next := m.Rotation[(at+1+i)%len(m.Rotation)]; tx.mayBeAssigned(*list, next) {
			c := *m
			c.Assignee, c.Turn = next, 0
			return &c
		}
	}
	return m
}

// InsteadOf returns the person whose turn was handed over to the assignee, or "".
func (m *More) InsteadOf() string {
	if m.Turn == 0 || int(m.Turn) > len(m.Rotation) {
		return ""
	}
	return m.Rotation[m.Turn-1]
}

// withTurn returns m, the result of an operation on old, with the right Turn. A HandOver remembers whose turn it is. Any other change of
// the assignee or the rotation forgets that.
func (m *More) withTurn(action Action, old *More) *More {
	now, turn := m.Get(), 0
	if action == HandOver {
		if person := cmp.Or(old.InsteadOf(), old.Assignee); person != now.Assignee {
			turn = slices.Index(old.Rotation, person) + 1
		}
	} else if now.Turn == 0 || now.Assignee == old.Assignee && slices.Equal(now.Rotation, old.Rotation) {
		return m
	}
	return m.set(FieldTurn, &More{Turn: uint8(turn)})
}

// completedBy returns m with Completer replaced.
func (m *More) completedBy(person string) *More {
	if m.Get().Completer == person {
		return m
	}
	c := *m.Get()
	c.Completer = person
	return c.Normalized()
}

// checkNames validates the assignee and the rotation, and normalises their names in place.
func (m *More) checkNames() (err error) {
	if m.Assignee != "" {
		if m.Assignee, err = PersonName(m.Assignee); err != nil {
			return withFieldName(err, "assignee")
		}
	}
	if len(m.Rotation) == 1 || len(m.Rotation) > MaxRotation {
		return invalid("rotation", "must have 2 to %d people", MaxRotation)
	}
	m.Rotation = slices.Clone(m.Rotation)
	for i := range m.Rotation {
		if m.Rotation[i], err = PersonName(m.Rotation[i]); err != nil {
			return withFieldName(err, "rotation")
		}
		if slices.Contains(m.Rotation[:i], m.Rotation[i]) {
			return invalid("rotation", "must not name a person twice")
		}
	}
	return nil
}
