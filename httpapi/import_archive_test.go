package httpapi

import (
	"archive/zip"
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"todod/fsm"
	"todod/httpapi/api"
)

const ownTap = "/v1/lists/home/entries/1"

// photo returns bytes that begin like a JPEG and do not shrink.
func photo(size int) string {
	b := make([]byte, size)
	rand.NewChaCha8([32]byte{byte(size)}).Read(b)
	return "\xff\xd8\xff" + string(b[3:])
}

func (p *people) attach(who, entry, name, content string) {
	p.t.Helper()
	p.as(who, "POST", entry+"/attachments?name="+url.QueryEscape(name), content).want(http.StatusCreated, "")
}

// newAlbum returns a cluster in which ann and eve have talked about a tap. Two of its files have one name, and need a spool.
func newAlbum(t *testing.T) *people {
	p := newPeople(t, "ann", "eve")
	p.as("ann", "PUT", "/v1/lists/home/shares/eve", `{"may":"write"}`).want(http.StatusNoContent, "")
	p.as("ann", "POST", "/v1/lists/home/entries", `{"title":"Tap","notes":"Kitchen","date":"2431-03-04"}`).want(http.StatusCreated, "")
	p.as("ann", "POST", "/v1/lists/home/entries", `{"title":"Washer","parent":1}`).want(http.StatusCreated, "")
	p.attach("eve", "/v1/lists/ann%2Fhome/entries/1", "image.jpg", photo(1<<20+900_001))
	p.as("ann", "POST", ownTap+"/comments", `{"text":"It drips"}`).want(http.StatusCreated, "")
	p.attach("ann", ownTap, "image.jpg", photo(500_002))
	p.attach("ann", ownTap, " bill: 2?.csv ", "title\nNo to-do")
	return p
}

// talk describes the thread of the tap, with the writer and the time of each comment. It checks the bytes of the files.
func (p *people) talk() (all []string) {
	p.t.Helper()
	for _, c := range p.threadOf("home", 1) {
		if c.Author == "" {
			c.Author = c.By
		}
		if f := c.Attachment; f != nil {
			c.Text = fmt.Sprint(*f)
			if got := p.as("ann", "GET", fmt.Sprint(ownTap, "/attachments/", c.ID), "").body; f.Size > 100 && got != photo(int(f.Size)) {
				p.t.Errorf("%s has other bytes", f.Name)
			}
		}
		all = append(all, fmt.Sprint(c.Author, " ", c.Time.UnixMilli(), " ", c.Text))
	}
	return all
}

func (p *people) wantTalk(want []string) {
	p.t.Helper()
	if got := p.talk(); fmt.Sprint(got) != fmt.Sprint(want) {
		p.t.Errorf("got  %q\nwant %q", got, want)
	}
}

func (p *people) archive() string {
	p.t.Helper()
	return p.as("ann", "GET", "/v1/export?format=zip", "").want(http.StatusOK, "").has("Content-Type", "application/zip").body
}

// importAll imports a file as ann, and checks the counts and parts of the report.
func (p *people) importAll(query, file, counts string, says ...string) api.ImportReport {
	p.t.Helper()
	a := p.as("ann", "POST", "/v1/import?"+query, file).want(http.StatusOK, "")
	if got := tally(a.report()); got != counts {
		p.t.Errorf("got %s, want %s: %s", got, counts, a.body)
	}
	for _, text := range says {
		a.contains(text)
	}
	return a.report()
}

// laterCluster returns an empty cluster whose clock is a minute ahead of a new one's.
func laterCluster(t *testing.T) *people {
	p := newPeople(t, "ann")
	p.node.now += 60_000
	return p
}

// repack returns an archive with changed files. It drops those whose name becomes "".
func repack(t *testing.T, archive string, change func(name, content string) (string, string)) string {
	from, err := zip.NewReader(strings.NewReader(archive), int64(len(archive)))
	if err != nil {
		t.Fatal(err)
	}
	var b bytes.Buffer
	to := zip.NewWriter(&b)
	for _, f := range from.File {
		r, _ := f.Open()
		content, _ := io.ReadAll(r)
		if name, content := change(f.Name, string(content)); name != "" {
			w, _ := to.CreateHeader(&zip.FileHeader{Name: name})
			_, _ = io.WriteString(w, content)
		}
	}
	_ = to.Close()
	return b.String()
}

