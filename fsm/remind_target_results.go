package fsm

import (
	"math"
	"runtime/debug"

	"todod/fsm/internal/rule"
)

// SecretPushKey is the key of the secret that holds the cluster's private key for Web Push.
const SecretPushKey = "push/key"

// pushKind is the Kind of a target that is a browser's push subscription.
const pushKind = "push"

// recordAttempt stores the outcome of a delivery attempt with the target. A push subscription that has ended is deleted, because
// it never comes back. Any other target that is gone is only disabled. Version 1 stores no outcomes and deletes nothing:
// it only disables.
func (r *Replica) recordAttempt(m *Message, delivery *Delivery) {
	t, ok := r.rows().target(m.Owner, m.Target)
	gone := delivery.Result == TargetOff
	keepsResults := r.follows(rule.TargetResults)
	dropped := delivery.Result == Delivered && delivery.Error != "" // the message was discarded without an attempt
	recordsResult := keepsResults && t.enabled()
	changesTarget := gone || recordsResult
	if !ok || dropped || !changesTarget {
		return
	}
	if gone {
		t.Off = delivery.Error // a reason in Off disables the target
	}
	if keepsResults {
		t.Tried, t.Error = r.meta.Time, delivery.Error
	}
	if keepsResults && gone && t.Kind == pushKind {
		r.dropTarget(&t)
	} else {
		r.storeTarget(&t)
	}
}

// dropReplacedPushTargets makes room for a new push target. It deletes the owner's ended subscriptions and those of the same browser.
func (r *Replica) dropReplacedPushTargets(added *Target) {
	if !r.follows(rule.PushCleanup) || added.Kind != pushKind {
		return
	}
	for _, t := range r.rows().targets(added.Owner) {
		if t.Kind == pushKind && (!t.enabled() || t.Address == added.Address) {
			if t.Address == added.Address {
				added.Alerts, added.Notices = t.Alerts, added.Notices || t.Notices
			}
			r.dropTarget(&t)
		}
	}
}

// dropAllPushTargets deletes everybody's subscriptions. Each is bound to the key with which it was made (RFC 8292, section 4).
func (r *Replica) dropAllPushTargets() {
	if !r.follows(rule.PushCleanup) {
		return
	}
	for _, key := range r.rows().Keys(string(tabTarget), prefixEnd(string(tabTarget)), math.MaxInt) {
		if t := decodeTarget(r.rows().Get(key)); t.Kind == pushKind {
			r.dropTarget(&t)
		}
	}
}

// Postponed returns the messages of the view's principal that failed and wait for another attempt. It returns no more
// than most, and none for a scoped token.
func (v *View) Postponed(most int) (all []Message) {
	defer v.guard(debug.SetPanicOnFault(true))
	if v.viewer.cred.isScoped() {
		return nil
	}
	owner := v.viewer.settingsOwner()
	v.rows.ScanShared(string(tabOutbox), prefixEnd(string(tabOutbox)), func(_ string, payload []byte) bool {
		in := reader{unread: payload} // other people's messages are not decoded
		// A row begins with the message's number, ID and owner.
		if _, _, messageOwner := in.uvarint(), in.bytes(), in.bytes(); string(messageOwner) == owner {
			if m, ok := v.currentMessage(new(decodeMessage(payload))); ok && m.Tries > 0 {
				all = append(all, m)
			}
		}
		return len(all) < most
	})
	return all
}
