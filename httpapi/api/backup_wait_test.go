package api

import (
	"errors"
	"io"
	"net/http"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// preparingNode needs some time for a backup. From silentAt on it answers nothing.
type preparingNode struct{ readyAt, silentAt time.Time }

func (n preparingNode) RoundTrip(r *http.Request) (*http.Response, error) {
	at := time.Now()
	if r.URL.Path == "/v1/backup" {
		at = n.readyAt
	}
	if !at.Before(n.silentAt) {
		at = at.Add(24 * time.Hour)
	}
	select {
	case <-time.After(time.Until(at)):
		header := http.Header{"Todod-Index": {"1"}}
		return &http.Response{StatusCode: http.StatusOK, Header: header, Body: io.NopCloser(strings.NewReader("backup")), Request: r}, nil
	case <-r.Context().Done():
		return nil, r.Context().Err()
	}
}

func TestBackupWaitsWhileTheNodePreparesIt(t *testing.T) {
	for name, tc := range map[string]struct{ ready, silent, failsBy time.Duration }{
		"a large replica":      {ready: 20 * time.Minute, silent: 24 * time.Hour},
		"the node loses power": {ready: 20 * time.Minute, silent: 5 * time.Minute, failsBy: 6 * time.Minute},
		"it never finishes":    {ready: 5 * time.Hour, silent: 24 * time.Hour, failsBy: 61 * time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, err := NewClient([]string{"127.0.0.1:1"}, Options{Patience: 10 * time.Second})
				if err != nil {
					t.Fatal(err)
				}
				began := time.Now()
				c.http.Transport = preparingNode{began.Add(tc.ready), began.Add(tc.silent)}
				d, err := c.Backup(t.Context(), "")
				if tc.failsBy > 0 {
					if !errors.Is(err, os.ErrDeadlineExceeded) || time.Since(began) > tc.failsBy {
						t.Errorf("after %s: %v", time.Since(began), err)
					}
					return
				}
				if err != nil {
					t.Fatal(err)
				}
				defer d.Close()
				if got, err := io.ReadAll(d); string(got) != "backup" || err != nil {
					t.Errorf("the download gave %q, %v; want the text backup", got, err)
				}
			})
		})
	}
}
