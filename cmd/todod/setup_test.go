package main

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// A Raspberry Pi boots in 1970 and may or may not get the time from the network.
func TestAwaitClock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		clock := func(corrected time.Duration) func() time.Time {
			return func() time.Time {
				if time.Since(start) < corrected {
					return time.Date(1970, 1, 2, 0, 0, 0, 0, time.UTC)
				}
				return time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
			}
		}
		if err := awaitClock(t.Context(), clock(5*time.Second)); err != nil || time.Since(start) > 6*time.Second {
			t.Errorf("%v after %s", err, time.Since(start))
		}
		if err := awaitClock(t.Context(), clock(time.Hour)); err == nil || !strings.Contains(err.Error(), "says 1970-01-02") {
			t.Error(err)
		}
	})
}
