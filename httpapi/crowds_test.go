package httpapi

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"todod/httpapi/internal/apitest"
	"todod/httpapi/internal/connlimit"
	"todod/httpapi/internal/web"
)

// pipeListener connects clients in virtual time.
type pipeListener struct {
	conns  chan net.Conn
	closed context.Context
}

func (l pipeListener) Accept() (net.Conn, error) {
	select {
	case conn := <-l.conns:
		return conn, nil
	case <-l.closed.Done():
		return nil, net.ErrClosed
	}
}

func (l pipeListener) Close() error   { return nil }
func (l pipeListener) Addr() net.Addr { return pipeAddr }

func (l pipeListener) dial(context.Context, string, string) (net.Conn, error) {
	client, server := net.Pipe()
	l.conns <- loopbackConn{server}
	return client, nil
}

var pipeAddr = &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 9}

type loopbackConn struct{ net.Conn }

func (loopbackConn) LocalAddr() net.Addr  { return pipeAddr }
func (loopbackConn) RemoteAddr() net.Addr { return pipeAddr }

// smallNode is a household whose requests in progress may hold 1 MiB. Three bodies of 60,000 bytes fit, but only one of
// a stranger.
type smallNode struct {
	*apitest.Household
	server    *web.Server
	transport *http.Transport
}

// onSmallNode runs a test with HTTP/1.1 and with HTTP/2, in virtual time.
func onSmallNode(t *testing.T, test func(n smallNode)) {
	for name, isHTTP2 := range map[string]bool{"HTTP1": false, "HTTP2": true} {
		t.Run(name, func(t *testing.T) {
			apitest.InHousehold(t, func(h *apitest.Household) {
				cfg := web.Config{Node: h.Node}
				web.LimitsOf(&cfg).RequestBytes = 1 << 20
				s := apitest.NewServer(cfg)
				hs := s.HTTPServer()
				hs.Protocols = new(http.Protocols)
				hs.Protocols.SetHTTP1(!isHTTP2)
				hs.Protocols.SetUnencryptedHTTP2(isHTTP2)

				closed, closeListener := context.WithCancel(h.T.Context())
				l := pipeListener{make(chan net.Conn), closed}
				go hs.Serve(l)
				test(smallNode{h, s, &http.Transport{DialContext: l.dial, Protocols: hs.Protocols}})

				closeListener()
				hs.Close()
				h.Pass(time.Minute)
				if used := s.Requests.Used(); used != 0 {
					h.T.Errorf("%d bytes have outlived their requests", used)
				}
			})
		})
	}
}

// upload is a request whose body the test sends piece by piece.
type upload struct {
	t      *testing.T
	body   *io.PipeWriter
	answer chan *http.Response
}

// begin sends the header of a request with a body of a size. who is "" for a stranger.
func (n smallNode) begin(who, method, path string, size int) *upload {
	reader, writer := io.Pipe()
	u := &upload{n.T, writer, make(chan *http.Response, 1)}
	n.T.Cleanup(func() { writer.Close() })
	req, _ := http.NewRequest(method, "http://localhost"+path, nil)
	if size > 0 {
		req.Body = reader
		req.ContentLength = int64(size)
	}
	req.Header.Set("Content-Type", "application/json")
	if who != "" {
		req.Header.Set("Authorization", "Bearer "+n.Secrets[who])
	}

	go func() {
		answer, err := n.transport.RoundTrip(req)
		if err == nil {
			u.answer <- answer
			_, _ = io.Copy(io.Discard, answer.Body)
			answer.Body.Close()
		}
	}()
	synctest.Wait()
	return u
}

func (n smallNode) beginPut(who string, size int) *upload {
	return n.begin(who, "PUT", fmt.Sprint("/v1/lists/app/values/", who, size), size)
}

func (n smallNode) beginSignIn(size int) *upload { return n.begin("", "POST", "/v1/session", size) }

// send sends so many spaces.
func (u *upload) send(size int) *upload {
	go io.WriteString(u.body, strings.Repeat(" ", size))
	synctest.Wait()
	return u
}

// finish sends the last spaces.
func (u *upload) finish(size int) *upload {
	u.send(size).body.Close()
	synctest.Wait()
	return u
}

// want checks the status of the answer, which is 0 while there is none.
func (u *upload) want(what string, status int) {
	u.t.Helper()
	answer := &http.Response{}
	if len(u.answer) > 0 {
		answer = <-u.answer
	}
	if answer.StatusCode != status {
		u.t.Errorf("%s got the status %d, want %d", what, answer.StatusCode, status)
	}
	if answer.StatusCode == http.StatusServiceUnavailable && answer.Header.Get("Retry-After") == "" {
		u.t.Errorf("%s got 503 without Retry-After", what)
	}
}

