package demo

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"
)

// connect returns both ends of a connection between a node with a network and a plain peer.
func connect(t *testing.T, n *Network, nodeDials bool) (node, peer net.Conn) {
	t.Helper()
	listen, dial := n.Listen, NewNetwork(false).Dial
	if nodeDials {
		listen, dial = NewNetwork(false).Listen, n.Dial
	}
	l, err := listen("127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	dialled, err := dial(t.Context(), l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	accepted, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = dialled.Close(), accepted.Close() })
	if nodeDials {
		return dialled, accepted
	}
	return accepted, dialled
}

func write(t *testing.T, conn net.Conn, text string) {
	t.Helper()
	if _, err := io.WriteString(conn, text); err != nil {
		t.Fatal(err)
	}
}

func TestCutIsSilentInBothDirections(t *testing.T) {
	for _, nodeDials := range []bool{true, false} {
		n := NewNetwork(false)
		node, peer := connect(t, n, nodeDials)
		stored := false
		n.cutWhen(func() bool { return stored })
		write(t, node, "before")
		stored = true
		write(t, node, "lost")

		write(t, peer, "lost")
		_ = peer.(*cuttableConn).Conn.(*net.TCPConn).CloseWrite()
		_ = node.SetReadDeadline(time.Now().Add(50 * time.Millisecond))
		if got, err := io.ReadAll(node); len(got) > 0 || !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("the node read %q, %v, want silence", got, err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
		if _, err := n.Dial(ctx, peer.LocalAddr().String()); !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("a dial ended with %v, want a timeout", err)
		}
		cancel()

		n.heal()
		if got, _ := io.ReadAll(peer); string(got) != "before" {
			t.Errorf("the peer read %q until heal closed the connection", got)
		}
		node, peer = connect(t, n, nodeDials)
		write(t, node, "after")
		_ = node.Close()
		if got, _ := io.ReadAll(peer); string(got) != "after" {
			t.Errorf("the peer read %q from a new connection", got)
		}
	}
}

func TestOtherSitesCannotPressButtons(t *testing.T) {
	const host = "127.0.0.1:8000"
	for _, c := range []struct {
		host, header, value string
		want                int
	}{
		{host, "Sec-Fetch-Site", "same-origin", http.StatusOK},
		{"localhost:8000", "Origin", "http://localhost:8000", http.StatusOK},
		{host, "Sec-Fetch-Site", "cross-site", http.StatusForbidden},
		{host, "Sec-Fetch-Site", "same-site", http.StatusForbidden}, // another port of this machine
		{host, "Origin", "https://other.example", http.StatusForbidden},
		{"other.example:8000", "Sec-Fetch-Site", "same-origin", http.StatusMisdirectedRequest},
	} {
		p := &page{lab: &lab{commandLock: make(chan struct{}, 1)}}
		r := httptest.NewRequest(http.MethodPost, "http://"+c.host+"/command", strings.NewReader("help"))
		r.Header.Set(c.header, c.value)
		w := httptest.NewRecorder()
		p.handler(t.Context(), host).ServeHTTP(w, r)
		if ran := len(p.exchanges) > 0; w.Code != c.want || ran != (c.want == http.StatusOK) {
			t.Errorf("%+v: got %d, and the command ran: %v", c, w.Code, ran)
		}
		if w.Code == http.StatusOK && !strings.Contains(w.Header().Get("Content-Security-Policy"), "frame-ancestors 'none'") {
			t.Error("another site may put the page into a frame")
		}
	}
}

// The lines are those of hashicorp/raft 1.7.3.
func TestStepDownReasonIsTheFirstOfTheTerm(t *testing.T) {
	const (
		lease   = `msg="failed to contact quorum of nodes, stepping down"` + "\n"
		refused = `msg="peer has newer term, stopping replication" peer=n2` + "\n"
		elected = `msg="became leader" term=4` + "\n"
	)
	for _, c := range []struct{ logged, want string }{
		{lease + refused, "not heard from a majority"},
		{refused + lease, "named a higher term"},
		{elected + lease, ""},
	} {
		got := stepDownReason([]byte(c.logged))
		if !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("the log %q gave the reason %q, want %q in it", c.logged, got, c.want)
		}
	}
}

func TestHelpNamesEveryCommand(t *testing.T) {
	for name := range labCommands {
		if !strings.Contains("\n"+labHelp, "\n"+name+" ") {
			t.Errorf("help lacks %s", name)
		}
	}
}
