package httpapi

import (
	"context"
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"todod/fsm/todo"
	"todod/httpapi/api"
)

const workKeys = "/v1/lists/work/keys/"

// entry returns the entry of an answer with a status.
func (a *answer) entry(status int) (e api.Entry) {
	a.t.Helper()
	a.want(status, "").decode(&e)
	return e
}

// current returns the entry in a problem.
func (a *answer) current() api.Entry {
	a.t.Helper()
	var p api.Problem
	a.decode(&p)
	if p.Current == nil {
		a.t.Fatalf("%s: no current in %s", a.what, a.body)
	}
	return *p.Current
}

func (w *world) goClient() *api.Client {
	w.t.Helper()
	c, err := api.NewClient([]string{w.addr}, api.Options{})
	if err != nil {
		w.t.Fatal(err)
	}
	return c
}

func TestKeys(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	const key = workKeys + "gh-12"
	w.do("GET", key, "").problem(api.CodeNotFound, "", "no list")
	made := w.do("PUT", key, `{"title":"Fix the login","notes":"n"}`).has("Location", "/v1/lists/work/entries/1").entry(201)
	if made.UID != "gh-12" || made.ID != 1 {
		t.Errorf("created %+v", made)
	}
	if e := w.do("PUT", key, `{"title":"Fix it"}`).lacks("Location").entry(200); e.ID != 1 || e.UID != "gh-12" || e.Notes != "" {
		t.Errorf("replaced by %+v", e)
	}
	w.do("PUT", key, `{"title":"Fix it","uid":"gh-12"}`).want(200, "").lacks("Todod-Rev")
	w.do("PATCH", key, `{"done":true}`).want(200, "")
	if byKey, byID := w.do("GET", key, ""), w.do("GET", "/v1/lists/work/entries/1", ""); byKey.body != byID.body || !byKey.entry(200).Done {
		t.Errorf("by key %s, by id %s", byKey.body, byID.body)
	}

	w.do("DELETE", key, "").want(204, "")
	w.do("GET", key, "").problem(api.CodeNotFound, "", "no to-do with this key")
	w.do("PATCH", key, `{"done":true}`).problem(api.CodeNotFound, "not_applied", "no to-do with this key")
	w.do("DELETE", key, "").problem(api.CodeNotFound, "not_applied", "no to-do with this key")
	if e := w.do("PUT", key, `{"title":"Again"}`).entry(201); e.ID != 2 {
		t.Errorf("after a delete, the key has %+v", e)
	}
	restore := w.do("POST", "/v1/lists/work/trash/1/restore", "").problem(api.CodeConflict, "not_applied", "uid")
	if e := restore.current(); e.ID != 2 {
		t.Errorf("the restore is refused with %+v", e)
	}

	w.do("DELETE", key+"?purge=true", "").want(204, "")
	w.do("DELETE", key+"?purge=true", "").problem(api.CodeNotFound, "not_applied")
	w.do("POST", "/v1/lists/work/trash/2/restore", "").problem(api.CodeNotFound, "not_applied")
	w.do("POST", "/v1/lists/work/trash/1/restore", "").want(200, "")

	w.do("POST", "/v1/lists/work/entries/1/move", `{"to":"home"}`).want(200, "")
	w.do("GET", key, "").problem(api.CodeNotFound, "")
	w.do("PATCH", key, `{"done":false}`).problem(api.CodeNotFound, "not_applied")
	w.do("GET", "/v1/lists/home/keys/gh-12", "").want(200, "")
	w.do("PUT", key, `{"title":"New"}`).want(201, "")
}

