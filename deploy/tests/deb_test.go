package deploy_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"todod/deploy/need"
)

// A release is built, and its package is installed into a folder with dpkg. In that mode its scripts leave this machine's services
// alone.
func TestDebianPackage_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	need.Programs(t, "deb-systemd-helper")
	out, root := t.TempDir(), t.TempDir()
	t.Setenv("DPKG_DEB_COMPRESSOR_TYPE", "none")           // xz would take most of the time
	t.Setenv("PATH", os.Getenv("PATH")+":/usr/sbin:/sbin") // dpkg looks for ldconfig, also if it is not root
	mustRun(t, "../..", "deploy/release/dist", "1.2-rc1", out, "linux/"+runtime.GOARCH)
	archive := "todod_1.2-rc1_linux_" + runtime.GOARCH
	file := "todod_1.2~rc1_" + strings.TrimSpace(mustRun(t, out, "dpkg", "--print-architecture")) + ".deb"
	if sums := mustRun(t, out, "sha256sum", "--check", "SHA256SUMS"); !strings.Contains(sums, archive) || !strings.Contains(sums, file) {
		t.Errorf("the checksums are %q, want those of %s and %s", sums, archive, file)
	}
	mustRun(t, out, "tar", "-xf", archive+".tar.gz")
	wantInstalled(t, filepath.Join(out, archive), "1.2-rc1")
	wantUninstalled(t, filepath.Join(out, archive))
	for _, dir := range []string{"updates", "info"} {
		if err := os.MkdirAll(filepath.Join(root, "var/lib/dpkg", dir), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.WriteFile(filepath.Join(root, "var/lib/dpkg/status"), nil, 0o644); err != nil {
		t.Fatal(err)
	}
	dpkg := func(args ...string) string {
		t.Helper()
		return mustRun(t, out, "dpkg", append([]string{"--root=" + root, "--force-script-chrootless", "--force-not-root", "--log=" + filepath.Join(out, "log")}, args...)...)
	}
	dpkg("-i", file)
	wantInstalled(t, filepath.Join(root, "usr"), "1.2-rc1")
	mustRun(t, root+"/usr/share/doc/todod", "ls", "README.md", "httpapi/README.md", "docs/install.md", "monitoring/alerts.yml", "todod.env")
	wantInstalledSize(t, filepath.Join(out, file), filepath.Join(root, "usr"))
	// A new installation is enabled and keeps backups. An upgrade turns neither on.
	units := filepath.Join(root, "etc/systemd/system")
	mustRun(t, units, "rm", "multi-user.target.wants/todod.service", "todod.service.d/10-daily-backups.conf")
	dpkg("-i", file)
	if back := mustRun(t, units, "find", "-not", "-type", "d"); back != "" {
		t.Errorf("the upgrade brought back %s", back)
	}
	unit := readUnit(t, filepath.Join(root, "usr/lib/systemd/system/todod.service"))
	if got := unit["Service"]["ExecStart"][0]; !strings.HasPrefix(got, "/usr/bin/todod serve ") {
		t.Errorf("ExecStart=%s", got)
	}
	dpkg("--purge", "todod")
	if _, err := os.Stat(filepath.Join(root, "usr/bin/todod")); !os.IsNotExist(err) {
		t.Errorf("after the removal: %v", err)
	}
}

// wantInstalledSize checks that the package states the size of its installed files in KiB, within a tenth.
func wantInstalledSize(t *testing.T, file, installed string) {
	t.Helper()
	var stated, used int
	field := mustRun(t, ".", "dpkg-deb", "--field", file, "Installed-Size")
	if _, err := fmt.Sscan(field+" "+mustRun(t, installed, "du", "-sk", "--apparent-size"), &stated, &used); err != nil {
		t.Fatalf("Installed-Size is %q: %v", field, err)
	}
	if stated < used*9/10 || stated > used*11/10 {
		t.Errorf("the package states %d KiB, and installs %d KiB", stated, used)
	}
}

// An upgrade is refused if the restart of this node would stop all writes, and only then.
func TestUpgradeKeepsTheMajority(t *testing.T) {
	bin := t.TempDir()
	const one = "\n\nleader  n1\n\nID  ROLE    ALIVE  LAG\nn1  leader  yes    0"
	const two = one + "\nn2  voter   yes    0"
	for state, code := range map[string]int{
		"degraded: n1 backups fail, can lose 0" + one:                             0,
		"degraded: off-site copies overdue, can lose 0" + two:                     0,
		"degraded: n1 backups gone, can lose 0" + two + "\nn3  non-voter  yes  0": 0,
		"degraded: n3 backups fail, can lose 1" + two + "\nn3  voter  yes  0":     0,
		"degraded: n3 backups fail, can lose 0" + two + "\nn3  voter  yes  9000":  1, // n3 is also behind
		"degraded: n3 down, can lose 0" + two + "\nn3  voter  no  0":              1,

		"degraded: n1 is behind, can lose 0\nversion 5":                                      0, // n1 waits for this upgrade
		"degraded: n1 is behind, can lose 0\nversion 7, rises once all members are upgraded": 0,
		"degraded: n1 is behind, can lose 0\nversion 8, rises once all members are upgraded": 1,
		"degraded: n1 is behind, can lose 0\nversion 10":                                     1,

		"degraded: n3 down since 14:17, can lose 0": 1,
		"degraded: n3 is behind, can lose 1":        0,
		"healthy: 1 of 1 node, can lose 0":          0,
		"no leader: 1 of 3 nodes alive":             0,
		"":                                          0, // this node is down itself
	} {
		if err := os.WriteFile(filepath.Join(bin, "todod"), []byte("#!/bin/sh\necho '"+state+"'\n"), 0o700); err != nil {
			t.Fatal(err)
		}
		for _, env := range []string{"", "TODOD_UPGRADE=anyway"} {
			cmd := exec.Command("../deb/preinst", "upgrade", "1.1")
			cmd.Env = []string{"PATH=" + bin + ":" + os.Getenv("PATH"), env}
			want := code
			if env != "" {
				want = 0
			}
			text, _ := cmd.CombinedOutput() // the exit code is checked below
			if got := cmd.ProcessState.ExitCode(); got != want || want != 0 && !strings.Contains(string(text), "TODOD_UPGRADE") {
				t.Errorf("%q with %q: exit code %d, want %d\n%s", state, env, got, want, text)
			}
		}
	}
}
