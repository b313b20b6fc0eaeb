package fsm

import (
	"runtime/debug"
	"slices"

	"todod/fsm/todo"
)

// maxHookRead limits the bytes of changes that one call of NextForHook reads.
const maxHookRead = 1 << 20

// HookMessage is the next message of a hook.
type HookMessage struct {
	ID        string // the same each time; "" if there is nothing to send
	Target    Target
	Epoch     uint64
	Reset     bool   // changes are missing: the receiver must read its lists again
	Change           // Rev is where the hook goes on. Only a change has items
	Completed []bool // for each item: it completes its to-do
	Missed    bool   // as in the stored HookCursor
	Short     bool   // the body leaves the entries out
	since     uint64 // the cursor
}

// ResetInstead returns a reset that leaves the cursor where it is, so m is still the next message afterwards.
func (m *HookMessage) ResetInstead() HookMessage {
	id := messageID(m.Target.ID, appendUvarints([]byte("skipped"), m.Epoch, m.since))
	return HookMessage{ID: id, Target: m.Target, Epoch: m.Epoch, Reset: true, Change: Change{Rev: m.since, Time: m.Time}}
}

// NextForHook returns the first message of a hook after a rev of an epoch, or after the stored cursor if that is later. Without a
// message, only Epoch and Rev are set, and a Rev below the view's means that there is more to read. ok is false if the hook may get
// nothing at now (Unix ms).
func (v *View) NextForHook(id HookID, epoch, since uint64, now int64) (msg HookMessage, ok bool) {
	defer v.guard(debug.SetPanicOnFault(true))

	h, hasHook := v.rows.hook(id)
	target, hasTarget := v.rows.target(id.Owner, id.Target)
	owner, _ := v.rows.recipient(id.Owner, v.meta.First)
	person, exists := v.rows.person(owner.id) // a restore may have removed them
	enabled := hasHook && hasTarget && target.mayGetChanges()
	ownerRemoved := owner.id != "" && !exists
	ownerActive := !ownerRemoved && person.Role != Dismissed
	if !enabled || !ownerActive || v.rows.makerEnded(&target, v.meta, now) {
		return msg, false
	}

	if epoch != h.epoch || since < h.rev {
		since = h.rev
	}
	msg = HookMessage{
		Target: target,
		Epoch:  v.meta.Epoch,
		Change: Change{Rev: v.meta.Rev, Time: v.meta.Time},
		Missed: h.missed,
		since:  since,
	}
	// Changes are missing, so the receiver must read its lists again.
	if h.epoch != msg.Epoch || !v.Window().Has(since) {
		// The ID depends on the rev. Else a receiver could drop a later reset as a duplicate, and miss the changes in between.
		msg.Reset = true
		msg.ID = messageID(target.ID, appendUvarints([]byte("reset"), msg.Epoch, msg.Rev))
		return msg, true
	}

	// Find the next change that the owner of the hook may see.
	owner.version = v.meta.Version
	filter := changeFilter{
		view:        &View{rows: v.rows, meta: v.meta, store: v.store, viewer: owner, now: now},
		listEvents:  &listEvents{},
		followed:    &listNames{},
		listsChosen: len(h.lists) > 0,
	}
	chosen := v.rows.listMatcher(h.lists)
	purges := newPurgeFinder(v.rows, v.meta)
	budget := maxHookRead
	v.scanChanges(owner.id, since, func(rev uint64, payload []byte) bool {
		c := decodeChange(rev, payload)
		purges.hidePurged(&c, max(now, v.meta.Time))
		if msg.fill(&filter, &c, chosen) {
			msg.Rev = rev
			msg.Time = c.Time
			msg.ID = messageID(target.ID, appendUvarints([]byte("change"), msg.Epoch, rev))
			return false
		}
		budget -= len(payload)
		if budget <= 0 { // enough for one call: report how far the scan came
			msg.Rev = rev
		}
		return budget > 0
	})

	return msg, true
}

// fill adds to the message the items of a change that are in chosen lists and that the hook's owner may see, except alarms.
// It marks the items that complete a to-do, and reports whether the message has any items.
func (m *HookMessage) fill(filter *changeFilter, c *Change, chosen func(c *Change, i int) bool) bool {
	var completed map[completion]bool
	for i := range c.Items {
		if c.Items[i].Kind == todo.Ring || !chosen(c, i) {
			continue
		}
		single := *c // a change with only this item, to check its rights alone
		single.Items = c.Items[i : i+1]
		if c.audience != nil {
			readers := *c.audience
			readers.lists = readers.lists[i : i+1]
			single.audience = &readers
		}
		if !filter.show(&single, filter.followed) {
			continue
		}
		// Only the history tells what a rev completed, because a repeating to-do stays open. Read it once.
		if completed == nil {
			completed = filter.view.rows.completions(c.Rev)
		}
		item := &single.Items[0]
		event := completion{item.Entry.ID, item.Entry.More.Get().Completed}
		m.Items = append(m.Items, *item)
		m.Completed = append(m.Completed, completed[event] && item.Kind != todo.Delete)
		m.By = single.By
	}
	return len(m.Items) > 0
}

// completion is the ID of an entry and the time at which it was completed.
type completion struct {
	id uint64
	at int64
}

// completions returns what a rev completed. Only the history tells, because a repeating entry stays open.
func (r rows) completions(rev uint64) map[completion]bool {
	all, prefix := map[completion]bool{}, numKey(tabTraces, rev)
	r.Scan(prefix, prefixEnd(prefix), func(key string, payload []byte) bool {
		if t := r.traceByRev(placeOfTrace(key), payload).decode(); t.To.More.Get().Completed > t.From.More.Get().Completed {
			all[completion{lastNum(key), t.To.More.Get().Completed}] = true
		}
		return true
	})
	return all
}

// listMatcher returns a function that reports whether item i of a change is about one of the lists. No lists means all.
// A change with an audience has the numbers of its lists. Any other is matched by the names that the lists had then.
func (r rows) listMatcher(lists []hookList) func(c *Change, i int) bool {
	var spans []listSpan // read for the first change without an audience
	return func(c *Change, i int) bool {
		item := &c.Items[i]
		switch {
		case len(lists) == 0:
			return true
		case c.audience != nil:
			nums := c.audience.lists[i]
			return slices.ContainsFunc(lists, func(l hookList) bool {
				movedOut := item.Kind == todo.Move && l.num == nums.origin
				concerned := l.num == nums.list || movedOut
				return l.num != noList && concerned
			})
		case spans == nil:
			spans = r.spans(lists)
		}
		return slices.ContainsFunc(spans, func(l listSpan) bool { return c.Rev <= l.until && l.names.concerns(c.Rev, item) })
	}
}

// listSpan identifies a list in the changes of a cluster without accounts, which have only names.
type listSpan struct {
	names listNames
	until uint64 // the rev that deleted it; 0 if it is not even in the trash
}

// spans returns for each list its name history and the last rev at which it existed. That rev is 0 for a purged list.
func (r rows) spans(lists []hookList) []listSpan {
	spans := make([]listSpan, len(lists))
	for i := range lists {
		span := &spans[i]
		span.names = r.namesOf(&lists[i])
		for _, l := range append(r.trashedLists(span.names.current), r.list(span.names.current)) {
			if l.Num == noList || l.Identity != lists[i].identity {
				continue
			}
			span.until = l.Rev
			if !l.InTrash() {
				span.until = ^uint64(0) // the highest rev: the list still exists
			}
		}
	}
	return spans
}
