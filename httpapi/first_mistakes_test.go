package httpapi

import (
	"encoding/json"
	"testing"

	"todod/httpapi/api"
)

func TestWrongPathSaysWhatToDo(t *testing.T) {
	w := newWorld(t)
	for _, path := range []string{"/v1", "/v1/", "/v1/todos", "/v1/todos/", "/v1/keys/a"} {
		w.do("GET", path, "").problem(api.CodeNotFound, "", "/v1/lists/{list}/entries", "/docs")
	}
	for _, path := range []string{"/v1/lists/", "/v1/lists/bob/entries/", "/v1/lists/a%20b/entries/1/", "/v1/cluster/"} {
		w.do("GET", path, "").problem(api.CodeNotFound, "", "leave out the / at its end")
	}
	w.do("GET", "/v1/leader", "").problem(api.CodeNotFound, "", "/v1/cluster")
	w.do("PUT", "/v1/lists/bob/entries/gh-12", `{"title":"a"}`).problem(api.CodeInvalid, "not_applied", "/v1/lists/{list}/keys/{key}")
}

func TestUnknownParameterNamesTheKnownOnes(t *testing.T) {
	w := newWorld(t)
	w.do("GET", "/v1/lists/bob/entries?offset=10", "").problem(api.CodeInvalid, "", `"offset" is not a known parameter`, "cursor", "limit")
	w.do("GET", "/v1/lists/bob/keys/a?stale", "").problem(api.CodeInvalid, "", "consistency")
	w.do("GET", "/v1/cluster?pretty", "").problem(api.CodeInvalid, "", "this route takes none")
}

func TestPlainValueAsksForAnObject(t *testing.T) {
	w := newWorld(t)
	codes := map[string]api.Code{
		"application/x-www-form-urlencoded": api.CodeMediaType,
		"text/plain":                        api.CodeMediaType,
		"application/json":                  api.CodeInvalid,
	}
	for _, body := range []string{"hello", "title=Milk", `[{"title":"Milk"}]`, `"hello"`, "42", " 1.5", "true", "null"} {
		for kind, code := range codes {
			for method, path := range map[string]string{"PATCH": "/v1/lists/bob/keys/a", "PUT": "/v1/lists/bob/entries/1"} {
				w.do(method, path, body, "Content-Type: "+kind).problem(code, "not_applied", `send {"title":"..."}`)
			}
		}
		// Another Content-Type alone would not make these bodies valid, and a batch has no title.
		got := w.do("POST", "/v1/batch", body, "Content-Type: application/x-www-form-urlencoded")
		got.problem(api.CodeMediaType, "not_applied", "an object that begins with {")
	}
}

// openapi-typescript takes an object without additionalProperties for an empty one.
func TestOpenAPIAllowsAnyPropertyInX(t *testing.T) {
	var doc struct {
		Components struct {
			Schemas map[string]struct {
				Properties map[string]struct{ AdditionalProperties any }
			}
		}
	}
	if err := json.Unmarshal([]byte(newWorld(t).do("GET", "/openapi.json", "").body), &doc); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"Entry", "NewEntry", "AddEntry", "EntryPatch", "Command"} {
		if got := doc.Components.Schemas[name].Properties["x"].AdditionalProperties; got != true {
			t.Errorf("additionalProperties of %s.x is %v, want true", name, got)
		}
	}
}

func TestFieldOfAnotherServerNamesOurs(t *testing.T) {
	w := newWorld(t)
	w.do("POST", "/v1/lists/bob/entries", `{"title":"a","description":"b"}`).problem(api.CodeInvalid, "not_applied", `"description" is not a known field: use notes`)
	w.do("PUT", "/v1/lists/bob/keys/a", `{"value":"b"}`).problem(api.CodeInvalid, "not_applied", "/values/{key}")
}

func TestWrongPlaceForAKeyNamesTheRightOne(t *testing.T) {
	w := newWorld(t)
	const route = "/v1/lists/{list}/keys/{key}"
	w.do("GET", "/", "").contains(route)
	w.do("PUT", "/v1/kv/foo", "bar").problem(api.CodeNotFound, "not_applied", route)
	for _, path := range []string{"/lists/home/keys/milk", "/lists/a%2Fb/entries/1", "/kv/foo", "/v2/keys/foo", "/v3/kv/put"} {
		w.do("GET", path, "").line(404, route)
		w.do("PUT", path, "bar").line(404, route)
	}
	w.do("GET", "/v1/lists/bob/keys?fields=title,key", "").problem(api.CodeInvalid, "", "use uid")
}
