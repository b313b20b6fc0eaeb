package plan

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"todod/fsm/todo"
	"todod/server/calendar/due"
	"todod/server/calendar/recur"
)

// MayComplete reports whether a command may complete a to-do, and so needs Repeats.
func MayComplete(c *todo.Command) bool {
	return slices.ContainsFunc(c.Ops, func(op todo.Op) bool { return op.MayComplete() })
}

// View reads to-dos and lists from a replica.
type View interface {
	Entry(list string, id uint64) (todo.Entry, bool)
	List(name string) (todo.List, bool)
}

// Derive returns a to-do with the dates, the reminders and the x that follow from a change, or nil if nothing can follow.
// If next is true, before was completed, and after has the next date and rule of its series.
// It may return a completed to-do as open, to advance a series that only x describes.
type Derive func(list string, before, after *todo.Entry, next bool) *todo.Entry

// The values of the argument next of Derive.
const (
	sameOccurrence = false
	nextOccurrence = true
)

// maxDerived limits the bytes of x that are derived for one command. Apply refuses a command that touches more.
const maxDerived = 4 << 20

// Edits computes, in place, the next occurrence of each repeating to-do that a command completes. It records the
// to-do's rev, and Apply refuses the command if that rev has changed. The completion day is that of the operation's
// completion time, if that is before now. It is taken in the to-do's zone, else the reader's, else (if reader is nil)
// the list's. A time of day is always in its own zone, or else in the list's. An operation that already names a
// different rev, or ends its series with an empty Next, is left unchanged. Edits fails with a *todo.Invalid for a rule
// that this program cannot parse.
//
// Edits also stores the results of derive in Op.Derived, which needs version 2. derive may be nil.
func Edits(c *todo.Command, view View, now time.Time, reader *time.Location, derive Derive) error {
	return Add(c, view, Options{Now: now, Reader: reader, Derive: derive})
}

// Options are the arguments of Edits, and choose among its variants.
type Options struct {
	Now    time.Time
	Reader *time.Location
	Derive Derive
	Series bool // a patch that gives a series a new day and names no rule also moves the rule: see recur.Fit
	// PinRepeats also records the rev of each repeating to-do whose edit needs no plan. It would need one if somebody
	// postponed the to-do before the command is applied.
	PinRepeats bool
	KeepOwnX   bool // a new x leaves todod's own keys alone unless it names them: see withOwnKeys
}

// Add is Edits with options.
func Add(c *todo.Command, view View, opt Options) error {
	p := &planner{view: view, now: opt.Now, reader: opt.Reader, derive: opt.Derive}
	p.movesSeries, p.pinsRepeats = opt.Series, opt.PinRepeats
	p.keepsOwnX = opt.KeepOwnX
	return p.plan(c)
}

// plan plans the operations of a command in order, each on the results of the earlier ones. In a batch, an error
// names the index of its operation.
func (p *planner) plan(c *todo.Command) error {
	p.command = c
	p.seen = map[todo.Ref]*state{}
	p.createdBy = make([]*state, len(c.Ops))
	p.keys = newKeys(c)
	for i := range c.Ops {
		if err := p.planOp(i); err != nil {
			if inv, ok := err.(*todo.Invalid); ok && c.Batch {
				inv.Field = fmt.Sprintf("commands[%d].%s", i, inv.Field)
			}
			return err
		}
		p.followKeys(i)
	}
	return nil
}

// planner is the state of Repeats.
type planner struct {
	command      *todo.Command
	view         View
	now          time.Time
	reader       *time.Location
	derive       Derive
	derivedBytes int // bytes of x that derive returned
	readBytes    int // bytes of to-dos from the view

	movesSeries bool // rules follow new dates
	pinsRepeats bool
	keepsOwnX   bool

	seen      map[todo.Ref]*state // to-dos after the operations so far
	createdBy []*state            // the to-do that each operation creates, nil for none
	keys      *keys               // nil unless the command has keys
}

// state is a to-do in the middle of a command. One that the command created has no rev yet. If it is a copy, the
// operation that copied it names the rev of the original.
type state struct {
	todo.Entry
	storedRev   uint64   // its rev before the command
	copyOp      *todo.Op // the operation that moved or copied it
	originalRev uint64   // the rev of the original
}

