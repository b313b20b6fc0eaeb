package values

import (
	"errors"
	"strings"
	"testing"
	"time"

	"todod/httpapi/api"
	"todod/httpapi/internal/apitest"
)

func TestValueWithALifetime(t *testing.T) {
	w := apitest.NewWorld(t)
	created := w.Do("PUT", apitest.ValueAt("k")+"?ttl=900", "up").Want(201, "").Header.Get("Etag")
	w.Do("PUT", apitest.ValueAt("k")+"?ttl=15m", "up", "If-Match: "+created).Want(204, "")
	w.Do("PUT", apitest.ValueAt("k")+"?ttl=15m", "up", "If-Match: "+created).Want(412, "")

	wantValue(w, "k", "up").Has("Todod-Ttl", "900")
	w.Do("GET", apitest.AppValues, "").Contains(`"ttl":900`)
	w.Do("GET", "/v1/lists/app/entries?fields=id,ttl", "").Contains(`"ttl":900`)
	w.Do("GET", "/v1/lists/app/entries/1/history", "").Contains(`"fields":{"ttl":{"from":900,"to":900}}`)
}

func TestEditKeepsALifetime(t *testing.T) {
	w := worldWithListOfToDos(t)
	const keyPath = "/v1/lists/app/keys/k"
	w.Do("PUT", apitest.ValueAt("k")+"?ttl=900", "up").Want(201, "")

	entry := w.Do("GET", keyPath, "").Contains(`"ttl":900`).Body
	w.Do("PUT", keyPath, entry).Want(200, "")
	w.Do("PATCH", keyPath, `{"notes":"down"}`).Want(200, "")
	w.Do("POST", "/v1/lists/app/bulk", `{"filter":"open","op":"patch","add_tags":["web"]}`).Want(200, "")
	wantValue(w, "k", "down").Has("Todod-Ttl", "900")

	// A put without a lifetime makes the key permanent, whether the value is text or bytes.
	for _, value := range []string{"down", "\x00\xff"} {
		w.Do("PUT", apitest.ValueAt("k")+"?ttl=900", value).Want(204, "")
		w.Do("PUT", apitest.ValueAt("k"), value).Want(204, "")
		w.Do("GET", apitest.ValueAt("k"), "").Want(200, "").Lacks("Todod-Ttl")
	}

	// It takes no date, which would make it a person's to-do.
	w.Do("PUT", apitest.ValueAt("k")+"?ttl=900", "up").Want(204, "")
	w.Do("PATCH", keyPath, `{"date":"2040-01-02"}`).Want(409, "").Contains(`"has_lifetime"`)
	wantValue(w, "k", "up").Has("Todod-Ttl", "900")
}

func TestExportsLeaveOutValuesThatExpire(t *testing.T) {
	w := worldWithListOfToDos(t)
	w.Do("PUT", apitest.ValueAt("deploy-lock")+"?ttl=1h", "held").Want(201, "")
	w.Do("PUT", apitest.ValueAt("has-subtask"), "up").Want(201, "")
	w.Do("POST", "/v1/lists/app/entries", `{"title":"Check","parent":2}`).Want(201, "")
	w.Do("PUT", apitest.ValueAt("permanent"), "up").Want(201, "")

	paths := []string{"/v1/export"}
	for _, format := range []string{"csv", "ical", "json", "taskwarrior", "todoist", "todotxt"} {
		paths = append(paths, "/v1/lists/app/export?format="+format)
	}
	for _, path := range paths {
		file := w.Do("GET", path, "").Want(200, "").Contains("has-subtask").Contains("permanent")
		leftOut := file.Header.Get("Todod-Left-Out")
		if strings.Contains(file.Body, "deploy-lock") || !strings.Contains(leftOut, "expiring=1") {
			t.Errorf("%s leaves out %q, want the lock:\n%s", path, leftOut, file.Body)
		}
	}

	archive := w.Do("GET", "/v1/lists/app/export?format=zip", "").Has("Todod-Left-Out", "expiring=1").Body
	w.Do("POST", "/v1/lists/new/import?format=zip", archive).Want(200, "")
	w.Do("GET", "/v1/lists/new/values/permanent", "").Want(200, "")
	w.Do("GET", "/v1/lists/new/values/deploy-lock", "").Want(404, "")
}

func TestRefusedLifetimeStoresNothing(t *testing.T) {
	w := worldWithListOfToDos(t)
	for _, ttl := range []string{"", "0", "-1", "86401", "24h1s", "1d", "1.5", "1500ms", "soon", "99999999999999999999"} {
		w.Do("PUT", apitest.ValueAt("k")+"?ttl="+ttl, "up").
			Problem(api.CodeInvalid, "not_applied", "ttl must be from 1 second to 24 hours")
	}
	w.Do("PUT", "/v1/lists/app/keys/k", `{"title":"k","ttl":30}`).Problem(api.CodeInvalid, "not_applied", "only values expire")
	w.Do("PUT", apitest.ValueAt("k")+"?ttl=24h", "up").Want(201, "")

	w.Do("PUT", "/v1/lists/app/keys/milk", `{"title":"Buy milk","notes":"Oat"}`).Want(201, "")
	w.Do("PUT", apitest.ValueAt("milk")+"?ttl=30", "up").Want(409, "").Contains(`"not_a_value"`)
	wantValue(w, "milk", "Oat").Lacks("Todod-Ttl")
}

