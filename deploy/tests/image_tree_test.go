package deploy_test

import (
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"todod/cmd/localnode"
	"todod/deploy/need"
)

// imageTree is the file tree of the container image. Its commands run in a chroot, with the image's user and environment.
type imageTree struct {
	t     *testing.T
	root  string
	user  syscall.Credential
	env   []string
	entry []string // ENTRYPOINT and CMD
}

// mustRun runs a command in a folder and returns its output.
func mustRun(t *testing.T, dir, name string, args ...string) string {
	t.Helper()
	cmd := exec.Command(name, args...)
	cmd.Dir = dir
	text, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s %s failed: %v\n%s", name, strings.Join(args, " "), err, text)
	}
	return string(text)
}

// buildImage follows the Dockerfile. This machine stands in for the build stage, which is a Debian with Go.
func buildImage(t *testing.T) *imageTree {
	t.Helper()
	if _, err := os.Stat("/etc/debian_version"); err != nil || os.Geteuid() != 0 {
		need.Skip(t, need.Other("root on Debian", "run the tests there"))
	}
	stages, out := readDockerfile(t, "../Dockerfile"), t.TempDir()+"/"
	im := &imageTree{t: t, root: t.TempDir()}
	mustRun(t, im.root, "chmod", "755", ".")
	for _, in := range slices.Concat(stages...) {
		switch args := strings.ReplaceAll(in.args, "/out/", out); {
		case in.name == "RUN" && args != "go mod download":
			mustRun(t, "../..", "sh", "-c", "umask 022; "+args)
		case in.name == "COPY" && strings.HasPrefix(args, "--from=build "):
			im.copy(strings.Fields(args)[1:])
		case in.name == "ENV":
			im.env = append(im.env, strings.Fields(args)...)
		case in.name == "USER":
			if _, err := fmt.Sscanf(args, "%d:%d", &im.user.Uid, &im.user.Gid); err != nil {
				t.Fatal(err)
			}
		case in.name == "ENTRYPOINT" || in.name == "CMD":
			var words []string
			if err := json.Unmarshal([]byte(args), &words); err != nil {
				t.Fatal(err)
			}
			im.entry = append(im.entry, words...)
		}
	}
	return im
}

func (im *imageTree) copy(args []string) {
	owner, owned := strings.CutPrefix(args[0], "--chown=")
	if owned {
		args = args[1:]
	}
	from, to := args[:len(args)-1], im.root+args[len(args)-1]
	mustRun(im.t, "", "install", "-d", filepath.Dir(to))
	mustRun(im.t, "", "cp", slices.Concat([]string{"-RLp"}, from, []string{to})...)
	if owned {
		mustRun(im.t, "", "chown", "-R", owner, to)
	}
}

func (im *imageTree) command(args ...string) *exec.Cmd {
	return &exec.Cmd{Path: args[0], Args: args, Env: im.env, Dir: "/", SysProcAttr: &syscall.SysProcAttr{Chroot: im.root, Credential: &im.user}}
}

// exec is docker exec -i.
func (im *imageTree) exec(input string, args ...string) string {
	im.t.Helper()
	var stderr strings.Builder
	cmd := im.command(args...)
	cmd.Stdin, cmd.Stderr = strings.NewReader(input), &stderr
	out, err := cmd.Output()
	if err != nil {
		im.t.Fatalf("%v failed in the image: %v\n%s%s", args, err, out, &stderr)
	}
	return string(out)
}

// trust appends a certificate to the image's roots, which must exist.
func (im *imageTree) trust(cert *x509.Certificate) {
	im.t.Helper()
	bundle, err := os.OpenFile(filepath.Join(im.root, "etc/ssl/certs/ca-certificates.crt"), os.O_WRONLY|os.O_APPEND, 0)
	if err == nil {
		err = errors.Join(pem.Encode(bundle, &pem.Block{Type: "CERTIFICATE", Bytes: cert.Raw}), bundle.Close())
	}
	if err != nil {
		im.t.Fatalf("the image has no root certificates: %v", err)
	}
}

func TestImageRuns_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	im, addr := buildImage(t), freeAddr(t)
	bodies := make(chan string, 10)
	hook := httptest.NewTLSServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		bodies <- string(body)
	}))
	defer hook.Close()
	im.trust(hook.Certificate())
	im.env = append(im.env, "TODOD_HTTP="+addr, "TODOD_RAFT="+freeAddr(t), "TODOD_PRIVATE_TARGETS=true", "TODO_SERVER="+addr, "TZ=UTC")
	serve := im.command(im.entry...)
	serve.Stderr = t.Output()
	node, err := localnode.StartProcess(serve, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer node.Kill()
	waitReady(t, addr)

	if out := im.exec("", "/todo", "remind-to", hook.URL); !strings.Contains(out, "a first message arrived") {
		t.Fatalf("remind-to printed %q, want it to say that a first message arrived", out)
	}
	// A reminder whose time has passed when it is stored never rings, so a slow machine needs another try.
	for ahead, rang := 2*time.Second, false; !rang; ahead *= 2 {
		if ahead > waitTimeout {
			t.Fatal("no reminder arrived over HTTPS:\n" + im.exec("", "/todo", "reminders"))
		}
		im.exec("", "/todo", "add", "bob", "Dentist", "--remind", time.Now().UTC().Add(ahead).Format(time.RFC3339))
		rang = awaitText(bodies, `"Dentist"`, 2*ahead)
	}

	backup := im.exec("", "/todod", "backup", "-")
	im.exec("", "/todo", "add", "bob", "Later")
	im.exec(backup, "/todod", "restore", "-", "--yes")
	if list := im.exec("", "/todo", "ls", "bob"); !strings.Contains(list, "Dentist") || strings.Contains(list, "Later") {
		t.Errorf("after the restore:\n%s", list)
	}
}

// awaitText reports whether a text that contains want arrives in time.
func awaitText(texts <-chan string, want string, most time.Duration) bool {
	for end := time.After(most); ; {
		select {
		case text := <-texts:
			if strings.Contains(text, want) {
				return true
			}
		case <-end:
			return false
		}
	}
}
