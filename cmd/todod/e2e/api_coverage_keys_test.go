package e2e_test

import (
	"fmt"
	"slices"
	"time"

	"todod/httpapi/api"
)

// keys puts, reads, lists and deletes to-dos by their keys.
func (d *day) keys() {
	ctx, list := d.t.Context(), d.list("keys")
	made, meta, err := d.c.PutKey(ctx, list, "gh/12", api.NewEntry{Title: "Fix the login"}, api.WriteOptions{IfNoneMatch: "*"})
	d.ok(err)
	_, replaced, err := d.c.PutKey(ctx, list, "gh/12", api.NewEntry{Title: "Fix it"}, api.WriteOptions{IfMatch: meta.ETag})
	d.ok(err)
	if !meta.Created || replaced.Created {
		d.t.Errorf("created with %+v, and replaced with %+v", meta, replaced)
	}
	d.entry(d.c.PatchKey(ctx, list, "gh/12", api.EntryPatch{Done: new(true)}, api.WriteOptions{}))
	if e := d.entry(d.c.GetKey(ctx, list, "gh/12", api.ReadOptions{})); e.ID != made.ID || !e.Done {
		d.t.Errorf("the key has %+v", e)
	}
	d.sendOK("POST", "/v1/batch", `{"commands":[{"op":"put","list":"`+list+`","key":"gh/13","title":"x","if_none_match":"*"},`+
		`{"op":"put","list":"`+list+`","key":"other","title":"x"},{"op":"delete","list":"`+list+`","key":"gh/13"}]}`)
	for e, err := range d.c.AllKeys(ctx, list, "gh/", api.ReadOptions{}) {
		d.ok(err)
		if e.UID != "gh/12" {
			d.t.Errorf("the prefix gives %+v", e)
		}
	}
	page, _, err := d.c.Keys(ctx, list, "", 1, "", api.ReadOptions{})
	d.ok(err)
	d.read(d.path("keys", "/keys"), "cursor", page.Next)
	d.read(d.path("keys", "/keys/other"))
	d.sendOK("PUT", d.path("keys", "/keys/other?raw=true"), "[a]\nb", "Content-Type", "text/plain")
	if got := d.read(d.path("keys", "/keys/other"), "raw", "true"); got != "[a]\nb" {
		d.t.Errorf("the key has the text %q", got)
	}
	d.editKey()
	d.syncKeys()
	_, err = d.c.DeleteKey(ctx, list, "gh/12", api.WriteOptions{})
	d.ok(err)
	d.send(204, "DELETE", d.path("keys", "/keys/other?purge=true"), "")
}

// editKey sets every field by key, with every parameter.
func (d *day) editKey() {
	path := d.path("keys", "/keys/bins?tz=Europe/Berlin&at="+time.Now().UTC().Format(time.RFC3339))
	const fields = `"title":"Bins","date":"2431-03-01","done":false,"time":"07:00","tz":"Europe/Berlin","priority":2,"tags":["home"],"notes":"n",
		"parent":0,"repeat":"FREQ=WEEKLY","remind":["-PT15M"],"start":"2431-02-01","uid":"bins","x":{"a":1},"section":"A","assignee":"","rotation":[]`
	d.send(201, "PUT", path, `{`+fields+`,"repeat_from":"due"}`)
	d.sendOK("PUT", path, `{`+fields+`,"repeat_from":"done"}`)
	d.sendOK("PATCH", path+"&scope=series", `{`+fields+`,"repeat_from":"done"}`)
	d.sendOK("PATCH", path+"&scope=occurrence", `{`+fields+`,"repeat_from":"due"}`)
}

// syncKeys uses the writes that accept a missing key.
func (d *day) syncKeys() {
	ctx, list := d.t.Context(), d.list("keys")
	_, meta, err := d.c.PatchKey(ctx, list, "t-1", api.EntryPatch{Title: new("Ticket")}, api.WriteOptions{Create: true})
	d.ok(err)
	if !meta.Created {
		d.t.Errorf("the patch created nothing: %+v", meta)
	}
	_, _, err = d.c.Batch(ctx, api.Batch{Commands: []api.Command{
		{Op: "check", List: list, Key: "t-1", IfMatch: meta.ETag},
		{Op: "patch", List: list, Key: "t-2", Create: true, EntryPatch: api.EntryPatch{Title: new("Ticket")}},
		{Op: "delete", List: list, Key: "t-3", MissingOK: true, Purge: true},
	}}, api.WriteOptions{})
	d.ok(err)
	d.followKeys(meta.Index)
}

// followKeys filters, watches and polls the keys of syncKeys. since is the rev at which t-1 was made.
func (d *day) followKeys(since uint64) {
	ctx, list := d.t.Context(), d.list("keys")
	q := api.KeysQuery{Filter: "key:t-* & !overdue", TZ: "Europe/Berlin", Fields: []string{"uid"}}
	page, _, err := d.c.FindKeys(ctx, list, q, api.ReadOptions{})
	d.ok(err)
	if len(page.Entries) != 2 {
		d.t.Errorf("the filter finds %+v", page)
	}

	for change, err := range d.c.WatchKeys(ctx, list, "t-2", fmt.Sprint(since-1)) {
		d.ok(err)
		if change.Items[0].Entry.UID != "t-2" {
			d.t.Errorf("the prefix gives %+v", change)
		}
		break
	}
	for change, err := range d.c.WatchKey(ctx, list, "t-2", fmt.Sprint(since-1)) {
		d.ok(err)
		if change.Items[0].Entry.UID != "t-2" {
			d.t.Errorf("the key gives %+v", change)
		}
		break
	}

	synced, _, err := d.c.Sync(ctx, list, "", 0, api.ReadOptions{})
	d.ok(err)
	_, err = d.c.DeleteKey(ctx, list, "t-1", api.WriteOptions{})
	d.ok(err)
	synced, _, err = d.c.Sync(ctx, list, synced.Cursor, 0, api.ReadOptions{})
	d.ok(err)
	if !slices.Equal(synced.GoneKeys, []string{"t-1"}) {
		d.t.Errorf("after a delete, sync gives %+v", synced)
	}
}
