package https

import (
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/caddyserver/certmagic"
)

func TestCertificateProblem(t *testing.T) {
	day := func(d int) time.Time { return time.Date(2430, 5, d, 0, 0, 0, 0, time.UTC) }
	for _, c := range []struct {
		s             Status
		file, expired bool
		want          string
	}{
		{s: Status{due: true}},
		{s: Status{Ends: day(30), Error: "old"}},
		{s: Status{Ends: day(12), due: true}},
		{s: Status{Ends: day(30), due: true}, file: true},
		{s: Status{due: true, Error: "refused"}, want: "a.example has no certificate: refused"},
		{s: Status{Ends: day(30), due: true, Error: "refused"}, want: "the certificate for a.example expires on 30 May 2430 00:00 UTC: refused"},
		{s: Status{Ends: day(12), due: true}, file: true, want: "the certificate for a.example expires on 12 May 2430 00:00 UTC"},
		{s: Status{Ends: day(9), due: true}, expired: true, want: "the certificate for a.example expired on 9 May 2430 00:00 UTC"},
	} {
		c.s.Host = "a.example"
		if got, expired := problemOf([]Status{c.s}, c.file, day(10)); got != c.want || expired != c.expired {
			t.Errorf("%+v: got %q, expired %v", c, got, expired)
		}
	}
}

// Only a failed first order makes a certificate missing. That is named before a failed renewal of another name.
func TestMissingCertificate(t *testing.T) {
	now := time.Now()
	pending, failed := Status{Host: "a.example", due: true}, Status{Host: "a.example", due: true, Error: "refused"}
	unrenewed := Status{Host: "b.example", Ends: now.Add(time.Hour), due: true, Error: "refused"}
	if pending.missing() || !failed.missing() || unrenewed.missing() {
		t.Errorf("missing: pending %v, failed %v, not renewed %v", pending.missing(), failed.missing(), unrenewed.missing())
	}
	if got, _ := problemOf([]Status{failed, unrenewed}, false, now); got != "a.example has no certificate: refused" {
		t.Errorf("got %q", got)
	}
}

// An authority asks for an early renewal before it revokes a certificate (RFC 9773). So a failure must not wait for the last third.
func TestFailedEarlyRenewalIsAProblem(t *testing.T) {
	const name = "todo.example.org"
	c, o := withStoredCertificate(t, name, 45*24*time.Hour)
	check := func(when string, plan schedule, late int) {
		t.Helper()
		text, err := json.Marshal(plan)
		must(t, err)
		must(t, o.storage.Store(t.Context(), schedules+"/"+name, text))

		problem, expired := c.Problem()
		if strings.HasSuffix(problem, ": refused") != (late > 0) || expired || c.Late() != late || c.Due() != 0 {
			t.Errorf("%s: got the problem %q, %d late and %d due, want %d late and none due", when, problem, c.Late(), c.Due(), late)
		}
	}

	plan := schedule{Advised: time.Now().Add(-time.Hour)}
	check("before the attempt", plan, 0)
	plan.recordOrder(errors.New("refused"))
	check("after a failure", plan, 1)
	check("with the error of an order that is no longer needed", schedule{Error: "refused"}, 0)
	plan.recordOrder(nil)
	check("after a success", plan, 0)
}

// withStoredCertificate returns the certificates of a node that has just got one by ACME.
func withStoredCertificate(t *testing.T, name string, lasts time.Duration) (*Certificates, *orders) {
	t.Helper()
	n := startNode(t)
	_, c := serve(t, Config{ACME: "https://127.0.0.1:1/dir"})
	c.Use(n)
	c.setHost(name, 443)
	must(t, c.addName(t.Context(), name))

	_, key, cert, err := sign(&x509.Certificate{DNSNames: []string{name}, NotBefore: time.Now(), NotAfter: time.Now().Add(lasts)}, nil)
	must(t, err)
	der, err := x509.MarshalECPrivateKey(key)
	must(t, err)

	o := c.orders.Load()
	for path, block := range map[string]*pem.Block{
		certmagic.StorageKeys.SiteCert(o.issuer, name):       {Type: "CERTIFICATE", Bytes: cert},
		certmagic.StorageKeys.SitePrivateKey(o.issuer, name): {Type: "EC PRIVATE KEY", Bytes: der},
	} {
		must(t, o.storage.Store(t.Context(), path, pem.EncodeToMemory(block)))
	}
	return c, o
}
