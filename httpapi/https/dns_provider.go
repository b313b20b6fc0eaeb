package https

import (
	"context"
	"errors"
	"net/netip"
	"net/url"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/libdns/cloudflare"
	"github.com/libdns/duckdns"
	"github.com/libdns/libdns"

	"todod/server"
)

const (
	// The first argument of the program of --dns-command.
	present, cleanup = "present", "cleanup"

	challengeLabel = "_acme-challenge."
	duckZone       = "duckdns.org"
	// duckTokenSize is the length of a UUID.
	duckTokenSize = 36
	// recordTTL is short, so that a new shared address arrives soon. It is the least that Cloudflare allows.
	recordTTL = time.Minute
	// keptOutput is how much of a program's output is kept, and maxQuote how much of that or of a provider's answer an error shows.
	keptOutput, maxQuote = 16 << 10, 160
)

// providerError is a failure of the DNS provider, as a sentence without the token. It wraps nothing, because the errors of the
// libraries contain the token.
type providerError string

func (e providerError) Error() string { return string(e) }

// recordChanger is the part of a libdns provider that a node needs. Reading records from DuckDNS would ask a public resolver.
type recordChanger interface {
	libdns.RecordSetter
	libdns.RecordAppender
	libdns.RecordDeleter
}

func (s *solver) records() recordChanger {
	if s.Provider == server.DuckDNS {
		return &duckdns.Provider{APIToken: s.token}
	}
	return &cloudflare.Provider{APIToken: s.token}
}

// setAddress sets the A record of the name, and finds its zone. At Cloudflare that is the longest suffix which the token may see.
func (s *solver) setAddress(ctx context.Context, ip netip.Addr) error {
	ctx, cancel := context.WithTimeout(ctx, providerTimeout)
	defer cancel()

	s.Zone = s.Name
	if s.Provider == server.DuckDNS {
		_, s.Zone, _ = strings.Cut(s.Name, ".")
		switch {
		case s.Zone != duckZone: // a longer name shares its records with the shorter one, which may be in use
			return providerError(s.Name + " is no name of DuckDNS: give one such as smith.duckdns.org")
		case len(s.token) != duckTokenSize:
			return providerError("a token of DuckDNS has 36 characters: copy all of it from your page at duckdns.org")
		}
	}

	// Each round drops the first label: a.example.org, then example.org.
	for ; strings.Contains(s.Zone, "."); _, s.Zone, _ = strings.Cut(s.Zone, ".") {
		_, err := s.records().SetRecords(ctx, s.Zone, []libdns.Record{libdns.Address{
			Name: libdns.RelativeName(s.Name, s.Zone),
			TTL:  recordTTL,
			IP:   ip,
		}})
		if !isUnknownZone(err) {
			return s.explain(err)
		}
	}
	return providerError("Cloudflare shows this token no zone for " + s.Name +
		": check the name, and let the token read that zone and edit its DNS records")
}

func isUnknownZone(err error) bool {
	return err != nil && strings.HasPrefix(err.Error(), "expected 1 zone, got 0")
}

// isKnownRecord reports whether Cloudflare refused a record because it has the same one. That happens after a node has died during
// an order, because the ACME server may give the next order the same challenge.
func isKnownRecord(err error) bool {
	return err != nil && (strings.Contains(err.Error(), "{Code:81057 ") || strings.Contains(err.Error(), "{Code:81058 "))
}

// changeTXT adds (verb present) or deletes (verb cleanup) the TXT record of a DNS-01 challenge.
func (s *solver) changeTXT(ctx context.Context, verb, value string) error {
	ctx, cancel := context.WithTimeout(ctx, providerTimeout)
	defer cancel()
	if s.Provider == server.DNSCommand {
		return s.run(ctx, verb, value)
	}
	change := s.records().AppendRecords
	if verb == cleanup {
		change = s.records().DeleteRecords
	}
	_, err := change(ctx, s.Zone, []libdns.Record{libdns.TXT{
		Name: libdns.RelativeName(challengeLabel+s.Name, s.Zone),
		TTL:  recordTTL,
		Text: value,
	}})
	if verb == present && isKnownRecord(err) { // left over from an interrupted order
		return nil
	}
	return s.explain(err)
}

// explain turns an error of the Cloudflare or DuckDNS library into advice for the operator. It returns nil for nil.
// The providers' refusals can be told apart only by their texts.
func (s *solver) explain(err error) error {
	provider := map[string]string{server.DuckDNS: "DuckDNS", server.Cloudflare: "Cloudflare"}[s.Provider]
	networkErr, isNetworkError := errors.AsType[*url.Error](err)
	switch {
	case err == nil:
		return nil
	case isNetworkError:
		return providerError(provider + " does not answer (" + s.quote(networkErr.Err.Error()) +
			"): check this machine's internet connection, and run setup again")
	case strings.Contains(err.Error(), "{Code:9003 "): // Cloudflare's code for an address that it cannot proxy
		return providerError("Cloudflare proxies " + s.Name +
			", which allows no private address: turn the record's proxy off (DNS only), and run setup again")
	case s.Provider == server.Cloudflare:
		return providerError("Cloudflare did not change the record (" + s.quote(err.Error()) +
			"): check the token and its right to edit the zone's DNS records, and run setup again")
	case strings.Contains(err.Error(), "got (KO)"):
		return providerError("DuckDNS refused the token for " + s.Name +
			": compare both with your page at duckdns.org, and run setup again")
	}
	return providerError("DuckDNS gave an answer that is neither OK nor KO: run setup again later")
}

// quote returns the end of the last line of a foreign text, without the token in any of its usual forms.
func (s *solver) quote(text string) string {
	if s.token != "" {
		quoted := strconv.Quote(s.token)
		for _, form := range []string{url.QueryEscape(s.token), url.PathEscape(s.token), quoted[1 : len(quoted)-1], s.token} {
			text = strings.ReplaceAll(text, form, "[token]")
		}
	}
	text = strings.TrimSpace(text)
	return strings.ToValidUTF8(text[max(strings.LastIndex(text, "\n")+1, len(text)-maxQuote):], "")
}

// run runs the program of --dns-command. Its environment has only PATH, because that of the node may hold the keys of the backups.
func (s *solver) run(ctx context.Context, verb, value string) error {
	var out tail
	cmd := exec.CommandContext(ctx, s.program, verb, challengeLabel+s.Name+".", value)
	cmd.Env = []string{"PATH=" + os.Getenv("PATH")}
	cmd.Stdout = &out
	cmd.Stderr = &out
	if s.token != "" {
		cmd.Stdin = strings.NewReader(s.token + "\n")
	}
	// The time limit also ends the children of a script.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.WaitDelay = time.Second
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	err := cmd.Run()
	switch {
	case err == nil || errors.Is(err, exec.ErrWaitDelay): // it succeeded, and a child still has its output open
		return nil
	case ctx.Err() != nil:
		return providerError("the DNS command did not finish '" + verb + "' in time: make it return within 30 s, and run setup again")
	}
	failure := withoutPath(err).Error()
	if lastLine := s.quote(string(out)); lastLine != "" {
		failure += ", " + lastLine
	}
	return providerError("the DNS command failed at '" + verb + "' (" + failure + "): check it and its token, and run setup again")
}

// tail is a writer that keeps the last keptOutput bytes.
type tail []byte

func (t *tail) Write(b []byte) (int, error) {
	*t = append(*t, b...)
	*t = (*t)[max(0, len(*t)-keptOutput):]
	return len(b), nil
}
