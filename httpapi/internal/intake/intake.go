// Package intake turns what other programs wrote into valid to-dos. It reads their text, dates and time zones, and repairs values
// that break a rule. Packages format and ical share it.
package intake

import (
	"fmt"

	"todod/fsm/todo"
	"todod/httpapi/api"
)

// The limits of a to-do in a file, each with its reason.
const (
	// MaxRecord limits the bytes of one to-do in a file. A to-do has up to 16 KiB of notes and 16 KiB of other properties.
	// Escaping every character as \u0000 makes it six times as long.
	MaxRecord = 512 << 10
	// HeadBytes is how much of a file format.Open searches for a signature or a header.
	HeadBytes = 32 << 10
	// MaxKept limits the bytes of other programs' data in x. JSON encoding may double them.
	MaxKept = todo.MaxX / 2
	// MaxNesting is the maximum nesting depth of JSON. Real values of x are shallow.
	MaxNesting = 64
)

// UIDSuffix is the suffix of generated UIDs. An import matches to-dos by UID, which makes it idempotent, so it generates a UID for
// each to-do without one.
const UIDSuffix = "@todod"

// Todo is a to-do in a file or in a calendar object.
type Todo struct {
	api.Entry
	Above   string        // UID of its parent, in formats that name parents by UID
	Line    int           // its first line in the file, counted from 1
	Remarks []string      // warnings about lost values, one sentence each
	Names   todo.FieldSet // those of todo.KeptFields that an import sets even if they are empty
	Reread  todo.FieldSet // the fields that release 0.3.0 may have read differently

	OtherSection string         // its section, column or heading in another program
	Unread       []string       // the words of its schedule that were not understood, as lines for the notes
	Keep         map[string]any // data of other programs, to be stored in x
}

// Fault describes an unreadable part of a text.
type Fault struct {
	Line   int
	Reason string // a sentence, without the line number
	End    bool   // nothing after it can be read
	Extra  bool   // only a notice: an item other than a to-do was skipped
	Needs  string // the parameter of an import that may resolve it, if any

	Undecodable bool // with End: the line is invalid in the encoding of the file
}

func (f *Fault) Error() string { return fmt.Sprintf("line %d: %s", f.Line, f.Reason) }
