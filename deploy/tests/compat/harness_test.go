//go:build compat

// Package compat_test opens the data of all releases with this checkout, and runs the programs of the latest release
// beside it. It needs the git history, so only `make compat` runs it.
package compat_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"todod/cmd/localnode"
	"todod/fsm"
)

// release names the programs of a commit.
type release string

const (
	format0  release = "b9f83b5"
	format1  release = "4997859"
	format2  release = "0b256f2a"
	format3  release = "c61a093d"
	format4  release = "f42f5bcc"
	format5  release = "775bee64"
	format6  release = "c0264993"
	format7  release = "06bdd87a" // 0.10.0
	format8  release = "025488c1" // 0.12.0
	format9  release = "9704c6bf" // 0.13.0
	format10 release = "99db9ad6" // 0.14.0
	current  release = "current"

	// These releases have format 6 too.
	release070 release = "6aa9681c"
	release080 release = "83b66288"
	release090 release = "82b9d151"

	// This release has format 7 too.
	release0110 release = "9884a249"

	latest = format10
)

var (
	// formats has the first release of each format, at the index of its cluster version.
	formats  = []release{format0, format1, format2, format3, format4, format5, format6, format7, format8, format9, format10}
	releases = selectReleases()

	root, _               = filepath.Abs("../../..")
	cacheDir, errCacheDir = os.UserCacheDir()
)

// selectReleases returns the releases of this run. CI's core has only the latest one, and make check adds 0.1.0 and 0.5.0.
// make release-check has all the others.
func selectReleases() []release {
	usual := []release{format1, format5, latest}
	switch os.Getenv("COMPAT_TIER") {
	case "core":
		return []release{latest}
	case "release":
		all := slices.Concat(formats, []release{release070, release080, release090, release0110})
		return slices.DeleteFunc(all, func(r release) bool { return slices.Contains(usual, r) })
	}
	return usual
}

// skipWithout skips a test if this run leaves out its release.
func skipWithout(t *testing.T, r release) {
	t.Helper()
	if r != current && !slices.Contains(releases, r) {
		t.Skipf("this run leaves out release %s: 'make compat' or 'make compat TIER=release' has it", r)
	}
}

const (
	patience = 2 * time.Minute
	password = "a long and secret password"
)

// version returns the highest cluster version of a release since format 1.
func (r release) version() uint64 {
	if r == release070 || r == release080 || r == release090 {
		return format6.version()
	}
	if r == release0110 {
		return format7.version()
	}
	return uint64(slices.Index(formats, r))
}

// hasCurrentVersion reports whether this checkout has the cluster version of a release. A node can then go back to that release
// by changing its program alone.
func (r release) hasCurrentVersion() bool { return r.version() == fsm.MaxVersion }

// path returns the path of a file of the release. A release never changes, so all clones share its files.
func (r release) path(name string) string {
	if r == current {
		return filepath.Join(root, "bin", "compat", name)
	}
	return filepath.Join(cacheDir, "todod", "compat", string(r)+"-"+runtime.Version(), name)
}

// buildScript takes the clone, the commit and the target folder. It compiles todod's own packages without optimisation,
// which halves the compiler's work.
const buildScript = `
	src=$(mktemp -d)
	trap 'rm -rf "$src"' EXIT
	git -C "$0" archive "$1" | tar -x -C "$src"
	cd "$src"
	export GOGC=400 GOFLAGS="$(go env GOFLAGS) '-gcflags=todod/...=-N -l -dwarf=false'"
	go build -ldflags=-s -o "$2/" ./cmd/todod ./cmd/todo
	touch "$2/built"`

// buildAll builds this checkout and the releases. Two releases compile at a time, because one often leaves a core idle.
func buildAll() error {
	if errCacheDir != nil {
		return errCacheDir
	}
	if err := localnode.Build(current.path("")); err != nil {
		return err
	}
	var builds errgroup.Group
	builds.SetLimit(2)
	for _, r := range releases {
		builds.Go(r.build)
	}
	return builds.Wait()
}

// build builds the programs of a release from the history.
func (r release) build() error {
	if _, err := os.Stat(r.path("built")); err == nil {
		return nil
	}
	if exec.Command("git", "cat-file", "-e", string(r)).Run() != nil {
		return fmt.Errorf("commit %s is not in this clone: run 'git fetch --unshallow'", r)
	}
	cmd := exec.Command("sh", "-ec", buildScript, root, string(r), r.path(""))
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("build %s: %w\n%s", r, err, out)
	}
	return nil
}

func TestMain(m *testing.M) {
	if err := buildAll(); err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	m.Run()
}

func eachRelease(t *testing.T, test func(t *testing.T, old release)) {
	t.Parallel()
	for _, r := range releases {
		t.Run(string(r), func(t *testing.T) { test(t, r) })
	}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// soon returns a context for one step of a test.
func soon(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	t.Cleanup(cancel)
	return ctx
}

func waitFor(t *testing.T, what string, is func() bool) {
	t.Helper()
	for ctx, tick := soon(t), time.Tick(50*time.Millisecond); !is(); <-tick {
		if ctx.Err() != nil {
			t.Fatalf("waited in vain for %s", what)
		}
	}
}

func wantIn(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%q is missing from: %.2000s", part, text)
		}
	}
}

