package deploy_test

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"todod/deploy/need"
)

// wantInstalled checks the programs below a prefix, their manual pages and their completions.
func wantInstalled(t *testing.T, prefix, version string) {
	t.Helper()
	mustRun(t, prefix, "test", "-x", "share/todod/restic-backup")
	for _, name := range []string{"todod", "todo"} {
		for _, ask := range []string{"version", "--version"} {
			if got := mustRun(t, prefix, "bin/"+name, ask); !regexp.MustCompile("^" + name + " " + version + " go").MatchString(got) {
				t.Errorf("%s %s printed %q, want the program's name and the version %s", name, ask, got, version)
			}
		}
		for _, pattern := range []string{"man/man1/%s.1*", "bash-completion/completions/%s", "zsh/*/_%s", "fish/vendor_completions.d/%s.fish"} {
			if found, _ := filepath.Glob(filepath.Join(prefix, "share", fmt.Sprintf(pattern, name))); len(found) != 1 {
				t.Errorf(pattern+" is missing", name)
			}
		}
	}
}

// wantUninstalled runs the manual's lines that remove todod from /usr/local on another prefix. No file may be left there.
func wantUninstalled(t *testing.T, prefix string) {
	t.Helper()
	manual, err := os.ReadFile("../docs/install.md")
	if err != nil {
		t.Fatal(err)
	}

	// The pattern admits no other absolute path, so nothing outside the prefix is removed.
	removal := regexp.MustCompile(`(?m)^    sudo (rm (?:-rf? )?)/usr/local/(\S+)$`)
	for _, match := range removal.FindAllStringSubmatch(string(manual), -1) {
		command, paths := match[1], match[2]
		mustRun(t, prefix, "bash", "-c", command+"./"+paths)
	}
	if left := mustRun(t, prefix, "find", ".", "-type", "f"); left != "" {
		t.Errorf("uninstalling as the manual says leaves these files:\n%s", left)
	}
}

// Under sudo, make installs the programs that the user has built, and root's PATH often lacks Go.
func TestMakeInstallNeedsNoGo(t *testing.T) {
	install := exec.Command(need.Program(t, "make"), "--dry-run", "install", "SUDO_USER=ann")
	install.Dir = "../.."
	install.Env = []string{"PATH=" + t.TempDir()}
	var complaints strings.Builder
	install.Stderr = &complaints

	if err := install.Run(); err != nil || complaints.Len() > 0 {
		t.Errorf("make install without Go printed %q and gave the error %v, want neither", &complaints, err)
	}
}

func TestMakeInstall_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	need.Programs(t, "make")
	stage := filepath.Join(t.TempDir(), "a stage")
	mustRun(t, "../..", "make", "install", "DESTDIR="+stage, "PREFIX=/opt/todod", "SUDO_USER=")
	wantInstalled(t, stage+"/opt/todod", `v?\d+\.\d\S*`)
}

// vendoredProgram returns a folder with the Go program of a page and its go.mod. It has run go mod vendor there, and has
// then removed the checkout beside it. edit changes the program's text.
func vendoredProgram(t *testing.T, page string, edit func(string) string) (dir string) {
	t.Helper()
	top, err := filepath.Abs("../..")
	dir = filepath.Join(t.TempDir(), "program")
	checkout := filepath.Join(dir, "../todod")
	if err := errors.Join(err, os.Mkdir(dir, 0o700), os.Symlink(top, checkout)); err != nil {
		t.Fatal(err)
	}
	saveText(t, filepath.Join(dir, "go.mod"), codeBlock(t, page, "go.mod"))
	saveText(t, filepath.Join(dir, "main.go"), edit(codeBlock(t, page, "go")))

	mustRun(t, dir, "env", "GOPROXY=off", "go", "mod", "vendor")
	if err := os.Remove(checkout); err != nil {
		t.Fatal(err)
	}
	return dir
}

// The manual's program builds outside the checkout, with the manual's go.mod and no other module.
func TestGoClientOutsideCheckout_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	addr := freeAddr(t)
	dir := vendoredProgram(t, "../../httpapi/README.md", func(text string) string { return loopback.ReplaceAllString(text, addr) })
	start(t, nil, dir, program(t, "todod"), "serve", "--http", addr, "--raft", freeAddr(t))
	waitReady(t, addr)
	if got := mustRun(t, dir, "env", "GOPROXY=off", "go", "run", "."); got != "1 Dentist\n" {
		t.Errorf("the program printed %q", got)
	}
}
