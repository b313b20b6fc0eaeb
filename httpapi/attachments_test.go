package httpapi

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"fmt"
	"io"
	"mime"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/server"
	"todod/server/nodeerr"
)

func TestAttachmentsRunNoScript(t *testing.T) {
	w := newWorld(t)
	w.add("l", "Tap", "")
	const path = "/v1/lists/l/entries/1/attachments"
	for _, f := range []struct{ name, data, kind, shown string }{
		{"tap.jpg", "\xff\xd8\xff" + strings.Repeat("photo", 30_000), "image/jpeg", "inline"},
		{`"Küche"; x.html`, "\x89PNG\r\n\x1a\n<script>", "image/png", "inline"},
		{"a.gif", "GIF89a", "image/gif", "inline"},
		{"a.webp", "RIFF0000WEBPVP8 ", "image/webp", "inline"},
		{"bill", "%PDF-1.7", "application/pdf", "attachment"},
		{"a.svg", `<svg xmlns="http://www.w3.org/2000/svg"><script>alert(1)</script></svg>`, "application/octet-stream", "attachment"},
		{"page.png", "<!DOCTYPE html><script>alert(1)</script>", "application/octet-stream", "attachment"},
		{"..", "BM", "application/octet-stream", "attachment"},
	} {
		c := w.do("POST", path+"?name="+url.QueryEscape(f.name), f.data, "Content-Type: image/png").asComment()
		if want := (api.Attachment{Name: f.name, Type: f.kind, Size: int64(len(f.data)), SHA256: fmt.Sprintf("%x", sha256.Sum256([]byte(f.data)))}); *c.Attachment != want {
			t.Errorf("got %+v, want %+v", c.Attachment, want)
		}
		a := w.do("GET", fmt.Sprint(path, "/", c.ID), "", "Accept-Encoding: gzip", "Range: bytes=0-0").want(200, f.data).lacks("Content-Encoding").
			has("Content-Type", f.kind).has("Content-Length", fmt.Sprint(len(f.data))).has("X-Content-Type-Options", "nosniff").
			has("Content-Security-Policy", "default-src 'none'; sandbox").has("Cache-Control", "no-store")
		if shown, params, _ := mime.ParseMediaType(a.header.Get("Content-Disposition")); shown != f.shown || params["filename"] != f.name {
			t.Errorf("%s has the disposition %q, want %s with its name", f.name, a.header.Get("Content-Disposition"), f.shown)
		}
	}
	w.do("POST", "/v1/lists/l/entries/1/comments", commentBody("no file")).asComment()
	w.do("GET", path+"/9", "").problem(api.CodeNotFound, "")
	w.do("GET", "/v1/lists/l/entries/2/attachments/1", "").problem(api.CodeNotFound, "")
}

// fullDiskNode has no room for temporary files beyond some bytes.
type fullDiskNode struct {
	*testNode
	dir  string
	free int64
}

func (n *fullDiskNode) Spool() (*server.Spool, error) {
	free := n.free
	return server.NewSpool(n.dir, func(size int64) error {
		if free -= size; free < 0 {
			return nodeerr.Refuse(nodeerr.DiskFull, "the disk does not have enough free space")
		}
		return nil
	})
}

func withFreeDisk(t *testing.T, free int64) func(*Config) {
	return func(c *Config) { c.Node = &fullDiskNode{c.Node.(*testNode), t.TempDir(), free} }
}

// wantStored checks the bytes of all attachments, as an admin sees them.
func (w *world) wantStored(bytes int, header ...string) {
	w.t.Helper()
	w.node.set(func(g *groupState) { g.cluster.GroupVersion = 3 })
	var c api.Cluster
	w.do("GET", "/v1/cluster", "", header...).decode(&c)
	if c.Attachments == nil || c.Attachments.UsedBytes != int64(bytes) {
		w.t.Errorf("attachments take %+v, want %d bytes", c.Attachments, bytes)
	}
}

