package deliver

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/url"
	"strconv"

	"github.com/wneessen/go-mail"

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
	if err != nil || u.Scheme != "smtp" && u.Scheme != "smtps" || u.Hostname() == "" {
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

// mail sends a message by SMTP, always with TLS.
func (c *Client) mail(ctx context.Context, t *fsm.Target, m *fsm.Message) error {
	server, ok := parseMailServer(t.Secret)
	if !ok {
		return final("the address of the mail server cannot be read")
	}
	title, body := texts(m)
	msg := mail.NewMsg()
	if err := msg.From(cmp.Or(server.from, server.user, t.Address)); err != nil {
		return final("the sender is not a mail address: add ?from=ADDRESS to the address of the mail server")
	}
	if err := msg.To(t.Address); err != nil {
		return final("%s is not a mail address", t.Address)
	}
	msg.Subject(title)
	msg.SetMessageIDWithValue(m.ID + "@todod.invalid")
	msg.SetDateWithValue(c.Now())
	msg.SetGenHeader("Auto-Submitted", "auto-generated")
	msg.SetBodyString(mail.TypeTextPlain, body+"\n")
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
	return mailError(client.DialAndSendWithContext(ctx, msg))
}

// options returns how to connect to the server. The connection is stored in opened.
func (s *mailServer) options(c *Client, opened *net.Conn) []mail.Option {
	config, policy := &tls.Config{ServerName: s.host, RootCAs: c.roots}, mail.TLSMandatory
	if s.tls {
		policy = mail.TLSOpportunistic // the connection is encrypted already
	}
	dial := func(ctx context.Context, network, addr string) (net.Conn, error) {
		conn, err := c.dial(ctx, network, addr)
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
		options = append(options, mail.WithSMTPAuth(mail.SMTPAuthAutoDiscover), mail.WithUsername(s.user), mail.WithPassword(s.password))
	}
	return options
}

func mailError(err error) error {
	var refused *mail.SendError
	switch {
	case err == nil:
		return nil
	case errors.Is(err, errPrivate):
		return unreachable(err)
	case errors.As(err, &refused) && refused.ErrorCode() != 0: // the error itself names the recipient
		return &reminders.Failed{Reason: fmt.Sprint("the mail server answered ", refused.ErrorCode()), Final: refused.ErrorCode() >= 500}
	}
	return err
}
