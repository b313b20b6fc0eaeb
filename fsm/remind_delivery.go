package fsm

import (
	"todod/fsm/internal/rule"
	"todod/fsm/machine"
	"todod/fsm/todo"
)

// Delivery is the payload of TypeDelivery. It records the outcome of a delivery attempt, or requeues a failed message.
type Delivery struct {
	Next, Number uint64 // of the message
	Result       DeliveryResult
	Named        uint64 // with Delivered: the number of reminders or notices sent
	Again        int64  // when to try again, with Postponed: Unix ms
	Error        string // with Delivered: why the message was dropped without an attempt
}

// DeliveryResult is the outcome of an attempt. It is stored in the log: never renumber.
type DeliveryResult uint8

// The outcomes.
const (
	Delivered DeliveryResult = 1
	Postponed DeliveryResult = 2 // try again later
	GivenUp   DeliveryResult = 3
	TargetOff DeliveryResult = 4 // the target is gone permanently: fail the message and disable the target
	SendAgain DeliveryResult = 5 // requeue a failed message
)

// Encode returns the payload.
func (d Delivery) Encode() []byte {
	b := append(appendUvarints(nil, d.Next, d.Number), byte(d.Result))
	return appendBytes(appendUvarints(b, d.Named, uint64(d.Again)), d.Error)
}

// Command returns the command with this payload.
func (d Delivery) Command(principal string) machine.Command {
	return accountCommand(TypeDelivery, principal, d.Encode())
}

func (r *reader) delivery() Delivery {
	d := Delivery{
		Next:   r.uvarint(),
		Number: r.uvarint(),
		Result: DeliveryResult(r.byte()),
		Named:  r.uvarint(),
		Again:  r.int(),
		Error:  r.string(),
	}
	r.malformed = r.malformed || d.Result < Delivered || d.Result > SendAgain
	return d
}

// applyDelivery records the leader's attempt to send a message, which then leaves the outbox, waits for a retry, or is
// stored as failed. delivery.Named counts the reminders or notices that were sent, and any further ones get a new
// message. People may only requeue their own failed messages, with SendAgain.
func (r *Replica) applyDelivery(delivery Delivery, sender *actor) Result {
	table := byte(tabOutbox)
	resend := delivery.Result == SendAgain
	if resend {
		table = tabFailed
	}

	m, ok := r.rows().message(table, int64(delivery.Next), delivery.Number)
	switch {
	case resend && sender.checkOwnSettings() != todo.OK:
		return r.result(sender.checkOwnSettings())
	case !resend && sender.id != "": // only a node reports attempts
		return r.result(Forbidden)
	case !ok, resend && m.Owner != sender.settingsOwner():
		return r.result(NoMessage)
	}

	// From version 3, sending again counts against the target's messages per minute.
	if t, known := r.rows().target(m.Owner, m.Target); resend && known && r.follows(rule.ResendRate) {
		if !t.allowMessage(r.meta.Time) {
			return r.result(TargetBusy)
		}
		r.storeTarget(&t)
	}

	r.store.Delete(messageKey(table, &m))
	if resend {
		r.meta.Failed--
		m.Next, m.Tries, m.Error = r.meta.Time, 0, ""
		r.addMessage(&m)
		return r.result(todo.OK)
	}

	r.meta.Outbox--
	m.Tries++
	m.Error = delivery.Error
	switch delivery.Result {
	case Delivered:
		if rest := m.Reminders[min(delivery.Named, uint64(len(m.Reminders))):]; len(rest) > 0 { // added after sending
			r.addMessage(&Message{
				ID:        messageID(m.Target, []byte(m.ID)),
				Owner:     m.Owner,
				Target:    m.Target,
				Next:      r.meta.Time,
				Reminders: rest,
				More:      m.More,
			})
		}
		if rest := m.Notices[min(delivery.Named, uint64(len(m.Notices))):]; len(rest) > 0 {
			r.addMessage(&Message{
				ID:      messageID(m.Target, []byte(m.ID)),
				Owner:   m.Owner,
				Target:  m.Target,
				Next:    r.meta.Time,
				Notices: rest,
				More:    m.More,
			})
		}
	case Postponed:
		m.Next = delivery.Again
		r.store.Insert(messageKey(tabOutbox, &m), r.messageRow(&m))
		r.meta.Outbox++
	default:
		r.storeFailed(&m)
	}

	r.recordAttempt(&m, &delivery)
	return r.result(todo.OK)
}
