package reminders

import (
	"container/heap"
	"context"
	"strings"
	"sync"
	"time"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/server/calendar/alarm"
	"todod/server/calendar/due"
)

const (
	// maxFire is how many alarms one command fires.
	maxFire = 1000
	// maxFiresInFlight bounds such commands in flight, so that thousands of lists that ring at 9:00 do not delay client writes.
	maxFiresInFlight = 32
	// retryPause is the pause before a failed operation is retried.
	retryPause = time.Second
	// clockCheck is how often the clock is read while no alarm is due. The clock may jump, or the machine may sleep.
	clockCheck = 30 * time.Second
	// maxStep is how far the clock may jump ahead. After a larger step, nothing rings for jumpPause: a time server may set the
	// clock back.
	maxStep   = time.Hour
	jumpPause = time.Minute
	// maxChanges and maxChangeBytes limit how many changes, and how many bytes of them, are read at a time.
	maxChanges     = 1000
	maxChangeBytes = 4 << 20
	never          = int64(1) << 62
)

// allEntries is the entry ID that stands for all entries of a list.
const allEntries = 0

// scheduler fires alarms when they are due. It tracks the earliest possible alarm of each list. At that time it reads the list and
// fires the due alarms through the list's process, so a to-do that was completed earlier does not ring.
type scheduler struct {
	Leader
	epoch, rev    uint64 // the state up to which the changes were read
	clocks        uint64 // see fsm.ReminderState
	lists         map[string]*list
	queue         queue
	firesInFlight int // commands in flight

	jumps   jumpDetector
	mu      sync.Mutex
	results []result
	wake    chan struct{} // holds a token while there are results
}

// list is a list with to-dos that may ring.
type list struct {
	name   string // the stored name
	zone   string
	next   int64 // no alarm is due before; Unix ms
	firing bool  // a command is in flight
	index  int   // in the queue
}

// result is the outcome of a command that fires alarms.
type result struct {
	list *list
	sent []fsm.EntryAlarm
	next int64 // when the next alarm after these is due
	res  fsm.Result
	err  error
}

func newScheduler(l Leader) *scheduler {
	return &scheduler{Leader: l, lists: map[string]*list{}, wake: make(chan struct{}, 1)}
}

func (r *scheduler) run(ctx context.Context) {
	for ctx.Err() == nil {
		state, newer := r.Replica.Reminders()
		if err := r.update(&state); err != nil {
			return // the replica is damaged, and the node stops
		}
		r.handleResults()
		wait(ctx, r.ring(), newer, r.wake)
	}
}

// update brings the schedule up to date with the replica. It reads the changes since its last call. If they are no
// longer kept, or a restore has begun a new epoch, it reads all lists.
func (r *scheduler) update(state *fsm.ReminderState) error {
	previousClocks := r.clocks
	r.clocks = state.Clocks
	// MarkRev is the last revision that may have moved an alarm. Clocks counts changes of people's time preferences.
	if state.Epoch == r.epoch && state.MarkRev <= r.rev && state.Clocks == previousClocks {
		r.rev = max(r.rev, state.Rev) // nothing has changed that concerns alarms
		return nil
	}

	return r.Replica.Read(func(v *fsm.View) {
		// A person's preferences, such as the time of reminders, move the alarms of whole lists.
		moved, known := v.ListsWithNewClocks(previousClocks) // known is false if any list may be affected
		for _, name := range moved {
			r.readList(v, name, allEntries)
		}

		incremental := r.epoch == v.Epoch() && known
		for incremental {
			changes, upto, ok := v.Changes("", r.rev, maxChanges, maxChangeBytes)
			if !ok {
				break // those changes are no longer kept
			}
			for i := range changes {
				for j := range changes[i].Items {
					r.onChange(v, &changes[i].Items[j])
				}
			}
			r.rev = upto
			if upto >= v.Rev() {
				return
			}
		}
		r.readAll(v)
	})
}