// planOp simulates operation i of the command. It records the to-do that the operation creates, because later
// operations may refer to it. For an edit it computes the values that follow, such as the next date of a repeat.
func (p *planner) planOp(i int) error {
	op := &p.command.Ops[i]
	switch op.Kind {
	case todo.Add:
		p.createdBy[i] = newState(op)
	case todo.Move, todo.Copy:
		if e := p.target(op); e != nil {
			// A later edit of the copy is computed from the original, so op may then have to require the original's
			// rev.
			p.createdBy[i] = &state{Entry: e.Entry, copyOp: op, originalRev: e.storedRev}
		}
	case todo.Untrash:
		if i < len(p.command.Ops)-1 { // only later operations need the restored to-dos
			p.restore(op)
		}
	case todo.Put, todo.Patch:
		e := p.target(op)
		if op.MayCreate() { // it names a key, and creates the to-do if the key is missing
			p.createdBy[i] = cmp.Or(e, newState(op))
		}
		if e == nil || op.Action == todo.Reopen { // nothing to compute; a Reopen takes its values from the history
			return nil
		}
		// At is the rev that the operation requires. Apply refuses an outdated one, so that needs no computing.
		if op.At == 0 || op.At == e.storedRev {
			return p.planChange(op, e)
		}
	}
	return nil
}

// newState returns the to-do that an operation creates.
func newState(op *todo.Op) *state {
	fields := op.NewFields()
	return &state{Entry: todo.Added(todo.Entry{Done: fields.Done}, &fields)}
}

// target returns the to-do that an operation names, nil if there is none.
func (p *planner) target(op *todo.Op) *state {
	if i := op.IDOf; i > 0 && i <= uint64(len(p.createdBy)) {
		return p.createdBy[i-1]
	}
	if op.Key != "" {
		return p.byKey(op.List, op.Key)
	}
	return p.byID(op.List, op.ID)
}

// byID returns a to-do that existed before the command, nil if there is none.
func (p *planner) byID(list string, id uint64) *state {
	if e := p.seen[todo.Ref{List: list, ID: id}]; e != nil {
		return e
	}
	if p.readBytes > todo.MaxBatchBytes {
		return nil // Apply refuses the batch before this operation
	}
	e, ok := p.view.Entry(list, id)
	if !ok {
		return nil
	}
	return p.remember(list, e)
}

// remember returns the state of a stored to-do, with the changes of the operations so far.
func (p *planner) remember(list string, e todo.Entry) *state {
	name := todo.Ref{List: list, ID: e.ID}
	if p.seen[name] == nil {
		p.readBytes += e.Size()
		p.seen[name] = &state{Entry: e, storedRev: e.Rev}
	}
	return p.seen[name]
}

// planChange applies a put or a patch to e, and stores in the operation what Apply cannot compute: the next date of a
// completed repeat in op.Next, and the fields that change beyond the request in op.Derived.
// These values are the "plan". They need time zone data, which may differ between the nodes that run Apply.
func (p *planner) planChange(op *todo.Op, e *state) error {
	before := e.Entry
	requested := todo.Changed(op, &e.Entry, p.now.UnixMilli())
	if zones, ok := p.view.(zoneView); ok && op.SetsBareTime(&before, &requested) {
		requested.More = requested.More.WithZone(zones.SentZone(op.List, p.command.Zone))
	}
	merged, err := p.withOwnKeys(op, &before, requested)
	if err != nil {
		return err
	}

	// Let the repeat rule follow a new date, and then let the caller's Derive function adapt the calendar data in x.
	fitted := p.fitted(op, &before, merged)
	var derived bool
	e.Entry, derived = p.tryDerive(op.List, withoutClearedX(op, before), fitted, sameOccurrence)
	derivedFields := differingFields(&requested, &e.Entry)

	// Completing a repeating to-do opens it again on its next date, unless the series is over.
	completes := completesOccurrence(op, &before, &requested)
	if completes && requested.Date == "" {
		op.Next = &todo.Next{} // Apply refuses a repeat without a date. Without a Next, it would ask for another plan
	} else if completes {
		completed := e.Entry
		if err := p.planNext(op, e); err != nil {
			return err
		}
		if !e.Done {
			derivedFields = p.deriveNext(op, e, &requested, &completed) // adapts the calendar data to the next date
			derivedFields |= differingFields(&requested, &merged)
		}
	}

	op.Derived = onlyFields(&e.Entry, derivedFields)

	// A plan is valid only for the rev that was read, so make Apply refuse it for any other.
	hasPlan := derived || completes || derivedFields != 0
	if hasPlan || op.InvolvesCalendarData(&before, &requested) || op.ReplacesCalendarData(&before) {
		e.pinRev(op)
	} else if p.pinsRepeats && op.MayNeedPlan() && isSeries(&before) { // a concurrent edit could make a plan necessary
		e.pinRev(op)
	}
	return nil
}

