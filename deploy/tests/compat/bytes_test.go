//go:build compat

package compat_test

import (
	"net/http"
	"strings"
	"testing"
)

const (
	archiveValue = "/v1/lists/app/values/archive"
	gzipHead     = "\x1f\x8b\x08"
)

// Beside a node of version 7, no node stores bytes. After the upgrade the same put works.
func TestBytesAreRefusedBesideAnOlderNode(t *testing.T) {
	t.Parallel()
	p, nodes := newPerson(t), start(t, latest, 2)
	upgraded, old := nodes[0], nodes[1]
	restart(t, upgraded, current)
	const batch = `{"commands":[{"op":"put","list":"app","key":"archive","base64":"H4sI"}]}`
	advice := []string{`"code":"version"`, "binary or longer than 16 KiB", "needs version 8", "run a newer todod on every node"}
	longText := strings.Repeat("t", 16<<10)

	for _, leader := range nodes {
		lead(t, leader)
		wantIn(t, p.wantStatus(http.StatusConflict, upgraded, "PUT", archiveValue, gzipHead), advice...)
		wantIn(t, p.wantStatus(http.StatusConflict, upgraded, "POST", "/v1/batch", batch), advice...)
		p.wantStatus(http.StatusBadRequest, old, "PUT", archiveValue, gzipHead)
		p.wantStatus(http.StatusNotFound, leader, "GET", archiveValue, "")

		// An older node could not put back the notes that a result leaves out.
		for _, n := range nodes {
			wantIn(t, p.call(n, "POST", "/v1/lists/home/entries", `{"title":"Long","notes":"`+longText+`"}`), longText)
		}
	}

	restart(t, old, current)
	for _, n := range nodes {
		waitVersion(t, n, 2)
	}
	p.call(old, "PUT", "/v1/lists/app/values/db/main", gzipHead)
	wantValue(t, nodes, gzipHead)
	for _, n := range nodes {
		wantIn(t, p.call(n, "POST", "/v1/lists/home/entries", `{"title":"Long","notes":"`+longText+`"}`), longText)
	}
}

// A released todo reads the line that describes the bytes, with a warning. It cannot replace bytes with such a line.
func TestReleasedClientLeavesBytesAlone(t *testing.T) {
	t.Parallel()
	p, n := newPerson(t), start(t, current, 1)[0]
	p.todo(latest, "config server "+n.HTTP)
	p.call(n, "PUT", archiveValue, gzipHead)
	p.call(n, "PUT", archiveValue+"2", gzipHead+"\x00")

	said := p.run(0, latest, "todo", "get", "app", "archive")
	wantIn(t, said, "(binary or large value: 3 bytes", "only describe the value")
	line := said[strings.Index(said, "(binary"):]
	line = line[:strings.Index(line, ")")+1]

	p.run(0, latest, "todo", "put", "app", "archive", line)
	p.run(0, latest, "todo", "put", "app", "archive", line, "--ttl", "1h")
	wantIn(t, p.run(4, latest, "todo", "put", "app", "archive2", line), "only describes")
	wantIn(t, p.run(4, latest, "todo", "edit", "app", "1", "--add-note", "checked"), "only describes")
	wantIn(t, p.run(4, latest, "todo", "edit", "app", "1", "--notes", "checked\n"+line), "only describes")
	for path, want := range map[string]string{archiveValue: gzipHead, archiveValue + "2": gzipHead + "\x00"} {
		if got := p.call(n, "GET", path, ""); got != want {
			t.Errorf("%s has the value %q, want %q", path, got, want)
		}
	}
}

func TestOlderReleaseRestoresABackupUntilBytesAreStored(t *testing.T) {
	t.Parallel()
	p, from, to := newPerson(t), start(t, current, 1)[0], start(t, latest, 1)[0]
	p.todo(current, "config server "+from.HTTP, "put app token brief --ttl 1h")
	want := p.everything(from)

	p.run(0, current, "todod", "backup", "unused.backup", "--server", from.HTTP)
	p.run(0, latest, "todod", "restore", "unused.backup", "--server", to.HTTP)
	p.wantEverything(to, want, true)

	p.call(from, "PUT", archiveValue, gzipHead)
	p.run(0, current, "todod", "backup", "used.backup", "--server", from.HTTP)
	wantIn(t, p.run(1, latest, "todod", "restore", "used.backup", "--server", to.HTTP), "version 8")
	p.wantEverything(to, want, true)
}
