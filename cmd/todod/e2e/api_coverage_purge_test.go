package e2e_test

import "todod/httpapi/api"

// purges erases the copy that a move left, and deletes a list in the trash whose name is in use.
func (d *day) purges() {
	ctx, twin, other := d.t.Context(), d.list("twin"), d.list("other twin")
	d.entry(d.c.AddEntry(ctx, twin, api.NewEntry{Title: "Old"}, api.WriteOptions{}))
	d.entry(d.c.MoveEntry(ctx, twin, 1, other, api.WriteOptions{}))
	if err := d.c.EraseMoved(ctx, twin); err != nil {
		d.t.Fatal(err)
	}
	d.send(410, "GET", d.path("twin", "/entries/1"), "")
	deleted, err := d.c.DeleteList(ctx, twin, api.WriteOptions{})
	if err != nil {
		d.t.Fatal(err)
	}
	d.entry(d.c.AddEntry(ctx, twin, api.NewEntry{Title: "New"}, api.WriteOptions{}))
	if err := d.c.PurgeDeletedList(ctx, twin, deleted.Rev); err != nil {
		d.t.Fatal(err)
	}
	d.send(200, "GET", d.path("twin", "/entries/2"), "")
	d.send(204, "DELETE", d.path("twin", "?purge=true"), "")
	d.send(204, "DELETE", d.path("other twin", "?purge=true"), "")
}
