package e2e_test

import (
	"archive/zip"
	"io"
	"net/url"
	"strings"

	"github.com/xuri/excelize/v2"

	"todod/httpapi/api"
)

func (d *day) importFile(path, file string) api.ImportReport {
	return decoded[api.ImportReport](d.walk, d.sendOK("POST", path, file, "Content-Type", "application/octet-stream"))
}

// importsOfOtherFiles imports the formats that cannot be exported. The route for all lists then finds the same to-do.
func (d *day) importsOfOtherFiles() {
	var archive, workbook strings.Builder
	z := zip.NewWriter(&archive)
	member, err := z.Create(d.list("from zip") + ".csv")
	d.ok(err)
	_, err = io.WriteString(member, "Thing\nPack\n")
	d.ok(err)
	d.ok(z.Close())
	book := excelize.NewFile()
	d.ok(book.SetSheetCol("Sheet1", "A1", &[]string{"Task", "Pack"}))
	d.ok(book.Write(&workbook))
	for _, f := range []struct{ format, more, file string }{
		{"markdown", "", "- [ ] Pack"}, {"zip", "&map=Thing=title&date_order=dmy&encoding=windows-1252", archive.String()}, {"xlsx", "&date_order=mdy", workbook.String()},
	} {
		to, query := "from "+f.format, "/import?tz=UTC&format="+f.format+f.more
		d.importFile(d.path(to, query), f.file)
		if r := d.importFile("/v1"+query+"&list="+url.QueryEscape(d.list(to)), f.file); r.Left != 1 {
			d.t.Errorf("%s again: %+v", f.format, r)
		}
		d.wantTitles(d.list(to), "Pack")
	}
	to := d.list("from markdown")
	d.sendOK("PATCH", d.path("from markdown", "/entries/1"), `{"title":"Pack light"}`)
	d.wantTitles(to, "Pack light")
	for _, path := range []string{d.path("from markdown", "/import?"), "/v1/import?list=" + url.QueryEscape(to) + "&"} {
		if r := d.importFile(path+"dry_run=true", "- [ ] Pack"); r.Kept != 1 {
			d.t.Errorf("a second import: %+v", r)
		}
		if r := d.importFile(path+"dry_run=true&overwrite=true", "- [ ] Pack"); r.Changed != 1 {
			d.t.Errorf("with overwrite: %+v", r)
		}
		if r := d.importFile(path+"dry_run=true&no_headings=true&map=%231=title", "Tea,1\nRice,2\n"); r.Added != 2 {
			d.t.Errorf("without headings: %+v", r)
		}
		d.sendOK("PATCH", "/v1/preferences", `{"default_remind":"-PT5M"}`)
		timed := "Task,Due\nTrain,2086-03-04 09:00\n"
		if r := d.importFile(path+"dry_run=true&default_reminder=true", timed); r.DefaultReminders != 1 {
			d.t.Errorf("with the default reminder: %+v", r)
		}
		d.sendOK("PATCH", "/v1/preferences", `{"default_remind":""}`)
	}
}

// allLists checks that importing an export of all lists changes nothing.
func (d *day) allLists() {
	if r := d.importFile("/v1/import?format=json", d.read("/v1/export")); r.Left == 0 || r.Added+r.Changed+r.Refused != 0 {
		d.t.Errorf("importing an export of all lists gave %+v, want every to-do left as it is", r)
	}
	for _, format := range []string{"csv", "todotxt", "ical", "taskwarrior", "todoist"} {
		file := d.read(d.path("from zip", "/export"), "format", format)
		if r := d.importFile("/v1/import?dry_run=true&format="+format, file); r.Added != 1 {
			d.t.Errorf("a dry run of the export as %s gave %+v, want 1 added", format, r)
		}
	}
	if decoded[api.ImportProgress](d.walk, d.sendOK("GET", "/v1/import?key="+api.NewKey(), "")).Running {
		d.t.Error("an import that nobody began is running")
	}
}
