package kv_test

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"time"

	"todod/httpapi/api/kv"
)

func ExampleStore_Get() {
	ctx := context.Background()
	store := newStore()
	check(store.Put(ctx, "db/host", "10.0.0.7"))

	host, _, err := store.Get(ctx, "db/host")
	check(err)
	fmt.Println(host)

	_, _, err = store.Get(ctx, "db/port")
	fmt.Println(errors.Is(err, kv.ErrNotFound))
	// Output:
	// 10.0.0.7
	// true
}

// A value is any bytes.
func ExampleStore_Put() {
	ctx := context.Background()
	store := newStore()

	check(store.Put(ctx, "logo", string([]byte{0x89, 'P', 'N', 'G'})))

	logo, _, err := store.Get(ctx, "logo")
	check(err)
	fmt.Printf("%x\n", logo)
	// Output: 89504e47
}

func ExampleStore_Delete() {
	ctx := context.Background()
	store := newStore()
	check(store.Put(ctx, "password", "secret"))

	check(store.Delete(ctx, "password"))
	check(store.Delete(ctx, "password")) // a missing key is no error

	_, _, err := store.Get(ctx, "password")
	fmt.Println(err)
	// Output: there is no such key
}

func ExampleStore_DeletePrefix() {
	ctx := context.Background()
	store := newStore()
	check(store.Commit(ctx, kv.Put("cache/a", "1"), kv.Put("cache/b", "2"), kv.Put("mode", "blue")))

	check(store.DeletePrefix(ctx, "cache/"))

	all, err := store.List(ctx, "")
	check(err)
	fmt.Println(all)
	// Output: map[mode:blue]
}

// Ten goroutines count, and none overwrites another's count.
func ExampleStore_Update() {
	ctx := context.Background()
	store := newStore()

	increment := func(old string) (string, error) {
		if old == "" {
			return "1", nil
		}
		n, err := strconv.Atoi(old)
		return strconv.Itoa(n + 1), err
	}
	var counters sync.WaitGroup
	for range 10 {
		counters.Go(func() { check(store.Update(ctx, "visits", increment)) })
	}
	counters.Wait()

	visits, _, err := store.Get(ctx, "visits")
	check(err)
	fmt.Println(visits)
	// Output: 10
}

// Two keys change together, and only if nobody has changed the first since it was read.
func ExampleStore_Commit() {
	ctx := context.Background()
	store := newStore()
	check(store.Put(ctx, "mode", "blue"))
	_, version, err := store.Get(ctx, "mode")
	check(err)

	steps := []kv.Op{
		kv.If("mode", version),
		kv.Put("mode", "green"),
		kv.Put("draining", "blue").For(time.Minute),
	}
	fmt.Println(store.Commit(ctx, steps...))
	fmt.Println(errors.Is(store.Commit(ctx, steps...), kv.ErrChanged))
	// Output:
	// <nil>
	// true
}

func ExampleStore_List() {
	ctx := context.Background()
	store := newStore()
	check(store.Commit(ctx, kv.Put("db/host", "10.0.0.7"), kv.Put("db/port", "5432"), kv.Put("mode", "blue")))

	db, err := store.List(ctx, "db/")
	check(err)
	fmt.Println(db)
	// Output: map[db/host:10.0.0.7 db/port:5432]
}

// The loop gets the present configuration, and then each new one.
func ExampleStore_Follow() {
	ctx := context.Background()
	store := newStore()
	check(store.Commit(ctx, kv.Put("db/host", "10.0.0.7"), kv.Put("db/port", "5432")))

	for config, err := range store.Follow(ctx, "db/") {
		check(err)
		fmt.Println(config.Values, config.Changed)
		if config.Values["db/host"] == "10.0.0.8" {
			break
		}
		check(store.Put(ctx, "db/host", "10.0.0.8"))
	}
	// Output:
	// map[db/host:10.0.0.7 db/port:5432] [db/host db/port]
	// map[db/host:10.0.0.8 db/port:5432] [db/host]
}

// The leader announces its address. Its write is refused if it has lost the key, even if it has not noticed that yet.
func ExampleStore_Lead() {
	ctx := context.Background()
	store := newStore()

	check(store.Lead(ctx, "leader", "10.0.0.7:8080", 15*time.Second, func(ctx context.Context, held kv.Op) error {
		address, _, err := store.Get(ctx, "leader")
		if err != nil {
			return err
		}
		fmt.Println("the leader is at", address)
		return store.Commit(ctx, held, kv.Put("report", "sent"))
	}))

	all, err := store.List(ctx, "")
	check(err)
	fmt.Println(all)
	// Output:
	// the leader is at 10.0.0.7:8080
	// map[report:sent]
}
