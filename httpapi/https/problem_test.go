package https

import (
	"testing"
	"time"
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
