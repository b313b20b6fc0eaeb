package e2e_test

import (
	"io"
	"regexp"
	"strings"

	"todod/httpapi/api"
)

// comments adds a remark and a file at one node, and reads them at the others.
func (d *day) comments() {
	ctx, list, photo := d.t.Context(), d.list("talk"), "\xff\xd8\xff"+strings.Repeat("photo", 30_000)
	d.entry(d.c.AddEntry(ctx, list, api.NewEntry{Title: "Tap"}, api.WriteOptions{}))
	_, _, err := d.c.AddComment(ctx, list, 1, "It drips.", api.WriteOptions{})
	d.ok(err)
	file, _, err := d.c.Attach(ctx, list, 1, "tap.jpg", strings.NewReader(photo), api.WriteOptions{})
	d.ok(err)
	d.read(d.path("talk", "/entries/1/comments"))
	if got := d.read(d.path("talk", "/entries/1/attachments/2")); got != photo {
		d.t.Errorf("the photo has %d of %d bytes", len(got), len(photo))
	}
	download, err := d.c.Attachment(ctx, list, 1, file.ID, api.ReadOptions{})
	d.ok(err)
	defer download.Close()
	if got, err := io.ReadAll(download); err != nil || string(got) != photo {
		d.t.Errorf("the Go client got %d of %d bytes: %v", len(got), len(photo), err)
	}
	if status, _, _ := command(d.t, "status", "--server", download.Addr); !regexp.MustCompile(`\nfiles   \d+\.?\d?KiB of \d+MiB for attachments\n`).MatchString(status) {
		d.t.Errorf("the status does not count the photo:\n%s", status)
	}
	for _, path := range []string{"/v1/export", d.path("talk", "/export")} {
		if !strings.Contains(d.read(path, "format", "zip"), "/1/2-tap.jpg") || !strings.Contains(d.read(path, "format", "json"), "It drips.") {
			d.t.Errorf("%s lacks the photo as a ZIP, or the comment as JSON", path)
		}
	}
	_, err = d.c.DeleteComment(ctx, list, 1, 1, api.WriteOptions{})
	d.ok(err)
	if all, _, err := d.c.Comments(ctx, list, 1, api.ReadOptions{}); err != nil || len(all) != 1 || *all[0].Attachment != *file.Attachment {
		d.t.Errorf("the thread is %+v: %v", all, err)
	}
}
