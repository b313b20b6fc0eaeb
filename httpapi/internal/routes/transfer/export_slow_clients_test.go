package transfer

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
	"todod/httpapi/internal/apitest"
	"todod/httpapi/internal/web"
)

// On a full disk an export keeps its view open, and a restore waits for all views.
// These clients never read, and have an hour to do so.
func TestRestoreCutsOffSlowDownloads(t *testing.T) {
	w := apitest.NewWorld(t, apitest.WithFreeDisk(t, 0), func(c *web.Config) {
		c.StreamTimeout, c.BodyTimeout = time.Hour, time.Hour
	})
	w.Add("bob", "kept", "")
	backup := w.Do("GET", "/v1/backup", "").Want(http.StatusOK, "").Body
	for range 12 { // 19 MB, more than the buffers of the export and of the sockets
		ops := make([]todo.Op, 100)
		for i := range ops {
			ops[i] = todo.Op{Kind: todo.Add, List: "large", Fields: todo.Fields{Title: "x", More: &todo.More{Notes: strings.Repeat("n", 16_000)}}}
		}
		w.Batch(ops[:50]...)
		w.Batch(ops[50:]...)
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
		resp, err := client.Get("http://" + w.Addr + path)
		if err != nil || resp.StatusCode != http.StatusOK {
			t.Fatalf("%s answered %v, %v; want status 200", path, resp, err)
		}
		defer resp.Body.Close()
		downloads = append(downloads, resp)
	}

	w.Do("POST", "/v1/restore", backup).Want(http.StatusOK, "")
	w.Do("GET", "/v1/lists/large", "").Want(http.StatusNotFound, "")
	for _, resp := range downloads {
		if n, err := io.Copy(io.Discard, resp.Body); err == nil {
			t.Errorf("%s ended after %d bytes as if it were complete", resp.Request.URL, n)
		}
	}
	w.Do("PATCH", "/v1/lists/bob/entries/1", `{"notes":"`+strings.Repeat("n", 16_000)+`"}`).Want(http.StatusOK, "")
	if got := w.Get("/entries?list=bob&date=2018-12-19") + w.Get("/v1/lists/bob/entries"); !strings.Contains(got, "kept") {
		t.Errorf("a large read after the restore gives %.100s", got)
	}
}

// An export holds its view while it fills its temporary file, so the time limit ends that step too.
func TestTimeLimitEndsTheSpoolingOfAnExport(t *testing.T) {
	t.Parallel()
	req := &web.Request{Server: apitest.NewWorld(t).Srv, HTTP: httptest.NewRequest("GET", "/v1/export", nil)}
	x := &export{req: req, deadline: time.Now().Add(time.Hour)}
	defer x.dropSpool()
	if _, err := x.Write(make([]byte, web.ExportBuffer)); err != nil || x.spool == nil {
		t.Fatalf("nothing was spooled: %v", err)
	}

	x.deadline = time.Now()
	if _, err := x.Write(make([]byte, web.ExportBuffer)); err == nil {
		t.Error("the export goes on after its time limit")
	}
}
