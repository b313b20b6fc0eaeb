package values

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
	"todod/httpapi/internal/apitest"
	"todod/httpapi/internal/web"
	"todod/httpapi/internal/write"
)

// wantValue checks the value of a key of the list app, byte for byte.
func wantValue(w *apitest.World, key, want string) *apitest.Answer {
	w.T.Helper()
	got := w.Do("GET", apitest.ValueAt(key), "").Want(200, "")
	if got.Body != want {
		w.T.Fatalf("%q has the value %q, want %q", key, got.Body, want)
	}
	return got
}

// allValues reads the values of the list app that have a prefix, in pages of seven.
func allValues(w *apitest.World, prefix string) (all []api.Value) {
	w.T.Helper()
	for next := ""; ; {
		var page api.Values
		w.Do("GET", apitest.AppValues+"?limit=7&prefix="+url.QueryEscape(prefix)+"&cursor="+next, "").
			Want(200, "").Decode(&page)
		all = append(all, page.Values...)
		if next = page.Next; next == "" {
			return all
		}
	}
}

func wantKeysOfValues(w *apitest.World, prefix string, want []string) {
	w.T.Helper()
	var got []string
	for _, v := range allValues(w, prefix) {
		got = append(got, v.Key)
	}
	if !slices.Equal(got, want) {
		w.T.Errorf("the prefix %q lists the keys %q, want %q", prefix, got, want)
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
	w, values := apitest.NewWorld(t), drawValues(t, 150)
	keys := slices.Sorted(maps.Keys(values))
	kinds := append([]string{"Content-Type: application/json", "Content-Type: text/plain; charset=latin1"}, apitest.TextTypes...)
	for i, key := range keys {
		w.Do("PUT", apitest.ValueAt(key), values[key], kinds[i%len(kinds)]).Want(201, "")
	}

	check := func() {
		wantKeysOfValues(w, "", keys)
		for _, listed := range allValues(w, "") {
			wantValue(w, listed.Key, values[listed.Key]).Has("Etag", `"`+listed.ETag+`"`).Lacks("Todod-Note")
			if listed.Value != values[listed.Key] {
				t.Errorf("%q is listed with %q, want %q", listed.Key, listed.Value, values[listed.Key])
			}
		}
	}
	check()

	backup := w.Do("GET", "/v1/backup", "").Want(200, "").Body
	w.Do("DELETE", "/v1/lists/app?purge=true", "").Want(204, "")
	w.Do("POST", "/v1/restore", backup, "Content-Type: application/octet-stream").Want(200, "")
	check()
}

// The Go client uses the routes of keys, and must agree with those of values.
func TestValuesOfTheGoClient(t *testing.T) {
	t.Parallel()
	w, values, ctx := apitest.NewWorld(t), drawValues(t, 60), t.Context()
	c, err := api.NewClient([]string{w.Addr}, api.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()

	for key, value := range values {
		meta, err := c.PutValue(ctx, "app", key, value, api.WriteOptions{IfNoneMatch: "*"})
		if err != nil || !meta.Created {
			t.Fatalf("the put of %q gave %+v, %v, want a new key", key, meta, err)
		}
		wantValue(w, key, value).Has("Etag", meta.ETag)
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
	if want := allValues(w, ""); !slices.Equal(listed, want) {
		t.Errorf("the client lists %#v, want %#v", listed, want)
	}

	retry := api.WriteOptions{Key: api.NewKey()}
	for _, replayed := range []bool{false, true} { // the replay of a large answer has no body
		meta, err := c.PutValue(ctx, "app", ".", strings.Repeat("a", todo.MaxNotes), retry)
		if err != nil || meta.Replayed != replayed || meta.ETag == "" {
			t.Errorf("a large put gave %+v, %v, want an ETag and Replayed %t", meta, err, replayed)
		}
	}
	_, err = c.PutValue(ctx, "app", ".", strings.Repeat("a", todo.MaxValue+1), api.WriteOptions{})
	if e := api.AsError(err); e == nil || e.Code != string(api.CodeInvalid) || e.Field != "value" {
		t.Errorf("the put of too long a value gave %v, want a refusal of the value", err)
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
	byValue, byPatch := apitest.NewPeople(t, "ann", "eve", "bob", "tom"), apitest.NewPeople(t, "ann", "eve", "bob", "tom")
	byValue.List("work")
	byPatch.List("work")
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
		{"tom", "c", retry, 403},
		{"", "c", retry, 401},
	} {
		fields := fmt.Sprintf(`{"title":"mode","notes":%q}`, step.value)
		want := byPatch.As(step.who, "PATCH", apitest.WorkKeys+"mode?owner=ann&create=true", fields, step.header)
		got := byValue.As(step.who, "PUT", path, step.value, step.header).Want(step.status, "")
		if step.status < 300 && got.Body != "" {
			t.Errorf("step %d has the body %q, want none", i, got.Body)
		}
		for _, name := range []string{"Etag", "Location", "Todod-Rev", "Idempotency-Replayed"} {
			if got.Header.Get(name) != want.Header.Get(name) {
				t.Errorf("step %d: %s is %q, want %q", i, name, got.Header.Get(name), want.Header.Get(name))
			}
		}
	}

	byValue.As("bob", "GET", path, "").Want(200, "").Has("Content-Length", "0").Has("Cache-Control", "private, no-store")
	byValue.As("tom", "GET", path, "").Problem(api.CodeForbidden, "")
	byValue.As("bob", "DELETE", "/v1/lists/work/values?owner=ann&prefix=m", "").Want(403, "")
	byValue.As("tom", "DELETE", "/v1/lists/work/values?owner=ann&prefix=m", "").Want(403, "")
	byValue.As("eve", "DELETE", path, "").Want(204, "")
	byValue.As("bob", "GET", path, "").Problem(api.CodeNotFound, "", "key")
}

func TestValueOfAToDo(t *testing.T) {
	t.Parallel()
	w := apitest.NewWorld(t)
	const key, page = "/v1/lists/app/keys/a", "<script>alert(1)</script>"
	w.Do("PUT", key, `{"title":"Milk","notes":"two","date":"2018-12-19","tags":["shop"]}`).Want(201, "")
	if note := wantValue(w, "a", "two").Header.Get("Todod-Note"); !strings.Contains(note, "title") {
		t.Errorf("a to-do with a title of its own has the note %q, want one about the title", note)
	}

	put := w.Do("PUT", apitest.ValueAt("a"), page, "Content-Type: text/html").Want(204, "")
	tag := put.Header.Get("Etag")
	w.Do("GET", key, "").Has("Etag", tag).Contains(`"title":"Milk","date":"2018-12-19"`).Contains(`"tags":["shop"]`)
	got := w.Do("GET", apitest.ValueAt("a"), "", apitest.AsBrowser).Want(200, page)
	got.Has("Content-Type", apitest.PlainText).Has("X-Content-Type-Options", "nosniff")
	w.Do("GET", apitest.ValueAt("a"), "", "If-None-Match: "+tag).Want(304, "")

	w.Do("POST", "/v1/undo", `{"rev":`+put.Header.Get("Todod-Rev")+`}`).Want(200, "")
	w.Do("GET", key+"?raw", "").Want(200, "Milk\ntwo")
}

func TestValueRefusalNamesTheLimit(t *testing.T) {
	t.Parallel()
	w := apitest.NewWorld(t)
	w.Do("PUT", apitest.ValueAt("a"), strings.Repeat("a", 512<<10+1)).
		Problem(api.CodeInvalid, "not_applied", "value must", "512 KiB", "several keys").Omits("notes")
	w.Do("PUT", apitest.ValueAt("a"), strings.Repeat("a", web.MaxBody+1)).Problem(api.CodeTooLarge, "not_applied", "512 KiB")
	w.Do("PUT", apitest.ValueAt("a"), "a", "Content-Encoding: gzip").Problem(api.CodeMediaType, "not_applied", "compressed")
	w.Do("PUT", apitest.ValueAt(""), "a").Problem(api.CodeInvalid, "not_applied", "key must not be empty")
	w.Do("PUT", apitest.ValueAt("a "), "a").Problem(api.CodeInvalid, "not_applied", "key must not begin or end with a space")
	w.WantWrites(0)
}

func TestValuePrefixIsNoPattern(t *testing.T) {
	t.Parallel()
	keys := []string{`"a`, `"a"b`, `'a`, "*", "*a", "A", `\`, `\*a`, `\a`, "a", "a b", "a*b", "a/b", "ab", "e\u0301", "é"}
	w := apitest.NewWorld(t)
	for _, prefix := range []string{`"`, `"a"`, `'`, "*", "a*", `\`, `\*`, "a ", "a", "é", "z"} {
		var with, without []string
		for _, key := range keys {
			w.Do("PUT", apitest.ValueAt(key), "v")
			if strings.HasPrefix(key, prefix) {
				with = append(with, key)
			} else {
				without = append(without, key)
			}
		}
		wantKeysOfValues(w, prefix, with)

		var deleted api.BulkResult
		w.Do("DELETE", apitest.AppValues+"?prefix="+url.QueryEscape(prefix), "").Want(200, "").Decode(&deleted)
		if len(deleted.IDs) != len(with) {
			t.Errorf("the prefix %q deleted %d to-dos, want %d", prefix, len(deleted.IDs), len(with))
		}
		wantKeysOfValues(w, "", without)
	}
}

func TestDeleteValuesIsOneBulkChange(t *testing.T) {
	t.Parallel()
	w := apitest.NewWorld(t)
	const retry = "Idempotency-Key: 0123456789abcdef"
	w.Do("PUT", apitest.ValueAt("db/z"), "v").Want(201, "")
	w.Do("PUT", apitest.ValueAt("db/b"), "v").Want(201, "")
	w.Do("PATCH", "/v1/lists/app", `{"values":false}`).Want(200, "")
	w.Do("PUT", "/v1/lists/app/keys/db/a", `{"title":"A subtask","parent":1}`).Want(201, "")

	for _, query := range []string{"", "?prefix", "?prefix="} {
		w.Do("DELETE", apitest.AppValues+query, "").Problem(api.CodeInvalid, "not_applied", "prefix must be given")
	}
	for _, condition := range []string{"If-Match: *", "If-None-Match: 7.1"} {
		w.Do("DELETE", apitest.AppValues+"?prefix=db/", "", condition).
			Problem(api.CodeInvalid, "not_applied", "Match must not")
	}
	w.WantWrites(4)

	const answer = `{"rev":5,"ids":[1,2]}`
	w.Do("DELETE", apitest.AppValues+"?prefix=db/", "", retry).Want(200, answer)
	w.Do("PUT", apitest.ValueAt("db/new"), "v").Want(201, "")
	w.Do("DELETE", apitest.AppValues+"?prefix=db/", "", retry).Want(200, answer).Has("Idempotency-Replayed", "true")
	w.Do("DELETE", apitest.AppValues+"?prefix=db", "", retry).Want(422, "")
	wantKeysOfValues(w, "", []string{"db/new"})

	w.Do("POST", "/v1/undo", `{"rev":5}`).Want(200, "")
	wantKeysOfValues(w, "", []string{"db/a", "db/b", "db/new", "db/z"})
}

func TestDeleteValuesBeyondTheLimitsDeletesNothing(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ count, size int }{{todo.MaxBatch + 1, 1}, {140, todo.MaxNotes}} {
		w := apitest.NewWorld(t)
		for i := range c.count {
			op := write.TextPatch("a", strings.Repeat("v", c.size))
			op.List, op.Key = "app", fmt.Sprint("k", i)
			w.Batch(op)
		}

		w.Do("DELETE", apitest.AppValues+"?prefix=k", "").Problem(api.CodeConflict, "not_applied", "longer prefix")
		w.Do("GET", "/v1/lists/app", "").Contains(fmt.Sprintf(`"entries":%d,`, c.count))
		w.Do("DELETE", apitest.AppValues+"?prefix=k1", "").Want(200, "")
	}
}

func TestRefusalsNameTheRouteOfValues(t *testing.T) {
	t.Parallel()
	w := apitest.NewWorld(t)
	const key, asJSON, asBytes = "/v1/lists/app/keys/a", "Content-Type: application/json", "Content-Type: image/png"
	refuse := func(query, body, header string) *apitest.Answer {
		t.Helper()
		got := w.Do("PUT", key+query, body, header)
		if got.Status != 400 && got.Status != 415 {
			t.Errorf("PUT of %.30q: status %d, want 400 or 415", body, got.Status)
		}
		return got
	}

	for _, c := range []struct{ query, body, header string }{
		{"", `{"port":5432}`, apitest.CurlType}, {"", `{"book":{"title":"Dune"}}`, asJSON}, {"", "{}", asJSON}, {"", "[1,2]", asJSON},
		{"", "tz=UTC", apitest.CurlType}, {"", "fast", asBytes}, {"", "", apitest.CurlType}, {"?raw", "\nHost *", apitest.CurlType},
		{"?raw", strings.Repeat("a", 1001), apitest.CurlType},
	} {
		refuse(c.query, c.body, c.header).Contains(web.ValuePath)
		w.Do("PUT", apitest.ValueAt("b"), c.body, c.header)
		wantValue(w, "b", c.body)
	}
	for _, c := range []struct{ query, body, header string }{
		{"", `{"title":"Milk","port":1}`, asJSON}, {"", `{"title":""}`, asJSON}, {"", `{"title":"Milk"`, asJSON},
		{"", "title=Milk", apitest.CurlType}, {"", `{"title":"Milk"}`, asBytes}, {"", "\x89PNG", asBytes}, {"?raw", "a\x00", apitest.CurlType},
		{"?raw", strings.Repeat("a", 16385), apitest.CurlType}, {"?raw=yes", "a", apitest.CurlType}, {"", "a", "If-Match: a b"},
		{"", "a", "Content-Encoding: gzip"},
	} {
		refuse(c.query, c.body, c.header).Omits("/values")
	}

	w.Do("PUT", "/v1/kv/foo", "bar").Problem(api.CodeNotFound, "not_applied", web.ValuePath)
	w.Do("DELETE", "/v1/lists/app/keys?prefix=a", "").Problem(api.CodeMethod, "not_applied", web.ValuesPath+"?prefix=")
}

// The search for a form's field ends where no text could be stored any more.
func TestOversizedFormIsNotSearched(t *testing.T) {
	t.Parallel()
	w := apitest.NewWorld(t)
	const key = "/v1/lists/app/keys/a"
	w.Do("PUT", key, strings.Repeat("a=1&", 1000)+"done=true", apitest.CurlType).Want(415, "")
	w.Do("PUT", key, strings.Repeat("a=1&", 6000)+"done=true", apitest.CurlType).Want(400, "")
}

// A put of a value has the result of a planned patch, also for a series whose occurrences have texts of their own.
func TestValuePutIsPlannedOnlyIfApplyAsks(t *testing.T) {
	t.Parallel()
	j, byValue, byBatch := apitest.NewJudge(t), apitest.NewWorld(t,
		apitest.WithNodeClock), apitest.NewWorld(t, apitest.WithNodeClock)
	object := apitest.Vtodo("UID:moved", "SUMMARY:Rent", "DUE;VALUE=DATE:20181217", "RRULE:FREQ=WEEKLY", "END:VTODO",
		"BEGIN:VTODO", "UID:moved", "RECURRENCE-ID;VALUE=DATE:20181217", "SUMMARY:Rent", "DUE;VALUE=DATE:20181221")
	var keys []string
	for _, w := range []*apitest.World{byValue, byBatch} {
		w.Node.Stopped = true
		keys = apitest.StoreEveryKind(w)
		w.Do("PUT", "/dav/me/bob/moved.ics", object, apitest.CalendarType).Want(201, "")
	}

	for _, key := range append(keys, "moved") {
		n := &apitest.CountingNode{Node: byValue.Node}
		put := j.Send(n, &apitest.Scene{}, apitest.Ask("PUT", "/v1/lists/bob/values/"+key, "v"))
		asksLeader := key == "moved" || key == "postponed"
		if put.Code >= 300 || !asksLeader && (n.Confirmed != 0 || n.Writes != 1) {
			t.Errorf("%s: status %d after %d linearizable reads and %d writes, want success after 0 and 1",
				key, put.Code, n.Confirmed, n.Writes)
		}

		patch := fmt.Sprintf(`{"op":"patch","list":"bob","key":%q,"create":true,"title":%[1]q,"notes":"v"}`, key)
		byBatch.Do("POST", "/v1/batch", apitest.BatchOf(`{"op":"check","list":"bob","key":"plain"}`, patch)).Want(200, "")
		got, want := byValue.Entry("/v1/lists/bob/keys/"+key), byBatch.Entry("/v1/lists/bob/keys/"+key)
		if got.Notes != "v" || string(got.X) != string(want.X) || got.Date != want.Date {
			t.Errorf("%s is %+v with x %s, want %+v with x %s", key, got, got.X, want, want.X)
		}
	}
}