func TestKeyIsTheRestOfThePath(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	c, ctx := w.goClient(), context.Background()
	keys := []string{"a/b", "a//b", "a/b/", "/a", "a/../b", ".", "..", "a%2Fb", "a b+c?d#e&f", "Zo\u00eb", "Zoe\u0308", "7", "entries", strings.Repeat("k", todo.MaxUID)}
	for _, key := range keys {
		if e, _, err := c.PutKey(ctx, "work", key, api.NewEntry{Title: key}, api.WriteOptions{IfNoneMatch: "*"}); err != nil || e.UID != key {
			t.Fatalf("a put of the key %q gave %+v, %v; want that key as its UID", key, e, err)
		}
	}
	for _, key := range keys {
		path := workKeys + strings.ReplaceAll(url.PathEscape(key), "%2F", "/")
		if e := w.do("GET", path, "").entry(200); e.Title != key {
			t.Errorf("%s has %q, want %q", path, e.Title, key)
		}
	}
	for key, says := range map[string]string{"": "empty", "%20a": "space", "a%0Ab": "control", "%FF": "UTF-8", strings.Repeat("k", 256): "255 bytes"} {
		w.do("GET", workKeys+key, "").problem(api.CodeInvalid, "", "key must", says)
		w.do("PUT", workKeys+key, `{"title":"x"}`).problem(api.CodeInvalid, "not_applied", "key must", says)
	}
	for _, other := range []string{`PUT {"title":"x","uid":"8"}`, `PATCH {"uid":"8"}`, `PATCH {"uid":null}`} {
		method, body, _ := strings.Cut(other, " ")
		w.do(method, workKeys+"7", body).problem(api.CodeInvalid, "not_applied", "uid must be the same as the key")
	}
}

func TestDerivedUIDIsAKeyThatIsNotListed(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.add("work", "Plain", "")
	_, rest, _ := strings.Cut(w.do("GET", "/v1/lists/work/export?format=ical", "").want(200, "").body, "UID:")
	uid, _, _ := strings.Cut(rest, "\r\n")
	if e := w.do("PUT", workKeys+uid, `{"title":"Changed","uid":"`+uid+`"}`).entry(200); e.ID != 1 || e.UID != "" {
		t.Errorf("%s names %+v", uid, e)
	}
	w.do("GET", workKeys+uid, "").want(200, "")
	w.do("GET", "/v1/lists/work/keys", "").want(200, `{"list":"work","rev":2,"entries":[]}`)
}

func TestConditionsCompareWithTheKey(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	const key, body = workKeys + "k", `{"title":"x"}`
	w.do("PUT", key, body, "If-Match: *").problem(api.CodePrecondition, "not_applied")
	w.add("work", "Another", "")
	ofList := "If-Match: " + w.do("GET", "/v1/lists/work", "").header.Get("ETag")
	for _, condition := range []string{ofList, "If-Match: *"} {
		w.do("GET", key, "", condition).problem(api.CodePrecondition, "")
		w.do("PUT", key, body, condition).problem(api.CodePrecondition, "not_applied")
		w.do("PATCH", key, body, condition).problem(api.CodePrecondition, "not_applied")
		w.do("DELETE", key, "", condition).problem(api.CodePrecondition, "not_applied")
	}
	tag := w.do("PUT", key, body, "If-None-Match: *").want(201, "").header.Get("ETag")
	if e := w.do("PUT", key, body, "If-None-Match: *").problem(api.CodePrecondition, "not_applied").current(); e.UID != "k" {
		t.Errorf("current is %+v", e)
	}
	w.add("work", "The list changes", "")
	w.do("GET", key, "", "If-None-Match: "+tag).want(304, "")
	w.do("PUT", key, `{"title":"y"}`, "If-Match: "+tag).want(200, "")
	w.do("DELETE", key, "", "If-Match: "+tag).problem(api.CodePrecondition, "not_applied")
}

func TestRetryByKeyGetsTheFirstAnswer(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	const key = workKeys + "k"
	put := func(n int) *answer {
		return w.do("PUT", key, fmt.Sprintf(`{"title":"%d","date":"2086-01-01","repeat":"FREQ=DAILY","done":%t}`, n, n == 2),
			fmt.Sprintf("Idempotency-Key: 0123456789abcdef%d", n))
	}
	created, replaced := put(1).want(201, ""), put(2).want(200, "")
	for range 2 {
		put(1).want(201, strings.TrimSpace(created.body)).has("Idempotency-Replayed", "true")
		put(2).want(200, strings.TrimSpace(replaced.body)).has("Idempotency-Replayed", "true")
		w.do("DELETE", key, "")
	}
	w.do("GET", key, "").want(404, "")
}

