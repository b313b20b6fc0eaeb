package deliver

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"math"
	"net"
	"net/textproto"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/wneessen/go-mail"
	"github.com/wneessen/go-mail/smtp"

	"todod/fsm"
	"todod/server/reminders"
)

// mailServer is the SMTP server in the secret of a target: smtps://USER:PASSWORD@HOST[:465][?from=ADDRESS], or smtp:// for
// STARTTLS on port 587.
type mailServer struct {
	host, user, password, from string
	port                       int
	tls                        bool // implicit TLS instead of STARTTLS
}

func parseMailServer(secret string) (s mailServer, ok bool) {
	u, err := url.Parse(secret)
	if err != nil || u.Scheme != "smtp" && u.Scheme != "smtps" || u.Hostname() == "" || strings.Contains(u.Path+u.Fragment, "@") {
		return s, false
	}
	s = mailServer{host: u.Hostname(), port: 587, tls: u.Scheme == "smtps", user: u.User.Username(), from: u.Query().Get("from")}
	s.password, _ = u.User.Password()
	if s.tls {
		s.port = 465
	}
	if u.Port() != "" {
		if s.port, err = strconv.Atoi(u.Port()); err != nil {
			return s, false
		}
	}
	return s, true
}

// sender returns the address in From. A login that is no mail address belongs to the recipient's own mailbox.
func (s *mailServer) sender(recipient string) string {
	if strings.Contains(s.user, "@") {
		return cmp.Or(s.from, s.user)
	}
	return cmp.Or(s.from, recipient)
}

// mail sends a message by SMTP, always with TLS.
func (c *Client) mail(ctx context.Context, t *fsm.Target, m *fsm.Message) error {
	server, ok := parseMailServer(t.Secret)
	if !ok {
		return final("the address of the mail server cannot be read")
	}
	n := noticeOf(m, c.address())
	msg := mail.NewMsg()
	if err := msg.From(server.sender(t.Address)); err != nil {
		return final("the sender is not a mail address: add ?from=ADDRESS to the address of the mail server")
	}
	if err := msg.To(t.Address); err != nil {
		return final("%s is not a mail address", t.Address)
	}
	msg.Subject(encodeHeader(n.title))
	msg.SetMessageIDWithValue(m.ID + "@todod.invalid")
	msg.SetDateWithValue(c.Now())
	msg.SetGenHeader("Auto-Submitted", "auto-generated")
	msg.SetBodyString(mail.TypeTextPlain, n.body(math.MaxInt, verbatim)+"\n")
	var conn net.Conn
	client, err := mail.NewClient(server.host, server.options(c, &conn)...)
	if err != nil {
		return final("the address of the mail server cannot be used")
	}
	defer func() {
		if conn != nil {
			conn.Close() // go-mail leaves it open after some errors
		}
	}()
	if err := client.DialAndSendWithContext(ctx, msg); !msg.IsDelivered() { // a later error must not send it twice
		return server.explain(err, t.Address)
	}
	return nil
}

// options returns how to connect to the server. The connection is stored in opened.
func (s *mailServer) options(c *Client, opened *net.Conn) []mail.Option {
	config, policy := &tls.Config{ServerName: s.host, RootCAs: c.roots}, mail.TLSMandatory
	if s.tls {
		policy = mail.TLSOpportunistic // the connection is encrypted already
	}
	dial := func(ctx context.Context, network, _ string) (net.Conn, error) { // go-mail puts no brackets around an IPv6 address
		conn, err := c.dial(ctx, network, net.JoinHostPort(s.host, strconv.Itoa(s.port)))
		if err != nil {
			return nil, err
		}
		if end, ok := ctx.Deadline(); ok {
			_ = conn.SetDeadline(end)
		}
		if s.tls {
			conn = tls.Client(conn, config)
		}
		*opened = conn
		return conn, nil
	}
	options := []mail.Option{mail.WithPort(s.port), mail.WithTLSPolicy(policy), mail.WithTLSConfig(config), mail.WithDialContextFunc(dial), mail.WithHELO("todod.invalid")}
	if s.user != "" {
		options = append(options, mail.WithSMTPAuthCustom(&mailLogin{server: s}))
	}
	return options
}

// mailLogin chooses the simplest mechanism that the server offers. TLS protects the password, and servers often offer challenges
// that they cannot check.
type mailLogin struct {
	smtp.Auth
	server *mailServer
}

func (l *mailLogin) Start(info *smtp.ServerInfo) (string, []byte, error) {
	offers := func(name string) bool { return slices.Contains(info.Auth, name) }
	switch s := l.server; {
	case offers("PLAIN"):
		l.Auth = smtp.PlainAuth("", s.user, s.password, s.host, false)
	case offers("LOGIN"):
		l.Auth = smtp.LoginAuth(s.user, s.password, s.host, false)
	case offers("SCRAM-SHA-256"):
		l.Auth = smtp.ScramSHA256Auth(s.user, s.password)
	case offers("SCRAM-SHA-1"):
		l.Auth = smtp.ScramSHA1Auth(s.user, s.password)
	case offers("CRAM-MD5"):
		l.Auth = smtp.CRAMMD5Auth(s.user, s.password)
	default:
		return "", nil, errors.New("the mail server offers no login with a password")
	}
	return l.Auth.Start(info)
}

// explain returns the delivery error for an error of SMTP. A reply of 5xx is final (RFC 5321, section 4.2.1).
func (s *mailServer) explain(err error, recipient string) error {
	var sending *mail.SendError
	var reply *textproto.Error
	switch {
	case errors.As(err, &sending) && sending.ErrorCode() != 0: // it has the reply only as text
		_, text, _ := strings.Cut(sending.Error(), strconv.Itoa(sending.ErrorCode()))
		text, _, _ = strings.Cut(text, ", affected ")
		reply = &textproto.Error{Code: sending.ErrorCode(), Msg: strings.Trim(text, ` "`)}
	case !errors.As(err, &reply):
		return unreachable(err)
	}
	reason := fmt.Sprintf("the mail server answered %d: %s", reply.Code, shortReason(reply.Msg, recipient, s.password))
	if reply.Code == 535 { // RFC 4954, section 6
		reason += ": check the name and the password"
	}
	return &reminders.Failed{Reason: reason, Final: reply.Code >= 500}
}
