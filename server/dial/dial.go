// Package dial connects to the first of several addresses that responds. It starts staggered, concurrent attempts (RFC 8305).
// Go's dialer only races IPv6 against IPv4, and tries the addresses of one family in sequence.
package dial

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"time"
)

// stagger is how long an attempt may take before the next one begins: the "Connection Attempt Delay" of RFC 8305.
const stagger = 250 * time.Millisecond

// First calls try for each address and returns the first result without an error. It begins with the next address when
// an attempt fails or takes longer than stagger. Attempts must end when their context does; later results are closed.
// If all fail, the error wraps the error of each.
func First[C io.Closer](ctx context.Context, addrs []string, try func(context.Context, string) (C, error)) (first C, err error) {
	switch len(addrs) {
	case 0:
		return first, errors.New("no address is known")
	case 1:
		return try(ctx, addrs[0])
	}

	type result struct {
		conn C
		err  error
	}

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	results := make(chan result)
	next := time.NewTimer(0)
	defer next.Stop()

	found := false
	running := 0
	moreToTry := func() bool { return !found && len(addrs) > 0 }
	for moreToTry() || running > 0 {
		select {
		case <-next.C:
			if !moreToTry() {
				continue
			}
			addr := addrs[0]
			addrs = addrs[1:]
			running++
			go func() {
				conn, err := try(ctx, addr)
				results <- result{conn, err}
			}()
			next.Reset(stagger)
		case r := <-results:
			running--
			switch {
			case r.err != nil:
				if err != nil {
					r.err = fmt.Errorf("%w; %w", err, r.err)
				}
				err = r.err
				next.Reset(0)
			case found: // another attempt was faster
				_ = r.conn.Close()
			default:
				first, found = r.conn, true
				cancel()
			}
		}
	}

	if found {
		err = nil
	}
	return first, err
}

// Lookup resolves the name in an address, and returns a list of IP:PORT. The error is a *net.OpError, as for a failed dial.
func Lookup(ctx context.Context, addr string) ([]string, error) {
	host, port, err := net.SplitHostPort(addr)
	if err != nil {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: err}
	}
	ips, err := net.DefaultResolver.LookupIPAddr(ctx, host)
	if err != nil {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: err}
	}
	addrs := make([]string, len(ips))
	for i, ip := range ips {
		addrs[i] = net.JoinHostPort(ip.String(), port)
	}
	return addrs, nil
}

// Dial connects to an address. It has the signature that http.Transport expects.
func Dial(ctx context.Context, network, addr string) (net.Conn, error) {
	addrs, err := Lookup(ctx, addr)
	if err != nil {
		return nil, err
	}
	d := net.Dialer{KeepAlive: 15 * time.Second}
	return First(ctx, addrs, func(ctx context.Context, addr string) (net.Conn, error) {
		return d.DialContext(ctx, network, addr)
	})
}