func TestPutThatCreatesIsAnAdd(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	c := w.goClient()
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	rev := w.do("PUT", workKeys+"k", `{"title":"x"}`).want(201, "").header.Get("Todod-Rev")
	w.do("POST", "/v1/undo", `{"rev":`+rev+`}`).want(200, "")
	w.do("GET", workKeys+"k", "").want(404, "")
	w.do("PUT", workKeys+"j", `{"title":"x"}`).want(201, "")
	w.do("PUT", workKeys+"j", `{"title":"y"}`).want(200, "")
	w.do("DELETE", workKeys+"j?purge=true", "").want(204, "")
	want := []string{"add ", "delete k", "add ", "put ", "delete j", "purge "}
	var got []string
	for change, err := range c.Watch(ctx, "", "0") {
		if err != nil {
			t.Fatal(err)
		}
		for _, it := range change.Items {
			got = append(got, it.Op+" "+it.UID)
		}
		if len(got) >= len(want) {
			break
		}
	}
	if !slices.Equal(got, want) {
		t.Errorf("the events are %q, want %q", got, want)
	}
}

// Each batch ends with a tick of the repeat that the key names by then. The receiving node must compute its date from
// that to-do.
func TestBatchFollowsItsKeys(t *testing.T) {
	t.Parallel()
	const (
		weekly = `"title":"w","date":"2086-06-01","repeat":"FREQ=WEEKLY"`
		put    = `{"op":"put","list":"work","key":"k",` + weekly + `},`
		tick   = `{"op":"patch","list":"work","key":"k","done":true}`
	)
	for before, want := range map[string]string{
		``:  "2086-01-02",
		put: "2086-06-08",
		`{"op":"patch","list":"work","id":2,"date":"2086-02-01"},`:                                                                            "2086-02-02",
		`{"op":"delete","list":"work","key":"k"},` + put:                                                                                      "2086-06-08",
		`{"op":"delete","list":"work","id":2},` + put:                                                                                         "2086-06-08",
		`{"op":"delete","list":"work","id":1},` + put:                                                                                         "2086-06-08",
		`{"op":"delete_list","list":"work"},` + put:                                                                                           "2086-06-08",
		`{"op":"move","list":"work","id":2,"to":"home"},` + put:                                                                               "2086-06-08",
		`{"op":"delete","list":"work","key":"k"},{"op":"add","list":"work","uid":"k",` + weekly + `},`:                                        "2086-06-08",
		`{"op":"move","list":"work","id":2,"to":"home"},{"op":"move","list":"home","id_of":0,"to":"work"},`:                                   "2086-01-02",
		`{"op":"delete","list":"work","key":"k"},{"op":"add","list":"work",` + weekly + `},{"op":"patch","list":"work","id_of":1,"uid":"k"},`: "2086-06-08",
	} {
		w := newWorld(t)
		w.add("work", "Parent", "")
		w.do("PUT", workKeys+"k", `{"title":"d","date":"2086-01-01","repeat":"FREQ=DAILY","parent":1}`).want(201, "")
		if a := w.do("POST", "/v1/batch", `{"commands":[`+before+tick+`]}`); a.status != 200 {
			t.Errorf("after %s: %s", before, a.body)
		}
		if e := w.do("GET", workKeys+"k", "").entry(200); e.Date != want || e.Done {
			t.Errorf("after %s: due %s, done %t, want %s", before, e.Date, e.Done, want)
		}
	}
}

func TestTransactionOverKeys(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	const batch = `{"commands":[
		{"op":"put","list":"work","key":"a","title":"a"},
		{"op":"put","list":"work","key":"b","title":"b","parent_of":0},
		{"op":"patch","list":"work","key":"a","notes":"%s"},
		{"op":"put","list":"work","key":"c","title":"c"},
		{"op":"delete","list":"work","key":"c"},
		{"op":"put","list":"work","key":"lock","title":"mine","if_none_match":"*"}]}`
	var res api.BatchResult
	w.do("POST", "/v1/batch", fmt.Sprintf(batch, "first")).want(200, "").decode(&res)
	if r := res.Results; r[0].Op != "add" || r[1].Entry.Parent != 1 || r[2].ID != 1 || r[4].UID != "c" {
		t.Errorf("the results are %+v", r)
	}
	w.do("POST", "/v1/batch", fmt.Sprintf(batch, "second")).problem(api.CodePrecondition, "not_applied", "commands[5]")
	if e := w.do("GET", workKeys+"a", "").entry(200); e.Notes != "first" {
		t.Errorf("the refused batch left %+v", e)
	}
	for command, says := range map[string]string{
		`{"op":"put","list":"work","key":"a","id":1,"title":"x"}`:           "commands[0].key must not be given with id",
		`{"op":"put","list":"work","uid":"a","title":"x"}`:                  "commands[0].id is missing: name the to-do by id, or by key",
		`{"op":"delete","list":"work","key":"a","if_match":"7.x"}`:          "commands[0].if_match must be",
		`{"op":"add","list":"work","key":"a","title":"x"}`:                  "commands[0].key belongs to put, patch, delete and check",
		`{"op":"move","list":"work","key":"a","to":"home"}`:                 "commands[0].key belongs to put, patch, delete and check",
		`{"op":"skip","list":"work","key":"a"}`:                             "commands[0].key belongs to put, patch, delete and check",
		`{"op":"put","list":"work","key":" a","title":"x"}`:                 "commands[0].key must not begin",
		`{"op":"put","list":"work","key":"a","uid":"b","title":"x"}`:        "commands[0].uid must be the same as the key",
		`{"op":"put","list":"work","id":1,"title":"x","if_none_match":"*"}`: "commands[0].if_none_match belongs to a command with a key",
		`{"op":"patch","list":"work","key":"a","done":true,"seen_rev":1}`:   "commands[0].seen_rev belongs to a patch that has an id",
	} {
		w.do("POST", "/v1/batch", `{"commands":[`+command+`]}`).problem(api.CodeInvalid, "not_applied", says)
	}
}

