package fsm

import "todod/fsm/boltstore"

// The audit log is never trimmed by person, because somebody could then erase their own trail. Instead each person's grants
// are limited: shares, tokens and new names. A revocation is never refused, and needs an earlier grant.
const (
	grantBurst = 1000               // at once
	grantEvery = dayMS / grantBurst // ms until there is one more
)

// takeGrant reports whether the actor may make one more grant, and counts it. It is a token bucket, stored as the time at which
// it is full again.
func (r *Replica) takeGrant(by *actor) bool {
	if r.rules() < 2 || by.cred.Hash == "" {
		return true
	}
	key, now := textKey(tabGrants, by.id), uint64(r.meta.Time)
	full := now
	if row := r.rows().Get(key); row != nil {
		full = max(now, decodeID(row))
	}
	if full += grantEvery; full-now > grantBurst*grantEvery {
		return false
	}
	r.store.Put(key, appendUvarints(boltstore.NewRow(8), full))
	return true
}

// repeatsAudit reports whether a record can be omitted. People can change their password and end their sessions without an
// earlier grant. Beyond the limit, each of these is recorded once an hour.
func (r *Replica) repeatsAudit(who, action, person string) (repeats bool) {
	if who != person || action != AuditPassword && action != AuditEndAll || r.takeGrant(&r.by) {
		return false
	}
	r.rows().ScanBack(after(string(tabAudit)), string(tabAudit), func(key string, payload []byte) bool {
		a := decodeAudit(key, payload)
		recent := r.meta.Time-a.Time < dayMS/24
		repeats = recent && a.Who == who && a.Action == action && a.Person == person
		return recent && !repeats
	})
	return repeats
}
