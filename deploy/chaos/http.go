package main

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"time"

	"todod/httpapi/api"
)

// httpClient sends requests of the clients. Unlike the Go client it tries each request once, at one node.
type httpClient struct {
	client *http.Client
	deaf   sync.Map     // addresses whose answers get lost
	held   sync.RWMutex // requests wait while it is locked
}

// response is a node's HTTP response.
type response struct {
	status int
	header http.Header
	body   []byte
}

func newHTTPClient(r *run) *httpClient {
	w := &httpClient{}
	transport := &http.Transport{
		MaxIdleConnsPerHost: 64,
		DisableCompression:  true,
		TLSClientConfig:     &tls.Config{RootCAs: r.roots},
		DialContext: func(ctx context.Context, network, addr string) (net.Conn, error) {
			conn, err := (&net.Dialer{Timeout: time.Second}).DialContext(ctx, network, addr)
			if err != nil {
				return nil, err
			}
			return &lossyConn{conn, addr, w}, nil
		},
	}
	w.client = &http.Client{Transport: ownerTransport{transport, r, ""}}
	return w
}

// lossyConn is a connection that can drop a response after the node has handled the request.
type lossyConn struct {
	net.Conn
	addr string
	w    *httpClient
}

func (l *lossyConn) Write(b []byte) (int, error) {
	l.w.held.RLock()
	defer l.w.held.RUnlock()
	return l.Conn.Write(b)
}

func (l *lossyConn) Read(b []byte) (int, error) {
	n, err := l.Conn.Read(b)
	if _, deaf := l.w.deaf.Load(l.addr); deaf {
		l.Conn.Close()
		return 0, io.ErrUnexpectedEOF
	}
	return n, err
}

// httpsPrefix is the prefix of HTTPS addresses.
const httpsPrefix = "https://"

// do sends one request and reads the whole answer.
func (w *httpClient) do(ctx context.Context, addr, method, path, body string, header ...string) (response, error) {
	if !strings.HasPrefix(addr, httpsPrefix) {
		addr = "http://" + addr
	}
	req, err := http.NewRequestWithContext(ctx, method, addr+path, strings.NewReader(body))
	if err != nil {
		return response{}, err
	}
	if body != "" {
		req.Header.Set("Content-Type", "application/json")
	}
	for i := 0; i+1 < len(header); i += 2 {
		req.Header.Set(header[i], header[i+1])
	}
	res, err := w.client.Do(req)
	if err != nil {
		return response{}, err
	}
	defer res.Body.Close()
	b, err := io.ReadAll(res.Body)
	return response{res.StatusCode, res.Header, b}, err
}

// isDialError reports whether err is a dial error, which means that the request was never sent.
func isDialError(err error) bool {
	op, isOpError := errors.AsType[*net.OpError](err)
	return isOpError && op.Op == "dial"
}

func (a response) problem() (p api.Problem) {
	_ = json.Unmarshal(a.body, &p) // an outcome of "" is a finding
	return p
}

// rev returns the Todod-Index of a response. A missing header is a finding, and rev then returns 0.
func (r *run) rev(a response) uint64 {
	rev, err := strconv.ParseUint(a.header.Get("Todod-Index"), 10, 64)
	if err != nil {
		r.violation("an answer without Todod-Index: %d %s", a.status, a.body)
	}
	return rev
}

func entriesPath(list string) string { return "/v1/lists/" + url.PathEscape(list) + "/entries" }