// readAll schedules all lists, at the beginning of a term and after a restore.
func (r *scheduler) readAll(v *fsm.View) {
	for _, l := range r.lists {
		r.schedule(l, never)
	}
	for last, more := "", true; more; {
		var page []todo.List
		page, more = v.Lists("", last, todo.MaxPage)
		for i := range page {
			last = page[i].Name
			r.readList(v, last, allEntries)
		}
	}
	r.epoch, r.rev = v.Epoch(), v.Rev()
}

// onChange updates the schedule after a change of an entry or a list.
func (r *scheduler) onChange(v *fsm.View, it *todo.Item) {
	if it.Kind == todo.Ring {
		return
	}
	if it.Entry.ID != 0 && !it.Entry.Rings() && r.sameZone(v, it.List) {
		return
	}
	r.readList(v, it.List, it.Entry.ID)
}

func (r *scheduler) sameZone(v *fsm.View, name string) bool {
	l := r.lists[name]
	if l == nil {
		return true // none of its to-dos rings
	}
	now, _ := v.List(name)
	return now.More.Get().TZ == l.zone
}

// readList schedules a list's next check no later than the next alarm of the entry id, or of any entry for allEntries.
func (r *scheduler) readList(v *fsm.View, name string, id uint64) {
	stored, ok := v.List(name)
	scheduled := r.lists[name]
	if !ok {
		return // a scheduled check finds nothing to fire
	}

	clock := due.ClockOf(&stored, v.RemindAt(name))
	if scheduled != nil && scheduled.zone != stored.More.Get().TZ {
		id = allEntries // a new time zone may move every alarm
	}

	next := never
	// Ringing visits the entries that may ring, from the ID id on. The watermark says which alarms have rung already.
	v.Ringing(name, id, func(e *todo.Entry, watermark todo.Watermark) bool {
		if id != allEntries && e.ID != id {
			return false // the wanted entry cannot ring, so the visit began after it
		}
		if a, ok := alarm.Next(e, watermark, clock); ok {
			next = min(next, a.At)
		}
		return id == allEntries
	})

	if scheduled == nil && next == never {
		return
	}
	if scheduled == nil {
		// Strings of the view are cloned, because they are only valid while it is open.
		scheduled = &list{name: strings.Clone(name), next: never, index: -1}
		r.lists[scheduled.name] = scheduled
	}
	scheduled.zone = strings.Clone(stored.More.Get().TZ)
	r.schedule(scheduled, min(next, scheduled.next))
}

// schedule sets the next check of a list to next, in Unix ms, and updates the list's place in the queue. With never,
// the list leaves the queue.
func (r *scheduler) schedule(l *list, next int64) {
	l.next = next
	queued := l.index >= 0
	switch {
	case queued && next == never:
		heap.Remove(&r.queue, l.index)
	case queued:
		heap.Fix(&r.queue, l.index)
	case next != never:
		heap.Push(&r.queue, l)
	}
	if next == never && !l.firing { // a list with a command in flight is scheduled again by the result
		delete(r.lists, l.name)
	}
}

// ring fires the due alarms, and returns how long to wait for the next alarm.
func (r *scheduler) ring() time.Duration {
	now, err := r.Now()
	if err != nil {
		return retryPause
	}
	if remaining := r.jumps.holdOff(now); remaining > 0 { // the clock has jumped ahead, and may be set back
		return remaining
	}
	for len(r.queue) > 0 && r.firesInFlight < maxFiresInFlight {
		l := r.queue[0]
		if remaining := time.UnixMilli(l.next).Sub(now); remaining > 0 {
			return min(remaining, clockCheck)
		}
		if err := r.fire(l, now); err != nil {
			return retryPause
		}
	}
	return clockCheck
}