func TestPagesOfKeys(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	c, ctx := w.goClient(), context.Background()
	sorted := []string{"B", "a", "a b", "a/1", "a/10", "a/2", "ab", "b", "\u00e4"}
	for _, key := range slices.Backward(sorted) {
		w.do("PUT", workKeys+url.PathEscape(key), `{"title":"x"}`).want(201, "")
		w.do("PUT", "/v1/lists/other/keys/"+url.PathEscape(key)+"-", `{"title":"x"}`).want(201, "")
	}
	w.add("work", "Without a key", "")
	for _, prefix := range []string{"", "a", "a ", "a/", "a/1", "c", "\u00e4"} {
		want := slices.DeleteFunc(slices.Clone(sorted), func(key string) bool { return !strings.HasPrefix(key, prefix) })
		for limit := 1; limit <= 3; limit++ {
			var got []string
			for page := (api.Entries{}); ; {
				var err error
				if page, _, err = c.Keys(ctx, "work", prefix, limit, page.Next, api.ReadOptions{}); err != nil || len(page.Entries) > limit {
					t.Fatalf("the page is %+v, %v; want at most %d entries", page, err, limit)
				}
				for _, e := range page.Entries {
					got = append(got, e.UID)
				}
				if page.Next == "" {
					break
				}
			}
			if !slices.Equal(got, want) {
				t.Errorf("prefix %q in pages of %d: %q, want %q", prefix, limit, got, want)
			}
		}
	}
	var page api.Entries
	w.do("GET", "/v1/lists/work/keys?limit=1", "").want(200, "").decode(&page)
	w.do("GET", "/v1/lists/work/keys?prefix=a&cursor="+page.Next, "").problem(api.CodeInvalid, "", "cursor")
	w.do("GET", "/v1/lists/work/keys?prefix=%FF", "").problem(api.CodeInvalid, "", "prefix")
}

func TestKeysHaveTheRightsOfTheirList(t *testing.T) {
	t.Parallel()
	p := newPeople(t, "ann", "eve")
	const key, body = "/v1/lists/ann%2Fwork/keys/a/b", `{"title":"x"}`
	p.as("eve", "PUT", key, body).problem(api.CodeNotFound, "not_applied") // only the owner creates a list
	p.as("ann", "PUT", workKeys+"a/b", body).want(201, "")
	p.as("eve", "GET", key, "", "If-Match: *").problem(api.CodeNotFound, "")
	p.as("eve", "GET", "/v1/lists/ann%2Fwork/keys", "").problem(api.CodeNotFound, "")
	p.as("eve", "PUT", key, body, "If-None-Match: *").problem(api.CodeNotFound, "not_applied")
	p.as("ann", "PUT", "/v1/lists/work/shares/eve", `{"may":"read"}`)
	p.as("eve", "GET", key, "").want(200, "")
	p.as("eve", "PUT", key+"c", body).problem(api.CodeForbidden, "not_applied")
	p.as("eve", "DELETE", key, "").problem(api.CodeForbidden, "not_applied")
	p.as("ann", "PUT", "/v1/lists/work/shares/eve", `{"may":"write"}`)
	if e := p.as("eve", "PUT", key+"c", `{"title":"x","assignee":"ann"}`).entry(201); e.List != "ann/work" || e.AddedBy != "eve" || e.Assignee != "ann" {
		t.Errorf("eve has put %+v", e)
	}
	if e := p.as("eve", "POST", "/v1/lists/ann%2Fwork/entries", `{"title":"y","uid":"a/bc"}`).want(409, "").current(); e.List != "ann/work" || e.Assignee != "ann" {
		t.Errorf("current is %+v", e)
	}
}

