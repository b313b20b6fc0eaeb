package httpapi

import (
	"encoding/base64"
	"net/http"
	"testing"

	"todod/httpapi/api"
)

func TestPatchListFields(t *testing.T) {
	w := newWorld(t)
	w.do("POST", "/v1/lists/bob/entries", `{"title":"a","uid":"u"}`).want(201, "")
	w.do("PATCH", "/v1/lists/bob", `{"title":"Bob's","colour":"#3366cc","archived":true,"sort":"-priority,due"}`).
		want(200, `{"name":"bob","entries":1,"open":1,"rev":2,"title":"Bob's","colour":"#3366cc","archived":true,"sort":"-priority,due"}`).has("ETag", `"7.2"`)
	w.do("PATCH", "/v1/lists/bob", `{"archived":true}`).want(200, "").has("ETag", `"7.2"`) // unchanged
	w.do("PATCH", "/v1/lists/bob", `{"title":"x"}`, `If-Match: "7.1"`).problem(api.CodePrecondition, "not_applied", "")
	w.do("PATCH", "/v1/lists/bob", `{"title":null,"archived":false,"colour":"","sort":null}`).want(200, `{"name":"bob","entries":1,"open":1,"rev":3}`)
	w.do("PATCH", "/v1/lists/none", `{"title":"x"}`).problem(api.CodeNotFound, "not_applied", "no list")
	for body, says := range map[string]string{
		`{"colour":"red"}`: "colour must be like", `{"sort":"size"}`: "sort must be a comma-separated list", `{"name":""}`: "name must not be empty",
		`{"name":null}`: "name must be a string", `{"name":"a/b"}`: "name must not contain /", `{"title":"a\u0000"}`: "title must not contain", `{"open":1}`: "not a known field",
	} {
		w.do("PATCH", "/v1/lists/bob", body).problem(api.CodeInvalid, "not_applied", says)
	}
}

func TestCreateEmptyList(t *testing.T) {
	w := newWorld(t)
	w.do("POST", "/v1/lists", `{"name":"b o","colour":"#3366CC"}`).want(201, `{"name":"b o","entries":0,"open":0,"rev":1,"colour":"#3366cc"}`).has("Location", "/v1/lists/b%20o").has("ETag", `"7.1"`)
	w.do("POST", "/v1/lists", `{"name":"b o"}`).problem(api.CodeConflict, "not_applied", "another list")
	for body, says := range map[string]string{`{}`: "name must", `{"name":"a/b"}`: "name must not contain /", `{"name":"x","colour":"red"}`: "colour must be like"} {
		w.do("POST", "/v1/lists", body).problem(api.CodeInvalid, "not_applied", says)
	}
	w.do("PATCH", "/v1/lists/b%20o", `{"name":"c"}`).want(200, "")
	w.do("POST", "/v1/lists", `{"name":"b o"}`).want(201, "") // CalDAV clients know the other one by that name
	w.do("POST", "/v1/undo", `{"rev":3}`).want(200, "")
	w.do("GET", "/v1/lists", "").want(200, `{"lists":[{"name":"c","entries":0,"open":0,"rev":2,"colour":"#3366cc"}]}`)
}

// A renamed list keeps its entries, ids and indexes. Its old name stays reserved until a new list takes it.
func TestRenameList(t *testing.T) {
	w := newWorld(t)
	w.do("POST", "/v1/lists/bob/entries", `{"title":"a","uid":"u","date":"2018-12-19"}`).want(201, "")
	w.do("POST", "/v1/lists/eve/entries", `{"title":"b"}`).want(201, "")
	w.do("DELETE", "/v1/lists/eve", "").want(204, "")
	w.do("PATCH", "/v1/lists/bob", `{"name":"eve"}`).problem(api.CodeConflict, "not_applied", "another list has or had that name")
	w.do("PATCH", "/v1/lists/bob", `{"name":"robert"}`).want(200, `{"name":"robert","entries":1,"open":1,"rev":4}`)
	w.do("GET", "/v1/lists/bob", "").problem(api.CodeNotFound, "", "")
	w.do("GET", "/v1/lists/robert/entries?date=2018-12-19", "").want(200, "")
	w.do("POST", "/v1/lists/robert/entries", `{"title":"x","uid":"u"}`).problem(api.CodeConflict, "not_applied", "uid")
	w.do("PATCH", "/v1/lists/robert", `{"name":"bob"}`).want(200, "")
	w.do("PATCH", "/v1/lists/bob", `{"name":"robert"}`).want(200, "") // and back
	var e api.Entry
	w.do("POST", "/v1/lists/bob/entries", `{"title":"c"}`).want(201, "").decode(&e)
	if e.ID != 2 {
		t.Errorf("a new list of the old name begins with id %d", e.ID)
	}
	w.do("PATCH", "/v1/lists/robert", `{"name":"bob"}`).problem(api.CodeConflict, "not_applied", "")
	w.do("POST", "/v1/lists/robert/entries", `{"title":"d"}`).want(201, "").decode(&e)
	if e.ID != 2 {
		t.Errorf("the list continues with id %d", e.ID)
	}
}

// During an upgrade, a cursor may come from another release. The client must start again, as after a restore.
func TestCursorsOfOtherReleases(t *testing.T) {
	w := newWorld(t)
	for _, list := range []string{"ann", "bob"} {
		for range 3 {
			w.add(list, "x", "2018-12-19")
		}
	}
	for _, path := range []string{
		"/v1/lists?limit=1", "/v1/lists/bob/entries?limit=1", "/v1/lists/bob/entries?limit=1&filter=open", "/v1/lists/bob/entries?limit=1&sort=due",
		"/v1/entries?limit=1", "/v1/lists/bob/sync?limit=1",
	} {
		var page struct{ Next, Cursor string }
		w.do("GET", path, "").want(http.StatusOK, "").decode(&page)
		given, err := base64.RawURLEncoding.DecodeString(page.Next + page.Cursor)
		if err != nil || len(given) == 0 {
			t.Fatalf("%s gave %v, %v; want a cursor in base64", path, page, err)
		}
		ask := func(version byte) *answer {
			of := append([]byte{version}, given[1:]...)
			return w.do("GET", path+"&cursor="+base64.RawURLEncoding.EncodeToString(of), "")
		}
		ask(cursorVersion).want(http.StatusOK, "")
		ask(cursorVersion+1).problem(api.CodeGone, "", "of another version")
		ask(0).problem(api.CodeInvalid, "", "cursor must be")
		ask(cursorVersions+1).problem(api.CodeInvalid, "", "cursor must be")
	}
}
