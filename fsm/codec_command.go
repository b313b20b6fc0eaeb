package fsm

import (
	"encoding/binary"
	"fmt"

	"todod/fsm/machine"
	"todod/fsm/todo"
)

// EncodeTodo returns the payload of a TypeTodo command: a byte of flags, the optional values that the flags announce,
// and the operations with their count.
func EncodeTodo(cmd *todo.Command) []byte {
	size := 64 // an estimate, so that long texts and bytes are copied once
	for i := range cmd.Ops {
		op := &cmd.Ops[i]
		size += 128 + len(op.Key) + len(op.Fields.Title) + len(op.Fields.More.Get().Notes) + len(op.Bytes)
	}
	b := append(make([]byte, 0, size), commandFlags(cmd))
	if cmd.Choice != "" {
		b = appendBytes(b, cmd.Choice)
	}
	if cmd.Zone != "" {
		b = appendBytes(b, cmd.Zone)
	}
	if len(cmd.Lists) > 0 {
		b = appendUvarints(appendUvarints(b, uint64(len(cmd.Lists))), cmd.Lists...)
	}

	b = binary.AppendUvarint(b, uint64(len(cmd.Ops)))
	for i := range cmd.Ops {
		op := &cmd.Ops[i]
		b = append(b, byte(op.Kind))
		b = appendUvarints(b, op.ID, uint64(op.Fields.Set))
		b = appendBytes(b, op.List)
		b = appendBytes(b, op.Fields.Title)
		b = appendBytes(b, op.Fields.Date)
		b = appendBool(b, op.Fields.Done)
		b = appendETags(b, op.If.Match)
		b = appendETags(b, op.If.NoneMatch)
		b = appendOperands(b, op)
	}

	return b
}

func appendETags(b []byte, tags []todo.ETag) []byte {
	b = binary.AppendUvarint(b, uint64(len(tags)))
	for _, t := range tags {
		b = appendUvarints(b, t.Epoch, t.Rev)
	}
	return b
}

// A command has one byte of flags.
const (
	batchFlag  = 1
	choiceFlag = 2
	zoneFlag   = 4
	quietFlag  = 8
	listsFlag  = 16

	unplannedFlag  = 32
	minimalFlag    = 64
	trashToDosFlag = 128
)

// commandFlags returns the first byte of an encoded command. It holds the booleans, and says which optional values follow.
func commandFlags(cmd *todo.Command) (f byte) {
	if cmd.Batch {
		f |= batchFlag
	}
	if cmd.Choice != "" {
		f |= choiceFlag
	}
	if cmd.Zone != "" {
		f |= zoneFlag
	}
	if len(cmd.Lists) > 0 {
		f |= listsFlag
	}
	if cmd.Quiet {
		f |= quietFlag
	}
	if cmd.Unplanned {
		f |= unplannedFlag
	}
	if cmd.Minimal {
		f |= minimalFlag
	}
	if cmd.TrashToDos {
		f |= trashToDosFlag
	}
	return f
}

// DecodeTodo is the reverse of EncodeTodo. It fails with ErrDamaged, or with ErrUnknown for an operation or a field
// that this program does not know. Ignoring it would make the nodes diverge.
func DecodeTodo(b []byte) (cmd todo.Command, err error) {
	r := &reader{unread: b, lasting: true}
	f := r.byte()
	cmd.Batch = f&batchFlag != 0
	if f&choiceFlag != 0 {
		cmd.Choice = r.string()
	}
	if f&zoneFlag != 0 {
		cmd.Zone = r.string()
	}
	if f&listsFlag != 0 {
		for range r.count(1) {
			cmd.Lists = append(cmd.Lists, r.uvarint())
		}
	}
	cmd.Quiet = f&quietFlag != 0
	cmd.Unplanned = f&unplannedFlag != 0
	cmd.Minimal = f&minimalFlag != 0
	cmd.TrashToDos = f&trashToDosFlag != 0
	r.require(f == commandFlags(&cmd)) // no unknown flag, and none for an empty value

	cmd.Ops = make([]todo.Op, r.count(10)) // each takes at least 10 bytes
	for i := range cmd.Ops {
		op := &cmd.Ops[i]
		op.Kind = todo.Kind(r.byte())
		op.ID = r.uvarint()
		op.Fields.Set = todo.FieldSet(r.uvarint())
		op.List = r.string()
		op.Fields.Title = r.string()
		op.Fields.Date = r.string()
		op.Fields.Done = r.bool()
		op.If.Match = r.etags()
		op.If.NoneMatch = r.etags()
		r.operands(op)
		r.unknown = r.unknown || !op.Known()
	}

	switch err := r.end(); {
	case r.unknown && !r.malformed:
		return todo.Command{}, fmt.Errorf("command on lists: %w", machine.ErrUnknown)
	case err != nil:
		return todo.Command{}, fmt.Errorf("command on lists: %w", machine.ErrDamaged)
	}
	return cmd, nil
}

func (r *reader) etags() []todo.ETag {
	n := r.count(2) // each takes at least 2 bytes
	if n == 0 {
		return nil
	}
	tags := make([]todo.ETag, n)
	for i := range tags {
		tags[i] = todo.ETag{Epoch: r.uvarint(), Rev: r.uvarint()}
	}
	return tags
}

// The optional operands of todo.Op. They are stored: never renumber.
const (
	opMore  = 1
	opAt    = 2
	opRev   = 4
	opTo    = 5
	opWhere = 6
	opIDOf  = 7
	opUnder = 8 // ParentOf
	opNext  = 9
	opMay   = 10
	opList  = 20

	opDerived = 11
	opSection = 21

	opMade    = 12
	opAction  = 13
	opSeen    = 19
	opListing = 22

	opComments = 23
	opComment  = 24

	opDefaultReminder = 18

	opKey = 25

	opCreate    = 26
	opMissingOK = 27

	opBytes = 28

	opPurge = 29

	opSubtasksAsOf = 33
)

