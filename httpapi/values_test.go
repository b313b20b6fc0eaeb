package httpapi

import (
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"testing"

	"todod/deploy/testseed"
	"todod/fsm/todo"
	"todod/httpapi/api"
)

const appValues = "/v1/lists/app/values"

// valueAt returns the path of a key of the list app.
func valueAt(key string) string { return appValues + "/" + url.PathEscape(key) }

// wantValue checks the value of a key of the list app, byte for byte.
func (w *world) wantValue(key, want string) *answer {
	w.t.Helper()
	got := w.do("GET", valueAt(key), "").want(200, "")
	if got.body != want {
		w.t.Fatalf("%q has the value %q, want %q", key, got.body, want)
	}
	return got
}

// allValues reads the values of the list app that have a prefix, in pages of seven.
func (w *world) allValues(prefix string) (all []api.Value) {
	w.t.Helper()
	for next := ""; ; {
		var page api.Values
		w.do("GET", appValues+"?limit=7&prefix="+url.QueryEscape(prefix)+"&cursor="+next, "").want(200, "").decode(&page)
		all = append(all, page.Values...)
		if next = page.Next; next == "" {
			return all
		}
	}
}

func (w *world) wantKeysOfValues(prefix string, want []string) {
	w.t.Helper()
	var got []string
	for _, v := range w.allValues(prefix) {
		got = append(got, v.Key)
	}
	if !slices.Equal(got, want) {
		w.t.Errorf("the prefix %q lists the keys %q, want %q", prefix, got, want)
	}
}

