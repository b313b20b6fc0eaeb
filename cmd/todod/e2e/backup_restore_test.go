package e2e_test

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"todod/deploy/need"
	"todod/httpapi/api"
)

// A restore into a new cluster brings back the lists, their order, the filters and the muted lists.
func TestE2ERestoreIntoNewCluster_Race_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	skipInShortRace(t)
	g := newGroup(t, 1)
	g.nodes[0].add("bob", "one")
	g.nodes[0].add("bob", "two")
	g.nodes[0].must(200, "PATCH", "/v1/preferences", `{"lists":["work","bob"],"filters":[{"name":"Calls","filter":"#call"}]}`)
	g.nodes[0].must(204, "PUT", "/v1/lists/bob/mute", "")
	settings := func(n *node) string {
		var reminders api.Reminders
		must(t, json.Unmarshal([]byte(n.must(200, "GET", "/v1/reminders", "").body), &reminders))
		return n.must(200, "GET", "/v1/preferences", "").body + fmt.Sprint(reminders.Muted)
	}
	want := settings(g.nodes[0])
	if !strings.Contains(want, "#call") || !strings.HasSuffix(want, "[bob]") {
		t.Fatalf("the settings are %s", want)
	}
	file := filepath.Join(t.TempDir(), "lists.backup")
	wantCommand(t, 0, "backup", file, "--server", g.nodes[0].HTTP)
	g.nodes[0].Kill()

	want = strings.Replace(want, "]}", `],"targets_lost":true}`, 1) // it is another cluster's backup
	fresh := newGroup(t, 3)
	wantCommand(t, 0, "restore", file, "--server", fresh.nodes[2].HTTP)
	for _, n := range fresh.nodes {
		n.wantTitles("bob", []string{"one", "two"})
		if got := settings(n); got != want {
			t.Errorf("the settings are %s, want %s", got, want)
		}
	}
	for _, n := range fresh.nodes {
		n.Kill()
	}
	for _, n := range fresh.nodes {
		n.start()
	}
	fresh.waitReady(fresh.nodes...)
	fresh.nodes[1].add("bob", "three")
	for _, n := range fresh.nodes {
		n.wantTitles("bob", []string{"one", "two", "three"})
	}
	fresh.wantSameHashes(fresh.nodes...)

	// A node that joins later gets the restored data.
	n4 := newNode(t, "n4", "--join", fresh.nodes[0].HTTP)
	n4.start()
	fresh.nodes = append(fresh.nodes, n4)
	fresh.waitReady(n4)
	n4.wantTitles("bob", []string{"one", "two", "three"})
}
