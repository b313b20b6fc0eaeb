package deploy_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// lockedRestic stands for a restic whose repository is locked for the first $LOCKED calls of forget. The other tests use the
// real one. The message is as in github.com/restic/restic/issues/4324.
const lockedRestic = `#!/bin/sh
echo "$2" >>calls
[ "$2" != forget ] || [ "$(grep -c forget calls)" -gt "$LOCKED" ] && exit
echo "unable to create lock in backend: repository is already locked by PID 7" >&2
exit 1
`

func TestResticScriptChecksItsSettingsAndWaitsForLocks(t *testing.T) {
	bin := t.TempDir()
	for name, text := range map[string]string{"restic": lockedRestic, "sleep": "#!/bin/sh\n"} {
		if err := os.WriteFile(filepath.Join(bin, name), []byte(text), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct{ env, says, calls string }{
		{"LOCKED=1", "", "backup check forget unlock forget"},
		{"RESTIC_KEEP_SNAPSHOTS=all", "", "backup check"},
		{"LOCKED=99", "stays locked", "backup check forget" + strings.Repeat(" unlock forget", 40)},
		{"TODOD_CLUSTER_ID=", "--backup-command", ""},
		{"RESTIC_REPOSITORY=", "set RESTIC_REPOSITORY", ""},
		{"RESTIC_PASSWORD=", "set RESTIC_PASSWORD", ""},
		{"RESTIC_KEEP_SNAPSHOTS=0", "1 or more", ""},
		{"RESTIC_KEEP_SNAPSHOTS=-1", "1 or more", ""},
	} {
		dir := t.TempDir()
		cmd := exec.Command("../restic-backup", dir)
		cmd.Env = []string{"PATH=" + bin + ":" + os.Getenv("PATH"), "TODOD_CLUSTER_ID=c", "TODOD_NODE_ID=n1", "RESTIC_REPOSITORY=r", "RESTIC_PASSWORD=p", c.env}
		out, err := cmd.CombinedOutput()
		calls, _ := os.ReadFile(filepath.Join(dir, "calls")) // missing if restic did not run
		if (err == nil) != (c.calls != "") || !strings.Contains(string(out), c.says) || strings.Join(strings.Fields(string(calls)), " ") != c.calls {
			t.Errorf("%s: %v: %s\nrestic ran for %q", c.env, err, out, calls)
		}
	}
}
