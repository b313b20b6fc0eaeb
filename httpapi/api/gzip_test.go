package api

import (
	"compress/gzip"
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
)

// The client asks for compression unless the node is nearby, and the ETag that it returns does not depend on that.
func TestClientAcceptsCompression(t *testing.T) {
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		encoding := r.Header.Get("Accept-Encoding")
		entry := `{"title":"` + encoding + `"}`
		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("Todod-Index", "42")
		w.Header().Set("ETag", `"7.42"`)
		if encoding != "gzip" {
			io.WriteString(w, entry)
			return
		}
		w.Header().Set("Content-Encoding", "gzip")
		w.Header().Set("ETag", `"7.42-gzip"`)
		z := gzip.NewWriter(w)
		io.WriteString(z, entry)
		z.Close()
	}))
	defer node.Close()
	toNode := func(context.Context, string, string) (net.Conn, error) {
		return net.Dial("tcp", node.Listener.Addr().String())
	}
	transport := &http.Transport{DialContext: toNode, DialTLSContext: toNode}

	for addr, want := range map[string]string{
		"127.0.0.1:5454":           "identity",
		"localhost:5454":           "identity",
		"[::1]:5454":               "identity",
		"192.168.1.7:5454":         "identity",
		"https://10.0.0.7":         "identity",
		"https://[fd00::7]":        "identity",
		socketNode:                 "identity",
		"203.0.113.7:5454":         "gzip",
		"100.64.0.7:5454":          "gzip", // Tailscale
		"https://todo.example.org": "gzip",
	} {
		e, meta, err := client(t, Options{Transport: transport}, addr).Entry(t.Context(), "bob", 1, ReadOptions{})
		if err != nil || e.Title != want || meta.ETag != `"7.42"` {
			t.Errorf("%s was asked for %q and gave the ETag %s, %v; want %q and 7.42", addr, e.Title, meta.ETag, err, want)
		}
	}
}
