package api_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"strconv"
	"sync"

	"todod/httpapi/api"
)

// The examples call connect, which starts a node for them. A program gets its client from api.NewClient.

// A put replaces the whole to-do. A patch with Create keeps the fields that it does not name.
func ExampleClient_PutKey() {
	client, stop := connect()
	defer stop()
	ctx := context.Background()

	entry := api.NewEntry{Title: "Fix the login", Date: "2030-02-01"}
	stored, meta, err := client.PutKey(ctx, "work", "gh-12", entry, api.WriteOptions{})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(meta.Created, stored.Title, stored.Date)

	patch := api.EntryPatch{Title: new("Fix the sign-in")}
	stored, meta, err = client.PatchKey(ctx, "work", "gh-12", patch, api.WriteOptions{Create: true})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(meta.Created, stored.Title, stored.Date)
	// Output:
	// true Fix the login 2030-02-01
	// false Fix the sign-in 2030-02-01
}

// Ten goroutines increment one counter. A put whose ETag is outdated is refused, and its goroutine reads again.
func Example_compareAndSwap() {
	client, stop := connect()
	defer stop()
	ctx := context.Background()
	if _, _, err := client.PutKey(ctx, "work", "counter", api.NewEntry{Title: "0"}, api.WriteOptions{}); err != nil {
		log.Fatal(err)
	}

	increment := func() error {
		read, _, err := client.GetKey(ctx, "work", "counter", api.ReadOptions{})
		if err != nil {
			return err
		}
		count, err := strconv.Atoi(read.Title)
		if err != nil {
			return err
		}
		changed := read.AsNew()
		changed.Title = strconv.Itoa(count + 1)
		_, _, err = client.PutKey(ctx, "work", "counter", changed, api.WriteOptions{IfMatch: read.ETag})
		return err
	}
	var writers sync.WaitGroup
	for range 10 {
		writers.Go(func() {
			err := increment()
			for errors.Is(err, api.CodePrecondition) {
				err = increment()
			}
			if err != nil {
				log.Fatal(err)
			}
		})
	}
	writers.Wait()

	counter, _, err := client.GetKey(ctx, "work", "counter", api.ReadOptions{})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(counter.Title)
	// Output: 10
}