func TestArchiveTakesEverythingAlong(t *testing.T) {
	from, to := newAlbum(t), laterCluster(t)
	archive := from.archive()
	to.importAll("dry_run=true", archive, "2 0 0 0 0", "3 attached files would be added")
	to.wantWrites(0)
	first := to.importAll("", archive, "2 0 0 0 0", "3 attached files were added")
	to.wantTalk(from.talk())
	if again := to.importAll("", archive, "0 0 2 0 0"); again.Rev != 0 || again.Remarks != nil {
		t.Errorf("the second import did something: %+v", again)
	}
	to.as("ann", "POST", "/v1/undo", fmt.Sprintf(`{"rev":%d}`, first.Rev)).want(http.StatusOK, "")
	to.as("ann", "GET", "/v1/lists/home/entries", "").omits("Tap")
}

func TestSecondArchiveTakesNoEditBack(t *testing.T) {
	from, to, viaJSON := newAlbum(t), laterCluster(t), laterCluster(t)
	archive := from.archive()
	to.importAll("", archive, "2 0 0 0 0")
	viaJSON.importAll("", from.as("ann", "GET", "/v1/export", "").body, "2 0 0 0 0", "import the ZIP export")
	for _, p := range []*people{to, viaJSON, from} {
		p.as("ann", "PATCH", ownTap, `{"title":"Old tap","notes":null,"date":null}`).want(http.StatusOK, "")
		p.as("ann", "DELETE", ownTap+"/comments/1", "")
		p.as("ann", "DELETE", "/v1/lists/home/entries/2", "")
	}
	for p, counts := range map[*people]string{to: "0 0 2 0 0", viaJSON: "0 1 1 0 0", from: "0 0 2 0 0"} {
		p.importAll("", archive, counts, "stays deleted", "stays in the trash")
		p.wantTalk(from.talk())
		if got := brief(p.as("ann", "GET", "/v1/lists/home/entries", "")); got != "Old tap" {
			t.Errorf("got %s", got)
		}
	}
	from.attach("ann", ownTap, "new.jpg", photo(1003))
	to.importAll("", from.archive(), "0 1 0 0 0", "1 attached file was added")
	to.wantTalk(from.talk())
	to.importAll("overwrite=true", archive, "1 1 0 0 0", "1 attached file was added")
}

func TestSecondArchiveTellsEqualFilesApart(t *testing.T) {
	p := newAlbum(t)
	p.attach("ann", ownTap, "first.jpg", photo(1003))
	p.attach("ann", ownTap, "copy.jpg", photo(1003))
	archive := p.archive()
	p.as("ann", "DELETE", ownTap+"/comments/5", "").want(http.StatusNoContent, "")
	want := p.talk()
	p.importAll("", archive, "0 0 2 0 0", "first.jpg", "stays deleted")
	p.wantTalk(want)
}

func TestSecondArchiveAddsTheMissingFiles(t *testing.T) {
	from, to := newAlbum(t), laterCluster(t)
	archive := from.archive()
	to.change(fsm.SetSetting{Name: fsm.SettingAttachments, Value: "1"}, fsm.Root)
	to.importAll("", archive, "2 0 0 0 0", "2 attached files were added", "1 attached file was left out", "raise attachments_mib")
	to.change(fsm.SetSetting{Name: fsm.SettingAttachments, Value: "9"}, fsm.Root)
	to.change(fsm.SetSetting{Name: fsm.SettingQuota, Value: "1"}, fsm.Root)
	to.importAll("", archive, "0 0 2 0 0", "1 attached file was left out", "quota", `"refused_files":1`)
	to.change(fsm.SetSetting{Name: fsm.SettingQuota, Value: "9"}, fsm.Root)
	to.importAll("", archive, "0 1 1 0 0", "1 attached file was added")
	to.wantTalk(from.talk())
	from.attach("ann", ownTap, "new.jpg", photo(1003))
	to.importAll("", from.archive(), "0 1 1 0 0", "1 attached file was added")
	to.wantTalk(from.talk())
}

