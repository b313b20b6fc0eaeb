package e2e_test

import (
	"os"
	"path"
	"strings"

	"todod/httpapi/api"
)

// linksAndFeeds makes a link and a feed, reads them at every node, and revokes them. No log or metric has their secrets.
func (d *day) linksAndFeeds() {
	ctx, list := d.t.Context(), d.list("public")
	d.send(201, "POST", entriesPath(list), `{"quick":"Candles today p1"}`)
	d.read(d.path("public", "/links")) // these two have no rev to wait for, so they are read before they change
	d.read("/v1/feeds")
	link := decoded[api.MadeLink](d.walk, d.sendOK("POST", d.path("public", "/links"), `{"name":"Grandma","days":30,"notes":true}`))
	feed, err := d.c.MakeFeed(ctx, api.NewFeed{Name: "To-dos", Lists: []string{list}, Filter: "p1"})
	d.ok(err)
	secrets := []string{path.Base(link.Link), strings.TrimSuffix(path.Base(feed.Link), ".ics")}
	paths := []string{"/shared/" + secrets[0], "/feed/" + secrets[1] + ".ics"}
	for _, path := range paths {
		for range d.nodes {
			if a := d.sendOK("GET", path, ""); !strings.Contains(a.body, "Candles") {
				d.t.Errorf("%s has %s", path, a.body)
			}
		}
	}
	d.ok(d.c.EndLink(ctx, list, link.ID))
	d.ok(d.c.EndFeed(ctx, feed.ID))
	for _, path := range paths {
		for range d.nodes {
			d.send(404, "GET", path, "")
			d.send(404, "GET", path+"/x", "")
		}
	}
	for _, n := range d.nodes {
		log, err := os.ReadFile(n.Log)
		d.ok(err)
		if text := string(log) + d.sendOK("GET", "/metrics", "").body; strings.Contains(text, secrets[0]) || strings.Contains(text, secrets[1]) {
			d.t.Errorf("the log of %s or a metric has the secret of a link", n.ID)
		}
	}
}
