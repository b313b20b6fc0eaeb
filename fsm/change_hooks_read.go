package fsm

import (
	"runtime/debug"
	"slices"

	"todod/fsm/todo"
)

// hookRead limits the bytes of changes that one call of NextForHook reads.
const hookRead = 1 << 20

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
func (v *View) NextForHook(id HookID, epoch, since uint64, now int64) (m HookMessage, ok bool) {
	defer v.guard(debug.SetPanicOnFault(true))

	h, on := v.rows.hook(id)
	t, known := v.rows.target(id.Owner, id.Target)
	to, _ := v.rows.recipient(id.Owner, v.meta.First)
	p, exists := v.rows.person(to.id) // a restore may have removed them
	enabled := on && known && t.enabled()
	ownerRemoved := to.id != "" && !exists
	ownerActive := !ownerRemoved && p.Role != Dismissed
	if !enabled || !ownerActive || v.rows.makerEnded(&t, v.meta, now) {
		return m, false
	}

	if epoch != h.epoch || since < h.rev {
		since = h.rev
	}
	m = HookMessage{Target: t, Epoch: v.meta.Epoch, Change: Change{Rev: v.meta.Rev, Time: v.meta.Time}, Missed: h.missed, since: since}
	// Changes are missing, so the receiver must read its lists again.
	if h.epoch != m.Epoch || !v.Window().Has(since) {
		// The ID depends on the rev. Else a receiver could drop a later reset as a duplicate, and miss the changes in between.
		m.Reset = true
		m.ID = messageID(t.ID, appendUvarints([]byte("reset"), m.Epoch, m.Rev))
		return m, true
	}

	// Find the next change that the owner of the hook may see.
	to.rules = v.meta.Version
	s := sight{
		v:        &View{rows: v.rows, meta: v.meta, store: v.store, as: to, now: now},
		past:     &listEvents{},
		followed: &Names{},
		chosen:   len(h.lists) > 0,
	}
	chosen := v.rows.chooser(h.lists)
	left := hookRead
	v.scanChanges(to.id, since, func(rev uint64, payload []byte) bool {
		if c := decodeChange(rev, payload); m.fill(&s, &c, chosen) {
			m.Rev = rev
			m.Time = c.Time
			m.ID = messageID(t.ID, appendUvarints([]byte("change"), m.Epoch, rev))
			return false
		}
		left -= len(payload)
		if left <= 0 {
			m.Rev = rev
		}
		return left > 0
	})

	return m, true
}

// fill adds the items of a change that are in chosen lists and in sight. It reports whether there are any.
func (m *HookMessage) fill(s *sight, c *Change, chosen func(c *Change, i int) bool) bool {
	var completed map[completion]bool
	for i := range c.Items {
		if c.Items[i].Kind == todo.Ring || !chosen(c, i) {
			continue
		}
		one := *c // a change with only this item, to check its rights alone
		one.Items = c.Items[i : i+1]
		if c.audience != nil {
			own := *c.audience
			own.lists = own.lists[i : i+1]
			one.audience = &own
		}
		if !s.show(&one, s.followed) {
			continue
		}
		if completed == nil {
			completed = s.v.rows.completions(c.Rev)
		}
		it := &one.Items[0]
		which := completion{it.Entry.ID, it.Entry.More.Get().Completed}
		m.Items = append(m.Items, *it)
		m.Completed = append(m.Completed, completed[which] && it.Kind != todo.Delete)
		m.By = one.By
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
	r.Scan(prefix, after(prefix), func(key string, payload []byte) bool {
		if t := r.traceByRev(placeOfTrace(key), payload).decode(); t.To.More.Get().Completed > t.From.More.Get().Completed {
			all[completion{lastNum(key), t.To.More.Get().Completed}] = true
		}
		return true
	})
	return all
}

// chooser returns a function that reports whether item i of a change is about one of some lists. No lists means all.
func (r rows) chooser(lists []hookList) func(c *Change, i int) bool {
	var spans []listSpan // read for the first change without an audience
	return func(c *Change, i int) bool {
		it := &c.Items[i]
		switch {
		case len(lists) == 0:
			return true
		case c.audience != nil:
			in := c.audience.lists[i]
			return slices.ContainsFunc(lists, func(l hookList) bool {
				movedOut := it.Kind == todo.Move && l.num == in.origin
				concerned := l.num == in.list || movedOut
				return l.num != noList && concerned
			})
		case spans == nil:
			spans = r.spans(lists)
		}
		return slices.ContainsFunc(spans, func(l listSpan) bool { return c.Rev <= l.until && l.names.concerns(c.Rev, it) })
	}
}

// listSpan identifies a list in the changes of a cluster without accounts, which have only names.
type listSpan struct {
	names Names
	until uint64 // the rev that deleted it; 0 if it is not even in the trash
}

func (r rows) spans(lists []hookList) []listSpan {
	spans := make([]listSpan, len(lists))
	for i := range lists {
		span := &spans[i]
		span.names = r.namesOf(&lists[i])
		for _, l := range append(r.trashedLists(span.names.now), r.list(span.names.now)) {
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
