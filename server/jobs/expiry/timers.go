// Package expiry times the lifetimes of values for a leader, and makes the commands that end them.
//
// A timer starts when the leader first sees a rev of a value, and reads only the monotonic clock. So a value never ends
// early. A new leader starts a short TTL again, and deducts from a long one the time that the cluster has run.
package expiry

import (
	"container/heap"
	"math"
	"time"
	"unique"

	"todod/fsm"
	"todod/fsm/machine"
	"todod/fsm/todo"
)

// Retry is the time after which a value is due again if its command had no effect, as with full disks.
const Retry = time.Second

const (
	// maxShortTTL is the longest TTL that depends on no clock, as that of a lock must not. A longer one could outlast every leader.
	maxShortTTL = time.Hour
	// renewalGrace is the time that a new leader leaves for the renewal of a value whose long TTL is over.
	renewalGrace = 30 * time.Second
)

// Changes and lists are read in pages of these sizes. A decoded change is many times larger than its row.
const (
	pageRows  = 1000
	pageBytes = 32 << 10
)

// Timers has one timer for each value with a TTL. The zero value is ready for use, by one goroutine.
type Timers struct {
	epoch, rev uint64    // the state up to which the changes were read
	origin     time.Time // the ends of timers count from here, which takes a third of the memory of a time.Time
	byEntry    map[entryKey]*timer
	queue      queue
}

// entryKey identifies an entry, also after its list was renamed.
type entryKey struct{ listNum, id uint64 }

// timer is the lifetime of one rev of a value.
type timer struct {
	entryKey
	listName unique.Handle[string] // the stored name
	rev      uint64
	end      time.Duration // since Timers.origin
	index    int           // in the queue
}

// Follow brings the timers up to the state of a view, which must have no principal.
func (ts *Timers) Follow(v *fsm.View) {
	if !v.HasExpiring() {
		*ts = Timers{}
		return
	}

	if ts.byEntry == nil || ts.epoch != v.Epoch() { // a restore begins a new epoch
		*ts = Timers{epoch: v.Epoch(), origin: time.Now(), byEntry: map[entryKey]*timer{}}
		ts.readAllLists(v)
	} else if !ts.readChanges(v) {
		ts.readAllLists(v)
	}
	ts.rev = v.Rev()
}

// readChanges updates the timers of the entries that changed after ts.rev. It returns false if those changes are no
// longer kept.
func (ts *Timers) readChanges(v *fsm.View) bool {
	changedLists := map[string]bool{}
	for since := ts.rev; since < v.Rev(); {
		changes, upto, kept := v.Changes("", since, pageRows, pageBytes)
		if !kept {
			return false
		}
		for _, change := range changes {
			for _, item := range change.Items {
				if item.Kind == todo.PatchList || item.Kind == todo.UntrashList { // a patch may rename the list
					changedLists[item.List] = true
				} else {
					ts.readItem(v, &item)
				}
			}
		}
		since = upto
	}

	for name := range changedLists {
		list, _ := v.List(name)
		ts.readList(v, &list)
	}
	return true
}

// readItem updates the timer of a changed entry. It reads nothing of an entry that has neither a TTL nor a timer.
func (ts *Timers) readItem(v *fsm.View, item *todo.Item) {
	list, _ := v.List(item.List)
	key := entryKey{list.Num, item.Entry.ID}
	if item.Entry.More.Get().TTL == 0 && ts.byEntry[key] == nil {
		return
	}

	ts.readEntry(v, item.List, key)
	if from := item.Origin; from.ID != 0 { // a move must leave no timer behind
		source, _ := v.List(from.List)
		ts.readEntry(v, from.List, entryKey{source.Num, from.ID})
	}
}

func (ts *Timers) readAllLists(v *fsm.View) {
	for after, more := "", true; more; {
		var lists []todo.List
		lists, more = v.Lists("", after, pageRows)
		for _, list := range lists {
			ts.readList(v, &list)
			after = list.Name
		}
	}
}

