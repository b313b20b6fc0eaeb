package e2e_test

import (
	"slices"

	"todod/httpapi/api"
)

// sections orders, renames and deletes the sections of a list.
func (d *day) sections() {
	ctx, list := d.t.Context(), d.list("board")
	_, _, err := d.c.AddList(ctx, list, api.ListPatch{Sections: &[]string{"Next"}, View: new(api.ViewList)}, api.WriteOptions{})
	d.ok(err)
	_, _, err = d.c.AddList(ctx, d.list("columns"), api.ListPatch{View: new(api.ViewBoard)}, api.WriteOptions{})
	d.ok(err)
	d.sendOK("PATCH", d.path("columns", ""), `{"view":"list"}`)
	d.sendOK("PATCH", d.path("board", ""), `{"sections":["Next","Now/Soon"],"view":"board"}`)
	e := d.entry(d.c.AddEntry(ctx, list, api.NewEntry{Title: "Paint", More: api.More{Section: "Now/Soon"}}, api.WriteOptions{}))
	d.sendOK("PUT", d.path("board", "/entries/1"), `{"title":"Paint","section":"A"}`)
	d.sendOK("PATCH", d.path("board", "/entries/1"), `{"section":"B"}`)
	d.sendOK("POST", d.path("board", "/bulk"), `{"filter":"section:B","op":"patch","section":"C"}`)
	d.sendOK("POST", "/v1/batch", `{"commands":[{"op":"patch","list":"`+list+`","id":1,"section":"Now/Soon"}]}`)
	l, _, err := d.c.RenameSection(ctx, list, "Now/Soon", "Doing", api.WriteOptions{})
	d.ok(err)
	if e = d.entry(d.c.Entry(ctx, list, e.ID, api.ReadOptions{})); e.Section != "Doing" || !slices.Equal(l.SectionNames(), []string{"Next", "Doing"}) {
		d.t.Errorf("after the rename: %+v in %q", e, l.SectionNames())
	}
	_, err = d.c.DeleteSection(ctx, list, "Doing", api.WriteOptions{})
	d.ok(err)
	if e = d.entry(d.c.Entry(ctx, list, e.ID, api.ReadOptions{})); e.Section != "" {
		d.t.Errorf("after the deletion: %+v", e)
	}
	d.read(d.path("board", ""))
}
