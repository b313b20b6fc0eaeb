package fsm

import (
	"slices"

	"todod/fsm/internal/rule"
	"todod/fsm/machine"
	"todod/fsm/todo"
)

// A reset locks somebody out, or helps somebody who forgot a password. The first must learn nothing more about other people,
// and the second must miss no reminder of their own. So a reset leaves the person's targets on, but unconfirmed.

// unconfirmTargets marks all targets of a person as unconfirmed, and returns their number.
func (r *Replica) unconfirmTargets(person string) uint64 {
	if !r.follows(rule.ResetLimitsTargets) {
		return 0
	}
	owner := actor{firstPerson: r.meta.First, id: person}
	targets := r.rows().targets(owner.settingsOwner())
	for _, t := range targets {
		t.Unconfirmed = true
		r.storeTarget(&t)
	}
	return uint64(len(targets))
}

// askToReviewTargets marks all targets of a person who has changed their password. Whoever knew the old one may have added a
// target. But most changes are routine, so only the hooks pause, which get whole to-dos.
func (r *Replica) askToReviewTargets(sender *actor) {
	if !r.follows(rule.PasswordPausesHooks) {
		return
	}
	for _, t := range r.rows().targets(sender.settingsOwner()) {
		t.NeedsReview = true
		r.storeTarget(&t)
	}
}

// KeepTarget is the payload of TypeKeepTarget. It confirms a target of the command's sender.
type KeepTarget struct{ Target string }

// Command implements AccountCommand.
func (p KeepTarget) Command(principal string) machine.Command {
	return machine.Command{Type: TypeKeepTarget, Version: 9, Principal: principal, Payload: appendBytes(nil, p.Target)}
}

func applyKeepTarget(r *Replica, in *reader, sender *actor) Result {
	request := KeepTarget{Target: in.string()}
	if code := sender.checkOwnSettings(); code != todo.OK {
		return r.result(code)
	}
	t, known := r.rows().target(sender.settingsOwner(), request.Target)
	if !known {
		return r.result(NoTarget)
	}
	t.Unconfirmed, t.NeedsReview = false, false
	r.storeTarget(&t)
	return r.result(todo.OK)
}

// getsReminder reports whether a target may get a reminder, which must name its list as the target's owner does.
func (r rows) getsReminder(t *Target, reminder *Reminder) bool {
	if !t.Unconfirmed {
		return true
	}
	otherOwner, _ := todo.CutOwner(reminder.List)
	return otherOwner == "" && reminder.listNum != noList && len(r.guests(reminder.listNum)) == 0
}

// withholdReminders removes the reminders that a target may not get from a message. They were queued before the reset, or
// before their list was shared. It returns false if that leaves nothing to send.
func (r rows) withholdReminders(t *Target, m *Message) bool {
	queued := len(m.Reminders)
	m.Reminders = slices.DeleteFunc(m.Reminders, func(reminder Reminder) bool { return !r.getsReminder(t, &reminder) })
	if len(m.Reminders) == queued {
		return true
	}
	m.More = 0 // it may count reminders of shared lists
	return len(m.Reminders) > 0
}
