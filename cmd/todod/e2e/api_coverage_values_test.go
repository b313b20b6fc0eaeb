package e2e_test

import (
	"encoding/json"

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
