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

// Let's Encrypt allows five failed validations an hour for a name, and asks that retries slow down to one a day.
func TestRetry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s schedule
		refusalsIn := func(d time.Duration) (n int) {
			for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(time.Minute) {
				if s.hasWork(nil) {
					s.recordOrder(errors.New("connection refused")) // this does not shorten the pause
					s.recordOrder(fmt.Errorf("order: %w", acme.Problem{Type: acme.ProblemTypeConnection}))
					n++
				}
			}
			return n
		}
		if n := refusalsIn(time.Hour); n < 2 || n > 5 {
			t.Errorf("%d refusals in the first hour", n)
		}
		refusalsIn(48 * time.Hour)
		if n := refusalsIn(72 * time.Hour); n != 3 {
			t.Errorf("%d refusals in three later days", n)
		}
		s.recordOrder(nil)
		if s.Pause != 0 || s.Error != "" {
			t.Errorf("after a success: %+v", s)
		}
	})
}

func TestSixDayCertificatesAreRenewedAtHalfTime(t *testing.T) {
	for left, want := range map[time.Duration]bool{73 * time.Hour: false, 71 * time.Hour: true} {
		end := time.Now().Add(left)
		if got := (schedule{}).needsOrder(&x509.Certificate{NotBefore: end.Add(-144 * time.Hour), NotAfter: end}); got != want {
			t.Errorf("%s before the end: %v", left, got)
		}
	}
}

func TestDue(t *testing.T) {
	now := time.Now()
	for left, want := range map[time.Duration]bool{31 * 24 * time.Hour: false, 29 * 24 * time.Hour: true, -time.Hour: true} {
		end := now.Add(left)
		if got := isDue(&x509.Certificate{NotBefore: end.AddDate(0, 0, -90), NotAfter: end}); got != want {
			t.Errorf("%s before the end of 90 days: %v", left, got)
		}
	}
}
