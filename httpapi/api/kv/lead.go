package kv

import (
	"context"
	"errors"
	"math"
	"time"

	"todod/httpapi/api"
)

// Lead waits until a key is missing, puts the value, and keeps the key while work runs. Then it deletes the key, and
// returns the error of work. So of all callers, one works at a time, and the value tells others which. A service also
// registers itself that way, under a key of its own.
//
// If the process dies, the key expires after ttl. That is from one second to 24 hours, and 15 seconds outlast the failure
// of a node. If the key is lost, Lead cancels the context of work and fails with [ErrLockLost]. A paused process notices
// that too late. So work should begin each [Store.Commit] with the step held, which gives [ErrChanged] once the key is lost.
//
// Lead fails at once if the key exists without a lifetime.
func (s *Store) Lead(ctx context.Context, key, value string, ttl time.Duration, work func(ctx context.Context, held Op) error) error {
	const forever = math.MaxInt64

	var workErr error
	err := s.client.Lead(ctx, s.list, key, value, ttl, forever, func(ctx context.Context, id uint64) error {
		held := Op{api.Command{Op: "check", ID: id, IfMatch: "*"}}
		workErr = work(ctx, held)
		return nil
	})
	switch {
	case err == nil:
		return workErr
	case errors.Is(err, api.ErrLockPermanent):
		return &failure{text: api.ErrLockPermanent.Error() + ": use another key, or delete it", cause: api.ErrLockPermanent}
	}
	return errors.Join(storeError(err), workErr)
}
