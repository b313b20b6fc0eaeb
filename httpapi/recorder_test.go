package httpapi

import (
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"todod/fsm/todo"
)

// On a full disk an export keeps its view open, and a restore waits for all views.
// These clients never read, and have an hour to do so.
func TestRestoreCutsOffSlowDownloads(t *testing.T) {
	w := newWorld(t, withFreeDisk(t, 0), func(c *Config) { c.StreamTimeout, c.BodyTimeout = time.Hour, time.Hour })
	w.add("bob", "kept", "")
	backup := w.do("GET", "/v1/backup", "").want(http.StatusOK, "").body
	for range 12 { // 19 MB, more than the buffers of the export and of the sockets
		ops := make([]todo.Op, 100)
		for i := range ops {
			ops[i] = todo.Op{Kind: todo.Add, List: "large", Fields: todo.Fields{Title: "x", More: &todo.More{Notes: strings.Repeat("n", 16_000)}}}
		}
		w.batch(ops[:50]...)
		w.batch(ops[50:]...)
	}
	client := &http.Client{Transport: &http.Transport{DisableCompression: true, DialContext: func(ctx context.Context, network, addr string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, network, addr)
		if err == nil {
			err = conn.(*net.TCPConn).SetReadBuffer(64 << 10)
		}
		return conn, err
	}}}
	var downloads []*http.Response
	for _, path := range []string{"/v1/export", "/v1/lists/large/export?format=ical"} {
		resp, err := client.Get("http://" + w.addr + path)
		if err != nil || resp.StatusCode != http.StatusOK {
			t.Fatalf("%s answered %v, %v; want status 200", path, resp, err)
		}
		defer resp.Body.Close()
		downloads = append(downloads, resp)
	}

	w.do("POST", "/v1/restore", backup).want(http.StatusOK, "")
	w.do("GET", "/v1/lists/large", "").want(http.StatusNotFound, "")
	for _, resp := range downloads {
		if n, err := io.Copy(io.Discard, resp.Body); err == nil {
			t.Errorf("%s ended after %d bytes as if it were complete", resp.Request.URL, n)
		}
	}
	w.do("PATCH", "/v1/lists/bob/entries/1", `{"notes":"`+strings.Repeat("n", 16_000)+`"}`).want(http.StatusOK, "")
	if got := w.get("/entries?list=bob&date=2018-12-19") + w.get("/v1/lists/bob/entries"); !strings.Contains(got, "kept") {
		t.Errorf("a large read after the restore gives %.100s", got)
	}
}

// An export holds its view while it fills its temporary file, so the time limit ends that step too.
func TestTimeLimitEndsTheSpoolingOfAnExport(t *testing.T) {
	t.Parallel()
	req := &request{s: newWorld(t).srv, r: httptest.NewRequest("GET", "/v1/export", nil)}
	x := &export{req: req, deadline: time.Now().Add(time.Hour)}
	defer x.dropSpool()
	if _, err := x.Write(make([]byte, exportBuffer)); err != nil || x.spool == nil {
		t.Fatalf("nothing was spooled: %v", err)
	}

	x.deadline = time.Now()
	if _, err := x.Write(make([]byte, exportBuffer)); err == nil {
		t.Error("the export goes on after its time limit")
	}
}
