//go:build compat

package compat_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"todod/cmd/localnode"
)

// segments returns the files of a node's log, oldest first.
func segments(t *testing.T, n *localnode.Node) []string {
	files, err := filepath.Glob(filepath.Join(n.Data, n.ID, "log", "*.log"))
	check(t, err)
	slices.Sort(files)
	return files
}

// 0.3.0 does not know the manifest of the log. What its stops and crashes do to the segments must not look like damage
// after the upgrade, and real damage must still be found.
func TestLogOfRelease3Opens(t *testing.T) {
	t.Parallel()
	n, p := start(t, format3, 1)[0], newPerson(t)
	var titles []string
	run := func(r release, crash bool) {
		t.Helper()
		restart(t, n, r)
		wantIn(t, p.call(n, "GET", "/v1/lists/home/entries", ""), titles...)
		titles = append(titles, fmt.Sprint("run ", len(titles)+1, " of ", r))
		p.call(n, "POST", "/v1/lists/home/entries", `{"title":"`+titles[len(titles)-1]+`"}`)
		if crash {
			n.Kill()
		}
	}
	// cutAtTheEnd leaves the newest segment as a crash in a cut of 0.3.0 does: it ends with its last record.
	cutAtTheEnd := func() {
		path := slices.Max(segments(t, n))
		b, err := os.ReadFile(path)
		check(t, err)
		end, used := 512, len(bytes.TrimRight(b, "\x00"))
		for end < used {
			end += 29 + int(b[end+5])<<16 + int(b[end+6])<<8 + int(b[end+7])
		}
		check(t, os.Truncate(path, int64(end)))
	}
	p.call(n, "POST", "/v1/lists/home/entries", `{"title":"first"}`)
	run(format3, true)
	cutAtTheEnd()
	run(format3, false) // it appends to the short file, and then begins another one
	for len(segments(t, n)) < 2 {
		p.call(n, "POST", "/v1/lists/home/entries/1/attachments?name=photo", strings.Repeat("photo", 1<<20), "Content-Type", "application/octet-stream")
	}
	run(format3, true)
	cutAtTheEnd()
	run(current, true)
	run(current, true)
	p.run(0, current, "todod", "verify", "--data", n.Data)

	cutAtTheEnd()
	wantIn(t, p.run(78, current, "todod", "verify", "--data", n.Data), "log is damaged", "todod recover")
}

// 0.5.0 announces no snapshot, so a log that ends before its replica passes after it has run. It is damage once this
// release has written to the log.
func TestLogMayEndEarlyOnlyAfterAnOlderRelease(t *testing.T) {
	t.Parallel()
	n, p := start(t, format5, 1)[0], newPerson(t)
	// run leaves a replica that has a new write, and a log that has lost it. It returns the folder with them.
	run := func(r release) (data string) {
		t.Helper()
		restart(t, n, r)
		p.call(n, "POST", "/v1/lists/home/entries", `{"title":"before"}`)
		data = t.TempDir()
		check(t, os.CopyFS(filepath.Join(data, n.ID, "log"), os.DirFS(filepath.Join(n.Data, n.ID, "log"))))
		copyFile := func(name string) {
			b, err := os.ReadFile(filepath.Join(n.Data, n.ID, name))
			check(t, err)
			check(t, os.WriteFile(filepath.Join(data, n.ID, name), b, 0o600))
		}
		copyFile("raft.db")
		p.call(n, "POST", "/v1/lists/home/entries", `{"title":"after"}`)
		check(t, n.Stop(soon(t)))
		for _, name := range []string{"replica.db", "node.json", "node.key", "lock"} {
			copyFile(name)
		}
		return data
	}
	p.run(0, current, "todod", "verify", "--data", run(format5))
	wantIn(t, p.run(78, current, "todod", "verify", "--data", run(current)), "log has lost its end", "todod recover")
}