// start starts a cluster, and waits until it has the highest version of its release.
func start(t *testing.T, r release, size int, args ...string) []*localnode.Node {
	t.Helper()
	skipWithout(t, r)
	nodes, err := localnode.StartCluster(soon(t), r.path("todod"), t.TempDir(), size, func(n *localnode.Node) {
		n.Args = append(n.Args, args...)
		if size == 1 {
			n.Args = args
		}
	})
	t.Cleanup(func() {
		for _, n := range nodes {
			n.Kill()
			if n.Crashed() != nil || t.Failed() {
				t.Errorf("%s crashed (%v), or the test failed; its log ends with:\n%s", n.ID, n.Crashed(), n.LastLines(8))
			}
		}
	})
	check(t, err)
	for _, n := range nodes {
		n.Args = args
		waitVersion(t, n, size)
	}
	return nodes
}

// waitVersion waits until a node without accounts sees all voters, and its cluster has the node's version.
func waitVersion(t *testing.T, n *localnode.Node, voters int) {
	t.Helper()
	waitFor(t, "the version and the voters", func() bool {
		c, err := n.Cluster(t.Context())
		text, _ := json.Marshal(c)
		return err == nil && c.GroupVersion == c.Reads && strings.Count(string(text), `"voter":true`) == voters
	})
}

// restart starts a node with the program of a release, after stopping it if it runs.
func restart(t *testing.T, n *localnode.Node, r release, args ...string) {
	t.Helper()
	if n.Running() {
		check(t, n.Stop(soon(t)))
	}
	n.Program = r.path("todod")
	check(t, n.Start(args...))
	check(t, n.Ready(soon(t)))
}

// upgradeAll stops all nodes, starts them with this checkout, and waits until they serve.
func upgradeAll(t *testing.T, nodes []*localnode.Node) {
	t.Helper()
	for _, n := range nodes {
		check(t, n.Stop(soon(t)))
	}
	for _, n := range nodes {
		n.Program = current.path("todod")
		check(t, n.Start())
	}
	for _, n := range nodes {
		check(t, n.Ready(soon(t)))
	}
}

// person is somebody with a home folder and, once there are accounts, a token.
type person struct {
	t           *testing.T
	home, token string
}

func newPerson(t *testing.T) *person { return &person{t: t, home: t.TempDir()} }

// run runs a program of a release in the home folder, checks its exit code, and returns its output.
func (p *person) run(code int, r release, program string, args ...string) string {
	p.t.Helper()
	cmd := exec.CommandContext(soon(p.t), r.path(program), args...)
	cmd.Dir, cmd.Stdin = p.home, strings.NewReader(password+"\n")
	cmd.Env = []string{"HOME=" + p.home, "TZ=Europe/Berlin", "TODO_TIMEOUT=1m", "TODOD_TIMEOUT=1m"}
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != code {
		p.t.Fatalf("%s %q of %s: %v, want exit code %d\n%s", program, args, r, err, code, out)
	}
	return string(out)
}

// todo runs lines of arguments with the command-line client, and returns the last output.
func (p *person) todo(r release, lines ...string) (out string) {
	p.t.Helper()
	for _, line := range lines {
		out = p.run(0, r, "todo", strings.Fields(line)...)
	}
	return out
}

// try sends a request. The status is 0 if there is no answer.
func (p *person) try(n *localnode.Node, method, path, body string, header ...string) (status int, answer string) {
	req, _ := http.NewRequest(method, "http://"+n.HTTP+path, strings.NewReader(body))
	req.Header.Set("Content-Type", "application/json")
	if p.token != "" {
		req.Header.Set("Authorization", "Bearer "+p.token)
	}
	for i := 0; i < len(header); i += 2 {
		req.Header.Set(header[i], header[i+1])
	}
	res, err := (&http.Client{Timeout: patience}).Do(req)
	if err != nil {
		return 0, err.Error()
	}
	defer res.Body.Close()
	b, err := io.ReadAll(res.Body)
	if err != nil {
		return 0, err.Error()
	}
	return res.StatusCode, string(b)
}

// unavailable reports whether a status is one that a restart or an election may cause.
func unavailable(status int) bool { return status == 0 || status == 503 || status == 504 }

// call sends a request until the node is available, and expects success.
func (p *person) call(n *localnode.Node, method, path, body string, header ...string) (answer string) {
	p.t.Helper()
	status := 0
	waitFor(p.t, path, func() bool { status, answer = p.try(n, method, path, body, header...); return !unavailable(status) })
	if status >= 300 {
		p.t.Fatalf("%s %s at %s: %d %s", method, path, n.ID, status, answer)
	}
	return answer
}

// get reads a JSON answer.
func get[T any](p *person, n *localnode.Node, path string) (out T) {
	p.t.Helper()
	check(p.t, json.Unmarshal([]byte(p.call(n, "GET", path, "")), &out))
	return out
}
