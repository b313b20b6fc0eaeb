package deliver

import (
	"bufio"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"net/http/httptest"
	"net/textproto"
	"strings"
	"testing"

	"todod/fsm"
	"todod/server/reminders"
)

// smtpServer accepts one mail, with implicit TLS or STARTTLS. It answers RCPT with the given code.
func smtpServer(t *testing.T, config *tls.Config, first bool, rcpt int) (addr string, mails <-chan string) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	got := make(chan string, 1)
	go func() {
		defer close(got)
		conn, err := l.Accept()
		if err != nil {
			return
		}
		defer conn.Close()
		if first {
			conn = tls.Server(conn, config)
		}
		say := func(text string) { fmt.Fprint(conn, text+"\r\n") }
		lines, encrypted := textproto.NewReader(bufio.NewReader(conn)), first
		say("220 mail.test ESMTP")
		for {
			line, err := lines.ReadLine()
			if err != nil {
				return
			}
			switch verb, _, _ := strings.Cut(strings.ToUpper(line), " "); {
			case verb == "EHLO" && encrypted:
				say("250-mail.test\r\n250 AUTH PLAIN")
			case verb == "EHLO":
				say("250-mail.test\r\n250 STARTTLS")
			case verb == "STARTTLS":
				say("220 go ahead")
				conn, encrypted = tls.Server(conn, config), true
				lines = textproto.NewReader(bufio.NewReader(conn))
			case verb == "AUTH" && line != "AUTH PLAIN AGFubkBleGFtcGxlLm9yZwBwdw==": // ann@example.org, pw
				say("535 wrong")
			case verb == "AUTH":
				say("235 welcome")
			case verb == "RCPT":
				say(fmt.Sprint(rcpt, " as the test says"))
			case verb == "DATA":
				say("354 go on")
				text, err := lines.ReadDotBytes()
				if err != nil {
					return
				}
				got <- string(text)
				say("250 accepted")
			case verb == "QUIT":
				say("221 bye")
				return
			default:
				say("250 ok")
			}
		}
	}()
	return l.Addr().String(), got
}

func TestMail(t *testing.T) {
	web := httptest.NewTLSServer(nil) // for its certificate
	defer web.Close()
	config := &tls.Config{Certificates: web.TLS.Certificates}
	roots := x509.NewCertPool()
	roots.AddCert(web.Certificate())
	for _, test := range []struct {
		scheme string
		first  bool
		rcpt   int
		final  bool
	}{{"smtps", true, 250, false}, {"smtp", false, 250, false}, {"smtp", false, 550, true}, {"smtps", true, 451, false}} {
		t.Run(fmt.Sprint(test.scheme, test.rcpt), func(t *testing.T) {
			addr, mails := smtpServer(t, config, test.first, test.rcpt)
			c := courier(true)
			c.roots = roots
			err := c.Send(t.Context(), &fsm.Target{Kind: Mail, Address: "bob@example.org", Secret: test.scheme + "://ann%40example.org:pw@" + addr}, message)
			failed, _ := err.(*reminders.Failed)
			if test.rcpt != 250 {
				if failed == nil || failed.Final != test.final || strings.Contains(failed.Reason, "bob") {
					t.Errorf("%v", err)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			text := <-mails
			for _, want := range []string{"Message-ID: <" + message.ID + "@todod.invalid>", "From: <ann@example.org>", "To: <bob@example.org>", "Subject: =?UTF-8?q?Z=C3=A4hne_putzen?=", "Thu 24 Dec 08:00, bob"} {
				if !strings.Contains(text, want) {
					t.Errorf("%q is missing in %s", want, text)
				}
			}
		})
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
