package fsm

import "runtime/debug"

// TimeOfRev returns when a rev was made, in Unix ms. If its change is no longer kept, it returns a later time that is not in
// the future. So a later rev never has an earlier time.
func (v *View) TimeOfRev(rev uint64) int64 {
	defer v.guard(debug.SetPanicOnFault(true))
	madeAt := v.meta.Time
	v.rows.Scan(numKey(tabChange, rev), prefixEnd(string(tabChange)), func(_ string, payload []byte) bool {
		madeAt = (&reader{unread: payload}).int() // the row begins with the time
		return false
	})
	return madeAt
}

// RestoredAt returns when a backup was last restored, in Unix ms, or 0.
func (v *View) RestoredAt() int64 { return int64(v.meta.Quiet) }