func TestWhatWasReadCanBeSentBack(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.do("PUT", workKeys+"k", `{"title":"x","date":"2086-01-01","time":"09:00","done":true,"x":{"z":1.50,"a":"<"}}`).want(201, "")
	w.do("POST", "/v1/lists/work/entries/1/comments", `{"text":"c"}`).want(201, "")
	for _, path := range []string{workKeys + "k", "/v1/lists/work/entries/1"} {
		for _, method := range []string{"PUT", "PATCH"} {
			read := w.do("GET", path, "").want(200, "").body
			w.do(method, path, read).want(200, strings.TrimSpace(read)).lacks("Todod-Rev")
			w.do(method, path, strings.Replace(read, `"title"`, `"titel"`, 1)).problem(api.CodeInvalid, "not_applied", `"titel" is not a known field`)
			w.do(method, path, strings.Replace(read, `"rev"`, `"etag":"1.1","old"`, 1)).want(400, "")
			w.do(method, path, `{"title":"x","due":"2086-01-02"}`).problem(api.CodeInvalid, "not_applied", `"due" is read-only: set date`)
			w.do(method, path, `{"title":"x","id":1}`).problem(api.CodeInvalid, "not_applied", `"id" is read-only`)
		}
	}
	w.do("POST", "/v1/lists/work/entries", `{"title":"x","due":"2086-01-02"}`).problem(api.CodeInvalid, "not_applied", `"due" is read-only: set date`)
	w.do("POST", "/v1/batch", `{"commands":[{"op":"add","list":"l","due":""}]}`).problem(api.CodeInvalid, "not_applied", `commands[0]."due" is read-only`)
}

func TestEveryFieldIsSettableOrReadOnly(t *testing.T) {
	t.Parallel()
	schemas := describe(table()).Components.Schemas
	names := func(schema string) (all map[string]any) {
		var s struct{ Properties map[string]any }
		b, _ := json.Marshal(schemas.Get(schema))
		if err := json.Unmarshal(b, &s); err != nil || len(s.Properties) == 0 {
			t.Fatalf("%s: %v in %s", schema, err, b)
		}
		return s.Properties
	}
	settable := names("NewEntry")
	for name := range names("Entry") {
		if _, ok := settable[name]; ok == (readOnlyFields[name] != "") {
			t.Errorf("the field %s must be either in api.NewEntry or in readOnlyFields", name)
		}
	}
}

func TestBodyOfCurl(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	const path, body = "/v1/lists/work/entries", `{"title":"a+b & 100%"}`
	for _, kind := range []string{"Content-Type: application/x-www-form-urlencoded", "Content-Type: "} {
		if e := w.do("POST", path, body, kind).entry(201); e.Title != "a+b & 100%" {
			t.Errorf("the title is %q", e.Title)
		}
		for _, browser := range []string{"Cookie: a=b", "Origin: http://" + w.addr, "Sec-Fetch-Site: same-origin"} {
			w.do("POST", path, body, kind, browser).problem(api.CodeMediaType, "not_applied")
		}
		for _, other := range []string{"", "title=x", "[]", strings.Repeat("x", maxBody+1)} {
			w.do("POST", path, other, kind).problem(api.CodeMediaType, "not_applied")
		}
	}
	w.do("POST", path, body, "Content-Type: text/plain").problem(api.CodeMediaType, "not_applied")
	w.wantWrites(2)
}

func TestNewTokenHasItsID(t *testing.T) {
	t.Parallel()
	p := newPeople(t, "ann")
	var token api.Token
	p.as("ann", "POST", "/v1/tokens", `{"name":"script"}`).want(200, "").decode(&token)
	p.do("GET", "/v1/lists", "", "Authorization: Bearer "+token.Token).want(200, "")
	p.as("ann", "DELETE", "/v1/tokens/"+token.ID, "").want(204, "")
	p.do("GET", "/v1/lists", "", "Authorization: Bearer "+token.Token).want(401, "")
}