func (ts *Timers) readList(v *fsm.View, list *todo.List) {
	v.Expiring(list.Name, func(e *todo.Entry) { ts.start(v, list, e) })
}

// readEntry starts, keeps or stops the timer of an entry, as its present state requires.
func (ts *Timers) readEntry(v *fsm.View, listName string, key entryKey) {
	list, _ := v.List(listName)
	e, exists := v.Entry(listName, key.id)
	if exists && list.Num == key.listNum && e.More.Get().TTL != 0 {
		ts.start(v, &list, &e)
	} else {
		ts.stop(key)
	}
}

// start starts the timer of an entry, unless one already runs for this revision of the entry. So each write renews the lifetime.
func (ts *Timers) start(v *fsm.View, list *todo.List, e *todo.Entry) {
	key := entryKey{list.Num, e.ID}
	t := ts.byEntry[key]
	if t == nil {
		t = &timer{entryKey: key, end: math.MaxInt64}
		ts.byEntry[key] = t
		heap.Push(&ts.queue, t)
	}

	t.listName = unique.Make(list.Name) // the list may have been renamed; its timers share one copy of the name
	if t.rev != e.Rev {
		t.rev = e.Rev
		ts.endAfter(t, lifetimeLeft(v, e))
	}
}

// lifetimeLeft returns the time that a leader gives a revision of a value which it sees for the first time.
func lifetimeLeft(v *fsm.View, e *todo.Entry) time.Duration {
	ttl := time.Duration(e.More.TTL) * time.Second
	if ttl <= maxShortTTL {
		return ttl
	}
	return max(ttl-v.LifetimeUsed(e), renewalGrace)
}

func (ts *Timers) endAfter(t *timer, d time.Duration) {
	t.end = time.Since(ts.origin) + d
	heap.Fix(&ts.queue, t.index)
}

func (ts *Timers) stop(key entryKey) {
	if t := ts.byEntry[key]; t != nil {
		heap.Remove(&ts.queue, t.index)
		delete(ts.byEntry, key)
	}
}

// UntilNext returns the time until the next value is due. Without timers, that is the longest duration.
func (ts *Timers) UntilNext() time.Duration {
	if len(ts.queue) == 0 {
		return math.MaxInt64
	}
	return ts.queue[0].end - time.Since(ts.origin)
}

// Due returns the commands that end at most limit values whose time is up. Their timers stay for a retry, until Follow
// sees the change. The view must be that of the last Follow, and has the principal Root afterwards.
func (ts *Timers) Due(v *fsm.View, limit int) []machine.Command {
	var due []*timer
	for len(due) < limit && ts.UntilNext() <= 0 {
		t := ts.queue[0]
		timedRev := t.rev
		ts.readEntry(v, t.listName.Value(), t.entryKey)         // updates or stops the timer, as when the list was deleted
		if ts.byEntry[t.entryKey] != nil && t.rev == timedRev { // the value was neither deleted nor renewed
			ts.endAfter(t, Retry)
			due = append(due, t)
		}
	}

	v.As(fsm.Root, 0) // the commands are sent as Root, so they must name the lists as Root sees them
	cmds := make([]machine.Command, len(due))
	for i, t := range due {
		cmds[i] = expireCommand(v, t)
	}
	return cmds
}

// expireCommand returns the command that ends the timed rev of a value. Its condition protects a renewal that reaches
// the log first.
func expireCommand(v *fsm.View, t *timer) machine.Command {
	name := v.DisplayName(t.listName.Value())
	list, _ := v.List(name)

	op := todo.Op{Kind: todo.Expire, List: name, ID: t.id}
	op.If.Match = []todo.ETag{{Epoch: v.Epoch(), Rev: t.rev}}
	cmd := fsm.TodoCommand(&todo.Command{Ops: []todo.Op{op}, Quiet: true, Lists: []uint64{list.Identity}})
	cmd.Principal = fsm.Root
	return cmd
}
