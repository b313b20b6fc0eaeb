package fsm

import (
	"runtime/debug"

	"todod/fsm/internal/rule"
)

// Purpose says what a token may be used for. Only admins make tokens that are not for lists. Such a token has no right to
// any list, and changes nothing. Purposes are stored: never renumber.
type Purpose uint8

// The purposes. All but ForLists need cluster version 9.
const (
	ForLists   Purpose = 0 // also that of every session
	ForBackups Purpose = 1
	ForMetrics Purpose = 2 // the status of the cluster and the metrics
)

// purpose reads the optional last byte of a credential's row or of a SignIn.
func (r *reader) purpose() Purpose {
	if len(r.unread) == 0 {
		return ForLists
	}
	p := Purpose(r.byte())
	r.unknown = r.unknown || p > ForMetrics
	return p
}

// Purpose returns the purpose of the view's session or token.
func (v *View) Purpose() Purpose { return v.viewer.cred.Purpose }

// Oversees reports whether the view's principal may read about all people: the audit log, the registry and their use of
// storage. Admins may, but from version 9 not with a token.
func (v *View) Oversees() bool {
	defer v.guard(debug.SetPanicOnFault(true))
	if v.viewer.cred.Token && v.meta.has(rule.TokensForLists) {
		return false
	}
	return v.viewer.isAdmin() && !v.viewer.cred.isScoped()
}

// MayBackUp reports whether the view's principal may download a backup, which has all lists and the hashes of all passwords.
func (v *View) MayBackUp() bool {
	if v.Purpose() == ForBackups {
		return v.IsAdmin()
	}
	return v.Oversees() && !v.viewer.cred.ReadOnly
}
