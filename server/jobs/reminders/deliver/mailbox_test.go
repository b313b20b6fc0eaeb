package deliver

import (
	"context"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"todod/deploy/need"
	"todod/fsm"
	"todod/server/jobs/reminders"
)

// mailbox is Debian's aiosmtpd on loopback, as testdata/smtpd.py configures it.
type mailbox struct {
	*Client // trusts the server
	dir     string
	hosts   *strings.Replacer // replaces words such as IMPLICIT with addresses
}

// newMailbox starts a real mail server, Python's aiosmtpd, on loopback until the test ends. It returns the server with
// a client that trusts its certificate. Tests choose one of its addresses by the word IMPLICIT, STARTTLS, PLAIN, LATE,
// PROXIED or TERSE.
func newMailbox(t *testing.T) *mailbox {
	t.Helper()
	need.Python(t, "aiosmtpd")

	// Borrow the certificate of httptest, which is valid for loopback.
	web := httptest.NewTLSServer(nil)
	defer web.Close()
	box := &mailbox{Client: newClient(allowPrivate), dir: t.TempDir()}
	box.roots = x509.NewCertPool()
	box.roots.AddCert(web.Certificate())
	key, err := x509.MarshalPKCS8PrivateKey(web.TLS.Certificates[0].PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	keyPEM := pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})
	certPEM := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: web.Certificate().Raw})
	if err := os.WriteFile(filepath.Join(box.dir, "tls.pem"), append(keyPEM, certPEM...), 0o600); err != nil {
		t.Fatal(err)
	}

	// The server reads tls.pem from that folder, and stores the mails there.
	server := exec.CommandContext(t.Context(), "/usr/bin/python3", "testdata/smtpd.py", box.dir)
	server.Stderr = t.Output()
	out, err := server.StdoutPipe()
	if err := errors.Join(err, server.Start()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Wait() })

	// The server prints its addresses in the order of these words.
	var implicit, starttls, plain, late, proxied, terse string
	if _, err := fmt.Fscan(out, &implicit, &starttls, &plain, &late, &proxied, &terse); err != nil {
		t.Fatal(err)
	}
	box.hosts = strings.NewReplacer("IMPLICIT", implicit, "STARTTLS", starttls, "PLAIN", plain, "LATE", late,
		"PROXIED", proxied, "TERSE", terse)
	return box
}

// sendTo makes one attempt through the server of that scheme and name, within the dispatcher's limit.
func (box *mailbox) sendTo(ctx context.Context, address, scheme, server string) error {
	to := &fsm.Target{Kind: Mail, Address: address, Secret: scheme + "://ann:two%20words@" + box.hosts.Replace(server)}
	ctx, cancel := context.WithTimeout(ctx, reminders.Timeout(to))
	defer cancel()
	return box.Send(ctx, to, message)
}

// stored returns the mails that the server has for an address.
func (box *mailbox) stored(address string) string {
	text, _ := os.ReadFile(filepath.Join(box.dir, address))
	return string(text)
}

// waitForMail waits until the server has a mail for an address.
func (box *mailbox) waitForMail(t *testing.T, address string) {
	t.Helper()
	for end := time.Now().Add(time.Minute); box.stored(address) == ""; time.Sleep(5 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("the server got no mail for %s", address)
		}
	}
}
