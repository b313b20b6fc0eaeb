package deliver

import (
	"encoding/base64"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"todod/fsm"
)

// message is a reminder for one to-do, which is due on Thursday, 24 December at 08:00 in Berlin.
var message = &fsm.Message{ID: "0123456789abcdef0123456789abcdef", Reminders: []fsm.Reminder{
	{
		List: "bob", ID: 1, Title: "Zähne putzen", Date: "2026-12-24", Time: "08:00",
		ListTZ: "Europe/Berlin", ReaderTZ: "Europe/Berlin", At: 1_798_095_600_000,
	},
}}

// Whether a client may reach private addresses. The mocks of these tests are on loopback.
const allowPrivate, publicOnly = true, false

// newClient returns a client without a replica, whose clock stands at 2021-02-25T15:02:10Z.
func newClient(private bool) *Client {
	return New(private, func() time.Time { return time.Unix(1_614_265_330, 0) }, nil)
}

// received is a request as a target saw it.
type received struct {
	*http.Request
	body string
}

// mockTarget starts a server that answers with a status and headers (name, value, ...), and keeps the last request.
func mockTarget(t *testing.T, status int, header ...string) (*httptest.Server, *received) {
	last := &received{}
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		b, _ := io.ReadAll(r.Body)
		last.Request, last.body = r, string(b)
		for i := 0; i < len(header); i += 2 {
			w.Header().Set(header[i], header[i+1])
		}
		w.WriteHeader(status)
	}))
	t.Cleanup(s.Close)
	return s, last
}

// fromBase64 decodes the unpadded, URL-safe base64 of Web Push.
func fromBase64(t *testing.T, text string) []byte {
	t.Helper()
	b, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil {
		t.Fatal(err)
	}
	return b
}
