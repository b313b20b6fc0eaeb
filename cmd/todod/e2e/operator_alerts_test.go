package e2e_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"todod/deploy/need"
	"todod/httpapi/api"
)

// A follower's backups fail, and later it is the only node left. Status at the leader and a webhook tell.
func TestE2EAlerts_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	t.Parallel()
	skipInShortRace(t)
	var got sync.Map
	hook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var in struct {
			Type string
			Data struct{ Alert map[string]any }
		}
		if err := json.NewDecoder(r.Body).Decode(&in); err != nil {
			t.Error(err)
		}
		got.Store(fmt.Sprintf("%s %v over=%v", in.Type, in.Data.Alert["kind"], in.Data.Alert["over"]), true)
	}))
	t.Cleanup(hook.Close)
	arrives := func(what string) {
		t.Helper()
		waitFor(t, what, func() error {
			if _, ok := got.Load(what); !ok {
				return fmt.Errorf("no message yet")
			}
			return nil
		})
	}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	dir := filepath.Join(t.TempDir(), "backups")
	g := startGroup(t, 2, func(n *node) {
		n.Args = append(n.Args, "--private-targets")
		if n.ID == "n2" {
			n.Args = append(n.Args, "--backup-dir", dir, "--schedule", "1s")
		}
	})
	n1 := g.nodes[0]
	status := func(want int, text string) {
		t.Helper()
		waitFor(t, text, func() error {
			if out, _, code := command(t, "status", "--check", "--server", n1.HTTP); code != want || !strings.Contains(out, text) {
				return fmt.Errorf("exit code %d: %s", code, out)
			}
			return nil
		})
	}
	made, err := n1.Client().AddTarget(t.Context(), api.NewTarget{Kind: "webhook", Address: hook.URL})
	must(err)
	status(0, "alerts  nobody would get one") // a webhook needs the opt-in, and this advice fails no check
	must(n1.Client().SetAlerts(t.Context(), made.ID, true))
	status(0, "alerts  go to 1 target")
	wantCommand(t, 0, "settings", "alert_after", "1s", "--server", n1.HTTP)
	n1.add("home", "Milk")
	status(0, "backup  n2, last good one ")

	must(os.Rename(dir, dir+".away"))
	status(1, "degraded: n2 backups fail")
	arrives("alert backup_failed over=false")
	must(os.Rename(dir+".away", dir))
	arrives("alert backup_failed over=true")

	n1.Kill()
	arrives("alert no_leader over=false")
	n1.start()
	arrives("alert no_leader over=true")
}
