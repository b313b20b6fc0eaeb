package httpapi

import (
	"errors"
	"strings"
	"testing"
	"time"

	"todod/httpapi/api"
)

func TestValueWithALifetime(t *testing.T) {
	w := newWorld(t)
	created := w.do("PUT", valueAt("k")+"?ttl=900", "up").want(201, "").header.Get("Etag")
	w.do("PUT", valueAt("k")+"?ttl=15m", "up", "If-Match: "+created).want(204, "")
	w.do("PUT", valueAt("k")+"?ttl=15m", "up", "If-Match: "+created).want(412, "")

	w.wantValue("k", "up").has("Todod-Ttl", "900")
	w.do("GET", appValues, "").contains(`"ttl":900`)
	w.do("GET", "/v1/lists/app/entries?fields=id,ttl", "").contains(`"ttl":900`)
	w.do("GET", "/v1/lists/app/entries/1/history", "").contains(`"fields":{"ttl":{"from":900,"to":900}}`)

	entry := w.do("GET", "/v1/lists/app/keys/k", "").contains(`"ttl":900`).body
	w.do("PUT", "/v1/lists/app/keys/k", entry).want(200, "")
	w.wantValue("k", "up").lacks("Todod-Ttl")
}

func TestRefusedLifetimeStoresNothing(t *testing.T) {
	w := newWorld(t)
	for _, ttl := range []string{"", "0", "-1", "86401", "24h1s", "1d", "1.5", "1500ms", "soon", "99999999999999999999"} {
		w.do("PUT", valueAt("k")+"?ttl="+ttl, "up").problem(api.CodeInvalid, "not_applied", "ttl must be from 1 second to 24 hours")
	}
	w.do("PUT", "/v1/lists/app/keys/k", `{"title":"k","ttl":30}`).problem(api.CodeInvalid, "not_applied", "only values expire")
	w.do("PUT", valueAt("k")+"?ttl=24h", "up").want(201, "")

	w.do("PUT", "/v1/lists/app/keys/milk", `{"title":"Buy milk","notes":"Oat"}`).want(201, "")
	w.do("PUT", valueAt("milk")+"?ttl=30", "up").want(409, "").contains(`"not_a_value"`)
	w.wantValue("milk", "Oat").lacks("Todod-Ttl")
}

func TestBatchPutsValues(t *testing.T) {
	w := newWorld(t)
	batch := func(second string) *answer {
		return w.do("POST", "/v1/batch", `{"commands":[{"op":"put","list":"app","key":"a","value":""},{"list":"app",`+second+`}]}`)
	}
	w.do("PUT", valueAt("a"), "old").want(201, "")

	for command, want := range map[string]string{
		`"op":"put","key":"b","value":"b","ttl":0`:     "ttl must be seconds",
		`"op":"put","key":"b","value":"b","ttl":86401`: "ttl must be seconds",
		`"op":"put","key":"b","title":"b","ttl":30`:    "ttl belongs to a put",
		`"op":"put","key":"b","value":"b","notes":"c"`: "value must not be given with fields",
		`"op":"put","key":"b","value":"\u0000"`:        "value must not contain control",
		`"op":"put","key":"b","value":null`:            "value must be a string",
		`"op":"patch","key":"b","value":"b"`:           "value belongs to the op put",
		`"op":"put","id":1,"value":"b"`:                "value belongs to the op put",
	} {
		batch(command).problem(api.CodeInvalid, "not_applied", "commands[1]."+want)
	}
	w.wantValue("a", "old")

	const claim = `"op":"put","key":"b","value":" new\r\n","ttl":3600,"if_none_match":"*"`
	batch(claim).want(200, "").contains(`"ttl":3600`)
	batch(claim).want(412, "")
	w.wantValue("a", "").lacks("Todod-Ttl")
	w.wantValue("b", " new\r\n").has("Todod-Ttl", "3600")
}

func TestPutOfAPartIsRefused(t *testing.T) {
	w := newWorld(t)
	w.do("PUT", valueAt("k"), "whole", "Content-Range: bytes 0-4/5").want(201, "")
	for _, part := range []string{"bytes 0-1/5", "bytes 3-4/5", "bytes 0-1/*", "bytes 0-4/5", "bytes */2"} {
		w.do("PUT", valueAt("k"), "le", "Content-Range: "+part).problem(api.CodeInvalid, "not_applied", "send the whole value")
	}
	w.wantValue("k", "whole")
}

func TestImportedValueIsPermanent(t *testing.T) {
	w := newWorld(t)
	w.do("PUT", "/v1/lists/old/values/k?ttl=1h", "up").want(201, "")
	file := w.do("GET", "/v1/lists/old/export?format=json", "").contains(`"ttl":3600`).body

	w.do("POST", "/v1/lists/app/import?format=json", file).want(200, "").contains("the ttl was left out")
	w.wantValue("k", "up").lacks("Todod-Ttl")
}

func TestClientPutsWithALifetime(t *testing.T) {
	w := newWorld(t)
	c, err := api.NewClient([]string{w.addr}, api.Options{})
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
