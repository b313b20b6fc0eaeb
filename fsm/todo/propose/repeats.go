package propose

import (
	"fmt"
	"slices"
	"time"

	"todod/fsm/todo"
	"todod/fsm/todo/due"
	"todod/fsm/todo/recur"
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

// Repeats computes, in place, the next occurrence of each repeating to-do that a command completes. It records the
// to-do's rev, and Apply refuses the command if that rev has changed. The completion day is taken in the to-do's zone,
// else the reader's, else (if reader is nil) the list's. An operation that already names a different rev is left
// unchanged. Repeats fails with a *todo.Invalid for a rule that this program cannot parse.
func Repeats(c *todo.Command, view View, now time.Time, reader *time.Location) error {
	p := planner{c: c, view: view, now: now, reader: reader, seen: map[todo.Ref]*state{}, made: make([]*state, len(c.Ops))}
	for i := range c.Ops {
		if err := p.op(i); err != nil {
			if inv, ok := err.(*todo.Invalid); ok && c.Batch {
				inv.Field = fmt.Sprintf("commands[%d].%s", i, inv.Field)
			}
			return err
		}
	}
	return nil
}

// planner is the state of Repeats.
type planner struct {
	c      *todo.Command
	view   View
	now    time.Time
	reader *time.Location

	seen map[todo.Ref]*state // to-dos after the operations so far
	made []*state            // the to-do that each operation creates, nil for none
}

// state is a to-do in the middle of a command. One that the command created has no rev yet. If it is a copy, the
// operation that copied it names the rev of the original.
type state struct {
	todo.Entry
	before uint64   // its rev before the command
	from   *todo.Op // the operation that moved or copied it
	of     uint64   // the rev of the original
}

func (p *planner) op(i int) error {
	op := &p.c.Ops[i]
	switch op.Kind {
	case todo.Add:
		e := todo.Added(todo.Entry{Done: op.Fields.Done}, &op.Fields)
		p.made[i] = &state{Entry: e}
	case todo.Move, todo.Copy:
		if e := p.target(op); e != nil {
			p.made[i] = &state{Entry: e.Entry, from: op, of: e.before}
		}
	case todo.Put, todo.Patch:
		if e := p.target(op); e != nil && (op.At == 0 || op.At == e.before) {
			return p.next(op, e)
		}
	}
	return nil
}

// target returns the to-do that an operation names, nil if there is none.
func (p *planner) target(op *todo.Op) *state {
	if i := op.IDOf; i > 0 && i <= uint64(len(p.made)) {
		return p.made[i-1]
	}
	name := todo.Ref{List: op.List, ID: op.ID}
	if e := p.seen[name]; e != nil {
		return e
	}
	e, ok := p.view.Entry(op.List, op.ID)
	if !ok {
		return nil
	}
	p.seen[name] = &state{Entry: e, before: e.Rev}
	return p.seen[name]
}

// next computes one operation and applies it to e.
func (p *planner) next(op *todo.Op, e *state) error {
	after := todo.Changed(op, &e.Entry, p.now.UnixMilli())
	doing := after.Done && !e.Done && after.More.Get().Repeat != ""
	e.Entry = after
	if !doing || after.Date == "" { // Apply refuses a repeat without a date
		return nil
	}
	zone, err := due.Zone(after.More.TZ)
	if err != nil {
		zone = p.reader
	}
	if zone == nil {
		list, _ := p.view.List(op.List)
		zone = due.ZoneOf(&list)
	}
	date, repeat, more, err := recur.Next(&after, p.now.In(zone))
	if err != nil {
		return err
	}
	op.At, op.Next = e.before, &todo.Next{Date: date, Repeat: repeat}
	if e.from != nil && e.from.At == 0 {
		e.from.At = e.of
	}
	if !more {
		return nil
	}
	was, _ := due.At(&after, zone)
	m := *after.More
	m.Repeat = repeat
	e.Done, e.Date, e.More = false, date, &m
	is, _ := due.At(&e.Entry, zone)
	op.Next.Shift = int64(is.Sub(was) / time.Second)
	return nil
}