func TestArchiveThatWasPackedAgain(t *testing.T) {
	from, to := newAlbum(t), laterCluster(t)
	archive := from.archive()
	to.importAll("", repack(t, archive, func(name, content string) (string, string) {
		if strings.ContainsAny(name, ":?") {
			t.Errorf("Windows cannot unpack %q", name)
		}
		switch {
		case name == "attachments/home/1/1-image.jpg":
			return "", ""
		case strings.HasSuffix(name, ".csv"):
			content = strings.ToUpper(content)
		}
		return "lists/" + name, content
	}), "2 0 0 0 0", "1 attached file was added", "2 attached files were left out", "lacks the file")
	to.importAll("", archive, "0 1 1 0 0", "2 attached files were added")
	to.wantTalk(from.talk())
}

func TestArchiveWithAStrayFile(t *testing.T) {
	from, to := newAlbum(t), laterCluster(t)
	archive := repack(t, from.archive(), func(name, content string) (string, string) {
		if strings.HasSuffix(name, ".csv") {
			name = "Thumbs.db" // a file is found by its content
		}
		return "lists/" + name, content
	})
	to.importAll("", archive, "2 0 0 0 1", "3 attached files were added", "Thumbs.db")
	to.wantTalk(from.talk())
	to.as("ann", "PATCH", ownTap, `{"title":"Old tap"}`).want(http.StatusOK, "")
	to.importAll("", archive, "0 0 2 0 1", "though the file differs: title")
}

func TestArchiveBelowVersion4(t *testing.T) {
	archive := newAlbum(t).archive()
	inHousehold(t, func(h *household) {
		h.apply(fsm.Command{Type: fsm.TypeVersion, Version: 1, Payload: fsm.Version{Group: 3}.Encode()})
		h.must("ann", "POST", "/v1/lists/album/import", archive).contains("3 attached files were left out").contains("upgrade all nodes")
		h.must("ann", "GET", "/v1/lists/album/entries/1", "").contains(`"comment_count":4`)
		h.upgrade()
		h.must("ann", "POST", "/v1/lists/album/import", archive).contains("3 attached files were added")
		h.must("ann", "GET", "/v1/lists/album/entries/1", "").contains(`"comment_count":1`).contains(`"attachment_count":3`)
	})
}

func TestArchiveOnAFullDisk(t *testing.T) {
	w := newWorld(t, withFreeDisk(t, 1<<20))
	w.do("POST", "/v1/import", newAlbum(t).archive()).want(http.StatusInsufficientStorage, "")
	w.wantWrites(0)
}

func TestExportsNameCommentsFilesAndSharedLists(t *testing.T) {
	p := newAlbum(t)
	p.as("ann", "PATCH", "/v1/lists/home", `{"sections":["In","Out"]}`).want(http.StatusOK, "")
	p.as("ann", "GET", "/v1/export", "").has("Todod-Left-Out", "attachments=3")
	p.as("ann", "GET", "/v1/export?format=zip", "").lacks("Todod-Left-Out")
	p.as("eve", "GET", "/v1/export?format=zip", "").has("Todod-Left-Out", "shared_lists=1").omits("image.jpg")
	p.as("eve", "GET", "/v1/lists/ann%2Fhome/export?format=csv", "").has("Todod-Left-Out", "attachments=3, comments=1, sections=2")
	p.as("eve", "GET", "/v1/lists/ann%2Fhome/export?format=zip", "").lacks("Todod-Left-Out").contains("3-image.jpg")
	p.as("ann", "POST", "/v1/lists/club/entries", `{"title":"Meet","date":"2431-03-04","repeat":"FREQ=DAILY;COUNT=3"}`).want(http.StatusCreated, "")
	p.as("ann", "GET", "/v1/lists/club/export?format=todoist", "").has("Todod-Left-Out", "repeat=1")
	p.as("ann", "GET", "/v1/export?format=csv", "").want(http.StatusBadRequest, "").contains("json or zip")
}
