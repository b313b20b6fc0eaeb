package deliver

import (
	"fmt"
	"net"
	"strings"
	"testing"

	"todod/fsm"
)

// A mail server is reached at an IPv6 address. Its IPv4-mapped form works on machines without IPv6 too.
func TestMailServerAtAnIPv6Address(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	go func() { // a server that refuses everybody; its text proves that it was reached
		if conn, err := l.Accept(); err == nil {
			fmt.Fprint(conn, "554 closed for the holidays\r\n")
			conn.Close()
		}
	}()

	server := fmt.Sprintf("smtp://[::ffff:127.0.0.1]:%d", l.Addr().(*net.TCPAddr).Port)
	err = newClient(allowPrivate).Send(t.Context(), &fsm.Target{Kind: Mail, Address: "bob@example.org", Secret: server}, message)
	if err == nil || !strings.Contains(err.Error(), "closed for the holidays") {
		t.Errorf("got %v, want the server's own refusal", err)
	}
}
