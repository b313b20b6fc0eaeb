package e2e_test

import (
	"encoding/json"
	"fmt"
	"strings"

	"todod/httpapi/api"
)

// values puts, reads, lists and deletes values.
func (d *day) values() {
	const value = "\n[db]\r\nport=1"
	path := d.path("values", "/values")
	for _, key := range []string{"/db/a", "/db/b", "/other"} {
		d.send(201, "PUT", path+key, value, "Content-Type", "text/plain")
	}
	if got := d.read(path + "/db%2Fa"); got != value {
		d.t.Errorf("db/a has the value %q, want %q", got, value)
	}

	d.send(204, "PUT", path+"/db%2Fa?ttl=1h", value, "Content-Type", "text/plain")
	d.read(path + "/db/a")
	d.sendOK("POST", "/v1/batch", `{"commands":[{"op":"put","list":"`+d.list("values")+`","key":"db/b","value":"b","ttl":3600}]}`)

	var first api.Values
	d.ok(json.Unmarshal([]byte(d.read(path, "prefix", "db/", "limit", "1")), &first))
	if got := first.Values[0].TTL; got != 3600 {
		d.t.Errorf("db/a has the ttl %d, want 3600", got)
	}
	d.read(path, "prefix", "db/", "cursor", first.Next)

	d.read(path, "key", "db/a")
	d.send(204, "POST", "/v1/batch", `{"commands":[{"op":"put","list":"`+d.list("values")+`","key":"db/b","value":"b","ttl":3600}]}`,
		"Prefer", "return=minimal")

	d.binaryValues(path)
	d.watchedValues()
	d.sendOK("DELETE", path+"?prefix=db/", "")
	d.sendOK("DELETE", path+"?prefix=none/&purge=true", "")
	d.send(204, "DELETE", path+"/other?purge=true", "")
	d.wantTitles(d.list("values"))
	d.valuesBesideToDos()
}

// valuesBesideToDos makes a list of values an ordinary one, and deletes its keys in parts.
func (d *day) valuesBesideToDos() {
	path := d.path("mixed-values")
	d.send(201, "PUT", path+"/values/p%2Flock?ttl=1h", "held", "Content-Type", "text/plain", "If-None-Match", "*")
	d.read(path)
	d.send(201, "PUT", path+"/values/p%2Fjson", "[]", "Content-Type", "text/plain")
	d.sendOK("GET", path+"/values/p%2Fjson", "", "Accept", "application/json")
	d.sendOK("POST", path+"/import?format=json", `[{"title":"Kept","uid":"p/kept"},{"title":"Goes","uid":"p/goes"}]`)
	d.send(201, "POST", path+"/entries", `{"title":"Open","parent":3}`)
	last := d.send(201, "POST", path+"/entries", `{"title":"Done","parent":4,"done":true}`)

	large := strings.Repeat("v", 16<<10) // a part ends at 1 MiB
	for i := range 65 {
		d.send(201, "PUT", fmt.Sprint(path, "/values/p%2Fz", i), large, "Content-Type", "text/plain")
	}
	d.sendOK("DELETE", path+"/values?prefix=p/&after=&purge=true&dry_run=true&as_of="+last.header.Get("Todod-Rev"), "")
	d.ok(d.c.DeleteInParts(d.t.Context(), d.list("mixed-values"), "p/", api.PartsOptions{Purge: true}, func(api.BulkResult, api.Meta) {}))
	d.wantTitles(d.list("mixed-values"), "Kept", "Open")
}

// binaryValues puts bytes under the key db/gz, overwrites them in a batch, and reads both values.
func (d *day) binaryValues(path string) {
	const key, gzipHead = "/db%2Fgz", "\x1f\x8b\x08"
	put := d.send(201, "PUT", path+key, gzipHead, "Content-Type", "application/octet-stream")
	d.sendOK("POST", "/v1/batch", `{"commands":[{"op":"put","list":"`+d.list("values")+`","key":"db/gz","base64":"AP8="}]}`)

	if got := d.read(path + key); got != "\x00\xff" {
		d.t.Errorf("db/gz has the value %q, want the bytes 00 ff", got)
	}
	if got := d.read(path+key, "rev", put.header.Get("Todod-Rev")); got != gzipHead {
		d.t.Errorf("db/gz had the value %q, want %q", got, gzipHead)
	}
	d.read(path, "prefix", "db/gz")
}

// watchedValues loads the keys that binaryValues has left, and follows one of them from that load.
func (d *day) watchedValues() {
	ctx, list := d.t.Context(), d.list("values")
	d.read(d.path("values", "/watch"), "key", "db/b", "follow", "false")
	all, err := d.c.LoadValues(ctx, list, api.WatchedValues{Prefix: "db/"})
	d.ok(err)
	if len(all.Put) != 3 || all.Put["db/gz"].Value != "\x00\xff" || all.Put["db/b"].TTL != 3600 {
		d.t.Errorf("the load of db/ gave %+v, want db/a, db/b with its ttl, and the bytes of db/gz", all)
	}

	d.send(204, "PUT", d.path("values", "/values/db/b"), "new", "Content-Type", "text/plain")
	d.sendOK("GET", d.path("values", "/watch?follow=false&since=", all.ID), "")
	for change, err := range d.c.WatchValues(ctx, list, api.WatchedValues{Key: "db/b", Since: all.ID}) {
		d.ok(err)
		if change.Reset || change.Put["db/b"].Value != "new" {
			d.t.Errorf("the watch of db/b gave %+v, want its new value", change)
		}
		break
	}
}
