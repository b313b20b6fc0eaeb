// Command writeback reads values with the Go client of release 0.11.0, and writes back what it has read.
// TestReleasedGoClientLeavesBytesAlone compiles it in the source tree of that release.
//
//	writeback                  prints the names of the ways to do that
//	writeback ADDR WAY KEY...  takes one way for each key of the list app
package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"maps"
	"os"
	"slices"
	"sync"
	"time"

	"todod/httpapi/api"
)

const list = "app"

var (
	ctx    = context.Background()
	client *api.Client
	fresh  = api.ReadOptions{Consistency: "linearizable"}
	always api.WriteOptions
)

// ways has the round trips. Each gets the to-do that carries the value, as GetKey returns it.
var ways = map[string]func(e api.Entry){
	"get and put": func(e api.Entry) {
		value := result(client.GetValue(ctx, list, e.UID, fresh))
		must(client.PutValue(ctx, list, e.UID, value, always))
	},
	"compare and swap": func(e api.Entry) {
		value, meta, err := client.GetValue(ctx, list, e.UID, fresh)
		check(err)
		must(client.PutValue(ctx, list, e.UID, value, api.WriteOptions{IfMatch: meta.ETag}))
	},
	"put with a lifetime, and without": func(e api.Entry) {
		must(client.PutValue(ctx, list, e.UID, e.Notes, api.WriteOptions{TTL: time.Hour}))
		must(client.PutValue(ctx, list, e.UID, e.Notes, always))
	},
	"append": func(e api.Entry) {
		_, err := client.PutValue(ctx, list, e.UID, e.Notes+"\nmore", always)
		wantError(err, api.CodeConflict)
	},
	"prepend": func(e api.Entry) {
		_, err := client.PutValue(ctx, list, e.UID, "more\n"+e.Notes, always)
		wantError(err, api.CodeConflict)
	},
	"copy over other bytes": func(e api.Entry) {
		for _, other := range result(client.Values(ctx, list, "", 0, "", fresh)).Values {
			if other.Key != e.UID {
				_, err := client.PutValue(ctx, list, other.Key, e.Notes, always)
				wantError(err, api.CodeConflict)
			}
		}
	},
	"copy to a new key": func(e api.Entry) { // the copy is only the line
		must(client.PutValue(ctx, "copies", e.UID, e.Notes, always))
		if got := result(client.GetValue(ctx, "copies", e.UID, fresh)); got != e.Notes {
			log.Fatalf("the copy is %q, want %q", got, e.Notes)
		}
	},
	"prefix and batch": func(e api.Entry) {
		v := result(client.Values(ctx, list, e.UID, 0, "", fresh)).Values[0]
		batch(api.Command{Op: "put", List: list, Key: v.Key, Value: &v.Value, IfMatch: v.ETag})
	},
	"sync and a batch of to-dos": func(e api.Entry) {
		all := result(client.Sync(ctx, list, "", 0, fresh)).Entries
		synced := all[slices.IndexFunc(all, func(other api.Entry) bool { return other.ID == e.ID })]
		fields := api.EntryPatch{Title: &synced.Title, Notes: &synced.Notes}
		batch(api.Command{Op: "put", List: list, Key: synced.UID, EntryPatch: fields})
	},
	"watch and put": func(e api.Entry) {
		since := result(client.List(ctx, list, fresh)).Rev
		result(client.PatchKey(ctx, list, e.UID, api.EntryPatch{Tags: &[]string{"watched"}}, always))
		for change, err := range client.WatchKey(ctx, list, e.UID, fmt.Sprint(since)) {
			check(err)
			must(client.PutValue(ctx, list, e.UID, change.Items[0].Entry.Notes, always))
			return
		}
		log.Fatal("the watch ended without an event")
	},
	"lock": func(e api.Entry) {
		err := client.WithLock(ctx, list, e.UID, time.Minute, func(context.Context, uint64) error { return nil })
		wantError(err, api.ErrLockPermanent)
	},
	"replace the to-do": func(e api.Entry) {
		changed := e.AsNew()
		changed.Priority = 1
		result(client.PutKey(ctx, list, e.UID, changed, always))
		result(client.PutEntry(ctx, list, e.ID, e.AsNew(), always))
	},
	"patch the to-do, and undo": func(e api.Entry) {
		patch := api.EntryPatch{Title: new("Other"), Done: new(true), Notes: &e.Notes}
		undo(result(client.PatchEntry(ctx, list, e.ID, patch, always)).Rev)
	},
	"overwrite and undo": func(e api.Entry) {
		undo(must(client.PutValue(ctx, list, e.UID, "short", always)).Rev)
	},
	"delete and restore": func(e api.Entry) {
		must(client.DeleteValue(ctx, list, e.UID, always))
		result(client.RestoreEntry(ctx, list, e.ID, always))
	},
	"move there and back": func(e api.Entry) {
		moved := result(client.MoveEntry(ctx, list, e.ID, "other", always))
		result(client.MoveEntry(ctx, "other", moved.ID, list, always))
	},
}

// exportAndImport lets a file of a format overwrite the list from which it was exported.
func exportAndImport(format string) {
	download, err := client.Export(ctx, list, format, "", fresh)
	check(err)
	defer download.Close()
	file := must(io.ReadAll(download))

	report := result(client.Import(ctx, list, format, bytes.NewReader(file), api.ImportOptions{Overwrite: true}))
	if report.Refused > 0 || report.Changed+report.Left == 0 {
		log.Fatalf("the import did not find the stored to-dos: %+v", report)
	}
}

func batch(command api.Command) {
	result(client.Batch(ctx, api.Batch{Commands: []api.Command{command}}, always))
}

func undo(rev uint64) { result(client.Undo(ctx, rev, always)) }

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func wantError(got, want error) {
	if !errors.Is(got, want) {
		log.Fatalf("got the error %v, want %v", got, want)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

// result is must for a call that also returns its Meta.
func result[T any](value T, _ api.Meta, err error) T { return must(value, err) }

func main() {
	for _, format := range []string{"json", "csv", "ical"} {
		once := sync.OnceFunc(func() { exportAndImport(format) }) // the file has all keys
		ways["export and import "+format] = func(api.Entry) { once() }
	}
	if len(os.Args) == 1 {
		for _, name := range slices.Sorted(maps.Keys(ways)) {
			fmt.Println(name)
		}
		return
	}

	addr, way, keys := os.Args[1], ways[os.Args[2]], os.Args[3:]
	client = must(api.NewClient([]string{addr}, api.Options{Patience: time.Minute}))
	for _, key := range keys {
		way(result(client.GetKey(ctx, list, key, fresh)))
	}
}
