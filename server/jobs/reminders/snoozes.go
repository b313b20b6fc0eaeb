package reminders

import (
	"context"
	"time"

	"todod/fsm"
	"todod/fsm/machine"
)

// endSnoozes proposes TypeWake whenever a snooze is due. The command has no payload, so proposing it twice does no harm.
func (l *Leader) endSnoozes(ctx context.Context) {
	var jumps jumpDetector
	for ctx.Err() == nil {
		_, replicaChanged := l.Replica.Reminders()
		now, pause := l.trustedNow(&jumps)

		next := never
		if err := l.Replica.Read(func(v *fsm.View) {
			if at, ok := v.NextWake(); ok {
				next = at
			}
		}); err != nil {
			return // the replica is damaged, and the node stops
		}

		switch {
		case pause > 0: // the clock is not trusted yet
		case next > now.UnixMilli():
			pause = untilNext(next, now)
		case l.commit(fsm.TypeWake, nil) != nil:
			pause = retryPause
			replicaChanged = nil // a change of the replica must not cut this pause short
		default:
			pause = pollPause
		}
		wait(ctx, pause, replicaChanged, nil)
	}
}

// trustedNow returns the time, or how long to wait until the clock can be trusted.
func (l *Leader) trustedNow(jumps *jumpDetector) (time.Time, time.Duration) {
	now, err := l.Now()
	if err != nil {
		return now, retryPause
	}
	return now, max(jumps.holdOff(now), 0)
}

// untilNext returns how long to wait for an instant in Unix ms. That is at most clockCheck, unless nothing is planned.
func untilNext(next int64, now time.Time) time.Duration {
	if next == never {
		return 24 * time.Hour // only a change of the replica plans something, and that ends the wait
	}
	return time.UnixMilli(min(next, now.Add(clockCheck).UnixMilli())).Sub(now)
}

// commit proposes a command and waits for its result.
func (l *Leader) commit(typ machine.Type, payload []byte) error {
	applied := make(chan error, 1)
	l.Propose(typ, "", payload, func(_ fsm.Result, err error) { applied <- err })
	return <-applied
}
