package api

import (
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// slowCluster is a cluster whose first node needs some time to copy a write to the others. From silentAt on that node answers nothing.
type slowCluster struct {
	takes    time.Duration
	silentAt time.Time
}

func (n slowCluster) RoundTrip(r *http.Request) (*http.Response, error) {
	at := time.Now()
	if r.Body != nil {
		if _, err := io.Copy(io.Discard, r.Body); err != nil {
			return nil, err
		}
	}
	if r.URL.Host == "n1:1" {
		if r.Method == http.MethodPost {
			at = at.Add(n.takes)
		}
		if !at.Before(n.silentAt) {
			at = at.Add(1000 * time.Hour)
		}
	}
	select {
	case <-time.After(time.Until(at)):
		header := http.Header{"Content-Type": {"application/json"}, "Todod-Index": {"1"}}
		return &http.Response{StatusCode: http.StatusOK, Header: header, Body: io.NopCloser(strings.NewReader("{}"))}, nil
	case <-r.Context().Done():
		return nil, r.Context().Err()
	}
}

func TestLargeWritesWaitWhileTheNodeAnswers(t *testing.T) {
	const never = 100 * time.Hour
	one, two := []string{"n1:1"}, []string{"n1:1", "n2:1"}
	for name, tc := range map[string]struct {
		nodes         []string
		restore       bool
		takes, silent time.Duration
		answers       string // the node, "" for a failure
		by            time.Duration
	}{
		"a batch":                    {one, false, 30 * time.Second, never, "n1:1", 30 * time.Second},
		"a batch stays at its node":  {two, false, 30 * time.Second, never, "n1:1", 30 * time.Second},
		"a batch leaves a dead node": {two, false, 30 * time.Second, time.Second, "n2:1", 4 * time.Second},
		"a batch at a dead node":     {one, false, 30 * time.Second, time.Second, "", 11 * time.Second},
		"a restore":                  {one, true, 40 * time.Minute, never, "n1:1", 40 * time.Minute},
		"a restore at a dead node":   {two, true, 40 * time.Minute, time.Minute, "", 90 * time.Second},
		"a restore that never ends":  {one, true, 5 * time.Hour, never, "", 61 * time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				began := time.Now()
				c := client(t, Options{Transport: slowCluster{tc.takes, began.Add(tc.silent)}}, tc.nodes...)
				var meta Meta
				var err error
				if !tc.restore {
					_, meta, err = c.Batch(t.Context(), Batch{Commands: slices.Repeat([]Command{{List: strings.Repeat("l", 100)}}, 1000)}, WriteOptions{})
				} else if _, err = c.Restore(t.Context(), strings.NewReader("backup"), 6, false); err == nil {
					meta.Addr = "n1:1"
				}
				if took := time.Since(began); meta.Addr != tc.answers || took > tc.by || err != nil && AsError(err).Outcome != Unknown {
					t.Errorf("after %s, from %q: %v", took, meta.Addr, err)
				}
			})
		})
	}
}
