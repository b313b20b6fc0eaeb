package localnode

import (
	"context"
	"fmt"
	"time"
)

// maxExtension ends a wait whose state changes for ever, such as a message with the time. It is a multiple of the patience.
const maxExtension = 5

// Patience is a deadline that counts from the last progress, so that a busy machine does not fail a test.
// It is not safe for concurrent use.
type Patience struct {
	limit        time.Duration
	began        time.Time
	lastProgress time.Time
	seenStates   map[string]bool
}

// NewPatience begins a wait that may go without progress for limit.
func NewPatience(limit time.Duration) *Patience {
	now := time.Now()
	return &Patience{limit: limit, began: now, lastProgress: now, seenStates: map[string]bool{}}
}

// HasRunOut takes the present state of a wait, and reports whether to give up. A state that is new counts as progress.
func (p *Patience) HasRunOut(state string) bool {
	if !p.seenStates[state] {
		p.seenStates[state] = true
		p.lastProgress = time.Now()
	}
	return time.Since(p.lastProgress) > p.limit || time.Since(p.began) > maxExtension*p.limit
}

// UntilStalled is Until with a Patience, whose states are the messages of the condition's errors.
func UntilStalled(limit time.Duration, condition func() error) error {
	patience := NewPatience(limit)
	return Until(context.Background(), func() error {
		err := condition()
		if err != nil && patience.HasRunOut(err.Error()) {
			return fmt.Errorf("%w: %w", ErrStop, err)
		}
		return err
	})
}
