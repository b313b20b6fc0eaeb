package api_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"maps"
	"slices"

	"todod/httpapi/api"
)

// keyCopy is a copy of the to-dos of a list whose keys begin with a prefix.
type keyCopy struct {
	client       *api.Client
	list, prefix string

	keys  map[string]api.Entry
	since string // the position in the stream from which the copy must go on
}

// read replaces the copy. The stream then starts at the first page, so no change is missed.
func (c *keyCopy) read(ctx context.Context) error {
	c.keys = map[string]api.Entry{}
	for cursor := ""; ; {
		page, meta, err := c.client.Keys(ctx, c.list, c.prefix, 0, cursor, api.ReadOptions{})
		if err != nil {
			return err
		}
		if cursor == "" {
			c.list = page.List // in the spelling of the events
			c.since = meta.Position()
		}
		for _, entry := range page.Entries {
			c.keys[entry.UID] = entry
		}
		if page.Next == "" {
			return nil
		}
		cursor = page.Next
	}
}

// apply changes the copy by the items of one event. It returns false if the list must be read again.
func (c *keyCopy) apply(items []api.BatchChange) bool {
	for _, item := range items {
		switch {
		case item.ID == 0: // the whole list was deleted, restored, renamed or changed otherwise
			return false
		case item.Op == "delete":
			delete(c.keys, item.UID)
		case item.Entry == nil: // a purge, which follows a delete
		case item.List != c.list: // it has moved to another list
			delete(c.keys, item.Entry.UID)
		default:
			c.keys[item.Entry.UID] = *item.Entry
		}
	}
	return true
}

// follow keeps the copy current until done returns true.
func (c *keyCopy) follow(ctx context.Context, done func() bool) error {
	for !done() {
		for change, err := range c.client.WatchKeys(ctx, c.list, c.prefix, c.since) {
			if errors.Is(err, api.CodeGone) { // the changes are no longer kept
				break
			}
			if err != nil {
				return err
			}
			if !c.apply(change.Items) {
				break
			}
			c.since = change.ID
			if done() {
				return nil
			}
		}
		if err := c.read(ctx); err != nil {
			return err
		}
	}
	return nil
}

// A watcher keeps a copy of some keys, while one key is deleted and one moves to another list.
func ExampleClient_WatchKeys() {
	client, stop := connect()
	defer stop()
	ctx := context.Background()
	tickets := &keyCopy{client: client, list: "work", prefix: "gh-"}
	if err := tickets.read(ctx); err != nil {
		log.Fatal(err)
	}

	title := api.EntryPatch{Title: new("New")}
	_, _, err := client.Batch(ctx, api.Batch{Commands: []api.Command{
		{Op: "put", List: "work", Key: "gh-1", EntryPatch: title},
		{Op: "put", List: "work", Key: "gh-2", EntryPatch: title},
		{Op: "put", List: "work", Key: "gh-3", EntryPatch: title},
		{Op: "put", List: "work", Key: "milk", EntryPatch: title},
		{Op: "move", List: "work", ID: 1, To: "later"},
		{Op: "delete", List: "work", Key: "gh-2"},
	}}, api.WriteOptions{})
	if err != nil {
		log.Fatal(err)
	}

	if err := tickets.follow(ctx, func() bool { return len(tickets.keys) > 0 }); err != nil {
		log.Fatal(err)
	}
	fmt.Println(slices.Sorted(maps.Keys(tickets.keys)))
	// Output: [gh-3]
}
