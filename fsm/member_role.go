package fsm

import (
	"todod/fsm/boltstore"
	"todod/fsm/todo"
)

// Promote is the payload of TypePromote. It makes a NonVoter Known, so that the leader gives the member a vote once it has caught
// up. An unknown or removed node is refused with NoMember.
type Promote struct{ ID string }

// Command implements AccountCommand.
func (p Promote) Command(principal string) Command {
	return Command{Type: TypePromote, Version: 2, Principal: principal, Payload: appendBytes(nil, p.ID)}
}

func (r *Replica) applyPromote(id string) Result {
	m, known := r.rows().member(id)
	if !known || m.Status == Removed {
		return r.result(NoMember)
	}
	if m.Status == NonVoter {
		m.Status = Known
		r.store.Put(textKey(tabMember, id), m.append(boltstore.NewRow(64)))
	}
	return r.result(todo.OK)
}
