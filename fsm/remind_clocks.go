package fsm

import (
	"runtime/debug"
	"slices"
)

// maxClockChanges limits meta.clockChanges. A leader that is further behind reads all reminders again.
const maxClockChanges = 64

// clockChange says whose alarms a change of meta.Clocks may have moved.
type clockChange struct {
	owner    string // the ID of the person whose lists are affected
	allLists bool
	noLists  bool // only the time of a daily summary changed
}

func (m *meta) changeClocks(c clockChange) {
	m.Clocks++
	m.clockChanges = slices.Concat(m.clockChanges[max(0, len(m.clockChanges)+1-maxClockChanges):], []clockChange{c})
}

// ListsWithNewClocks returns the stored names of the lists whose alarm times may have moved, as by a new time zone of their
// owner. since is an earlier value of the counter ReminderState.Clocks. ok is false if any list may be affected.
func (v *View) ListsWithNewClocks(since uint64) (names []string, ok bool) {
	defer v.guard(debug.SetPanicOnFault(true))
	changes := v.meta.clockChanges
	count := v.meta.Clocks - since
	// The counter was reset, or the changes are no longer kept.
	if since > v.meta.Clocks || count > uint64(len(changes)) {
		return nil, false
	}
	seen := map[string]bool{}
	for _, c := range changes[len(changes)-int(count):] {
		if c.allLists {
			return nil, false
		}
		if !c.noLists && !seen[c.owner] {
			seen[c.owner] = true
			names = append(names, v.rows.ownedNames(c.owner, v.meta.First)...)
		}
	}
	return names, true
}
