package values

import (
	"net/http"
	"slices"
	"testing"

	"todod/httpapi/api"
	"todod/httpapi/internal/apitest"
)

func TestReadsOfAllListsSkipValues(t *testing.T) {
	t.Parallel()
	w := apitest.NewWorld(t)
	w.Do("POST", "/v1/lists/home/entries", `{"title":"Change the password"}`).Want(201, "")
	for _, key := range []string{"password", "old-password"} {
		w.Do("PUT", apitest.ValueAt(key), "hunter2").Want(201, "")
	}
	w.Do("DELETE", apitest.ValueAt("old-password"), "").Want(204, "")

	for _, path := range []string{"/v1/entries?", "/v1/entries?q=password&sort=title&", "/v1/search?q=password&", "/v1/trash?"} {
		w.Do("GET", path, "").Want(200, "").Omits("hunter2")
		w.Do("GET", path+"values=true", "").Want(200, "").Contains("hunter2")
		w.Do("GET", path+"values=maybe", "").Want(400, "")
	}
	w.Do("GET", "/v1/entries/outlook", "").Contains(`"no_date":1,`)
	w.Do("GET", "/v1/search?q=password&list=app", "").Contains("hunter2")
	w.Do("GET", "/v1/lists", "").Contains(`"values":true`)

	c := w.GoClient()
	found, _, err := c.FindEntries(t.Context(), "", api.EntriesQuery{WithValues: true}, api.ReadOptions{})
	if err != nil || len(found.Entries) != 2 {
		t.Errorf("FindEntries with values gave %d entries and %v, want 2", len(found.Entries), err)
	}
	hits, _, err := c.Search(t.Context(), api.SearchQuery{Text: "password", WithValues: true}, api.ReadOptions{})
	if err != nil || len(hits.Entries) != 2 {
		t.Errorf("Search with values gave %d entries and %v, want 2", len(hits.Entries), err)
	}
}

func TestCalDAVSkipsValues(t *testing.T) {
	t.Parallel()
	w := apitest.NewWorld(t)
	w.Do("PUT", apitest.ValueAt("password"), "hunter2").Want(201, "")
	w.Do("PROPFIND", "/dav/me/", "", "Depth: 1").Want(http.StatusMultiStatus, "").Omits("/app/")
	w.Do("PROPFIND", "/dav/me/app/", "", "Depth: 1").Want(404, "")

	w.Do("POST", "/v1/lists/app/entries", `{"title":"Rotate it"}`).Want(201, "")
	w.Do("PROPFIND", "/dav/me/", "", "Depth: 1").Contains("/app/")
}

// A to-do whose title is its key must not pass for a value, whichever route brings it.
func TestKeyedToDoIsNeverHidden(t *testing.T) {
	t.Parallel()
	for _, call := range [][3]string{
		{"PUT", "/v1/lists/app/keys/milk", `{"title":"milk"}`},
		{"PATCH", "/v1/lists/app/keys/milk?create=true", `{"title":"milk","notes":"2 l"}`},
		{"POST", "/v1/batch", apitest.BatchOf(`{"op":"patch","list":"app","key":"milk","create":true,"title":"milk","notes":"2 l"}`)},
	} {
		w := apitest.NewWorld(t)
		w.Do("PUT", apitest.ValueAt("k"), "v").Want(201, "")
		w.Do(call[0], call[1], call[2])
		w.Do("GET", "/v1/entries", "").Contains(`"title":"milk"`)
	}
}

func TestMarkIsRefusedWithTheToDo(t *testing.T) {
	t.Parallel()
	w := apitest.NewWorld(t)
	w.Do("POST", "/v1/lists/app/entries", `{"title":"milk"}`).Want(201, "")
	w.Do("PATCH", "/v1/lists/app", `{"values":true}`).Want(409, "").Contains(`"reason":"has_to_do"`).Contains(`"title":"milk"`)
	w.Do("DELETE", "/v1/lists/app/entries/1", "").Want(204, "")
	w.Do("PATCH", "/v1/lists/app", `{"values":true}`).Want(200, "").Contains(`"values":true`)
	w.Do("PATCH", "/v1/lists/app", `{"values":false}`).Want(200, "").Omits("values")
}

func TestDeleteOfDoneSparesValues(t *testing.T) {
	t.Parallel()
	w := apitest.NewWorld(t)
	w.Do("POST", "/v1/lists/app/entries", `{"title":"milk","done":true}`).Want(201, "")
	w.Do("PUT", apitest.ValueAt("wifi"), "secret").Want(201, "")
	w.Do("PATCH", "/v1/lists/app/entries/2", `{"done":true}`).Want(200, "")

	var result api.BulkResult
	w.Do("POST", "/v1/lists/app/bulk", `{"filter":"done","op":"delete"}`).Want(200, "").Decode(&result)
	if !slices.Equal(result.IDs, []uint64{1}) || !slices.Equal(result.Kept, []uint64{2}) {
		t.Errorf("deleted %v and kept %v, want [1] and [2]", result.IDs, result.Kept)
	}

	w.Do("DELETE", "/v1/lists/app/values?prefix=wi", "")
	w.Do("GET", apitest.ValueAt("wifi"), "").Want(404, "")
}

