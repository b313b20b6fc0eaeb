package main_test

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"todod/httpapi/api"
)

// importSize is how many entries a file has: 20 parts of 1,000.
const importSize = 20_000

// The leader is killed during a large import. An import sent to the leader is resent to another node, and one sent to a follower
// continues with the new leader. All nodes store each entry once, in file order. Importing the file again changes nothing.
func TestE2EImportWhileTheLeaderDies(t *testing.T) {
	skipInShortRace(t)
	g := newGroup(t, 3)
	file, titles := longFile(t)
	var importing sync.WaitGroup
	defer importing.Wait()
	for list, through := range map[string]func(leader *node) *node{
		"through the leader": func(leader *node) *node { return leader },
		"through a follower": func(leader *node) *node { return g.others(leader)[0] },
	} {
		leader := g.leader()
		servers := []string{through(leader).HTTP}
		for _, n := range g.others(through(leader)) {
			servers = append(servers, n.HTTP)
		}
		var r api.ImportReport
		importing.Go(func() { r = importFile(t, list, file, servers) })
		at := g.others(leader)[0]
		waitFor(t, "a part of the file", func() error {
			if n := at.stored(list); n < 2000 {
				return fmt.Errorf("%d entries are there", n)
			}
			return nil
		})
		leader.Kill()
		if n := at.stored(list); n >= importSize {
			t.Errorf("%s: the leader died too late, %d entries were there", list, n)
		}
		importing.Wait()
		if r.Added+r.Left != importSize || r.Changed+r.Refused+r.Skipped != 0 {
			t.Errorf("%s: of %d entries %+v", list, importSize, r)
		}
		t.Logf("%s: %d were added, and %d found again", list, r.Added, r.Left)
		leader.start()
		g.waitReady(leader)
		for _, n := range g.nodes {
			n.wantTitles(list, titles)
		}

		before := at.must(200, "GET", "/v1/lists", "")
		if again := importFile(t, list, file, servers); again.Left != importSize || again.Rev != 0 {
			t.Errorf("%s, once more: %+v", list, again)
		}
		if after := at.must(200, "GET", "/v1/lists", ""); after.body != before.body || after.header.Get("ETag") != before.header.Get("ETag") {
			t.Errorf("%s: a second import changed the lists: got\n%s, want\n%s", list, after.body, before.body)
		}
		g.wantSameHashes(g.nodes...)
	}
}

// longFile writes a file without uids, so that entries are matched by content. It returns the path and the titles.
func longFile(t *testing.T) (path string, titles []string) {
	t.Helper()
	var b bytes.Buffer
	w := csv.NewWriter(&b)
	must(t, w.Write([]string{"title", "date", "priority", "tags", "notes"}))
	for i := range importSize {
		title := fmt.Sprintf("Number %d", i)
		titles = append(titles, title)
		must(t, w.Write([]string{title, fmt.Sprintf("20%02d-01-02", i%100), fmt.Sprint(i % 10), "imported", "line\nby line"}))
	}
	w.Flush()
	path = filepath.Join(t.TempDir(), "long.csv")
	must(t, os.WriteFile(path, b.Bytes(), 0o600))
	return path, titles
}

// importFile runs todo import, which must succeed.
func importFile(t *testing.T, list, file string, servers []string) (r api.ImportReport) {
	cmd := exec.Command(program(t, "todo"), "import", list, file, "--yes", "--output", "json", "--server", strings.Join(servers, ","))
	stdout, stderr, code := runCommand(t, cmd)
	if err := json.Unmarshal([]byte(stdout), &r); err != nil || code != 0 {
		t.Errorf("todo import ended with %d, %q (%v)", code, stderr, err)
	}
	return r
}

// stored returns the number of entries of a list in the node's replica.
func (n *node) stored(list string) uint64 {
	a, err := n.get(strings.TrimSuffix(entriesPath(list), "/entries") + "?consistency=stale")
	var l api.List
	if err != nil || json.Unmarshal([]byte(a.body), &l) != nil {
		return 0
	}
	return l.Entries
}
