package httpapi

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"todod/deploy/testseed"
	"todod/httpapi/api"
)

// A program that knows only keys has those of the list after its last call, whatever happens between the calls.
func TestSyncByKeysConverges(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	c := w.goClient()
	lists := 0
	testseed.Check(t, func(rt *rapid.T) {
		lists++
		list, other := fmt.Sprint("list", lists), fmt.Sprint("other", lists)
		w.add(list, "Without a key", "")
		mirror, cursor := map[string]bool{}, ""
		call := func() (more bool) {
			got, _, err := c.Sync(t.Context(), list, cursor, rapid.IntRange(1, 3).Draw(rt, "limit"), api.ReadOptions{})
			if err != nil {
				rt.Fatal(err)
			}
			for _, e := range got.Entries {
				mirror[e.UID] = true
			}
			for _, key := range got.GoneKeys {
				w.do("GET", "/v1/lists/"+list+"/keys/"+key, "").want(404, "")
				delete(mirror, key)
			}
			cursor = got.Cursor
			return got.More
		}

		for range rapid.IntRange(0, 20).Draw(rt, "steps") {
			step := rapid.SampledFrom([]string{"sync", "sync",
				`PUT LIST/keys/KEY {"title":"x"}`, `PUT LIST/keys/KEY {"title":"x"}`, `PUT LIST/keys/KEY {"title":"x","parent":ID}`,
				`DELETE LIST/keys/KEY `, `DELETE LIST/keys/KEY?purge=true `, `POST LIST/trash/ID/restore `,
				`POST LIST/entries/ID/move {"to":"OTHER"}`, `POST OTHER/entries/ID/move {"to":"LIST"}`,
			}).Draw(rt, "step")
			if step == "sync" {
				call()
				continue
			}
			key, id := rapid.StringMatching("[abc]").Draw(rt, "key"), rapid.StringMatching("[1-4]").Draw(rt, "id")
			request := strings.SplitN(strings.NewReplacer("LIST", list, "OTHER", other, "KEY", key, "ID", id).Replace(step), " ", 3)
			w.do(request[0], "/v1/lists/"+request[1], request[2])
		}
		for call() {
		}

		var want []string
		for e, err := range c.AllKeys(t.Context(), list, "", api.ReadOptions{}) {
			if err != nil {
				rt.Fatal(err)
			}
			want = append(want, e.UID)
		}
		delete(mirror, "")
		if got := slices.Sorted(maps.Keys(mirror)); !slices.Equal(got, want) {
			rt.Fatalf("the copy has %q, and the list %q", got, want)
		}
	})
}

func TestSyncNamesOnlyItsOwnStoredKeys(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.add("work", "Without a key", "")
	w.do("PUT", workKeys+"a", `{"title":"x"}`).want(201, "")
	w.do("PUT", "/v1/lists/home/keys/b", `{"title":"x"}`).want(201, "")
	var first, second api.Synced
	w.sync("work", "", "").want(200, "").decode(&first)
	w.do("POST", "/v1/batch", batchOf(
		`{"op":"move","list":"work","id":1,"to":"home"}`,
		`{"op":"delete","list":"work","key":"a"}`,
		`{"op":"delete","list":"home","key":"b"}`)).want(200, "")
	w.do("PATCH", "/v1/lists/work", `{"name":"job"}`).want(200, "")
	w.sync("job", first.Cursor, "").want(200, "").decode(&second)
	if len(second.Gone) != 2 || !slices.Equal(second.GoneKeys, []string{"a"}) {
		t.Errorf("gone are %v with the keys %q", second.Gone, second.GoneKeys)
	}
}

// A key can tell as much as a title. So a guest gets only those that left while the list was shared, as in the events.
func TestSyncHidesKeysThatLeftBeforeTheShare(t *testing.T) {
	t.Parallel()
	p := newPeople(t, "ann", "bob")
	for _, key := range []string{"purged", "moved", "later"} {
		p.as("ann", "PUT", workKeys+key, `{"title":"x"}`).want(201, "")
	}
	share := func() { p.as("ann", "PUT", "/v1/lists/work/shares/bob", `{"may":"read"}`) }
	share()
	paths := map[string]string{"ann": "/v1/lists/work/sync", "bob": "/v1/lists/ann%2Fwork/sync"}
	for who, path := range paths {
		var first api.Synced
		p.as(who, "GET", path, "").want(200, "").decode(&first)
		paths[who] = path + "?cursor=" + first.Cursor
	}

	p.as("ann", "DELETE", "/v1/lists/work/shares/bob", "").want(204, "")
	p.as("ann", "PUT", workKeys+"present-for-bob", `{"title":"x"}`).want(201, "")
	p.as("ann", "DELETE", workKeys+"present-for-bob?purge=true", "").want(204, "")
	p.as("ann", "DELETE", workKeys+"purged?purge=true", "").want(204, "")
	p.as("ann", "POST", "/v1/lists/work/entries/2/move", `{"to":"private"}`).want(200, "")
	share()
	p.as("ann", "POST", "/v1/lists/work/entries/3/move", `{"to":"private"}`).want(200, "")

	for who, want := range map[string][]string{"ann": {"later", "moved", "present-for-bob", "purged"}, "bob": {"later"}} {
		var got api.Synced
		p.as(who, "GET", paths[who], "").want(200, "").decode(&got)
		if len(got.Gone) != 4 || !slices.Equal(got.GoneKeys, want) {
			t.Errorf("%s gets the ids %v and the keys %q, want four ids and %q", who, got.Gone, got.GoneKeys, want)
		}
	}
}
