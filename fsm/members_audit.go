package fsm

import (
	"todod/fsm/internal/rule"
	"todod/fsm/todo"
)

// AuditJoinToken is the action of a new join token in an AuditRecord. Of is the node that it replaces, or "". It is stored.
const AuditJoinToken = "make join token"

// applyAuditedMember is applyMember with an audit record of a join or a removal. A change of addresses has none.
func (r *Replica) applyAuditedMember(m Member, sender *actor) Result {
	old, known := r.rows().member(m.ID)
	res := r.applyMember(m)
	if res.Code != todo.OK || !r.follows(rule.AuditMembers) {
		return res
	}
	switch wasMember, isMember := known && old.Status != Removed, m.Status != Removed; {
	case isMember && !wasMember:
		r.audit(sender.id, AuditMember, "", m.ID)
	case wasMember && !isMember:
		r.audit(sender.id, AuditRemove, "", m.ID)
	}
	return res
}

// applyAuditedToken is applyToken with an audit record, unless the command is a repeat.
func (r *Replica) applyAuditedToken(t JoinToken, sender *actor) Result {
	if _, known := r.rows().joinToken(t.ID); !known && r.follows(rule.AuditMembers) {
		r.audit(sender.id, AuditJoinToken, "", t.Replace)
	}
	return r.applyToken(t)
}
