package fsm

import "todod/fsm/internal/rule"

// The new rows of a log entry are in memory together, and a command of a few bytes may change megabytes. Each node limits its
// own large writes, but those of several nodes can meet in one entry. So Apply puts off all but the first few.

const (
	// maxLogEntryBytes is how much the changing commands of a log entry may read before large ones are put off.
	maxLogEntryBytes = 4 << 20
	// largeCommandBytes is how much a command reads to count as large.
	largeCommandBytes = 1 << 20
)

// fitsLogEntry reports whether the changes in r.txn may be stored with the current log entry, and counts them if so.
func (r *Replica) fitsLogEntry() bool {
	size := r.txn.ReadBytes()
	if size > largeCommandBytes && r.logEntryBytes > maxLogEntryBytes && r.follows(rule.BoundedTrees) {
		return false
	}
	r.logEntryBytes += size
	return true
}
