package api

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// acquire tries to take the lock until wait has passed.
func (l *lock) acquire(ctx context.Context, wait time.Duration) error {
	began := time.Now()
	for {
		err := l.takeIfFree(ctx)
		worthRetrying := errors.Is(err, ErrLockHeld) || isRetryable(err)
		if !worthRetrying || time.Since(began) >= wait {
			return err
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("%w: %w", ctx.Err(), err)
		case <-time.After(lockPoll):
		}
	}
}

// takeIfFree creates the key if it is missing. While an earlier claim may have been stored, it repeats that claim instead,
// because a read cannot tell this contender's key from another's.
func (l *lock) takeIfFree(ctx context.Context) error {
	if !l.claim.mayBeStored {
		// Read first, because even a refused put is written to the log.
		current, _, err := l.client.GetKey(ctx, l.list, l.key, ReadOptions{})
		switch {
		case err == nil:
			return l.whyTaken(current)
		case !errors.Is(err, CodeNotFound):
			return err
		}
		l.claim = newLockPut(Command{IfNoneMatch: "*"})
	}

	ctx, cancel := context.WithTimeout(ctx, l.patience())
	defer cancel()
	err := l.send(ctx, &l.claim)
	if err == nil && time.Since(l.sentAt) > l.ttl/3 { // the answer came late, so the work would get too little time
		l.claim = newLockPut(Command{IfMatch: l.entry.ETag})
		l.claim.mayBeStored = true // the key is this contender's, even if the renewal never arrives
		err = l.send(ctx, &l.claim)
	}

	// Another contender was faster, or the key has expired before its answer came.
	if errors.Is(err, CodePrecondition) || errors.Is(err, CodeAnswerLost) {
		l.claim = lockPut{}
		return ErrLockHeld
	}
	return err
}

// withdraw releases a claim that may have been stored, which would otherwise block everybody until it expires. It repeats the
// claim to learn the outcome, so no earlier try can be applied later either. If that takes longer than l.patience, it goes on in
// the background for up to one lifetime.
func (l *lock) withdraw(ctx context.Context) {
	ctx = context.WithoutCancel(ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		for began := time.Now(); time.Since(began) < l.ttl; {
			bounded, cancel := context.WithTimeout(ctx, l.patience())
			err := l.send(bounded, &l.claim)
			cancel()
			if err == nil {
				_ = l.release(ctx) // or else the key expires
			}
			if !isRetryable(err) {
				return
			}
		}
	}()

	select {
	case <-done:
	case <-time.After(l.patience()):
	}
}

// whyTaken returns ErrLockHeld or ErrLockPermanent for a key that exists.
func (l *lock) whyTaken(current Entry) error {
	if current.TTL != 0 {
		l.rival = current
		l.rivalUntil = time.Now().Add(time.Duration(current.TTL) * time.Second)
		return ErrLockHeld
	}
	// An edit, such as a tick, has removed the lifetime during the wait. A living holder still deletes the key.
	if isSameHold(&current, &l.rival) && time.Now().Before(l.rivalUntil) {
		return ErrLockHeld
	}
	return fmt.Errorf("%w: use another key, or call DeleteValue for %q in %q", ErrLockPermanent, l.key, l.list)
}
