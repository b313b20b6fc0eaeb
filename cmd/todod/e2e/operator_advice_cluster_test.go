// The FUSE library does not compile for 32-bit systems.

//go:build amd64 || arm64

package e2e_test

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"todod/fsm"
	"todod/httpapi/api"
)

// filesOf returns the regular files below a folder.
func filesOf(t *testing.T, dir string) (names []string) {
	t.Helper()
	must(t, fs.WalkDir(os.DirFS(dir), ".", func(name string, d fs.DirEntry, err error) error {
		if err == nil && d.Type().IsRegular() {
			names = append(names, name)
		}
		return err
	}))
	return names
}

// copyFiles copies the regular files below a folder.
func copyFiles(t *testing.T, from, to string) {
	t.Helper()
	for _, name := range filesOf(t, from) {
		b, err := os.ReadFile(filepath.Join(from, name))
		must(t, cmp.Or(err, os.MkdirAll(filepath.Dir(filepath.Join(to, name)), 0o700)))
		must(t, os.WriteFile(filepath.Join(to, name), b, 0o600))
	}
}

// stoppedCluster is a copy of the folders of a cluster, and what it had acknowledged. The first node gets the fault. Of three, only
// it and the second have the last writes.
type stoppedCluster struct {
	nodes   []*node
	dir     string
	acked   map[string]uint64 // the titles in the list home, with a log index that is not below that of their write
	photo   []byte
	flushed uint64 // the index of the first node's replica
	current string // after a crash, a folder with the first node's replica as it was with all writes
}

// stopCluster fills a cluster with a restore, two segments of log and some to-dos. It returns its state after a clean stop, and
// after a later crash.
func stopCluster(t *testing.T, size int, random *rand.Rand) (clean, crashed *stoppedCluster) {
	g := newGroup(t, size)
	n, running := g.nodes[0], g.nodes[:min(size, 2)]
	state := stoppedCluster{nodes: g.nodes, acked: map[string]uint64{}, photo: randomBytes(random, 8<<20)}
	write := func(count int) {
		for range count {
			title := fmt.Sprint("to-do ", len(state.acked))
			waitFor(t, "a write", func() error { return addLong(n, title) })
			// A follower may answer before it applies the write, and /v1/hash would then show an earlier index.
			waitFor(t, "a read", func() error {
				_, err := n.entries("home", "linearizable")
				return err
			})
			var at api.Hash
			must(t, json.Unmarshal([]byte(n.must(200, "GET", "/v1/hash", "").body), &at))
			state.acked[title] = at.Index
		}
	}
	save := func() *stoppedCluster {
		c := state
		c.dir, c.acked = t.TempDir(), maps.Clone(state.acked)
		for _, n := range g.nodes {
			copyFiles(t, filepath.Join(n.Data, n.ID), filepath.Join(c.dir, n.ID))
		}
		return &c
	}
	write(5)
	backup := filepath.Join(t.TempDir(), "backup")
	wantCommand(t, 0, "backup", backup, "--server", n.HTTP)
	wantCommand(t, 0, "restore", backup, "--yes", "--server", n.HTTP)
	c := n.Client()
	defer c.Close()
	_, _, err := c.Attach(t.Context(), "home", 1, "photo", bytes.NewReader(state.photo), api.WriteOptions{})
	must(t, err)
	g.wantSameHashes(g.nodes...)
	for _, behind := range g.nodes[len(running):] {
		behind.terminate()
	}
	write(5)
	for _, n := range running {
		n.terminate()
	}
	state.flushed = n.recoverInfo().Applied
	clean = save()

	for _, n := range running {
		n.start()
	}
	write(20)
	state.current = copyReplica(n, slices.Max(slices.Collect(maps.Values(state.acked))))
	for _, n := range running {
		n.Kill()
	}
	crashed = save()
	old, err := os.ReadFile(filepath.Join(clean.dir, n.ID, "replica.db")) // as if the crash had come before the next flush
	must(t, cmp.Or(err, os.WriteFile(filepath.Join(crashed.dir, n.ID, "replica.db"), old, 0o600)))
	return clean, crashed
}

// copyReplica copies the replica of a running node to a new folder, once its file has a log entry.
func copyReplica(n *node, index uint64) (dir string) {
	dir = n.t.TempDir()
	waitFor(n.t, "a flush", func() error {
		b, err := os.ReadFile(filepath.Join(n.Data, n.ID, "replica.db"))
		must(n.t, cmp.Or(err, os.WriteFile(filepath.Join(dir, "replica.db"), b, 0o600)))
		replica, err := fsm.Inspect(dir)
		if err == nil && replica.Index < index {
			return errors.New("the file is behind")
		}
		return err
	})
	return dir
}

// addLong adds a to-do that fills several sectors of the log. It may be repeated.
func addLong(n *node, title string) error {
	body := fmt.Sprintf(`{"title":%q,"notes":%q}`, title, strings.Repeat("notes", 800))
	return wantStatus(201)(n.do("POST", entriesPath("home"), body, "Idempotency-Key", "the-key-of-"+strings.ReplaceAll(title, " ", "-")))
}
