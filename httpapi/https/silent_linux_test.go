package https

import (
	"crypto/tls"
	"io"
	"net"
	"testing"
	"time"
)

// The listener accepts faster than it looks at first bytes. That must not make these clients count as silent.
func TestBurstOfClientsIsAccepted(t *testing.T) {
	socket, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	l := Listen(socket, &tls.Config{}, Protocol{}).(*listener)
	l.silentLimit = 2
	defer l.Close()

	const clients = 100
	for range clients {
		conn, err := net.Dial("tcp", socket.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		io.WriteString(conn, "G")
	}

	giveUp := time.AfterFunc(time.Minute, func() { l.Close() })
	defer giveUp.Stop()
	for i := range clients {
		conn, err := l.Accept()
		if err != nil {
			t.Fatalf("only %d of %d clients were accepted: %v", i, clients, err)
		}
		conn.Close()
	}
}
