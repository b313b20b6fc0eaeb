package setup

import (
	"errors"
	"net/http"
	"strings"

	"todod/httpapi/api"
)

// The tests add these lines to the printed configurations, as many operators do.
const (
	nginxCompression = "gzip on; gzip_types *;\n"
	caddyCompression = "encode zstd gzip\n"
)

// compressible is long enough for a proxy to compress it, and too short for a node to do so.
var compressible = strings.Repeat("milk", 225)

// checkConditionalWrites checks that the ETag of an answer that the proxy has compressed allows exactly one change.
func (l *proxyLab) checkConditionalWrites(start proxyStarter) {
	addr, stop := start(l.node, l.second)
	defer stop()
	base := "https://" + addr

	const vtodo = "BEGIN:VCALENDAR\r\nVERSION:2.0\r\nPRODID:test\r\nBEGIN:VTODO\r\nUID:u\r\nSUMMARY:Milk\r\n" +
		"DESCRIPTION:TEXT\r\nEND:VTODO\r\nEND:VCALENDAR\r\n"
	l.send(base, proxiedRequest{"MKCALENDAR", "/dav/me/app/", "", nil}) // a list of values would be no calendar
	l.checkSwap(base, "/v1/lists/app/values/k", "text/plain", "TEXT")
	l.checkSwap(base, "/dav/me/app/u.ics", "text/calendar", vtodo)
	l.checkSwapInGo(base)
}

// checkSwap puts a document, reads its ETag, and then puts two others with that ETag. They differ in place of TEXT.
func (l *proxyLab) checkSwap(base, path, contentType, template string) {
	header := map[string]string{"Content-Type": contentType}
	put := func(text string) int {
		status, _ := l.send(base, proxiedRequest{"PUT", path, strings.Replace(template, "TEXT", text, 1), header})
		return status
	}

	put(compressible)
	tag := l.compressedETag(base + path)
	header["If-Match"] = tag
	if status := put("first"); status != http.StatusNoContent {
		l.t.Errorf("PUT %s with the current ETag %s: got %d, want 204", path, tag, status)
	}
	if status := put("second"); status != http.StatusPreconditionFailed {
		l.t.Errorf("PUT %s with the stale ETag %s: got %d, want 412", path, tag, status)
	}
}

// compressedETag returns the ETag of a read, whose answer must be compressed.
func (l *proxyLab) compressedETag(url string) string {
	req, err := http.NewRequestWithContext(l.ctx, "GET", url, nil)
	l.check(err)
	req.Header.Set("Authorization", "Bearer "+l.session)
	req.Header.Set("Accept-Encoding", "zstd, gzip")

	res, err := l.client.Do(req)
	l.check(err)
	defer res.Body.Close()
	if res.StatusCode != http.StatusOK || res.Header.Get("Content-Encoding") == "" {
		l.t.Fatalf("GET %s: got %d with %v, want a compressed answer", url, res.StatusCode, res.Header)
	}
	l.t.Logf("GET %s has the ETag %s", url, res.Header.Get("ETag"))
	return res.Header.Get("ETag")
}

// checkSwapInGo is checkSwap for the Go client, which also returns the ETag as the node made it.
func (l *proxyLab) checkSwapInGo(base string) {
	opt := api.Options{Transport: l.client.Transport, Tokens: map[string]string{base: l.session}}
	c, err := api.NewClient([]string{base}, opt)
	l.check(err)
	_, err = c.PutValue(l.ctx, "app", "k", compressible, api.WriteOptions{})
	l.check(err)

	entry, read, err := c.GetKey(l.ctx, "app", "k", api.ReadOptions{})
	l.check(err)
	if want := `"` + entry.ETag + `"`; read.ETag != want {
		l.t.Errorf("the Go client returns the ETag %s, want %s", read.ETag, want)
	}

	_, err = c.PutValue(l.ctx, "app", "k", "first", api.WriteOptions{IfMatch: read.ETag})
	l.check(err)
	_, err = c.PutValue(l.ctx, "app", "k", "second", api.WriteOptions{IfMatch: read.ETag})
	if !errors.Is(err, api.CodePrecondition) {
		l.t.Errorf("a put with a stale ETag gave %v, want a refusal", err)
	}
}
