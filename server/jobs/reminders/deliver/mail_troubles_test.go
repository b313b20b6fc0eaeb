package deliver

import (
	"context"
	"strings"
	"sync"
	"testing"
	"time"

	"todod/deploy/need"
)

// The server offers no SMTPUTF8. The ASCII forms are those of the Python package idna.
func (box *mailbox) checkInternationalDomains(t *testing.T) {
	err := box.sendTo(t.Context(), "ann@müller.example", "smtps", "IMPLICIT?from=Todo+%3Ctodo@straße.example%3E")

	got := box.stored("ann@xn--mller-kva.example")
	if err != nil || !strings.HasPrefix(got, "todo@xn--strae-oqa.example\n") {
		t.Errorf("got the mail %q and the error %v, want both domains in ASCII", got, err)
	}
}

func (box *mailbox) checkWrongKindOfTLS(t *testing.T) {
	for _, c := range []struct{ scheme, server, want string }{
		{"smtps", "STARTTLS", "use smtp:// (STARTTLS) in place of smtps://"},
		{"smtp", "PLAIN", "only sent with TLS: use smtps:// in place of smtp://"},
	} {
		err := box.sendTo(t.Context(), "tls@example.org", c.scheme, c.server)
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s:// at %s: got the error %v, want %q", c.scheme, c.server, err, c.want)
		}
	}
}

// With smtp:// at a port for implicit TLS, each side waits for the other.
func TestSilentMailServerNamesImplicitTLS_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	t.Parallel()
	box := newMailbox(t)
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()

	err := box.sendTo(ctx, "tls@example.org", "smtp", "IMPLICIT")
	const want = "if it begins with TLS, use smtps:// in place of smtp://"
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got the error %v, want %q", err, want)
	}
}

// checkCancellation checks that an attempt to send mail ends when its context does, because a shutdown and a change of
// leader wait for it. The test server stores a mail to the recipient "stuck", and then withholds its confirmation.
func (box *mailbox) checkCancellation(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	result := make(chan error, 1)
	go func() { result <- box.sendTo(ctx, "stuck@example.org", "smtp", "STARTTLS") }()
	box.waitForMail(t, "stuck@example.org")

	cancel()
	select {
	case err := <-result:
		// The advice to use smtps:// is for a server that never speaks. It would mislead here.
		if err == nil || strings.Contains(err.Error(), "smtps://") {
			t.Errorf("an unconfirmed mail gave the error %v, want one without advice on TLS", err)
		}
	case <-time.After(10 * time.Second):
		t.Error("the attempt goes on 10 s after its context ended")
	}
}

// A server may delay its greeting (at the address LATE) or its confirmation (for the recipient "slow"): see RFC 5321,
// section 4.5.3.2. The attempt must wait for both, because a failed attempt would be repeated.
func TestSlowMailServerGetsOneMail_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	t.Parallel()
	box := newMailbox(t)

	var attempts sync.WaitGroup
	for address, server := range map[string]string{"greeted@example.org": "LATE", "slow@example.org": "STARTTLS"} {
		attempts.Go(func() {
			err := box.sendTo(t.Context(), address, "smtp", server)
			mails := strings.Count(box.stored(address), message.ID)
			if err != nil || mails != 1 {
				t.Errorf("%s got %d mails and the error %v, want one mail and no error", address, mails, err)
			}
		})
	}
	attempts.Wait()
}

func TestPlusInTheSender(t *testing.T) {
	for query, want := range map[string]string{
		"from=ann+todo@example.org":          "ann+todo@example.org",
		"from=ann%2Btodo@example.org":        "ann+todo@example.org",
		"from=Ann+Lee+%3Cann@example.org%3E": "Ann Lee <ann@example.org>",
	} {
		if server, _ := parseMailServer("smtps://localhost?" + query); server.from != want {
			t.Errorf("?%s gives the sender %q, want %q", query, server.from, want)
		}
	}
}
