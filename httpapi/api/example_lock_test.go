package api_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"time"

	"todod/httpapi/api"
)

// lock is one contender for a lock that others take over when its holder dies. All contenders must use the same lease.
type lock struct {
	client    *api.Client
	list, key string
	lease     time.Duration // how long a holder may work after it sent a renewal
	id        string        // random, and different for each contender

	count int       // makes each value new, because a put of the same value keeps the ETag
	etag  string    // of the last successful put
	until time.Time // the holder must stop working by then
}

// acquire waits until the key is missing, or has kept one ETag for twice the lease, and then takes the lock.
func (l *lock) acquire(ctx context.Context) error {
	var seen string
	var since time.Time
	poll := time.Tick(l.lease / 10)

	for ; ctx.Err() == nil; <-poll {
		_, meta, err := l.client.GetValue(ctx, l.list, l.key, api.ReadOptions{Consistency: "linearizable"})
		switch {
		case errors.Is(err, api.CodeNotFound):
			err = l.put(ctx, api.WriteOptions{IfNoneMatch: "*"})
		case err != nil:
			return err
		case meta.ETag != seen:
			seen, since = meta.ETag, time.Now()
			continue
		case time.Since(since) <= 2*l.lease: // the margin allows for clocks that run at different rates
			continue
		default:
			err = l.put(ctx, api.WriteOptions{IfMatch: seen})
		}

		if !errors.Is(err, api.CodePrecondition) { // otherwise another contender was first
			return err
		}
	}
	return ctx.Err()
}

// renew extends until. It fails with CodePrecondition if another contender has taken the lock over.
func (l *lock) renew(ctx context.Context) error {
	return l.put(ctx, api.WriteOptions{IfMatch: l.etag})
}

// put stores the next value. The client retries with the same idempotency key, so a lost answer does not lose the lock.
func (l *lock) put(ctx context.Context, condition api.WriteOptions) error {
	l.count++
	sent := time.Now()
	meta, err := l.client.PutValue(ctx, l.list, l.key, fmt.Sprint(l.id, " ", l.count), condition)
	if err != nil {
		return err
	}
	l.etag, l.until = meta.ETag, sent.Add(l.lease)
	return nil
}

// release frees the lock, unless another contender has taken it over.
func (l *lock) release(ctx context.Context) error {
	_, err := l.client.DeleteValue(ctx, l.list, l.key, api.WriteOptions{IfMatch: l.etag})
	return err
}

// A worker holds a lock for three steps. Each step must end with the lease, and the worker renews the lease after it.
// A worker that is paused can still act late, so use the lock only for work that survives that.
func Example_lock() {
	client, stop := connect()
	defer stop()
	ctx := context.Background()

	l := &lock{client: client, list: "app", key: "lock", lease: time.Minute, id: api.NewKey()}
	if err := l.acquire(ctx); err != nil {
		log.Fatal(err)
	}

	for step := range 3 {
		leased, cancel := context.WithDeadline(ctx, l.until)
		_, err := client.PutValue(leased, "app", "progress", fmt.Sprint("step ", step), api.WriteOptions{})
		cancel()
		if err == nil {
			err = l.renew(ctx)
		}
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println("finished step", step)
	}

	if err := l.release(ctx); err != nil {
		log.Fatal(err)
	}
	// Output:
	// finished step 0
	// finished step 1
	// finished step 2
}