// isSeries reports whether a to-do repeats, by its own rule or by one that only its calendar data has.
func isSeries(e *todo.Entry) bool {
	m := e.More.Get()
	return m.Repeat != "" || todo.UnfollowedSeries(m.Repeat, m.X)
}

// completesOccurrence reports whether an operation completes a repeating to-do, and so needs its next date.
func completesOccurrence(op *todo.Op, before, asked *todo.Entry) bool {
	if before.Done || !asked.Done {
		return false
	}
	if op.Next != nil && *op.Next == (todo.Next{}) {
		return false // the sender ends the series
	}
	return asked.More.Get().Repeat != ""
}

// deriveNext adapts the calendar data of e, which has advanced from the occurrence done. It returns the fields for Op.Derived,
// or 0 if Op.Next is enough.
func (p *planner) deriveNext(op *todo.Op, e *state, asked, done *todo.Entry) todo.FieldSet {
	var derived bool
	e.Entry, derived = p.tryDerive(op.List, done, e.Entry, nextOccurrence)
	if !derived {
		return 0
	}
	keepRhythm(op.Next, done, &e.Entry)
	return differingFields(asked, &e.Entry) | todo.FieldDate | todo.FieldStart | todo.FieldRemind
}

// onlyFields returns a patch that sets some fields to their values in e. It returns nil for no fields.
func onlyFields(e *todo.Entry, set todo.FieldSet) *todo.Fields {
	if set == 0 {
		return nil
	}
	only := (&todo.Entry{}).With(&todo.Fields{Set: set, Date: e.Date, More: e.More})
	return &todo.Fields{Set: set, Date: only.Date, More: only.More}
}

// pinRev makes Apply refuse the command if the to-do, or its original, has changed since it was read.
func (e *state) pinRev(op *todo.Op) {
	op.At = e.storedRev
	if e.copyOp != nil && e.copyOp.At == 0 {
		e.copyOp.At = e.originalRev
	}
}

// withoutClearedX returns a to-do without x if a patch clears that, so that Derive keeps nothing of it.
func withoutClearedX(op *todo.Op, e todo.Entry) *todo.Entry {
	if op.Kind == todo.Patch && op.Fields.Set&todo.FieldX != 0 && op.Fields.More.Get().X == "" {
		e = e.With(&todo.Fields{Set: todo.FieldX})
	}
	return &e
}

// fitted returns after, the result of op on before, with its repeat rule adapted to its date: "every Monday" may become
// "every Tuesday". That happens only if the caller asked to move whole series, and op sets no rule itself.
func (p *planner) fitted(op *todo.Op, before *todo.Entry, after todo.Entry) todo.Entry {
	more := *after.More.Get()
	isPlainPatch := op.Kind == todo.Patch && op.Action == 0 // no action such as Skip
	repeats := more.Repeat != ""
	setsRule := op.Fields.Set&todo.FieldRepeat != 0
	if !p.movesSeries || !isPlainPatch || !repeats || setsRule {
		return after
	}

	setsDate := op.Fields.Set&todo.FieldDate != 0
	// Without a new date, the rule moves only if the occurrence was postponed earlier from the date that the rule gave.
	if !setsDate {
		openAndPostponed := !after.Done && RegularDate(before) != before.Date
		if !openAndPostponed {
			return after
		}
	}

	more.Repeat = recur.Fit(before, &after)
	after.More = &more
	return after
}

// keepRhythm adjusts next, which subtasks follow, to the distance between the regular dates of two occurrences. Otherwise
// each moved occurrence would shift the subtasks permanently.
func keepRhythm(next *todo.Next, done, following *todo.Entry) {
	was, _ := recur.SeriesOf(done)
	is, _ := recur.SeriesOf(following)
	from, _ := time.Parse(time.DateOnly, next.Date)
	next.Date = movedDate(done.Date, was.Regular.Date, is.Regular.Date)
	to, _ := time.Parse(time.DateOnly, next.Date)
	next.Shift += int64(to.Sub(from) / time.Second)
}

