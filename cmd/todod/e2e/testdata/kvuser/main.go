// Command kvuser uses the package kv as a service would, until its input ends. Its arguments are the addresses of the nodes.
package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"todod/httpapi/api"
	"todod/httpapi/api/kv"
)

func main() {
	addrs := os.Args[1:]
	authorities := map[string]string{}
	for _, addr := range addrs {
		authorities[addr] = os.Getenv("AUTHORITY")
	}
	client, err := api.NewClient(addrs, api.Options{Token: os.Getenv("TOKEN"), Authorities: authorities, Patience: time.Minute})
	check(err)
	store := kv.New(client, "app")

	// The process leads for as long as it works, so its key must outlast each failover.
	check(store.Lead(context.Background(), "leader", "10.0.0.7:80", 30*time.Second, func(ctx context.Context, held kv.Op) error {
		work(ctx, store, held)
		return nil
	}))

	check(store.DeletePrefix(context.Background(), "pair/"))
	check(store.Delete(context.Background(), "count"))
	left, err := store.List(context.Background(), "")
	check(err)
	if len(left) > 0 {
		log.Fatalf("keys are left: %v", left)
	}
	fmt.Println("ok")
}

// work counts with four goroutines, and keeps two keys equal with a fifth. It returns when the input has ended, and
// Follow has yielded the last pair.
func work(ctx context.Context, store *kv.Store, held kv.Op) {
	var stopping atomic.Bool
	var updates atomic.Int64
	var workers sync.WaitGroup
	for range 4 {
		workers.Go(func() {
			for !stopping.Load() {
				check(store.Update(ctx, "count", increment))
				updates.Add(1)
			}
		})
	}
	workers.Go(func() {
		for n := 0; !stopping.Load(); n++ {
			check(store.Commit(ctx, held, kv.Put("pair/a", strconv.Itoa(n)), kv.Put("pair/b", strconv.Itoa(n))))
			time.Sleep(5 * time.Millisecond)
		}
		check(store.Commit(ctx, held, kv.Put("pair/a", "last"), kv.Put("pair/b", "last")))
	})
	workers.Go(func() { followPair(ctx, store) })

	io.Copy(io.Discard, os.Stdin)
	stopping.Store(true)
	workers.Wait()

	count, _, err := store.Get(ctx, "count")
	check(err)
	if count != strconv.FormatInt(updates.Load(), 10) {
		log.Fatalf("%d updates counted to %s", updates.Load(), count)
	}
}

func increment(old string) (string, error) {
	n, _ := strconv.Atoi(old) // a missing key counts as 0
	return strconv.Itoa(n + 1), nil
}

func followPair(ctx context.Context, store *kv.Store) {
	for state, err := range store.Follow(ctx, "pair/") {
		check(err)
		if state.Values["pair/a"] != state.Values["pair/b"] {
			log.Fatalf("a state has half of a commit: %v", state.Values)
		}
		if state.Values["pair/a"] == "last" {
			return
		}
		fmt.Println(state.Values)
	}
	log.Fatalf("Follow has ended: %v", context.Cause(ctx))
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
