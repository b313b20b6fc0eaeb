package httpapi

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	"todod/httpapi/internal/apitest"
	"todod/httpapi/internal/web"
)

// withRequestBytes gives a server this bound for its requests in progress, and all the time for headers and bodies.
func withRequestBytes(size int64) func(*web.Config) {
	return func(cfg *web.Config) {
		web.LimitsOf(cfg).RequestBytes = size
		cfg.HeaderTimeout = time.Hour
		cfg.BodyTimeout = time.Hour
	}
}

func wantStatusOn(t *testing.T, conn net.Conn, what string, want int) {
	t.Helper()
	answer, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil || answer.StatusCode != want {
		t.Errorf("%s got %+v, %v, want %d", what, answer, err, want)
	}
}

// An eighth of the bound is for unfinished headers. Here that is room for one of 60,000 bytes.
func TestLongestUnfinishedHeaderGivesWay(t *testing.T) {
	t.Parallel()
	w := apitest.NewWorld(t, withRequestBytes(16<<20))
	header := "GET /v1/lists HTTP/1.1\r\nHost: localhost\r\nX: " + strings.Repeat("x", 60_000)
	first, second := w.Dial(), w.Dial()
	io.WriteString(first, header)
	apitest.WaitUntil(t, "the first header to count", func() bool { return w.Srv.Requests.Used() > 0 })
	io.WriteString(second, header)

	if _, err := io.ReadAll(first); errors.Is(err, os.ErrDeadlineExceeded) {
		t.Error("the longest unfinished header keeps its connection")
	}
	io.WriteString(second, "\r\n\r\n")
	wantStatusOn(t, second, "the second header", http.StatusOK)
	apitest.WaitUntil(t, "all room to be free", func() bool { return w.Srv.Requests.Used() == 0 })
}

// Strangers could hold only one of these bodies.
func TestWithoutAccountsNobodyIsAStranger(t *testing.T) {
	t.Parallel()
	w := apitest.NewWorld(t, withRequestBytes(1<<20))
	conns := []net.Conn{w.Dial(), w.Dial(), w.Dial()}
	for i, conn := range conns {
		fmt.Fprintf(conn, "PUT /v1/lists/app/values/%d HTTP/1.1\r\nHost: localhost\r\nContent-Length: 60000\r\n\r\n", i)
	}
	apitest.WaitUntil(t, "three bodies to count", func() bool { return w.Srv.Requests.Used() > 3*4*60_000 })
	for _, conn := range conns {
		conn.Write(make([]byte, 60_000))
		wantStatusOn(t, conn, "a put", http.StatusCreated)
	}
}

// The limit of connections does not bound the streams of HTTP/2. They may be half as many.
func TestEventStreamsOfHTTP2AreLimitedWithoutAccounts(t *testing.T) {
	t.Parallel()
	w := apitest.NewWorld(t, func(cfg *web.Config) { web.LimitsOf(cfg).Connections = 4 })
	s := httptest.NewUnstartedServer(nil)
	s.Config = w.Srv.HTTPServer()
	s.EnableHTTP2 = true
	s.StartTLS()
	defer s.Close()

	for i, want := range []int{http.StatusOK, http.StatusOK, http.StatusServiceUnavailable, http.StatusServiceUnavailable} {
		answer, err := s.Client().Get(s.URL + []string{"/v1/events", "/v1/lists/app/watch"}[i%2])
		if err != nil || answer.StatusCode != want {
			t.Fatalf("stream %d got %+v, %v, want %d", i, answer, err, want)
		}
		defer answer.Body.Close()
	}
}

// Like Python's http.client, this client sends its whole body before it reads.
func TestFarTooLargeBodyGets413(t *testing.T) {
	t.Parallel()
	w := apitest.NewWorld(t)
	body := strings.Repeat("v", 8*web.MaxBody) // more than the sockets hold
	for framing, rest := range map[string]string{
		"a length": fmt.Sprintf("Content-Length: %d\r\n\r\n%s", len(body), body),
		"chunks":   fmt.Sprintf("Transfer-Encoding: chunked\r\n\r\n%x\r\n%s\r\n0\r\n\r\n", len(body), body),
	} {
		conn := w.Dial()
		if _, err := io.WriteString(conn, "PUT /v1/lists/app/values/a HTTP/1.1\r\nHost: localhost\r\n"+rest); err != nil {
			t.Fatalf("send a body with %s: %v", framing, err)
		}
		wantStatusOn(t, conn, "a body with "+framing, http.StatusRequestEntityTooLarge)
	}
	w.WantWrites(0)
}