// tryDerive lets the caller's Derive function adapt a changed to-do, and reports whether it did. It returns after unchanged
// if there is no such function, if the command has used up maxDerived bytes, or if the result is nil or invalid.
// Derive keeps the calendar data in the field X in step with the change. next says that after is the next occurrence.
func (p *planner) tryDerive(list string, before *todo.Entry, after todo.Entry, next bool) (todo.Entry, bool) {
	if p.derive == nil || p.derivedBytes > maxDerived {
		return after, false
	}

	e := p.derive(list, before, &after, next)
	if e == nil {
		return after, false
	}

	p.derivedBytes += len(e.More.Get().X)
	if e.More.Get().CheckStored() != nil {
		return after, false
	}
	return *e, true
}

// differingFields returns the fields in which two to-dos differ.
func differingFields(a, b *todo.Entry) todo.FieldSet {
	t := todo.Trace{From: todo.Fields{Date: a.Date, Done: a.Done, More: a.More}, To: todo.Fields{Date: b.Date, Done: b.Done, More: b.More}}
	return t.Changed()
}

// planNext stores the next date and rule of a completed repeating to-do in op.Next, with the seconds by which the due
// time moves. If the series continues, it also reopens e on that date.
func (p *planner) planNext(op *todo.Op, e *state) error {
	zone := p.zone(op.List, &e.Entry)
	date, repeat, continues, err := recur.Next(&e.Entry, p.countsFrom(op, &e.Entry, zone).In(zone))
	if err != nil {
		return err
	}
	op.Next = &todo.Next{Date: date, Repeat: repeat}
	if !continues {
		return nil
	}

	oldDue, _ := due.At(&e.Entry, zone)
	more := *e.More
	more.Repeat = repeat
	more.Start = movedDate(more.Start, e.Date, date) // the start keeps its distance from the due date
	e.Done = false
	e.Date = date
	e.More = &more
	newDue, _ := due.At(&e.Entry, zone)
	op.Next.Shift = int64(newDue.Sub(oldDue) / time.Second)
	return nil
}

// zone returns the zone in which the dates of a repeating to-do are counted.
func (p *planner) zone(list string, e *todo.Entry) *time.Location {
	zone, err := due.Zone(e.More.TZ)
	if err != nil && (e.More.Time == "" || p.takesReadersZone(list)) {
		zone = p.reader
	}
	if zone == nil {
		l, _ := p.view.List(list)
		zone = due.ZoneOf(&l)
	}
	return zone
}

// countsFrom returns the time from which the next date of a completed or skipped to-do is counted. An early skip of a to-do that
// repeats from its completion counts from the due date. Otherwise it could lead to the same date again.
func (p *planner) countsFrom(op *todo.Op, e *todo.Entry, zone *time.Location) time.Time {
	if op.Action != todo.Skip {
		return time.UnixMilli(min(e.More.Completed, p.now.UnixMilli()))
	}
	made := time.UnixMilli(op.MadeAt(e, p.now.UnixMilli()))
	if day, err := time.ParseInLocation(time.DateOnly, e.Date, zone); err == nil && e.More.RepeatFrom == todo.FromDone && day.After(made) {
		return day.Add(12 * time.Hour) // some zones lack midnight on the day of a clock change
	}
	return made
}

// zoneView is a View that knows what a write does to time zones. fsm.View describes its methods.
type zoneView interface {
	ZoneAfter(list, sent string) string
	SentZone(list, sent string) string
}

// takesReadersZone reports whether a list is in the reader's zone after the command. If not, its times and their dates stay in its own.
func (p *planner) takesReadersZone(list string) bool {
	zones, ok := p.view.(zoneView)
	return !ok || p.reader != nil && zones.ZoneAfter(list, p.reader.String()) == p.reader.String()
}

// movedDate moves a date by the days between two others.
func movedDate(date, from, to string) string {
	at, err := time.Parse(time.DateOnly, date)
	if err != nil {
		return date
	}
	a, _ := time.Parse(time.DateOnly, from)
	b, _ := time.Parse(time.DateOnly, to)
	return at.Add(b.Sub(a)).Format(time.DateOnly)
}
