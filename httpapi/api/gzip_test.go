package api

import (
	"compress/gzip"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
)

// The client asks for compression, and the ETag that it returns does not depend on it.
func TestClientAcceptsCompression(t *testing.T) {
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Accept-Encoding") != "gzip" {
			t.Errorf("Accept-Encoding is %q", r.Header.Get("Accept-Encoding"))
		}
		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("Todod-Index", "42")
		w.Header().Set("Content-Encoding", "gzip")
		w.Header().Set("ETag", `"7.42-gzip"`)
		z := gzip.NewWriter(w)
		fmt.Fprint(z, `{"title":"Milk"}`)
		z.Close()
	}))
	defer node.Close()
	c, err := NewClient([]string{node.URL}, Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if e, meta, err := c.Entry(t.Context(), "bob", 1, ReadOptions{}); err != nil || e.Title != "Milk" || meta.ETag != `"7.42"` {
		t.Errorf("got %q with the ETag %s, %v", e.Title, meta.ETag, err)
	}
}