func TestBatchPutsValues(t *testing.T) {
	w := apitest.NewWorld(t)
	batch := func(second string) *apitest.Answer {
		return w.Do("POST", "/v1/batch", `{"commands":[{"op":"put","list":"app","key":"a","value":""},{"list":"app",`+second+`}]}`)
	}
	w.Do("PUT", apitest.ValueAt("a"), "old").Want(201, "")

	for command, want := range map[string]string{
		`"op":"put","key":"b","value":"b","ttl":0`:     "ttl must be seconds",
		`"op":"put","key":"b","value":"b","ttl":86401`: "ttl must be seconds",
		`"op":"put","key":"b","title":"b","ttl":30`:    "ttl belongs to a put",
		`"op":"put","key":"b","value":"b","notes":"c"`: "value must not be given with fields",
		`"op":"put","key":"b","base64":"A"`:            "base64 must be base64",
		`"op":"put","key":"b","value":null`:            "value must be a string",
		`"op":"patch","key":"b","value":"b"`:           "value belongs to the op put",
		`"op":"put","id":1,"value":"b"`:                "value belongs to the op put",
	} {
		batch(command).Problem(api.CodeInvalid, "not_applied", "commands[1]."+want)
	}
	wantValue(w, "a", "old")

	const claim = `"op":"put","key":"b","value":" new\r\n","ttl":3600,"if_none_match":"*"`
	batch(claim).Want(200, "").Contains(`"ttl":3600`)
	batch(claim).Want(412, "")
	wantValue(w, "a", "").Lacks("Todod-Ttl")
	wantValue(w, "b", " new\r\n").Has("Todod-Ttl", "3600")
}

func TestPutOfAPartIsRefused(t *testing.T) {
	w := apitest.NewWorld(t)
	w.Do("PUT", apitest.ValueAt("k"), "whole", "Content-Range: bytes 0-4/5").Want(201, "")
	for _, part := range []string{"bytes 0-1/5", "bytes 3-4/5", "bytes 0-1/*", "bytes 0-4/5", "bytes */2"} {
		w.Do("PUT", apitest.ValueAt("k"), "le", "Content-Range: "+part).
			Problem(api.CodeInvalid, "not_applied", "send the whole value")
	}
	wantValue(w, "k", "whole")
}

func TestImportedValueIsPermanent(t *testing.T) {
	w := apitest.NewWorld(t)
	w.Do("PUT", "/v1/lists/old/values/k", "up").Want(201, "")
	file := w.Do("GET", "/v1/lists/old/export?format=json", "").Body
	file = strings.Replace(file, `"notes":`, `"ttl":3600,"notes":`, 1) // as in an export of 0.12.0

	w.Do("POST", "/v1/lists/app/import?format=json", file).Want(200, "").Contains("the ttl was left out")
	wantValue(w, "k", "up").Lacks("Todod-Ttl")
}

func TestImportKeepsTheLifetimeOfAnUnchangedValue(t *testing.T) {
	w := apitest.NewWorld(t)
	for _, value := range []string{"up", "", " a\r\nb\n"} {
		for _, format := range []string{"csv", "ical", "json", "zip"} {
			w.Do("PUT", apitest.ValueAt("k"), value)
			file := w.Do("GET", "/v1/lists/app/export?format="+format, "").Want(200, "").Body
			etag := w.Do("PUT", apitest.ValueAt("k")+"?ttl=1h", value).Header.Get("Etag")

			w.Do("POST", "/v1/lists/app/import?format="+format, file).Want(200, "").Contains(`"changed":0`)
			wantValue(w, "k", value).Has("Todod-Ttl", "3600").Has("Etag", etag)
		}
	}
}

func TestClientPutsWithALifetime(t *testing.T) {
	w := apitest.NewWorld(t)
	c, err := api.NewClient([]string{w.Addr}, api.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()

	value := strings.Repeat("long\r\n", 2000) // its replay has no body
	claim := api.WriteOptions{TTL: time.Hour - time.Millisecond, IfNoneMatch: "*", Key: api.NewKey()}

	for range 2 {
		put, err := c.PutValue(t.Context(), "app", "web/1", value, claim)
		if err != nil || !put.Created {
			t.Fatalf("the put gave %+v and %v, want a new key", put, err)
		}
		got, read, err := c.GetValue(t.Context(), "app", "web/1", api.ReadOptions{})
		if err != nil || got != value || read.TTL != time.Hour || read.ETag != put.ETag {
			t.Fatalf("got %d bytes, %+v and %v, want the value for an hour, with the ETag %s", len(got), read, err, put.ETag)
		}
	}

	_, err = c.PutValue(t.Context(), "app", "web/1", "late", api.WriteOptions{TTL: -time.Millisecond})
	if !errors.Is(err, api.CodeInvalid) {
		t.Errorf("a negative lifetime gave %v, want a refusal", err)
	}
}
