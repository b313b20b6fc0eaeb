package api_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"todod/deploy/need"
	"todod/deploy/testseed"
	"todod/httpapi/api"
)

// changer makes random changes in and around the list work.
type changer struct {
	*rand.Rand
	client *api.Client
	ctx    context.Context
	revs   []uint64 // of the changes so far
}

func (c *changer) pick(choices ...string) string { return choices[c.IntN(len(choices))] }

// change makes one change, and returns its name. The node refuses many of them.
func (c *changer) change() (name string, err error) {
	var meta api.Meta
	var opt api.WriteOptions
	list, other := "work", "later"
	if c.IntN(3) == 0 {
		list, other = other, list
	}
	key := c.pick("gh-1", "gh-2", "gh-3", "gh-4", "milk")
	found, _, _ := c.client.GetKey(c.ctx, list, key, api.ReadOptions{}) // the change of a missing to-do is refused
	id := max(found.ID, 1)

	name = c.pick("put", "put", "put", "put", "put", "subtask", "subtask", "tick", "delete", "purge", "restore", "move", "move",
		"copy", "place", "undo", "undo", "undo", "list")
	if name == "list" {
		name = c.pick("delete list", "restore list", "delete and restore list", "purge list", "rename")
	}
	switch name {
	case "put":
		_, meta, err = c.client.PutKey(c.ctx, list, key, api.NewEntry{Title: fmt.Sprint(c.Int())}, opt)
	case "subtask":
		_, meta, err = c.client.PatchKey(c.ctx, list, c.pick("gh-1", "gh-2", "milk"), api.EntryPatch{Parent: &id}, opt)
	case "tick":
		_, meta, err = c.client.PatchKey(c.ctx, list, key, api.EntryPatch{Done: new(!found.Done)}, opt)
	case "delete":
		meta, err = c.client.DeleteKey(c.ctx, list, key, opt)
	case "purge":
		meta, err = c.client.PurgeEntry(c.ctx, list, id, opt)
	case "restore":
		if trash, _, _ := c.client.Trash(c.ctx, list, 1, "", api.ReadOptions{}); len(trash.Trash) > 0 {
			id = trash.Trash[0].ID
		}
		_, meta, err = c.client.RestoreEntry(c.ctx, list, id, opt)
	case "move":
		_, meta, err = c.client.MoveEntry(c.ctx, list, id, other, opt)
	case "copy":
		_, meta, err = c.client.CopyEntry(c.ctx, list, id, c.pick(list, other), opt)
	case "place":
		_, meta, err = c.client.PlaceEntry(c.ctx, list, id, api.Place{First: true}, opt)
	case "undo":
		_, meta, err = c.client.Undo(c.ctx, c.revs[max(0, len(c.revs)-1-c.IntN(4))], opt)
	case "delete list":
		meta, err = c.client.DeleteList(c.ctx, list, opt)
	case "delete and restore list":
		_, _ = c.client.DeleteList(c.ctx, list, opt) // it may be deleted already
		fallthrough
	case "restore list":
		_, meta, err = c.client.RestoreList(c.ctx, list, "", opt)
	case "purge list":
		meta, err = c.client.PurgeList(c.ctx, list, opt)
	case "rename":
		_, meta, err = c.client.PatchList(c.ctx, list, api.ListPatch{Name: new(c.pick(list, list+" 2"))}, opt)
	}
	if err == nil {
		c.revs = append(c.revs, meta.Index)
	}
	return name + " " + list + " " + key, err
}

// The copy of ExampleClient_WatchKeys equals the list after each few random changes.
func TestWatchersCopyEqualsTheList_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	client, stop := connect()
	defer stop()
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	c := &changer{Rand: testseed.Rand(t, 0), client: client, ctx: ctx, revs: []uint64{1}}
	copied := &keyCopy{client: client, list: "work", prefix: "gh-"}
	if err := copied.read(ctx); err != nil {
		t.Fatal(err)
	}

	for round := range 100 {
		var made []string
		for range 1 + c.IntN(5) {
			name, err := c.change()
			if err == nil {
				made = append(made, name)
			} else if p, refused := errors.AsType[*api.Error](err); !refused || p.Status >= 500 {
				t.Fatalf("%s failed with %v, want a success or a refusal below 500", name, err)
			}
		}

		last := api.NewEntry{Title: fmt.Sprint("round ", round)}
		if _, _, err := client.PutKey(ctx, "work", "gh-last", last, api.WriteOptions{}); err != nil {
			t.Fatal(err)
		}
		if err := copied.follow(ctx, func() bool { return copied.keys["gh-last"].Title == last.Title }); err != nil {
			t.Fatalf("round %d, after %q: %v", round, made, err)
		}

		var got, want []string
		for _, key := range slices.Sorted(maps.Keys(copied.keys)) {
			got = append(got, describe(copied.keys[key]))
		}
		for entry, err := range client.AllKeys(ctx, "work", "gh-", api.ReadOptions{}) {
			if err != nil {
				t.Fatal(err)
			}
			want = append(want, describe(entry))
		}
		if !slices.Equal(got, want) {
			t.Fatalf("round %d, after %q:\nthe copy has %q\nthe list has %q", round, made, got, want)
		}
	}
}

func describe(e api.Entry) string {
	return fmt.Sprintf("%s: id %d, rev %d, %s, done %t, parent %d", e.UID, e.ID, e.Rev, e.Title, e.Done, e.Parent)
}
