package httpapi

import (
	"testing"

	"todod/httpapi/api"
)

// A deleted list is restored under its name or another, searched again, and gone when it is purged.
func TestRestoreList(t *testing.T) {
	w := newWorld(t)
	w.do("POST", "/v1/lists/bob/entries", `{"title":"Milk"}`).want(201, "")
	w.do("GET", "/v1/search?q=milk", "").want(200, "").has("Todod-Index", "1")
	w.do("POST", "/v1/lists/bob/restore", "").problem(api.CodeNotFound, "not_applied", "the trash has no list")
	w.do("DELETE", "/v1/lists/bob", "").want(204, "")
	w.do("POST", "/v1/lists/bob/restore", "", `If-Match: "7.1"`).problem(api.CodePrecondition, "not_applied", "")
	w.do("POST", "/v1/lists/bob/restore", "").want(200, `{"name":"bob","entries":1,"open":1,"rev":3}`).has("ETag", `"7.3"`)
	var found api.Search
	w.do("GET", "/v1/search?q=milk", "").want(200, "").decode(&found)
	if len(found.Entries) != 1 {
		t.Errorf("the search finds %+v", found)
	}

	w.do("DELETE", "/v1/lists/bob", "").want(204, "")
	w.do("POST", "/v1/lists/bob/entries", `{"title":"Eggs"}`).want(201, "").has("Location", "/v1/lists/bob/entries/2")
	w.do("POST", "/v1/lists/bob/restore", "").problem(api.CodeConflict, "not_applied", "another list has")
	w.do("POST", "/v1/lists/bob/restore?as=a/b", "").problem(api.CodeInvalid, "not_applied", "as must not contain /")
	w.do("POST", "/v1/lists/bob/restore?as=old", "").want(200, `{"name":"old","entries":1,"open":1,"rev":6}`)
	w.do("GET", "/v1/lists/old/entries/1", "").want(200, "")

	w.do("DELETE", "/v1/lists/bob?purge=true", "").want(204, "")
	w.do("POST", "/v1/lists/bob/restore", "").problem(api.CodeNotFound, "not_applied", "")
	w.do("DELETE", "/v1/lists/old", "").want(204, "")
	w.do("DELETE", "/v1/lists/old?purge=true", "").want(204, "")
	w.do("DELETE", "/v1/lists/old?purge=true", "").problem(api.CodeNotFound, "not_applied", "")
	w.do("POST", "/v1/lists/old/restore", "").problem(api.CodeNotFound, "not_applied", "")
}