func TestBodyGainsASecondFor8KiB(t *testing.T) {
	onSmallNode(t, func(n smallNode) {
		steady := n.beginPut("ann", 512<<10)
		for range 63 {
			steady.send(8 << 10)
			n.Pass(time.Second)
		}
		steady.finish(8<<10).want("a value at 8 KiB a second", http.StatusCreated)

		stalled := n.beginPut("ann", 50_000).send(5 * 8 << 10)
		stranger := n.beginSignIn(50_000).send(5 * 8 << 10)
		n.Pass(10*time.Second - time.Millisecond)
		stranger.want("a stranger before 10 s", 0)
		n.Pass(time.Millisecond)
		stranger.want("a stranger after 10 s", http.StatusServiceUnavailable)
		n.Pass(5*time.Second - time.Millisecond)
		stalled.want("40 KiB before 15 s", 0)
		n.Pass(time.Millisecond)
		stalled.want("40 KiB after 15 s", http.StatusServiceUnavailable)
	})
}

func TestLongestUnfinishedBodyGivesWay(t *testing.T) {
	onSmallNode(t, func(n smallNode) {
		first := n.beginPut("ann", 60_000)
		second := n.beginPut("bob", 60_000)
		stranger := n.beginSignIn(60_000)

		third := n.beginPut("ada", 60_000)
		stranger.want("the stranger, who came last", http.StatusServiceUnavailable)
		first.want("the longest body of a person", 0)

		n.beginPut("ann", 60_001).finish(60_001).want("a new request", http.StatusCreated)
		first.want("the longest body, with no stranger left", http.StatusServiceUnavailable)
		second.finish(60_000).want("the second body", http.StatusCreated)
		third.finish(60_000).want("the third body", http.StatusCreated)
	})
}

func TestStrangersGiveWayToEachOther(t *testing.T) {
	onSmallNode(t, func(n smallNode) {
		person := n.beginPut("ann", 60_000)
		last := n.beginSignIn(60_000)
		for range 20 {
			next := n.beginSignIn(60_000)
			last.want("an earlier stranger", http.StatusServiceUnavailable)
			last = next
		}
		n.beginSignIn(50).finish(50).want("a complete sign-in without JSON", http.StatusBadRequest)
		person.finish(60_000).want("a person", http.StatusCreated)
	})
}

// takeAllRoom fills the bound of a server with a request that cannot be evicted.
func takeAllRoom(s *web.Server) (giveBack func()) {
	hold := new(connlimit.Hold)
	s.Requests.Enter(hold, web.LimitsOf(&s.Cfg).RequestBytes)
	return func() { s.Requests.Leave(hold) }
}

func TestRequestWithoutRoomIsToldToComeBack(t *testing.T) {
	onSmallNode(t, func(n smallNode) {
		giveBack := takeAllRoom(n.server)
		writes := n.Node.Writes.Load()
		n.beginPut("ann", 5).finish(5).want("a put", http.StatusServiceUnavailable)
		n.begin("ann", "GET", "/v1/lists", 0).want("a get", http.StatusServiceUnavailable)
		n.begin("", "GET", "/livez", 0).want("a probe", http.StatusOK)
		n.begin("", "GET", "/livez", 60_000).want("a probe with a body", http.StatusServiceUnavailable)
		if n.Node.Writes.Load() != writes {
			n.T.Error("a refused write has reached the log")
		}

		onSocket := context.WithValue(n.T.Context(), http.LocalAddrContextKey, &net.UnixAddr{})
		answer := httptest.NewRecorder()
		n.server.ServeHTTP(answer, localRequest("GET", "/v1/people", "").WithContext(onSocket))
		if answer.Code != http.StatusOK {
			n.T.Errorf("the admin socket got %d, want 200", answer.Code)
		}

		giveBack()
		n.beginPut("ann", 5).finish(5).want("the next put", http.StatusCreated)
	})
}

// 1 MiB holds 21 ordinary requests.
func TestEventStreamsLeaveRoomForRequests(t *testing.T) {
	onSmallNode(t, func(n smallNode) {
		for range 50 {
			n.begin("ann", "GET", "/v1/events", 0).want("a stream", http.StatusOK)
		}
		n.beginPut("bob", 60_000).finish(60_000).want("a put", http.StatusCreated)
	})
}