func TestBadUploadsLeaveNothing(t *testing.T) {
	p := newPeople(t, "ann", "eve", "bob")
	p.list("home")
	const path = tapPath + "/attachments?name=a"
	megabyte, ann := strings.Repeat("x", 1<<20), "Authorization: Bearer "+p.secrets["ann"]
	p.as("eve", "POST", path, strings.Repeat(megabyte, 10)+"x").problem(api.CodeTooLarge, "not_applied", "10 MiB")
	p.as("eve", "POST", path, "").problem(api.CodeInvalid, "not_applied", "empty")
	p.as("eve", "POST", path, "x", "Content-Encoding: gzip").problem(api.CodeMediaType, "not_applied")
	p.as("bob", "POST", path, megabyte).problem(api.CodeForbidden, "not_applied")
	p.as("eve", "POST", "/v1/lists/ann%2Fhome/entries/3/attachments?name=a", megabyte).problem(api.CodeNotFound, "not_applied")
	for _, name := range []string{"", "a/b", `a\b`, "a\r\nb", "\xff", strings.Repeat("a", 256)} {
		p.as("eve", "POST", tapPath+"/attachments?name="+url.QueryEscape(name), "x").problem(api.CodeInvalid, "not_applied", "name")
	}
	for body, says := range map[string]string{
		"Content-Length: 200000\r\n\r\n" + megabyte[:100_000]:                                            "did not arrive completely",
		"Transfer-Encoding: chunked\r\n\r\na00001\r\n" + strings.Repeat(megabyte, 10) + "x\r\n0\r\n\r\n": "10 MiB",
	} {
		conn := p.dial()
		io.WriteString(conn, "POST "+path+" HTTP/1.1\r\nHost: localhost\r\n"+ann+"\r\n"+body)
		conn.(*net.TCPConn).CloseWrite()
		if got, _ := io.ReadAll(conn); !bytes.Contains(got, []byte(says)) {
			t.Errorf("got %q, want %q", got, says)
		}
	}
	p.as("ann", "PATCH", "/v1/cluster/settings", `{"quota_mib":1}`).want(200, "")
	p.as("eve", "POST", path, megabyte).problem(api.CodeConflict, "not_applied", "quota").contains("over_quota")
	p.as("ann", "PATCH", "/v1/cluster/settings", `{"attachments_mib":8193}`).problem(api.CodeInvalid, "not_applied", "8192")
	p.as("ann", "PATCH", "/v1/cluster/settings", `{"quota_mib":0,"attachments_mib":0}`).contains(`"attachments_mib":0`)
	p.as("eve", "POST", path, "x").problem(api.CodeConflict, "not_applied", "attachments_mib").contains("attachments_full")
	p.wantStored(0, ann)
	p.as("eve", "GET", tapPath+"/comments", "").want(200, `{"comments":[]}`)

	const key = "Idempotency-Key: the-key-of-an-upload"
	p.as("ann", "PATCH", "/v1/cluster/settings", `{"attachments_mib":1}`).want(200, "")
	first := p.as("eve", "POST", path, megabyte, key).want(201, "")
	p.as("eve", "POST", path, megabyte, key).want(201, strings.TrimSpace(first.body)) // although there is no room now
	p.as("eve", "POST", path, "other bytes", key).problem(api.CodeKeyReused, "not_applied")
	p.wantStored(1<<20, ann)

	w := newWorld(t, withFreeDisk(t, 100_000))
	w.add("l", "Tap", "")
	w.do("POST", "/v1/lists/l/entries/1/attachments?name=a", megabyte).problem(api.CodeStorage, "not_applied", "free space")
	w.wantStored(0)
}

// The answer comes while the client has sent only the header. An announced size reserves nothing.
func TestAnnouncedSizeIsCheckedAtOnce(t *testing.T) {
	p := newPeople(t, "ann", "eve", "bob")
	p.list("home")
	p.srv.cfg.BodyTimeout = time.Hour
	const path = tapPath + "/attachments?name=a"
	announce := func(size int, more string) *http.Response {
		conn := p.dial()
		_ = conn.SetDeadline(time.Now().Add(time.Minute))
		fmt.Fprintf(conn, "POST %s HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer %s\r\nContent-Length: %d\r\n%s\r\n", path, p.secrets["eve"], size, more)
		resp, err := http.ReadResponse(bufio.NewReader(conn), nil)
		if err != nil {
			t.Fatalf("%d bytes: %v", size, err)
		}
		return resp
	}
	p.as("ann", "PATCH", "/v1/cluster/settings", `{"quota_mib":2,"attachments_mib":1}`).want(200, "")
	for size, says := range map[int]string{50 << 20: "too_large", 3 << 20: "over_quota", 1<<20 + 1: "attachments_full"} {
		if got, err := io.ReadAll(announce(size, "").Body); err != nil || !bytes.Contains(got, []byte(says)) {
			t.Errorf("%d bytes: %s, %v", size, got, err)
		}
	}
	if resp := announce(1<<20, "Expect: 100-continue\r\n"); resp.StatusCode != http.StatusContinue {
		t.Fatalf("an announced upload of 1 MiB got %v, want 100 Continue", resp.Status)
	}
	p.as("ann", "POST", path, strings.Repeat("x", 1<<20)).asComment()
	p.as("ann", "PATCH", "/v1/cluster/settings", `{"attachments_mib":-1}`).problem(api.CodeInvalid, "not_applied", "attachments_mib", "from 0")
	p.as("ann", "DELETE", tapPath, "").want(204, "")
	p.as("ann", "DELETE", tapPath+"/comments/1", "").problem(api.CodeNotFound, "not_applied", "restore it")
	p.as("ann", "DELETE", "/v1/lists/home/entries/9/comments/1", "").problem(api.CodeNotFound, "not_applied", "no to-do")
}

