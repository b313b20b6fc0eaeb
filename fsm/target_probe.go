package fsm

import "todod/fsm/todo"

// ProbeTarget is the payload of TypeProbeTarget. It queues a message without reminders for a target of the sender, and turns
// the target on again.
type ProbeTarget struct{ Target string }

// Command implements AccountCommand.
func (p ProbeTarget) Command(principal string) Command {
	return Command{Type: TypeProbeTarget, Version: 2, Principal: principal, Payload: appendBytes(nil, p.Target)}
}

func (r *Replica) applyProbeTarget(p ProbeTarget, by *actor) Result {
	if code := by.checkOwnSettings(); code != todo.OK {
		return r.result(code)
	}
	t, ok := r.rows().target(by.settings(), p.Target)
	now := r.meta.Time
	if !ok || r.rows().makerEnded(&t, now) {
		return r.result(NoTarget)
	}
	if now-t.From >= minute {
		t.From, t.Sent, t.Last = now, 0, 0
	}
	if t.Sent >= maxMinute {
		return r.result(TargetBusy)
	}
	t.Sent++
	t.Off, t.Tried, t.Error = "", 0, ""
	r.storeTarget(&t)
	id := messageID(t.ID, appendUvarints(nil, uint64(now), t.Sent))
	r.addMessage(&Message{ID: id, Owner: t.Owner, Target: t.ID, Next: now})
	return r.result(todo.OK)
}
