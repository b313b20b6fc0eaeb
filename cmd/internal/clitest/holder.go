package clitest

import (
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
)

// Holder is a proxy that passes reads on to a node. It never answers a write or a stream, so their clients wait.
type Holder struct {
	URL          string
	PassesWrites atomic.Bool // set while a test stores its data
	Holds        atomic.Bool // set when a request is held; the test clears it

	node *httputil.ReverseProxy
}

// NewHolder starts a Holder for the node at addr.
func NewHolder(t *testing.T, addr string) *Holder {
	h := &Holder{node: httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: addr})}
	server := httptest.NewServer(h)
	t.Cleanup(server.Close)
	h.URL = server.URL
	return h
}

// ServeHTTP passes a request on, or holds it until its client has gone.
func (h *Holder) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	isRead := r.Method == http.MethodGet || r.Method == http.MethodHead
	followsValues := strings.HasSuffix(r.URL.Path, "/watch") && r.URL.Query().Get("follow") != "false"
	isStream := strings.HasSuffix(r.URL.Path, "/events") || followsValues
	if h.PassesWrites.Load() || isRead && !isStream {
		r.Header["X-Forwarded-For"] = nil // a node without accounts refuses proxies
		h.node.ServeHTTP(w, r)
		return
	}
	_, _ = io.Copy(io.Discard, r.Body) // the server notices a closed connection only after the body
	h.Holds.Store(true)
	<-r.Context().Done()
}
