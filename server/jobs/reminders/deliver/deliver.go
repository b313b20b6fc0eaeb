// Package deliver sends messages with reminders to webhooks, ntfy, mail addresses and browsers.
package deliver

import (
	"bytes"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"strconv"
	"strings"
	"syscall"
	"time"

	"todod/fsm"
	"todod/server/jobs/reminders"
)

// The kinds of target.
const (
	Webhook = "webhook"
	Ntfy    = "ntfy"
	Mail    = "mail"
	Push    = "push"
)

// Kinds lists all kinds of target.
var Kinds = []string{Webhook, Ntfy, Mail, Push}

// Client sends messages. It follows no redirects and uses no proxy, so a target cannot lead it elsewhere.
type Client struct {
	// Private allows targets in private networks and on this machine. Otherwise anybody who may add a target could reach internal
	// services.
	Private bool
	Now     func() time.Time
	// Address returns the URL of the cluster, without a trailing slash. If it is nil, messages have no links.
	Address func() string

	replica *fsm.Replica // has the key for Web Push, and the targets for changes
	tokens  tokenCache
	client  *http.Client
	roots   *x509.CertPool // for tests; nil for those of the system
}

// New returns a Client.
func New(private bool, now func() time.Time, r *fsm.Replica) *Client {
	c := &Client{Private: private, Now: now, replica: r}
	c.client = &http.Client{
		Transport: &http.Transport{
			DialContext:            c.dial,
			ForceAttemptHTTP2:      true,
			MaxIdleConnsPerHost:    1,
			IdleConnTimeout:        5 * time.Second,
			MaxResponseHeaderBytes: 64 << 10,
		},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	return c
}

// Send delivers a message. It is a reminders.Sender, and may be called concurrently.
func (c *Client) Send(ctx context.Context, t *fsm.Target, m *fsm.Message) error {
	switch t.Kind {
	case Webhook:
		return c.goneIfRepeated(t, c.webhook(ctx, t, m))
	case Ntfy:
		return c.ntfy(ctx, t, m)
	case Mail:
		return c.mail(ctx, t, m)
	case Push:
		return c.push(ctx, t, m)
	}
	return finalError("this todod cannot send to targets of the kind %s", t.Kind)
}

// goneIfRepeated turns a webhook off at its second 404 in a row. Discord restricts senders that keep using a deleted one.
// A target for changes stays on, because two attempts may come within the seconds in which its receiver restarts.
func (c *Client) goneIfRepeated(t *fsm.Target, err error) error {
	if failed, ok := errors.AsType[*reminders.Failed](err); ok && failed.Status == http.StatusNotFound {
		failed.Gone = strings.HasPrefix(t.Error, answered(http.StatusNotFound)) && !c.mayGetChanges(t)
	}
	return err
}

// mayGetChanges reports whether changes are on for a target. It is also true if the replica cannot be read.
func (c *Client) mayGetChanges(t *fsm.Target) (on bool) {
	err := c.replica.Read(func(v *fsm.View) { _, _, on = v.HookLists(t) })
	return on || err != nil
}

func answered(status int) string { return fmt.Sprint("it answered ", status) }

func (c *Client) address() string {
	if c.Address == nil {
		return ""
	}
	return c.Address()
}

func finalError(format string, args ...any) error {
	return &reminders.Failed{Reason: fmt.Sprintf(format, args...), Final: true}
}

var errPrivate = errors.New("the address is in a private network: give each node --private-targets, or TODOD_PRIVATE_TARGETS=true in /etc/todod.env")

// dial connects to a public address. It checks the resolved IP address instead of the name, to prevent DNS rebinding.
func (c *Client) dial(ctx context.Context, network, addr string) (net.Conn, error) {
	d := net.Dialer{Timeout: 5 * time.Second, Control: func(_, addr string, _ syscall.RawConn) error {
		at, err := netip.ParseAddrPort(addr)
		if err != nil || !c.Private && !public(at.Addr()) {
			return errPrivate
		}
		return nil
	}}
	conn, err := d.DialContext(ctx, network, addr)
	if err != nil {
		return nil, err
	}
	return conn, nil
}

// special lists the non-public networks that package netip does not recognize (RFC 6890).
var special = []netip.Prefix{
	netip.MustParsePrefix("0.0.0.0/8"),
	netip.MustParsePrefix("100.64.0.0/10"),
	netip.MustParsePrefix("192.0.0.0/24"),
	netip.MustParsePrefix("192.0.2.0/24"),
	netip.MustParsePrefix("192.88.99.0/24"),
	netip.MustParsePrefix("198.18.0.0/15"),
	netip.MustParsePrefix("198.51.100.0/24"),
	netip.MustParsePrefix("203.0.113.0/24"),
	netip.MustParsePrefix("240.0.0.0/4"),
	netip.MustParsePrefix("64:ff9b::/96"),
	netip.MustParsePrefix("64:ff9b:1::/48"),
	netip.MustParsePrefix("100::/64"),
	netip.MustParsePrefix("2001::/23"),
	netip.MustParsePrefix("2001:db8::/32"),
	netip.MustParsePrefix("2002::/16"),
	netip.MustParsePrefix("fec0::/10"),
}

// public reports whether an address belongs to the public internet.
func public(ip netip.Addr) bool {
	ip = ip.Unmap().WithZone("")
	if !ip.IsGlobalUnicast() || ip.IsPrivate() {
		return false
	}
	for _, net := range special {
		if net.Contains(ip) {
			return false
		}
	}
	return true
}

// post sends a request and returns an error unless the answer is a 2xx.
func (c *Client) post(ctx context.Context, to string, header http.Header, body []byte) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, to, bytes.NewReader(body))
	if err != nil {
		return finalError("the address cannot be read")
	}
	req.Header = header
	req.Header.Set("User-Agent", "todod")
	res, err := c.client.Do(req)
	if err != nil {
		return unreachable(err)
	}
	defer res.Body.Close()
	answer, _ := io.ReadAll(io.LimitReader(res.Body, 4<<10)) // the status decides, even if the body is cut off
	return c.statusError(res, reasonIn(answer, req))
}

