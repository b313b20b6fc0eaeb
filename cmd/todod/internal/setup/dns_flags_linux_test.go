package setup

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/creack/pty"
	"github.com/spf13/cobra"
	"golang.org/x/sys/unix"

	"todod/cmd/localnode"
	"todod/deploy/need"
	"todod/httpapi/api"
)

// At a terminal, setup asks before it changes the record, and does not show the token.
func TestDNSPrompt(t *testing.T) {
	keyboard, terminal, err := pty.Open()
	if err != nil {
		need.Skip(t, need.Other("a pseudo-terminal", "mount /dev/pts"), err)
	}
	defer keyboard.Close()
	defer terminal.Close()
	cmd, f := &cobra.Command{}, Flags{Setup: api.Setup{Host: "smith.duckdns.org", Shared: "192.168.1.250", DNS: "duckdns"}}
	cmd.SetIn(terminal)
	cmd.SetErr(terminal)
	_, _ = io.WriteString(keyboard, "no\n")
	if err := f.askForDNS(cmd, &api.Cluster{}); err == nil || err.Error() != "nothing was changed" {
		t.Fatalf("after no: %v", err)
	}

	fd := int(terminal.Fd())
	_, _ = io.WriteString(keyboard, "yes\n")
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	go func() {
		_ = localnode.Until(ctx, func() error { // after a timeout, the token is shown
			if mode, err := unix.IoctlGetTermios(fd, unix.TCGETS); err != nil || mode.Lflag&unix.ECHO != 0 {
				return errors.New("the terminal echoes")
			}
			return nil
		})
		_, _ = io.WriteString(keyboard, " s3cr3t\n")
	}()
	if err := f.askForDNS(cmd, &api.Cluster{}); err != nil || f.DNSToken != "s3cr3t" {
		t.Fatalf("got the token %q, %v", f.DNSToken, err)
	}
	terminal.Close()
	shown, _ := io.ReadAll(keyboard) // it ends with EIO
	if text := string(shown); strings.Contains(text, "s3cr3t") || !strings.Contains(text, "This points smith.duckdns.org to 192.168.1.250") ||
		!strings.Contains(text, "public. It works only at home or through a VPN.") {
		t.Errorf("the terminal shows\n%s", text)
	}
}