// appendOperands appends the optional operands of an operation that are set, in the order of their numbers. A 0 ends them.
// An operand with several parts is encoded first, and then appended as one text.
func appendOperands(b []byte, op *todo.Op) []byte {
	if op.Fields.More != nil {
		more := appendMore(make([]byte, 0, 64+len(op.Fields.More.Notes)), op.Fields.More)
		b = appendBytes(append(b, opMore), more)
	}
	b = appendNumber(b, opAt, op.At)
	b = appendNumber(b, opRev, op.Rev)
	b = appendText(b, opTo, op.To)
	if op.Where != (todo.Where{}) {
		b = appendText(b, opWhere, string(appendUvarints(nil, uint64(op.Where.Rel), op.Where.Neighbor)))
	}
	b = appendNumber(b, opIDOf, op.IDOf)
	b = appendNumber(b, opUnder, op.ParentOf)
	if op.Next != nil {
		next := appendBytes(appendBytes(nil, op.Next.Date), op.Next.Repeat)
		b = appendText(b, opNext, string(appendUvarints(next, uint64(op.Next.Shift))))
	}
	b = appendNumber(b, opMay, uint64(op.May))
	if f := op.Derived; f != nil {
		derived := appendBytes(appendUvarints(nil, uint64(f.Set)), f.Date)
		b = appendText(b, opDerived, string(appendMore(derived, f.More)))
	}
	b = appendNumber(b, opMade, uint64(op.Made))
	b = appendNumber(b, opAction, uint64(op.Action))
	b = appendFlag(b, opDefaultReminder, op.DefaultReminder)
	b = appendNumber(b, opSeen, op.Seen)

	if f := op.ListFields; f != nil {
		b = appendText(b, opList, string(appendListFields(nil, f)))
	}
	if c := op.Section; c != nil {
		b = appendText(b, opSection, string(appendBytes(appendBytes(nil, c.From), c.To)))
	}
	if p := op.Listing; p != nil {
		b = appendText(b, opListing, string(appendBytes(appendBytes(appendBytes(nil, p.Name), p.Before), p.After)))
	}

	b = appendText(b, opComments, string(appendComments(nil, op.Comments)))
	b = appendNumber(b, opComment, op.Comment)
	b = appendText(b, opKey, op.Key)
	b = appendFlag(b, opCreate, op.Create)
	b = appendFlag(b, opMissingOK, op.MissingOK)
	if len(op.Bytes) > 0 {
		b = appendBytes(append(b, opBytes), op.Bytes)
	}
	b = appendFlag(b, opPurge, op.Purge)
	b = appendNumber(b, opSubtasksAsOf, op.SubtasksAsOf)

	return append(b, 0)
}

// appendFlag appends an operand that is true as the number 1.
func appendFlag(b []byte, number byte, on bool) []byte {
	if !on {
		return b
	}
	return appendNumber(b, number, 1)
}

// flag reads the value that appendFlag wrote.
func (r *reader) flag() bool {
	r.malformed = r.nonzero() != 1 || r.malformed
	return true
}

// operands reads the optional operands of an operation into op. An unknown one marks the input as written by a newer
// program.
func (r *reader) operands(op *todo.Op) {
	r.fields(func(number byte, in *reader) {
		switch number {
		case opMore:
			op.Fields.More = in.more()
		case opAt:
			op.At = in.nonzero()
		case opTo:
			op.To = in.rest()
		case opKey:
			op.Key = in.rest()
		case opIDOf:
			op.IDOf = in.nonzero()
		case opUnder:
			op.ParentOf = in.nonzero()
		case opList:
			op.ListFields = in.listFields()
		case opSection:
			op.Section = &todo.SectionChange{From: in.string(), To: in.string()}
		case opListing:
			op.Listing = &todo.SectionPlace{Name: in.string(), Before: in.string(), After: in.string()}
		case opComments:
			op.Comments = in.comments()
		case opComment:
			op.Comment = in.nonzero()
		case opMade:
			op.Made = int64(in.nonzero())
		case opSeen:
			op.Seen = in.nonzero()
		case opAction:
			op.Action = todo.Action(in.nonzeroByte())
		case opDefaultReminder:
			op.DefaultReminder = in.flag()
		case opCreate:
			op.Create = in.flag()
		case opMissingOK:
			op.MissingOK = in.flag()
		case opPurge:
			op.Purge = in.flag()
		case opSubtasksAsOf:
			op.SubtasksAsOf = in.nonzero()
		case opBytes:
			in.malformed = in.malformed || len(in.unread) == 0
			op.Bytes, in.unread = in.unread, nil // a slice of the input
		case opWhere:
			op.Where.Rel = todo.Rel(in.nonzeroByte())
			op.Where.Neighbor = in.uvarint()
		case opNext:
			op.Next = &todo.Next{Date: in.string(), Repeat: in.string(), Shift: in.int()}
		case opDerived:
			op.Derived = (&todo.Fields{Set: todo.FieldSet(in.uvarint()), Date: in.string()})
			if len(in.unread) > 0 {
				op.Derived.More = in.more()
			}
		case opMay:
			op.May = todo.Right(in.nonzeroByte())
		case opRev:
			op.Rev = in.nonzero()
		default:
			r.unknown = true
			in.unread = nil // skip the value
		}
	})
}
