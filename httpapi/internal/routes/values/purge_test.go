package values

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"todod/httpapi/api"
	"todod/httpapi/internal/apitest"
)

// Each way to delete values uses the trash, unless it is asked to purge.
func TestDeletesOfValuesTakePurge(t *testing.T) {
	t.Parallel()
	w, ctx := apitest.NewWorld(t), t.Context()
	c := newClient(t, w)
	ways := map[string]func(list string, purge bool) error{
		"key": func(list string, purge bool) error {
			_, err := c.DeleteValue(ctx, list, "a&b/1", api.WriteOptions{Purge: purge})
			return err
		},
		"prefix": func(list string, purge bool) error {
			_, _, err := c.DeleteValues(ctx, list, "a&b/", api.WriteOptions{Purge: purge})
			return err
		},
		"batch": func(list string, purge bool) error {
			_, _, err := c.Batch(ctx, api.Batch{Commands: []api.Command{
				{Op: "delete", List: list, Key: "a&b/1", Purge: purge},
				{Op: "delete", List: list, Key: "missing", Purge: purge, MissingOK: true},
			}}, api.WriteOptions{})
			return err
		},
	}

	for way, remove := range ways {
		for wantInTrash, purge := range []bool{0: true, 1: false} {
			list := fmt.Sprint(way, purge)
			_, putErr := c.PutValue(ctx, list, "a&b/1", gzipHead, api.WriteOptions{})
			_, otherErr := c.PutValue(ctx, list, "a", "stays", api.WriteOptions{})
			if err := errors.Join(putErr, otherErr, remove(list, purge)); err != nil {
				t.Fatalf("%s: %v", list, err)
			}

			values, _, err := c.Values(ctx, list, "", 0, "", api.ReadOptions{})
			if err != nil || len(values.Values) != 1 || values.Values[0].Key != "a" {
				t.Errorf("%s: got the values %v, %v, want only the key a", list, values.Values, err)
			}
			inTrash := 0
			for range c.AllTrash(ctx, list, api.ReadOptions{}) {
				inTrash++
			}
			if inTrash != wantInTrash {
				t.Errorf("%s: the trash has %d values, want %d", list, inTrash, wantInTrash)
			}
		}
	}
}

func TestMisplacedPurgeIsRefused(t *testing.T) {
	t.Parallel()
	w, ctx := apitest.NewWorld(t), t.Context()
	c := newClient(t, w)
	w.Do("POST", "/v1/batch", batchPut(`"value":"v","purge":true`)).Want(400, "")
	w.Do("PUT", apitest.ValueAt("k"), "v").Want(201, "")
	w.Do("DELETE", "/v1/lists/app/values?prefix=k&purge=maybe", "").Want(400, "")

	// A purge must not pass for the retry of a delete that used the trash.
	opt := api.WriteOptions{Key: api.NewKey()}
	if _, _, err := c.DeleteValues(ctx, "app", "k", opt); err != nil {
		t.Fatal(err)
	}
	opt.Purge = true
	if _, _, err := c.DeleteValues(ctx, "app", "k", opt); err == nil {
		t.Error("a purge with the idempotency key of a delete succeeded, want a refusal")
	}
}

// 513 copies of the largest value exceed the 256 MiB of the trash.
func TestDeleteBeyondTheTrashNamesPurge(t *testing.T) {
	t.Parallel()
	w := apitest.NewWorld(t)
	w.Do("PUT", apitest.ValueAt("k"), strings.Repeat("\xff", 512<<10)).Want(201, "")
	batchOf := func(count int, format string) string {
		commands := make([]string, count)
		for i := range commands {
			commands[i] = fmt.Sprintf(format, i+1)
		}
		return `{"commands":[` + strings.Join(commands, ",") + `]}`
	}
	w.Do("POST", "/v1/batch", batchOf(512, `{"op":"copy","list":"app","id":%d,"to":"app"}`)).Want(200, "")

	w.Do("POST", "/v1/batch", batchOf(513, `{"op":"delete","list":"app","id":%d}`)).
		Problem(api.CodeConflict, "not_applied", "permanently with purge")
	w.Do("POST", "/v1/batch", batchOf(513, `{"op":"delete","list":"app","id":%d,"purge":true}`)).Want(200, "")
}