// fire proposes the alarms of a list that are due. The list leaves the queue until there is a result.
func (r *scheduler) fire(l *list, now time.Time) error {
	out := result{list: l, next: never}
	command := fsm.Fire{List: l.name}
	err := r.Replica.Read(func(v *fsm.View) {
		stored, ok := v.List(l.name)
		command.Num = stored.Num
		if !ok { // the list was deleted, so nothing is due
			return
		}
		clock := due.ClockOf(&stored, v.RemindAt(l.name))
		v.Ringing(l.name, allEntries, func(e *todo.Entry, watermark todo.Watermark) bool {
			dueAlarms, next, ok := alarm.Due(e, watermark, now, clock)
			for _, a := range dueAlarms {
				a.Date = strings.Clone(a.Date) // the original is only valid during the view
				command.Alarms = append(command.Alarms, fsm.EntryAlarm{ID: e.ID, Rev: e.Rev, Alarm: a})
			}
			if ok { // the entry has a later alarm
				out.next = min(out.next, next.At)
			}
			return len(command.Alarms) < maxFire
		})
	})
	if err != nil {
		return err
	}

	if len(command.Alarms) == 0 {
		r.schedule(l, out.next)
		return nil
	}
	if len(command.Alarms) >= maxFire {
		out.next = l.next // more alarms may be due, so the list stays due
	}

	l.firing = true
	r.firesInFlight++
	r.schedule(l, never)
	out.sent = command.Alarms
	// The callback runs in any goroutine, so it only hands the result to the scheduler's loop.
	r.Propose(fsm.TypeFire, l.name, command.Encode(), func(res fsm.Result, err error) {
		out.res, out.err = res, err
		r.mu.Lock()
		r.results = append(r.results, out)
		r.mu.Unlock()
		select {
		case r.wake <- struct{}{}:
		default:
		}
	})
	return nil
}

// handleResults reschedules the lists whose fire commands have finished. It retries alarms that did not ring because their
// entries had changed or the cluster was not ready.
func (r *scheduler) handleResults() {
	r.mu.Lock()
	results := r.results
	r.results = nil
	r.mu.Unlock()

	now, _ := r.Now()
	for i := range results {
		out := &results[i]
		out.list.firing = false
		r.firesInFlight--
		next := min(out.next, out.list.next) // a change during the command may have set an earlier alarm
		rang := out.res.Value                // how many alarms rang
		switch {
		case out.err != nil:
			r.Log.Warn("reminders did not ring yet, trying again", "err", out.err)
			next = now.Add(retryPause).UnixMilli()
		case rang < uint64(len(out.sent)):
			next = min(next, now.Add(pollPause).UnixMilli())
		}

		if r.Metrics != nil && out.err == nil {
			r.Metrics.Rang.Add(float64(rang))
			for _, a := range out.sent[:min(rang, uint64(len(out.sent)))] {
				r.Metrics.Late.Observe(now.Sub(time.UnixMilli(a.At)).Seconds())
			}
		}

		r.schedule(out.list, next)
	}
}

// jumpDetector detects a forward clock jump or a suspended machine.
type jumpDetector struct {
	wall, at time.Time // the clock, and the monotonic time when it was read
	until    time.Time // nothing rings before; monotonic
}

// holdOff returns how long to wait until the clock can be trusted.
func (s *jumpDetector) holdOff(now time.Time) time.Duration {
	at := time.Now()
	if !s.at.IsZero() && now.Round(0).Sub(s.wall)-at.Sub(s.at) > maxStep {
		s.until = at.Add(jumpPause)
	}
	s.wall, s.at = now.Round(0), at
	return s.until.Sub(at)
}

// queue is a heap of lists, the one with the earliest alarm first.
type queue []*list

func (q queue) Len() int           { return len(q) }
func (q queue) Less(i, j int) bool { return q[i].next < q[j].next }
func (q queue) Swap(i, j int)      { q[i], q[j] = q[j], q[i]; q[i].index, q[j].index = i, j }

// Push implements heap.Interface.
func (q *queue) Push(x any) { l := x.(*list); l.index = len(*q); *q = append(*q, l) }

// Pop implements heap.Interface.
func (q *queue) Pop() any {
	last := len(*q) - 1
	l := (*q)[last]
	(*q)[last], *q, l.index = nil, (*q)[:last], -1
	return l
}