// drawValues returns keys and values made of pieces that a parser, a path or a normalisation could change.
func drawValues(t *testing.T, count int) map[string]string {
	random := testseed.Rand(t, 0)
	ofKeys := []string{"a", "/", "//", ".", "..", "%", "%2F", "?", "#", "+", " ", `"`, `\`, "*", "é", "e\u0301", "😀",
		"\uFEFF", "\u2028", "events", "title="}
	ofValues := append([]string{"\t", "\r", "\n", "\r\n", "{", "[", `{"title":"a"}`, "\u00a0", "\uFFFD", `\ufffd`}, ofKeys...)
	draw := func(pieces []string) (text string) {
		for range random.IntN(6) {
			text += pieces[random.IntN(len(pieces))]
		}
		return text
	}

	values := map[string]string{".": "", "..": "\n", strings.Repeat("k", 255): strings.Repeat("é", 8192)}
	for len(values) < count {
		key := strings.TrimSpace(draw(ofKeys))
		if key != "" {
			values[key] = draw(ofValues)
		}
	}
	return values
}

func TestValuesComeBackByteForByte(t *testing.T) {
	t.Parallel()
	w, values := newWorld(t), drawValues(t, 150)
	keys := slices.Sorted(maps.Keys(values))
	kinds := append([]string{"Content-Type: application/json", "Content-Type: text/plain; charset=latin1"}, textTypes...)
	for i, key := range keys {
		w.do("PUT", valueAt(key), values[key], kinds[i%len(kinds)]).want(201, "")
	}

	check := func() {
		w.wantKeysOfValues("", keys)
		for _, listed := range w.allValues("") {
			w.wantValue(listed.Key, values[listed.Key]).has("Etag", `"`+listed.ETag+`"`).lacks("Todod-Note")
			if listed.Value != values[listed.Key] {
				t.Errorf("%q is listed with %q, want %q", listed.Key, listed.Value, values[listed.Key])
			}
		}
	}
	check()

	backup := w.do("GET", "/v1/backup", "").want(200, "").body
	w.do("DELETE", "/v1/lists/app?purge=true", "").want(204, "")
	w.do("POST", "/v1/restore", backup, "Content-Type: application/octet-stream").want(200, "")
	check()
}

// The Go client uses the routes of keys, and must agree with those of values.
func TestValuesOfTheGoClient(t *testing.T) {
	t.Parallel()
	w, values, ctx := newWorld(t), drawValues(t, 60), t.Context()
	c, err := api.NewClient([]string{w.addr}, api.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()

	for key, value := range values {
		meta, err := c.PutValue(ctx, "app", key, value, api.WriteOptions{IfNoneMatch: "*"})
		if err != nil || !meta.Created {
			t.Fatalf("the put of %q gave %+v, %v, want a new key", key, meta, err)
		}
		w.wantValue(key, value).has("Etag", meta.ETag)
		if got, meta, err := c.GetValue(ctx, "app", key, api.ReadOptions{}); got != value || meta.Note != "" || err != nil {
			t.Errorf("the get of %q gave %q, %+v, %v, want %q", key, got, meta, err, value)
		}
	}

	var listed []api.Value
	for v, err := range c.AllValues(ctx, "app", "", api.ReadOptions{}) {
		if err != nil {
			t.Fatal(err)
		}
		listed = append(listed, v)
	}
	if want := w.allValues(""); !slices.Equal(listed, want) {
		t.Errorf("the client lists %#v, want %#v", listed, want)
	}

	retry := api.WriteOptions{Key: api.NewKey()}
	for _, replayed := range []bool{false, true} { // the replay of a large answer has no body
		meta, err := c.PutValue(ctx, "app", ".", strings.Repeat("a", todo.MaxNotes), retry)
		if err != nil || meta.Replayed != replayed || meta.ETag == "" {
			t.Errorf("a large put gave %+v, %v, want an ETag and Replayed %t", meta, err, replayed)
		}
	}
	for _, bad := range []string{"\x00", "\xff", strings.Repeat("a", todo.MaxNotes+1)} {
		_, err := c.PutValue(ctx, "app", ".", bad, api.WriteOptions{})
		if e := api.AsError(err); e == nil || e.Code != string(api.CodeInvalid) || e.Field != "value" {
			t.Errorf("the put of %.10q gave %v, want a refusal of the value", bad, err)
		}
	}

	if _, err := c.DeleteValue(ctx, "app", ".", api.WriteOptions{IfMatch: `"7.9999"`}); !errors.Is(err, api.CodePrecondition) {
		t.Errorf("a delete with a wrong ETag gave %v, want %s", err, api.CodePrecondition)
	}
	if _, err := c.DeleteValue(ctx, "app", ".", api.WriteOptions{}); err != nil {
		t.Fatal(err)
	}
	if _, _, err := c.GetValue(ctx, "app", ".", api.ReadOptions{}); !errors.Is(err, api.CodeNotFound) {
		t.Errorf("the get of a deleted key gave %v, want %s", err, api.CodeNotFound)
	}
}

func TestValueIsAPatchThatCreates(t *testing.T) {
	t.Parallel()
	byValue, byPatch := newPeople(t, "ann", "eve", "bob", "tom"), newPeople(t, "ann", "eve", "bob", "tom")
	byValue.list("work")
	byPatch.list("work")
	const path = "/v1/lists/work/values/mode?owner=ann"
	const retry = "Idempotency-Key: 0123456789abcdef"
	large := strings.Repeat("a", todo.MaxNotes)

	for i, step := range []struct {
		who, value, header string
		status             int
	}{
		{"ann", "a", "If-Match: *", 412},
		{"eve", "a", "If-None-Match: *", 201},
		{"ann", "b", "If-None-Match: *", 412},
		{"ann", "b", "If-Match: 7.1", 412},
		{"ann", large, retry, 204},
		{"ann", large, "If-Match: *", 204},
		{"eve", "", "Sec-Fetch-Site: same-origin", 204},
		{"ann", large, retry, 204},
		{"ann", "c", retry, 422},
		{"ann", "c", "Sec-Fetch-Site: cross-site", 403},
		{"bob", "c", retry, 403},
		{"tom", "c", retry, 404},
		{"", "c", retry, 401},
	} {
		fields := fmt.Sprintf(`{"title":"mode","notes":%q}`, step.value)
		want := byPatch.as(step.who, "PATCH", workKeys+"mode?owner=ann&create=true", fields, step.header)
		got := byValue.as(step.who, "PUT", path, step.value, step.header).want(step.status, "")
		if step.status < 300 && got.body != "" {
			t.Errorf("step %d has the body %q, want none", i, got.body)
		}
		for _, name := range []string{"Etag", "Location", "Todod-Rev", "Idempotency-Replayed"} {
			if got.header.Get(name) != want.header.Get(name) {
				t.Errorf("step %d: %s is %q, want %q", i, name, got.header.Get(name), want.header.Get(name))
			}
		}
	}

	byValue.as("bob", "GET", path, "").want(200, "").has("Content-Length", "0").has("Cache-Control", "private, no-store")
	byValue.as("tom", "GET", path, "").problem(api.CodeNotFound, "")
	byValue.as("bob", "DELETE", "/v1/lists/work/values?owner=ann&prefix=m", "").want(403, "")
	byValue.as("tom", "DELETE", "/v1/lists/work/values?owner=ann&prefix=m", "").want(404, "")
	byValue.as("eve", "DELETE", path, "").want(204, "")
	byValue.as("bob", "GET", path, "").problem(api.CodeNotFound, "", "key")
}

func TestValueOfAToDo(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	const key, page = "/v1/lists/app/keys/a", "<script>alert(1)</script>"
	w.do("PUT", key, `{"title":"Milk","notes":"two","date":"2018-12-19","tags":["shop"]}`).want(201, "")
	if note := w.wantValue("a", "two").header.Get("Todod-Note"); !strings.Contains(note, "title") {
		t.Errorf("a to-do with a title of its own has the note %q, want one about the title", note)
	}

	put := w.do("PUT", valueAt("a"), page, "Content-Type: text/html").want(204, "")
	tag := put.header.Get("Etag")
	w.do("GET", key, "").has("Etag", tag).contains(`"title":"a","date":"2018-12-19"`).contains(`"tags":["shop"]`)
	got := w.do("GET", valueAt("a"), "", asBrowser).want(200, page).lacks("Todod-Note")
	got.has("Content-Type", plainTextType).has("X-Content-Type-Options", "nosniff")
	w.do("GET", valueAt("a"), "", "If-None-Match: "+tag).want(304, "")

	w.do("POST", "/v1/undo", `{"rev":`+put.header.Get("Todod-Rev")+`}`).want(200, "")
	w.do("GET", key+"?raw", "").want(200, "Milk\ntwo")
}

func TestValueRefusalNamesTheLimit(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for value, says := range map[string][]string{
		strings.Repeat("a", 16385): {"value must", "16 KiB", "attach"},
		"a\x1b[31m":                {"value must", "control characters", "base64"},
		"a\u0085":                  {"value must", "control characters", "base64"},
		"Caf\xe9":                  {"value must", "UTF-8", "base64"},
	} {
		w.do("PUT", valueAt("a"), value).problem(api.CodeInvalid, "not_applied", says...).omits("notes")
	}
	w.do("PUT", valueAt("a"), strings.Repeat("a", maxBody+1)).problem(api.CodeTooLarge, "not_applied", "16 KiB")
	w.do("PUT", valueAt("a"), "a", "Content-Encoding: gzip").problem(api.CodeMediaType, "not_applied", "compressed")
	w.do("PUT", valueAt(""), "a").problem(api.CodeInvalid, "not_applied", "key must not be empty")
	w.do("PUT", valueAt("a "), "a").problem(api.CodeInvalid, "not_applied", "key must not begin or end with a space")
	w.wantWrites(0)
}

func TestValuePrefixIsNoPattern(t *testing.T) {
	t.Parallel()
	keys := []string{`"a`, `"a"b`, `'a`, "*", "*a", "A", `\`, `\*a`, `\a`, "a", "a b", "a*b", "a/b", "ab", "e\u0301", "é"}
	w := newWorld(t)
	for _, prefix := range []string{`"`, `"a"`, `'`, "*", "a*", `\`, `\*`, "a ", "a", "é", "z"} {
		var with, without []string
		for _, key := range keys {
			w.do("PUT", valueAt(key), "v")
			if strings.HasPrefix(key, prefix) {
				with = append(with, key)
			} else {
				without = append(without, key)
			}
		}
		w.wantKeysOfValues(prefix, with)

		var deleted api.BulkResult
		w.do("DELETE", appValues+"?prefix="+url.QueryEscape(prefix), "").want(200, "").decode(&deleted)
		if len(deleted.IDs) != len(with) {
			t.Errorf("the prefix %q deleted %d to-dos, want %d", prefix, len(deleted.IDs), len(with))
		}
		w.wantKeysOfValues("", without)
	}
}

func TestDeleteValuesIsOneBulkChange(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	const retry = "Idempotency-Key: 0123456789abcdef"
	w.do("PUT", valueAt("db/z"), "v").want(201, "")
	w.do("PUT", valueAt("db/b"), "v").want(201, "")
	w.do("PUT", "/v1/lists/app/keys/db/a", `{"title":"A subtask","parent":1}`).want(201, "")

	for _, query := range []string{"", "?prefix", "?prefix="} {
		w.do("DELETE", appValues+query, "").problem(api.CodeInvalid, "not_applied", "prefix must be given")
	}
	for _, condition := range []string{"If-Match: *", "If-None-Match: 7.1"} {
		w.do("DELETE", appValues+"?prefix=db/", "", condition).problem(api.CodeInvalid, "not_applied", "Match must not")
	}
	w.wantWrites(3)

	const answer = `{"rev":4,"ids":[1,2]}`
	w.do("DELETE", appValues+"?prefix=db/", "", retry).want(200, answer)
	w.do("PUT", valueAt("db/new"), "v").want(201, "")
	w.do("DELETE", appValues+"?prefix=db/", "", retry).want(200, answer).has("Idempotency-Replayed", "true")
	w.do("DELETE", appValues+"?prefix=db", "", retry).want(422, "")
	w.wantKeysOfValues("", []string{"db/new"})

	w.do("POST", "/v1/undo", `{"rev":4}`).want(200, "")
	w.wantKeysOfValues("", []string{"db/a", "db/b", "db/new", "db/z"})
}

func TestDeleteValuesBeyondTheLimitsDeletesNothing(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ count, size int }{{todo.MaxBatch + 1, 1}, {140, todo.MaxNotes}} {
		w := newWorld(t)
		for i := range c.count {
			op := textPatch("a", strings.Repeat("v", c.size))
			op.List, op.Key = "app", fmt.Sprint("k", i)
			w.batch(op)
		}

		w.do("DELETE", appValues+"?prefix=k", "").problem(api.CodeConflict, "not_applied", "longer prefix")
		w.do("GET", "/v1/lists/app", "").contains(fmt.Sprintf(`"entries":%d,`, c.count))
		w.do("DELETE", appValues+"?prefix=k1", "").want(200, "")
	}
}

func TestRefusalsNameTheRouteOfValues(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	const key, asJSON, asBytes = "/v1/lists/app/keys/a", "Content-Type: application/json", "Content-Type: image/png"
	refuse := func(query, body, header string) *answer {
		t.Helper()
		got := w.do("PUT", key+query, body, header)
		if got.status != 400 && got.status != 415 {
			t.Errorf("PUT of %.30q: status %d, want 400 or 415", body, got.status)
		}
		return got
	}

	for _, c := range []struct{ query, body, header string }{
		{"", `{"port":5432}`, curlType}, {"", `{"book":{"title":"Dune"}}`, asJSON}, {"", "{}", asJSON}, {"", "[1,2]", asJSON},
		{"", "tz=UTC", curlType}, {"", "fast", asBytes}, {"", "", curlType}, {"?raw", "\nHost *", curlType},
		{"?raw", strings.Repeat("a", 1001), curlType},
	} {
		refuse(c.query, c.body, c.header).contains(valuePath)
		w.do("PUT", valueAt("b"), c.body, c.header)
		w.wantValue("b", c.body)
	}
	for _, c := range []struct{ query, body, header string }{
		{"", `{"title":"Milk","port":1}`, asJSON}, {"", `{"title":""}`, asJSON}, {"", `{"title":"Milk"`, asJSON},
		{"", "title=Milk", curlType}, {"", `{"title":"Milk"}`, asBytes}, {"", "\x89PNG", asBytes}, {"?raw", "a\x00", curlType},
		{"?raw", strings.Repeat("a", 16385), curlType}, {"?raw=yes", "a", curlType}, {"", "a", "If-Match: a b"},
		{"", "a", "Content-Encoding: gzip"},
	} {
		refuse(c.query, c.body, c.header).omits("/values")
	}

	w.do("PUT", "/v1/kv/foo", "bar").problem(api.CodeNotFound, "not_applied", valuePath)
	w.do("DELETE", "/v1/lists/app/keys?prefix=a", "").problem(api.CodeMethod, "not_applied", valuesPath+"?prefix=")
}

// The search for a form's field ends where no text could be stored any more.
func TestOversizedFormIsNotSearched(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	const key = "/v1/lists/app/keys/a"
	w.do("PUT", key, strings.Repeat("a=1&", 1000)+"done=true", curlType).want(415, "")
	w.do("PUT", key, strings.Repeat("a=1&", 6000)+"done=true", curlType).want(400, "")
}

// A put of a value has the result of a planned patch, also for a series whose occurrences have texts of their own.
func TestValuePutIsPlannedOnlyIfApplyAsks(t *testing.T) {
	t.Parallel()
	j, byValue, byBatch := newJudge(t), newWorld(t, withNodeClock), newWorld(t, withNodeClock)
	object := vtodo("UID:moved", "SUMMARY:Rent", "DUE;VALUE=DATE:20181217", "RRULE:FREQ=WEEKLY", "END:VTODO",
		"BEGIN:VTODO", "UID:moved", "RECURRENCE-ID;VALUE=DATE:20181217", "SUMMARY:Rent", "DUE;VALUE=DATE:20181221")
	var keys []string
	for _, w := range []*world{byValue, byBatch} {
		w.node.stopped = true
		keys = storeEveryKind(w)
		w.do("PUT", "/dav/me/bob/moved.ics", object, calendarType).want(201, "")
	}

	for _, key := range append(keys, "moved") {
		n := &countingNode{testNode: byValue.node}
		put := j.send(n, &scene{}, ask("PUT", "/v1/lists/bob/values/"+key, "v"))
		asksLeader := key == "moved" || key == "postponed"
		if put.Code >= 300 || !asksLeader && (n.confirmed != 0 || n.proposed != 1) {
			t.Errorf("%s: status %d after %d linearizable reads and %d writes, want success after 0 and 1",
				key, put.Code, n.confirmed, n.proposed)
		}

		patch := fmt.Sprintf(`{"op":"patch","list":"bob","key":%q,"create":true,"title":%[1]q,"notes":"v"}`, key)
		byBatch.do("POST", "/v1/batch", batchOf(`{"op":"check","list":"bob","key":"plain"}`, patch)).want(200, "")
		got, want := byValue.entry("/v1/lists/bob/keys/"+key), byBatch.entry("/v1/lists/bob/keys/"+key)
		if got.Notes != "v" || string(got.X) != string(want.X) || got.Date != want.Date {
			t.Errorf("%s is %+v with x %s, want %+v with x %s", key, got, got.X, want, want.X)
		}
	}
}
