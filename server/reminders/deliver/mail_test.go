package deliver

import (
	"bufio"
	"cmp"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"todod/deploy/need"
	"todod/fsm"
	"todod/server/reminders"
)

// mailbox is Debian's aiosmtpd on loopback, as testdata/smtpd.py configures it.
type mailbox struct {
	*Client // trusts the server
	dir     string
	hosts   *strings.Replacer // replaces IMPLICIT, STARTTLS, PLAIN and LATE with addresses
}

func newMailbox(t *testing.T) *mailbox {
	t.Helper()
	need.Python(t, "aiosmtpd")
	web := httptest.NewTLSServer(nil) // for its certificate
	defer web.Close()
	box := &mailbox{Client: courier(true), dir: t.TempDir()}
	box.roots = x509.NewCertPool()
	box.roots.AddCert(web.Certificate())
	key, err := x509.MarshalPKCS8PrivateKey(web.TLS.Certificates[0].PrivateKey)
	both := append(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}), pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: web.Certificate().Raw})...)
	server := exec.CommandContext(t.Context(), "/usr/bin/python3", "testdata/smtpd.py", box.dir)
	server.Stderr = t.Output()
	out, piped := server.StdoutPipe()
	if err := errors.Join(err, piped, os.WriteFile(filepath.Join(box.dir, "tls.pem"), both, 0o600), server.Start()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Wait() })
	var implicit, starttls, plain, late string
	if _, err := fmt.Fscan(out, &implicit, &starttls, &plain, &late); err != nil {
		t.Fatal(err)
	}
	box.hosts = strings.NewReplacer("IMPLICIT", implicit, "STARTTLS", starttls, "PLAIN", plain, "LATE", late)
	return box
}

func TestMail(t *testing.T) {
	box := newMailbox(t)
	t.Run("international domains", box.checkInternationalDomains)
	t.Run("the wrong kind of TLS", box.checkWrongKindOfTLS)
	t.Run("the end of the context", box.checkCancellation)

	box.Address = func() string { return "https://todo.example.org" }
	for _, c := range []struct {
		to, server   string
		from, reason string
		final        bool
	}{
		{to: "a", server: "smtps://ann%40example.org:two%20words@IMPLICIT", from: "ann"},
		{to: "b", server: "smtp://ann@example.org:two%20words@STARTTLS", from: "ann"},
		{to: "c", server: "smtps://ann:two%20words@IMPLICIT", from: "c"},
		{to: "d", server: "smtp://ann:two%20words@STARTTLS?from=todo@example.org", from: "todo"},
		{to: "plus", server: "smtps://ann:two%20words@IMPLICIT?from=ann+todo@example.org", from: "ann+todo"},
		{to: "name", server: "smtps://ann:two%20words@IMPLICIT?from=Ann+Lee+%3Cann%2Btodo@example.org%3E", from: "ann+todo"},
		{to: "hangup", server: "smtps://ann:two%20words@IMPLICIT", from: "hangup"},
		{to: "e", server: "smtps://ann:guess@IMPLICIT", reason: "535: 5.7.8 Authentication credentials invalid: check", final: true},
		{to: "f", server: "smtp://STARTTLS", reason: "530: 5.7.0 Authentication required", final: true},
		{to: "unknown", server: "smtp://ann:two%20words@STARTTLS", reason: "550: … is not here", final: true},
		{to: "busy", server: "smtps://ann:two%20words@IMPLICIT", reason: "451: try later"},
	} {
		to := &fsm.Target{Kind: Mail, Address: c.to + "@example.org", Secret: box.hosts.Replace(c.server)}
		err := cmp.Or(Check(to), box.Send(t.Context(), to, message))
		if c.reason != "" {
			if failed, ok := err.(*reminders.Failed); !ok || failed.Final != c.final || !strings.Contains(failed.Reason, c.reason) {
				t.Errorf("the mail to %s gave %#v, want a failure with %q that is final: %v", c.to, err, c.reason, c.final)
			}
			continue
		}
		text, _ := os.ReadFile(filepath.Join(box.dir, to.Address))
		want := fmt.Sprintf("%s@example.org\n<%s@todod.invalid>\nZähne putzen\nThu 24 Dec 08:00, bob\nhttps://todo.example.org/list/bob/1\n", c.from, message.ID)
		if err != nil || string(text) != want {
			t.Errorf("%s got %q: %v", c.to, text, err)
		}
	}
}

func TestMailServerIsChecked(t *testing.T) {
	for server, want := range map[string]string{
		"smtps://ann:two words@localhost":   "percent-encode",
		"smtps://ann:a/b@localhost":         "percent-encode",
		"smtps://ann:12#b@localhost":        "percent-encode",
		"smtps://ann:pw@localhost?from=ann": "?from=",
		"smtps://ann%40:pw@localhost":       "?from=",
	} {
		if err := Check(&fsm.Target{Kind: Mail, Address: "ann@example.org", Secret: server}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("the mail server %s gave %v, want an error with %q", server, err, want)
		}
	}
}

// A server without TLS gets neither password nor mail.
func TestMailNeedsTLS(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	heard := make(chan string, 1)
	go func() {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		defer conn.Close()
		lines, all := bufio.NewScanner(conn), ""
		fmt.Fprint(conn, "220 mail.test\r\n")
		for lines.Scan() {
			all += lines.Text() + "\n"
			fmt.Fprint(conn, "250 AUTH PLAIN\r\n")
		}
		heard <- all
	}()
	err = courier(true).Send(t.Context(), &fsm.Target{Kind: Mail, Address: "bob@example.org", Secret: "smtp://ann%40example.org:pw@" + l.Addr().String()}, message)
	if said := <-heard; err == nil || strings.Contains(said, "AUTH") || strings.Contains(said, "MAIL") {
		t.Errorf("%v, it heard %q", err, said)
	}
}
