package e2e_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"todod/deploy/need"
)

// offSite is a machine with a restic repository, on which the lines of the manual run.
type offSite struct {
	t       *testing.T
	dir     string
	env     []string // as in /etc/todod.env
	manual  []string // the lines that have not run yet
	backups string
}

func newOffSite(t *testing.T, password string) *offSite {
	o := &offSite{t: t, dir: t.TempDir(), backups: filepath.Join(t.TempDir(), "the backups")}
	o.env = []string{"RESTIC_REPOSITORY=" + o.dir + "/repository", "RESTIC_PASSWORD=" + password, "RESTIC_KEEP_SNAPSHOTS=1"}
	must(t, os.WriteFile(o.dir+"/env", []byte(strings.Join(o.env, "\n")), 0o600))
	page, err := os.ReadFile("../../../deploy/docs/off-site.md")
	must(t, err)
	for _, line := range regexp.MustCompile(`(?m)^ +n1\$ sudo ((?:chmod|sh|ls|todod restore) .*)$`).FindAllStringSubmatch(string(page), -1) {
		o.manual = append(o.manual, line[1])
	}
	return o
}

// next runs the next line of the manual, with pairs of texts replaced.
func (o *offSite) next(replace ...string) string {
	o.t.Helper()
	line := strings.NewReplacer(append(replace, "/etc/todod.env", "./env")...).Replace(o.manual[0])
	o.manual = o.manual[1:]
	return o.run(line)
}

func (o *offSite) run(line string) string {
	o.t.Helper()
	cmd := exec.Command("sh", "-c", line)
	cmd.Dir, cmd.Env = o.dir, append(os.Environ(), "RESTIC_CACHE_DIR="+o.dir+"/cache")
	out, errs, code := runCommand(o.t, cmd)
	if code != 0 {
		o.t.Fatalf("%s: exit code %d\n%s%s", cmd, code, out, errs)
	}
	return out
}

// restartAndCopy restarts a node with the script and an empty backup folder, and waits for a text in its status.
func (o *offSite) restartAndCopy(n *node, code int, says string, env ...string) string {
	o.t.Helper()
	n.Kill()
	must(o.t, errors.Join(os.RemoveAll(o.backups), os.RemoveAll(filepath.Join(n.Data, n.ID, "backups.json")))) // or they would be missed
	n.Args, n.Env = []string{"--backup-dir", o.backups, "--backup-command", "../../../deploy/restic-backup"}, slices.Concat(o.env, env)
	n.start()
	waitFor(o.t, says, func() error {
		c, err := n.cluster()
		if err != nil || len(c.Members) == 0 || c.Members[0].LastOffSite.IsZero() && !strings.Contains(c.Members[0].BackupError, "off-site") {
			return fmt.Errorf("%+v, %v", c.Members, err)
		}
		return nil
	})
	status := wantCommand(o.t, code, "status", "--check", "--server", n.HTTP)
	if !strings.Contains(status, says) {
		o.t.Fatalf("want %q in\n%s", says, status)
	}
	return status
}

// The shipped script copies a node's backups. A new, empty node with the same name and folder copies nothing. It gets
// the lists back by the manual.
func TestE2EOffSiteBackups_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	need.Programs(t, "restic")
	t.Parallel()
	const password, wrong = "so-sweet-and-so-cold", "plums-in-the-icebox"
	o := newOffSite(t, password)
	old := newGroup(t, 1).nodes[0]
	old.add("home", "Milk")
	seen := o.restartAndCopy(old, 1, "run 'restic init'")
	o.next() // chmod
	o.next() // restic init
	seen += o.restartAndCopy(old, 1, "check RESTIC_PASSWORD", "RESTIC_PASSWORD="+wrong)
	o.restartAndCopy(old, 0, "copied off site")
	old.add("home", "Bread")
	o.restartAndCopy(old, 0, "copied off site")
	lost, err := old.cluster()
	must(t, err)
	old.Kill()
	files, _ := filepath.Glob(o.backups + "/*")
	for _, path := range append(files, old.Log) {
		text, err := os.ReadFile(path)
		must(t, err)
		seen += string(text)
	}
	if strings.Contains(seen, password) || strings.Contains(seen, wrong) {
		t.Error("the status, the log or a backup has the password")
	}

	fresh := newNode(t, "n1")
	fresh.Args, fresh.Env = old.Args, o.env
	fresh.start()
	waitStatus(t, fresh, "no good one known")
	o.next() // chmod
	var snapshots []struct {
		ID, Hostname string
		Tags         []string
	}
	must(t, json.Unmarshal([]byte(o.next("snapshots", "snapshots --json")), &snapshots))
	if len(snapshots) != 1 || fmt.Sprint(snapshots[0].Tags) != "["+lost.Group+"]" || snapshots[0].Hostname != "n1" {
		t.Fatalf("want one snapshot of %s, got %+v", lost.Group, snapshots)
	}
	o.next("SNAPSHOT", snapshots[0].ID)
	file := strings.TrimSpace(o.next())
	o.next("todod restore", program(t, "todod")+" restore --server "+fresh.HTTP, "FILE", file)
	fresh.wantTitles("home", []string{"Milk", "Bread"})
	waitStatus(t, fresh, "with 2 to-dos, copied off site")
	if all := o.run("sh -ac '. ./env; restic snapshots'"); !strings.Contains(all, "2 snapshots") || !strings.Contains(all, lost.Group) {
		t.Errorf("want a snapshot of each cluster:\n%s", all)
	}
	if len(o.manual) > 0 {
		t.Errorf("lines of the manual that were not tried: %q", o.manual)
	}
}

// A node reads /etc/todod.env only at a start, and the package has started it before that file is back.
func TestChecklistRestartsANodeBeforeItJoins(t *testing.T) {
	page, err := os.ReadFile("../../../deploy/docs/off-site.md")
	must(t, err)
	if !regexp.MustCompile(`n2\$ sudo systemctl restart todod\s+n2\$ sudo todod join`).Match(page) {
		t.Error("off-site.md lets n2 join without its settings")
	}
}
