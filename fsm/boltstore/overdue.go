package boltstore

import (
	"context"
	"errors"
	"time"
)

const (
	// viewGrace is how long Replace waits for open views before it asks them to close. Only a view that waits for a
	// client takes longer.
	viewGrace = time.Second

	// A period ends when flushes have written periodBytes in it and it has lasted periodTime. The bytes protect a slow
	// client of a quiet node, and the time protects an ordinary request to a busy one.
	periodBytes = 32 << 20
	periodTime  = 5 * time.Second
)

var errOldView = errors.New("too much was written while the client was reading")

// Overdue returns a context that ends when the rows that View returned must be released: Replace has waited viewGrace
// for them, or they have kept bolt from reusing pages for a whole period. It is nil for zero Rows.
func (s *Store) Overdue(r Rows) context.Context {
	if r.inFile == nil {
		return nil
	}
	return r.inFile.overdue
}

// viewAges groups the views of one file by the period in which they were opened. A view is overdue when the following
// period ends.
type viewAges struct {
	all              *streams        // the parent of all periods
	young            context.Context // of the current period
	endYoung, endOld context.CancelCauseFunc

	lasted  *time.Timer // fires when the current period has lasted periodTime
	written int64       // Store.bytesFlushed when it began
}

func newViewAges(written int64) *viewAges {
	a := &viewAges{all: newStreams(), endOld: func(error) {}}
	a.beginPeriod(written)
	return a
}

func (a *viewAges) beginPeriod(written int64) {
	a.young, a.endYoung = context.WithCancelCause(a.all)
	a.lasted, a.written = time.NewTimer(periodTime), written
}

// advance ends the current period if it is over. Call it after each flush.
func (a *viewAges) advance(written int64) {
	if written-a.written < periodBytes {
		return
	}
	select {
	case <-a.lasted.C:
		a.endOld(errOldView)
		a.endOld = a.endYoung
		a.beginPeriod(written)
	default:
	}
}
