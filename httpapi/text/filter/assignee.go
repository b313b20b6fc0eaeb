package filter

import (
	"todod/fsm/todo"
)

// People tells a filter about the accounts of the list whose entries it matches. Entries name people as the API does.
type People struct {
	Me            string                 // the caller's name, "" without accounts
	MayBeAssigned func(name string) bool // an assignee who may not counts as nobody; nil means that all may
}

// parseAssignee reads the name after assignee:.
func (p *parser) parseAssignee() *node {
	at := p.pos
	n := p.parseText(node{kind: isAssignee})
	name, err := todo.PersonName(n.text)
	if err != nil {
		p.fail(at, "expected me or the name of a person, found %s", p.tokenAt(at))
	}
	n.text = name
	return n
}

// assigned reports whether an entry is assigned to the person with a name, or to anybody for "".
func (p *People) assigned(more *todo.More, name string) bool {
	if name == "me" {
		name = p.Me
		if name == "" {
			return false
		}
	}
	matches := name == "" || name == more.Assignee
	if more.Assignee == "" || !matches {
		return false
	}
	return p.MayBeAssigned == nil || p.MayBeAssigned(more.Assignee)
}