// unreachable returns the error without the URL, which may be a secret.
func unreachable(err error) error {
	if errors.Is(err, errPrivate) {
		return &reminders.Failed{Reason: errPrivate.Error(), Final: true}
	}
	if inURL, ok := errors.AsType[*url.Error](err); ok {
		err = inURL.Err
	}
	if errors.Is(err, context.DeadlineExceeded) {
		return errors.New("no answer in time")
	}
	return err
}

// statusError returns nil for a 2xx response, and otherwise a *reminders.Failed that says whether and when to retry the delivery.
// detail, if any, is added to the message for a status of 400 or more.
func (c *Client) statusError(res *http.Response, detail string) error {
	failed := &reminders.Failed{Reason: answered(res.StatusCode), Status: res.StatusCode}
	if detail != "" && res.StatusCode >= 400 {
		failed.Reason += ": " + detail
	}
	switch code := res.StatusCode; {
	case code >= 200 && code < 300:
		return nil
	case code >= 300 && code < 400:
		failed.Reason += ": give the address to which it redirects"
		failed.Final = true
	case code == http.StatusGone:
		failed.Gone = true
	case code == http.StatusRequestTimeout || code == http.StatusTooEarly || code == http.StatusTooManyRequests || code >= 500:
		failed.After = c.retryAfter(res.Header.Get("Retry-After"))
	case code == http.StatusNotAcceptable: // final, except for Web Push, which clears Final and then needs the delay
		failed.After = c.retryAfter(res.Header.Get("Retry-After"))
		failed.Final = true
	default:
		failed.Final = true
	}
	return failed
}

// retryAfter parses the Retry-After header of RFC 9110, section 10.2.3.
func (c *Client) retryAfter(text string) time.Duration {
	if seconds, err := strconv.ParseUint(text, 10, 31); err == nil {
		return time.Duration(seconds) * time.Second
	}
	if at, err := http.ParseTime(text); err == nil {
		return at.Sub(c.Now())
	}
	return 0
}
