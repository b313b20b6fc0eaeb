package deliver

import (
	"bufio"
	"cmp"
	"fmt"
	"net"
	"strings"
	"testing"

	"todod/fsm"
	"todod/server/jobs/reminders"
)

// Mail reaches a real server over both kinds of TLS. IMPLICIT and STARTTLS in a URL stand for the server's addresses.
// The server treats the recipients hangup, unknown, wordy and busy as their names say.
func TestMail(t *testing.T) {
	box := newMailbox(t)
	t.Run("international domains", box.checkInternationalDomains)
	t.Run("the wrong kind of TLS", box.checkWrongKindOfTLS)
	t.Run("the end of the context", box.checkCancellation)

	box.Address = func() string { return "https://todo.example.org" }
	for _, c := range []struct {
		to, server   string
		from, reason string // the expected sender, or else a part of the failure
		final        bool   // the failure allows no retry
	}{
		// The sender is the parameter from, or else the user name if that is an address, or else the recipient.
		{to: "a", server: "smtps://ann%40example.org:two%20words@IMPLICIT", from: "ann"},
		{to: "b", server: "smtp://ann@example.org:two%20words@STARTTLS", from: "ann"},
		{to: "c", server: "smtps://ann:two%20words@IMPLICIT", from: "c"},
		{to: "d", server: "smtp://ann:two%20words@STARTTLS?from=todo@example.org", from: "todo"},
		{to: "plus", server: "smtps://ann:two%20words@IMPLICIT?from=ann+todo@example.org", from: "ann+todo"},
		{to: "name", server: "smtps://ann:two%20words@IMPLICIT?from=Ann+Lee+%3Cann%2Btodo@example.org%3E", from: "ann+todo"},
		{to: "hangup", server: "smtps://ann:two%20words@IMPLICIT", from: "hangup"},

		// One server offers STARTTLS inside TLS, and the other refuses NOOP.
		{to: "proxied", server: "smtps://ann:two%20words@PROXIED", from: "proxied"},
		{to: "terse", server: "smtps://ann:two%20words@TERSE", from: "terse"},

		// A 5xx reply is final, and a 4xx reply is not.
		{to: "e", server: "smtps://ann:guess@IMPLICIT",
			reason: "535: 5.7.8 Authentication credentials invalid: check", final: true},
		{to: "f", server: "smtp://STARTTLS", reason: "530: 5.7.0 Authentication required", final: true},
		{to: "unknown", server: "smtp://ann:two%20words@STARTTLS", reason: "550: … is not here", final: true},
		{to: "wordy", server: "smtps://ann:two%20words@IMPLICIT", reason: `550: No such "user". Check the spelling.`, final: true},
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

		text := box.stored(to.Address) // the sender, the message ID, the subject and the body
		want := fmt.Sprintf("%s@example.org\n<%s@todod.invalid>\nZähne putzen\n"+
			"Thu 24 Dec 08:00, bob\nhttps://todo.example.org/list/bob/1\n", c.from, message.ID)
		if err != nil || text != want {
			t.Errorf("%s got %q, %v, want %q", c.to, text, err, want)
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
		err := Check(&fsm.Target{Kind: Mail, Address: "ann@example.org", Secret: server})
		if err == nil || !strings.Contains(err.Error(), want) {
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

	// The server offers a login but no STARTTLS, and records all that the client says.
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

	to := &fsm.Target{Kind: Mail, Address: "bob@example.org", Secret: "smtp://ann%40example.org:pw@" + l.Addr().String()}
	err = newClient(allowPrivate).Send(t.Context(), to, message)
	if said := <-heard; err == nil || strings.Contains(said, "AUTH") || strings.Contains(said, "MAIL") {
		t.Errorf("sending gave %v and the server heard %q, want an error, and neither AUTH nor MAIL", err, said)
	}
}
