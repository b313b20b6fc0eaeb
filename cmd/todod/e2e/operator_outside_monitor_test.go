package e2e_test

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"todod/deploy/need"
)

// Each new leader calls the monitor. A monitor that hangs delays no write and no election, and its URL is in no log or backup.
// TestBeatsComeFromALeaderWithAMajority in package server covers the minutes in between.
func TestE2EHeartbeat_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	t.Parallel()
	const secret = "5f1c9e-monitor-key"
	const path = "/ping/" + secret + "?status=up&msg=a%20b"
	var beats, hanging, ended atomic.Int64
	var trial atomic.Bool // the next request is the one with which a node tries a new URL
	monitor := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Method != "GET":
			t.Errorf("the monitor got %s", r.Method)
		case r.RequestURI == path:
			beats.Add(1)
		case trial.Swap(false):
		case r.URL.Path == "/hang/"+secret:
			hanging.Add(1)
			<-r.Context().Done()
			ended.Add(1)
		default:
			http.Redirect(w, r, path, http.StatusFound)
		}
	}))
	t.Cleanup(monitor.Close)
	reaches := func(what string, count *atomic.Int64, want int64) {
		t.Helper()
		waitFor(t, what, func() error {
			if got := count.Load(); got < want {
				return fmt.Errorf("%d of %d", got, want)
			}
			return nil
		})
	}
	cables := newNetwork(t)
	g := startGroup(t, 3, func(n *node) {
		n.Args = append(n.Args, "--private-targets", "--log-level", "debug")
		cables.plug(n)
	})
	set := func(url string) {
		t.Helper()
		waitFor(t, "the new setting", func() error {
			trial.Store(url != monitor.URL+path)
			if _, errs, code := command(t, "settings", "heartbeat_url", url, "--server", g.nodes[0].HTTP); code != 0 {
				return fmt.Errorf("exit code %d: %s", code, errs)
			}
			return nil
		})
	}
	set(monitor.URL + "/once/" + secret) // it takes the first beat, and then redirects
	g.waitLogged("it answered 302")
	waitStatus(t, g.nodes[2], "monitor the last heartbeat failed: it answered 302")
	if beats.Load() != 0 {
		t.Error("the leader followed a redirect")
	}
	set(monitor.URL + path)
	reaches("the leader's beat after the trial", &beats, 2)
	waitStatus(t, g.nodes[2], "monitor last heartbeat ")

	set(monitor.URL + "/hang/" + secret)
	reaches("a beat that hangs", &hanging, 1)
	g.leader().add("home", "Milk")
	old := g.leader()
	cables.cut([]*node{old}, g.others(old))
	heir := g.leader(g.others(old)...)
	reaches("the beat of the new leader", &hanging, 2)
	reaches("the old leader to hang up", &ended, 1)
	heir.add("home", "Bread")

	seen := wantCommand(t, 0, "backup", "-", "--server", heir.HTTP) + heir.must(200, "GET", "/v1/cluster", "").body + heir.must(200, "GET", "/metrics", "").body
	for _, n := range g.nodes {
		n.Kill()
	}
	if seen += g.logs(); !strings.Contains(seen, "Bread") || strings.Contains(seen, secret) {
		t.Error("the backup lacks a to-do, or a log, the status or the backup has the URL")
	}
}

// An address that takes no beat is refused at once, without the URL, and the rest of the patch is not applied.
func TestE2EWrongMonitorIsRefused(t *testing.T) {
	t.Parallel()
	monitor := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(monitor.Close)
	for says, args := range map[string][]string{"--private-targets": nil, "it answered 404": {"--private-targets"}} {
		n := startGroup(t, 1, func(n *node) { n.Args = append(n.Args, args...) }).nodes[0]
		refusal := n.must(400, "PATCH", "/v1/cluster/settings", `{"alert_after":"7m","heartbeat_url":"`+monitor.URL+`/monitor-key"}`).body
		if !strings.Contains(refusal, says) || strings.Contains(refusal, "monitor-key") {
			t.Errorf("got %s, want %q and no URL", refusal, says)
		}
		if now := n.must(200, "GET", "/v1/cluster/settings", "").body; strings.Contains(now, "7m") || strings.Contains(now, "heartbeat_url") {
			t.Errorf("the settings are %s", now)
		}
	}
}

// waitStatus waits for a text in the status at a node, and returns that status.
func waitStatus(t *testing.T, n *node, says string) (out string) {
	t.Helper()
	waitFor(t, says, func() error {
		if out, _, _ = command(t, "status", "--server", n.HTTP); !strings.Contains(out, says) {
			return errors.New(out)
		}
		return nil
	})
	return out
}
