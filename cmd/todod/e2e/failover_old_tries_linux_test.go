package e2e_test

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"todod/httpapi/api"
)

// Clients send their first tries to a paused node. Such a try could undo later writes once the cluster has dropped its
// idempotency key, so the node must not apply it when it resumes.
func TestE2EResumedNodeDropsOldTries(t *testing.T) {
	t.Parallel()
	const clients = 30
	c := newKVCluster(t, 1)
	n := c.nodes[0]
	store := c.client(t, c.send)

	for name, way := range map[string]struct {
		base             string
		http2, staysOpen bool
	}{
		"http-closed":  {base: "http://" + n.HTTP},
		"https-closed": {base: c.urls[0]},
		"http-late":    {base: "http://" + n.HTTP, staysOpen: true},
		"https-late":   {base: c.urls[0], staysOpen: true},
		"http2-late":   {base: c.urls[0], http2: true, staysOpen: true},
	} {
		var puts []func(context.Context) int
		for i := range clients {
			transport := c.transport.Clone()
			transport.ForceAttemptHTTP2 = way.http2
			transport.TLSNextProto, transport.TLSClientConfig.NextProtos = nil, nil
			defer transport.CloseIdleConnections()
			url := fmt.Sprint(way.base, "/v1/lists/", name, "/values/", i)
			c.statusOf(t.Context(), transport, "GET", url, "") // a paused node could not finish a handshake
			puts = append(puts, func(ctx context.Context) int {
				if way.staysOpen {
					return c.statusOf(ctx, transport, "PUT", url, "wait=1")
				}
				return c.statusOf(ctx, transport, "PUT", url, "")
			})
		}

		n.Signal(syscall.SIGSTOP)
		ctx, giveUp := context.WithCancel(t.Context())
		var sent, ended sync.WaitGroup
		for _, put := range puts {
			sent.Add(1)
			done := sync.OnceFunc(sent.Done)
			traced := httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{WroteRequest: func(httptrace.WroteRequestInfo) { done() }})
			ended.Go(func() {
				defer done()
				if status := put(traced); way.staysOpen && status != http.StatusServiceUnavailable {
					t.Errorf("%s: a late put got %d, want 503", name, status)
				}
			})
		}
		sent.Wait()
		waitPastTimeLimit()
		if !way.staysOpen {
			giveUp()
			ended.Wait()
		}
		n.Signal(syscall.SIGCONT)
		ended.Wait()
		giveUp()

		_, err := store.PutValue(t.Context(), name, "later", "", api.WriteOptions{})
		must(t, err)
		all, err := store.LoadValues(t.Context(), name, api.WatchedValues{})
		must(t, err)
		if applied := len(all.Put) - 1; applied > 0 {
			t.Errorf("%s: the node has applied %d of %d old tries, want none", name, applied, clients)
		}
	}
}

// waitPastTimeLimit waits longer than a request with "Prefer: wait=1" may take, and less than the usual limit.
func waitPastTimeLimit() { time.Sleep(1500 * time.Millisecond) }

// statusOf sends a request with an idempotency key, and returns its status, or 0 without an answer.
func (c *kvCluster) statusOf(ctx context.Context, via http.RoundTripper, method, url, prefer string) int {
	req, _ := http.NewRequestWithContext(ctx, method, url, nil)
	req.Header.Set("Authorization", "Bearer "+c.token)
	req.Header.Set("Idempotency-Key", api.NewKey())
	if prefer != "" {
		req.Header.Set("Prefer", prefer)
	}
	res, err := via.RoundTrip(req)
	if err != nil {
		return 0
	}
	defer res.Body.Close()
	_, _ = io.Copy(io.Discard, res.Body) // so that the connection stays open
	return res.StatusCode
}

// Nobody may repeat a write without an idempotency key, so it counts however late it is.
func TestE2EWriteWithoutAKeyOutlastsAPause(t *testing.T) {
	t.Parallel()
	n := newGroup(t, 1).nodes[0]
	conn, err := net.Dial("tcp", n.HTTP)
	must(t, err)
	defer conn.Close()

	n.Signal(syscall.SIGSTOP)
	_, err = io.WriteString(conn, "PUT /v1/lists/app/values/k HTTP/1.1\r\nHost: localhost\r\nPrefer: wait=1\r\nConnection: close\r\n\r\n")
	must(t, err)
	waitPastTimeLimit()
	n.Signal(syscall.SIGCONT)

	answer, err := io.ReadAll(conn)
	must(t, err)
	if !strings.HasPrefix(string(answer), "HTTP/1.1 201") {
		t.Errorf("the put got %q, want 201", answer)
	}
}
