package https

import (
	"crypto/x509"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/mholt/acmez/v3/acme"
)

// Refusals by the CA increase the backoff. An unreachable CA is retried every minute.
func TestRetry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		refused, unreachable := fmt.Errorf("order: %w", acme.Problem{Type: acme.ProblemTypeRateLimited}), errors.New("connection refused")
		r := &retry{}
		for i, c := range []struct {
			err  error
			want time.Duration
		}{
			{refused, time.Minute}, {refused, 2 * time.Minute}, {refused, 4 * time.Minute}, {unreachable, time.Minute}, {refused, 2 * time.Minute}, {nil, 0}, {refused, time.Minute},
		} {
			r.after(c.err)
			if got := time.Until(r.next); got != c.want {
				t.Errorf("attempt %d, %v: the next one after %s, want %s", i, c.err, got, c.want)
			}
		}
		for range 20 {
			r.after(refused)
		}
		if got := time.Until(r.next); got != maxRetry {
			t.Errorf("got a final backoff of %s, want maxRetry", got)
		}
	})
}

func TestDue(t *testing.T) {
	now := time.Now()
	for left, want := range map[time.Duration]bool{31 * 24 * time.Hour: false, 29 * 24 * time.Hour: true, -time.Hour: true} {
		end := now.Add(left)
		if got := due(&x509.Certificate{NotBefore: end.AddDate(0, 0, -90), NotAfter: end}); got != want {
			t.Errorf("%s before the end of 90 days: %v", left, got)
		}
	}
}