// duringWrite is a client whose first part of an answer takes as long as a function.
type duringWrite struct {
	*httptest.ResponseRecorder
	do func()
}

func (w *duringWrite) Write(b []byte) (int, error) {
	if do := w.do; do != nil {
		w.do = nil
		do()
	}
	return w.ResponseRecorder.Write(b)
}

// getDuring returns what a GET sends if something happens during its first write, and whether the connection is cut.
func (w *world) getDuring(path string, do func()) (body string, cut bool) {
	client := &duringWrite{httptest.NewRecorder(), do}
	defer func() { body, cut = client.Body.String(), recover() == http.ErrAbortHandler }()
	w.srv.ServeHTTP(client, httptest.NewRequestWithContext(localContext, "GET", "http://localhost"+path, nil))
	return
}

// A restore waits for all views. It neither waits for a stalled download or export, nor cuts them.
func TestDownloadsHoldNoView(t *testing.T) {
	w := newWorld(t)
	add := todo.Op{Kind: todo.Add, List: "l", Fields: todo.Fields{Title: "x", More: &todo.More{Notes: strings.Repeat("n", todo.MaxNotes)}}}
	for range 600 { // more than twice exportBuffer
		w.applyOp(add)
	}
	const path, export = "/v1/lists/l/entries/1/attachments", "/v1/lists/l/export?format=csv"
	data := strings.Repeat("0123456789", fsm.ChunkSize/4)
	w.do("POST", path+"?name=a", data).asComment()
	backup := w.do("GET", "/v1/backup", "").body
	for path, want := range map[string]string{path + "/1": data, export: w.do("GET", export, "").body} {
		if got, cut := w.getDuring(path, func() { w.do("POST", "/v1/restore", backup).want(200, "") }); cut || got != want {
			t.Errorf("%s: got %d of %d bytes, cut: %v", path, len(got), len(want), cut)
		}
	}
	whole, _ := w.getDuring(export, nil)
	for _, free := range []int64{0, 5 << 20} {
		w.srv.node = &fullDiskNode{w.node, t.TempDir(), free}
		if got, _ := w.getDuring(export, nil); got != whole {
			t.Errorf("with %d bytes free, the export has %d of %d bytes", free, len(got), len(whole))
		}
	}
	got, cut := w.getDuring(path+"/1", func() {
		w.do("DELETE", "/v1/lists/l/entries/1/comments/1", "").want(204, "")
		w.node.apply(new(fsm.TypeSweep.Command(fsm.Sweep{Rows: 1}.Encode())))
	})
	if !cut || len(got) != fsm.ChunkSize {
		t.Errorf("the download of a swept file sent %d bytes, cut: %v", len(got), cut)
	}
}

// A cluster at version 3 refuses the reservation, which must not end the upload.
func TestUploadWithoutAReservation(t *testing.T) {
	inHousehold(t, func(h *household) {
		h.apply(fsm.Command{Type: fsm.TypeVersion, Version: 1, Payload: fsm.Version{Group: 3}.Encode()})
		data := strings.Repeat("photo", fsm.ChunkSize)
		h.must("ann", "POST", "/v1/lists/l/entries", `{"title":"Tap"}`)
		h.must("ann", "POST", "/v1/lists/l/entries/1/attachments?name=a", data)
		h.must("ann", "GET", "/v1/lists/l/entries/1/attachments/1", "").want(200, data)
	})
}
