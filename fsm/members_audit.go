package fsm

import (
	"todod/fsm/internal/rule"
	"todod/fsm/todo"
)

// AuditJoinToken is the action of a new join token in an AuditRecord. Of is the node that it replaces, or "". It is stored.
const AuditJoinToken = "make join token"

// applyAuditedMember is applyMember with an audit record of a join or a removal. A change of addresses has none.
func (r *Replica) applyAuditedMember(m Member, by *actor) Result {
	old, known := r.rows().member(m.ID)
	res := r.applyMember(m)
	if res.Code != todo.OK || !r.follows(rule.AuditMembers) {
		return res
	}
	switch was, is := known && old.Status != Removed, m.Status != Removed; {
	case is && !was:
		r.audit(by.id, AuditMember, "", m.ID)
	case was && !is:
		r.audit(by.id, AuditRemove, "", m.ID)
	}
	return res
}

// applyAuditedToken is applyToken with an audit record, unless the command is a repeat.
func (r *Replica) applyAuditedToken(t JoinToken, by *actor) Result {
	if _, known := r.rows().joinToken(t.ID); !known && r.follows(rule.AuditMembers) {
		r.audit(by.id, AuditJoinToken, "", t.Replace)
	}
	return r.applyToken(t)
}