func TestExportAndImportKeepTheMark(t *testing.T) {
	t.Parallel()
	from := apitest.NewWorld(t)
	from.Do("PUT", apitest.ValueAt("k"), "v").Want(201, "")

	for _, way := range []struct{ export, into string }{
		{"/v1/lists/app/export?format=json", "/v1/lists/app/import"},
		{"/v1/lists/app/export?format=zip", "/v1/lists/app/import"},
		{"/v1/export?format=json", "/v1/import"},
		{"/v1/export?format=zip", "/v1/import"},
	} {
		t.Run(way.export, func(t *testing.T) {
			file := from.Get(way.export)
			to := apitest.NewWorld(t)
			for range 2 { // the second import finds the list
				to.Do("POST", way.into, file, "Content-Type: application/octet-stream").Want(200, "")
				to.Do("GET", "/v1/lists/app", "").Contains(`"values":true`)
				to.Do("DELETE", apitest.ValueAt("k")+"?purge=true", "").Want(204, "")
			}

			unused := apitest.NewWorld(t)
			unused.Do("POST", "/v1/lists", `{"name":"app"}`).Want(201, "")
			unused.Do("POST", way.into, file, "Content-Type: application/octet-stream").Want(200, "")
			unused.Do("GET", "/v1/lists/app", "").Contains(`"values":true`)

			existing := worldWithListOfToDos(t)
			existing.Do("POST", way.into, file, "Content-Type: application/octet-stream").Want(200, "")
			existing.Do("GET", "/v1/lists/app", "").Omits("values")
		})
	}
}

func TestImportAtVersion9LeavesOutTheMark(t *testing.T) {
	const file = `{"format":"todod","version":1,"list":"app","values":true,"entries":[{"title":"k","uid":"k","notes":"v"}]}`
	for _, path := range []string{"/v1/lists/app/import", "/v1/import"} {
		apitest.InOldHousehold(t, 9, func(h *apitest.Household) {
			h.As("ann", "POST", path, file).Want(200, "")
			h.As("ann", "GET", apitest.ValueAt("k"), "").Want(200, "v")
		})
	}
}

// worldWithListOfToDos returns a world whose list app is empty, and stays a list of to-dos.
func worldWithListOfToDos(t *testing.T) *apitest.World {
	w := apitest.NewWorld(t)
	w.Do("POST", "/v1/lists", `{"name":"app","values":false}`).Want(201, "")
	return w
}

func TestGuestImportsAListOfValues(t *testing.T) {
	const file = `{"format":"todod","version":1,"list":"app","values":true,"entries":[{"title":"k","uid":"k","notes":"v"}]}`
	p := apitest.NewPeople(t, "ann", "eve")
	p.As("ann", "PUT", "/v1/lists/app/shares/eve", `{"may":"write"}`)
	p.As("eve", "POST", "/v1/lists/ann%2Fapp/import", file).Want(200, "")
	p.As("ann", "GET", "/v1/lists/app", "").Contains(`"entries":1`).Contains(`"values":true`)
}

func TestImportCountsTheValuesThatItReveals(t *testing.T) {
	t.Parallel()
	w := apitest.NewWorld(t)
	for _, key := range []string{"a", "b"} {
		w.Do("PUT", apitest.ValueAt(key), "v").Want(201, "")
	}
	const path = "/v1/lists/app/import?format=json"
	w.Do("POST", path, `[{"title":"c","uid":"c","notes":"v"}]`).Want(200, "").Omits("revealed_values")
	w.Do("POST", path+"&overwrite=true", `[{"title":"a","uid":"a","priority":1}]`).Contains(`"refused":1`).Contains("takes no title")

	w.Do("POST", path+"&dry_run=true", `[{"title":"milk"}]`).Want(200, "").Contains(`"revealed_values":3`)
	w.Do("GET", "/v1/lists/app", "").Contains(`"values":true`)
	w.Do("POST", path, `[{"title":"milk"}]`).Want(200, "").Contains(`"revealed_values":3`)
	w.Do("GET", "/v1/lists/app", "").Omits("values")
}

func TestListSaysThatItHasHeldOnlyLocks(t *testing.T) {
	t.Parallel()
	w := apitest.NewWorld(t)
	w.Do("PUT", apitest.ValueAt("job")+"?ttl=900", "held", "If-None-Match: *").Want(201, "")
	w.Do("GET", "/v1/lists/app", "").Contains(`"values":true`).Contains(`"only_locks":true`)
	w.Do("PUT", apitest.ValueAt("token")+"?ttl=900", "secret").Want(201, "")
	w.Do("GET", "/v1/lists/app", "").Contains(`"values":true`).Omits("only_locks")
}
