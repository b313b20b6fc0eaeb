package peer

import (
	"log/slog"
	"net"
	"strings"
	"testing"
)

// logLines passes each line of a log to a channel.
type logLines chan string

func (lines logLines) Write(line []byte) (int, error) {
	lines <- string(line)
	return len(line), nil
}

// A node that stops while it dials hangs up in the handshake. That must not hide the next warning about its host.
func TestHangUpInTheHandshakeIsNoWarning(t *testing.T) {
	lines := make(logLines, 10)
	port := openPort(t, named("n1"), func(c *Config) { c.Log = slog.New(slog.NewTextHandler(lines, nil)) })

	for _, c := range []struct{ sent, level string }{{"", "level=INFO"}, {"this is no TLS", "level=WARN"}} {
		conn, err := net.Dial("tcp", port.cfg.Listener.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		if _, err := conn.Write([]byte(c.sent)); err != nil {
			t.Fatal(err)
		}
		conn.Close()

		if line := <-lines; !strings.Contains(line, c.level) {
			t.Errorf("after %q the log has %q, want %s", c.sent, line, c.level)
		}
	}
}
