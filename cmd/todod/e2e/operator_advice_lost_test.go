// The FUSE library does not compile for 32-bit systems.

//go:build amd64 || arm64

package e2e_test

import (
	"archive/zip"
	"errors"
	"io"
	"maps"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"todod/server/raft/raftlog/raftlogtest"
)

// loseHistory zeroes the victim's log in entries that it has not applied, which looks like a crash. With the node that is behind, it
// elects a leader that lacks the last writes. The intact node returns after that, and must stop before it answers a read.
func (o *operator) loseHistory() {
	t, intact, behind := o.t, o.nodes[1], o.nodes[2]
	must(t, raftlogtest.ZeroFrom(filepath.Join(o.victim.Data, o.victim.ID), o.was.flushed+1))
	copyFiles(t, o.was.current, filepath.Join(intact.Data, intact.ID))
	o.settle(behind, o.victim)
	waitFor(t, "a write", func() error { return addLong(o.victim, "afterwards") })

	for range 2 { // the second start finds the fence
		intact.start()
		waitFor(t, "the intact node to exit", func() error {
			if _, err := intact.entries("home", "linearizable"); err == nil {
				t.Fatal("it has answered a linearizable read from the lost history")
			}
			if intact.Running() {
				return errors.New("it runs")
			}
			return nil
		})
		intact.wantExit(70)
		if said := intact.LastLines(1); !strings.Contains(said, "writes that the other nodes lack") || strings.Contains(said, "reset") {
			t.Fatalf("it says: %s", said)
		}
	}
	o.rescue(intact)
}

// rescue gets the writes out of a copy of a fenced folder, as the node's message says.
func (o *operator) rescue(fenced *node) {
	t, said := o.t, fenced.LastLines(1)
	for _, step := range []string{"copy the folder to a machine without a network", "'todod recover' on the copy", "'todo export --all lists.zip'"} {
		if !strings.Contains(said, step) {
			t.Fatalf("%q is missing from: %s", step, said)
		}
	}
	copied := newNode(t, fenced.ID)
	copyFiles(t, filepath.Join(fenced.Data, fenced.ID), filepath.Join(copied.Data, fenced.ID))
	if _, refusal, code := command(t, "recover", "--yes", "--data", copied.Data); code == 0 || !strings.Contains(refusal, "without a network") {
		t.Fatalf("beside the cluster, recover exited with %d: %s", code, refusal)
	}
	for _, n := range o.nodes { // the copy now reaches no node
		n.Kill()
	}
	wantCommand(t, 0, "recover", "--yes", "--data", copied.Data)
	copied.start()
	waitReady(t, copied)

	export := exec.Command(program(t, "todo"), "export", "--all", "lists.zip", "--server", copied.HTTP)
	export.Dir = t.TempDir()
	export.Env = []string{"HOME=" + export.Dir}
	if out, errs, code := runCommand(t, export); code != 0 {
		t.Fatalf("todo export exited with %d: %s%s", code, out, errs)
	}
	saved := o.unzip(filepath.Join(export.Dir, "lists.zip"))
	for _, title := range slices.Sorted(maps.Keys(o.acked)) {
		if !strings.Contains(saved, `"`+title+`"`) {
			t.Errorf("%q is not in the export", title)
		}
	}
}

// unzip returns the content of all files in a ZIP file.
func (o *operator) unzip(path string) string {
	archive, err := zip.OpenReader(path)
	must(o.t, err)
	defer archive.Close()
	var all strings.Builder
	for _, file := range archive.File {
		r, err := file.Open()
		must(o.t, err)
		_, err = io.Copy(&all, r)
		must(o.t, err)
	}
	return all.String()
}
