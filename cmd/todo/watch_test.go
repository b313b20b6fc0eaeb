package main

import (
	"io"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spf13/cobra"

	"todod/httpapi/api"
)

// A node refuses a watch, and later a node gives no answer. The refusal explains the second failure only if it came
// within --timeout. Otherwise the stream has worked in between.
func TestWatchNamesOnlyTheLastOutage(t *testing.T) {
	const timeout = 10 * time.Second
	for between, wantKept := range map[time.Duration]bool{timeout / 2: true, 2 * timeout: false} {
		synctest.Test(t, func(t *testing.T) {
			watch := &tries{app: &app{}, cmd: &cobra.Command{}, keepTrying: true, silent: map[string]bool{}}
			watch.app.Servers = []string{"n1", "n2"}
			watch.app.Timeout = timeout

			watch.recordFailure("n1", &api.Error{Problem: api.Problem{Status: http.StatusServiceUnavailable}})
			time.Sleep(between)
			watch.recordFailure("n2", io.EOF)

			if kept := watch.lastResponse != nil; kept != wantKept {
				t.Errorf("after %s, the refusal is kept as the reason: %t, want %t", between, kept, wantKept)
			}
		})
	}
}
