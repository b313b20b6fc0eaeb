package api_test

import (
	"context"
	"fmt"
	"log"
	"time"

	"todod/httpapi/api"
)

// A worker writes under a lock. The check refuses the write if the lock is gone, even if the worker has not noticed.
func ExampleClient_WithLock() {
	client, stop := connect()
	defer stop()

	work := func(ctx context.Context, lockID uint64) error {
		_, _, err := client.Batch(ctx, api.Batch{Commands: []api.Command{
			{Op: "check", List: "app", ID: lockID},
			{Op: "put", List: "app", Key: "report", Value: new("sent")},
		}}, api.WriteOptions{})
		return err
	}
	ctx := context.Background()
	if err := client.WithLock(ctx, "app", "nightly", 15*time.Second, work); err != nil {
		log.Fatal(err)
	}

	for v, err := range client.AllValues(ctx, "app", "", api.ReadOptions{}) {
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println(v.Key, v.Value)
	}
	// Output: report sent
}
