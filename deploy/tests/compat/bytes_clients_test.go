//go:build compat

package compat_test

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"todod/cmd/localnode"
	"todod/httpapi/api"
)

// byteValues has values that release 0.11.0 cannot store, by their keys.
var byteValues = map[string]string{
	"binary":  "\x00\xff\xfe not UTF-8 \x00\r\n",
	"text":    strings.Repeat("some text\n", 10_000),
	"largest": strings.Repeat("\x00\x80ab", 512<<10/4),
}

// wantBytes reads a key with plain HTTP, and checks that it has its value of byteValues.
func (p *person) wantBytes(n *localnode.Node, list, key, after string) {
	p.t.Helper()
	got := p.call(n, "GET", "/v1/lists/"+list+"/values/"+key+"?consistency=linearizable", "")
	if want := byteValues[key]; got != want {
		p.t.Fatalf("after %q, the key %s has %d bytes that begin with %.120q, want %d bytes with the SHA-256 %x",
			after, key, len(got), got, len(want), sha256.Sum256([]byte(want)))
	}
}

// writebackScript takes the clone, the commit and an empty folder. It builds testdata/writeback there, with the Go
// client of that commit.
const writebackScript = `
	git -C "$0" archive "$1" go.mod go.sum httpapi/api httpapi/internal/etag server/dial | tar -x -C "$2"
	cp testdata/writeback/main.go "$2"
	go build -C "$2" -trimpath -ldflags=-s -o writeback .`

// A program with the Go client of 0.11.0 gets only the line that describes a value. It writes that line back at a
// follower, in each way that the client offers.
func TestReleasedGoClientLeavesBytesAlone(t *testing.T) {
	t.Parallel()
	run := func(program string, args ...string) string {
		t.Helper()
		out, err := exec.CommandContext(soon(t), program, args...).CombinedOutput()
		if err != nil {
			t.Fatalf("%s %q: %v\n%s", filepath.Base(program), args, err, out)
		}
		return strings.TrimSpace(string(out))
	}
	folder := t.TempDir()
	run("sh", "-ec", writebackScript, root, string(release0110), folder)
	writeback := filepath.Join(folder, "writeback")

	p, nodes := newPerson(t), start(t, current, 3)
	leader, follower := nodes[0], nodes[1]
	lead(t, leader)
	keys := slices.Sorted(maps.Keys(byteValues))
	for _, key := range keys {
		p.call(leader, "PUT", "/v1/lists/app/values/"+key, byteValues[key])
	}

	for way := range strings.SplitSeq(run(writeback), "\n") {
		run(writeback, append([]string{follower.HTTP, way}, keys...)...)
		for _, key := range keys {
			p.wantBytes(leader, "app", key, way)
		}
	}
}

// A tab of 0.11.0 stays open through the upgrade. It lets people edit the line that describes a value.
func TestReleasedPageLeavesBytesAlone(t *testing.T) {
	t.Parallel()
	const key = "binary"
	p, n := newPerson(t), start(t, release0110, 1)[0]
	p.call(n, "PUT", "/v1/lists/app/values/"+key, "still text")
	p.call(n, "POST", "/v1/lists/other/entries", `{"title":"Creates the list"}`)
	tab, wait := openTab(t)
	check(t, chromedp.Do(tab, chromedp.Navigate("http://"+n.HTTP+"/list/app/1")))
	// The page does not reload itself while its details are open.
	wait(`document.querySelector("aside .notes").value === "still text"`)
	wait(`window.isOldPage = true`)

	restart(t, n, current)
	waitVersion(t, n, 1)
	p.call(n, "PUT", "/v1/lists/app/values/"+key, byteValues[key])
	wait(`document.querySelector("aside .notes").value.startsWith("(binary or large value")`)

	appendTo := func(field, text string) {
		t.Helper()
		wait(fmt.Sprintf(`document.querySelector(%q).focus() ?? true`, field))
		wait(`document.activeElement.selectionStart = document.activeElement.value.length`)
		check(t, chromedp.Do(tab, chromedp.KeyEvent(text)))
		wait(`document.activeElement.blur() ?? true`)
	}
	wantStored := func(list, change string, isStored func(e api.Entry) bool) {
		t.Helper()
		waitFor(t, change, func() bool {
			return slices.ContainsFunc(get[api.Entries](p, n, "/v1/lists/"+list+"/entries").Entries, isStored)
		})
		p.wantBytes(n, list, key, change)
	}

	appendTo("aside .notes", " checked")
	wait(shows("aside .conflict", "checked"))
	p.wantBytes(n, "app", key, "an appended note")
	wait(click("aside .conflict button.main")) // discards the refused change

	// The notes and the tick wait while the node is down.
	check(t, n.Stop(soon(t)))
	appendTo("aside .notes", "\r")
	wait(click("aside .head .tick input"))
	restart(t, n, current)
	wantStored("app", "a line break and a tick", func(e api.Entry) bool { return e.Done })

	appendTo("aside .title", " file")
	wantStored("app", "a new title", func(e api.Entry) bool { return e.Title == "binary file" })

	const listMenu = `document.querySelector("aside .in-list select")`
	wait(listMenu + `.value = "other", ` + listMenu + `.dispatchEvent(new Event("change"))`)
	wantStored("other", "a move", func(e api.Entry) bool { return e.UID == key })
	wait(`window.isOldPage`) // a reload would have lost the variable
}
