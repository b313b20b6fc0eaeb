package deploy_test

import (
	"crypto/rand"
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

// datedRestic runs the real restic, and dates its snapshots by $DAY. It runs $INSTEAD in place of the command $BREAK.
const datedRestic = `#!/bin/sh
[ "$2" != "${BREAK:-}" ] || eval "$INSTEAD"
[ "$2" != backup ] || set -- "$@" --time "2027-01-$DAY 04:00:$(date +%S)"
exec "$REAL" "$@"
`

// storage is a restic repository with a backup folder. testdata/restic is an empty one whose key is quick to derive.
type storage struct {
	t                  *testing.T
	repository, folder string
	env                []string
}

func newStorage(t *testing.T) *storage {
	real := need.Program(t, "restic")
	s, bin := &storage{t: t, repository: t.TempDir(), folder: t.TempDir()}, t.TempDir()
	s.must(os.CopyFS(s.repository, os.DirFS("testdata/restic")), os.WriteFile(bin+"/restic", []byte(datedRestic), 0o700))
	s.env = []string{"PATH=" + bin + ":" + os.Getenv("PATH"), "REAL=" + real, "TODOD_CLUSTER_ID=c", "TODOD_NODE_ID=n1", "DAY=01",
		"RESTIC_REPOSITORY=" + s.repository, "RESTIC_PASSWORD=test", "RESTIC_KEEP_SNAPSHOTS=3"}
	s.write("todod-n1-1.backup")
	t.Parallel() // after the program is written, which another test's fork could keep from running
	return s
}

func (s *storage) must(errs ...error) {
	s.t.Helper()
	if err := errors.Join(errs...); err != nil {
		s.t.Fatal(err)
	}
}

func (s *storage) write(name string) {
	content := make([]byte, 100<<10)
	rand.Read(content)
	s.must(os.WriteFile(filepath.Join(s.folder, name), content, 0o600))
}

// run runs a line of the shell in which $1 is the folder, and compares its exit code and its last line.
func (s *storage) run(line string, code int, says string, env ...string) string {
	s.t.Helper()
	cmd := exec.Command("sh", "-c", line, "sh", s.folder)
	cmd.Env = slices.Concat(s.env, env)
	out, _ := cmd.CombinedOutput() // the exit code is checked below
	text := strings.TrimSpace(string(out))
	if last := text[strings.LastIndex(text, "\n")+1:]; cmd.ProcessState.ExitCode() != code || !regexp.MustCompile(says).MatchString(last) {
		s.t.Fatalf("%s with %q: exit code %d, want %d and %s\n%s", line, env, cmd.ProcessState.ExitCode(), code, says, out)
	}
	return text
}

const copyLine = `../restic-backup "$1"`

func (s *storage) wantDays(want string) {
	s.t.Helper()
	var snapshots []struct{ Time string }
	s.must(json.Unmarshal([]byte(s.run(`"$REAL" --no-cache --no-lock snapshots --json`, 0, "")), &snapshots))
	var days []string
	for _, one := range snapshots {
		days = append(days, one.Time[8:10])
	}
	slices.Sort(days)
	if strings.Join(days, " ") != want {
		s.t.Errorf("there are snapshots of the days %q, want %s", days, want)
	}
}

func TestResticRetriesExpireNoOlderDay_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	s := newStorage(t)
	s.run(copyLine, 0, "^$")
	s.run(copyLine, 0, "^$", "DAY=02")
	for range 2 { // the real forget works, and then its prune fails
		s.run(copyLine, 0, "^todod-warning: old snapshots were not removed.*restic forget: Fatal: packs are missing", "DAY=03", "BREAK=forget",
			`INSTEAD="$REAL" "$@"; printf 'Fatal: packs are missing\nruntime/asm_amd64.s:1594\n'; exit 1`)
	}
	s.run(copyLine, 0, "^$", "DAY=03")
	s.wantDays("01 02 03 03 03")
	s.run(copyLine, 0, "^$", "DAY=20")
	s.wantDays("02 03 03 20")
}

// Root reads every file, so the error and the exit code 3 are added to a real run. They have the form of restic 0.14.
func TestResticWithAnUnreadableFile(t *testing.T) {
	s := newStorage(t)
	unreadable := func(name string) string {
		return `INSTEAD="$REAL" "$@" --time "2027-01-$DAY 04:00:00"; echo "error: open ` + name + `: permission denied"; exit 3`
	}
	s.run(copyLine, 0, "^todod-warning: .*before-upgrade.backup", "BREAK=backup", unreadable("before-upgrade.backup"))
	s.run(copyLine, 1, "^a backup cannot be read: .*todod-n1-1.backup", "DAY=02", "BREAK=backup", unreadable("todod-n1-1.backup"))
	s.wantDays("01")
}

func (s *storage) largestPack() (pack string, content []byte) {
	packs, _ := filepath.Glob(s.repository + "/data/*/*")
	for _, path := range packs {
		if b, _ := os.ReadFile(path); len(b) > len(content) {
			content, pack = b, path
		}
	}
	return pack, content
}

// checkNext makes the next copy read a pack. restic assigns a pack to a part by its first byte. The script last read the one two
// before it, two days ago.
func (s *storage) checkNext(pack string) {
	var first int
	_, err := fmt.Sscanf(filepath.Base(pack), "%2x", &first)
	s.must(err)
	s.run(fmt.Sprintf(`echo %d $(($(date +%%s) - 2*86400)) >"$1/.restic-check-n1"`, (first+29)%30), 0, "")
}

func TestResticFindsDamageAndRepairsIt_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	s := newStorage(t)
	s.run(copyLine, 0, "^$")
	pack, content := s.largestPack()
	content[100] ^= 1
	s.must(os.Remove(pack), os.WriteFile(pack, content, 0o600))
	s.checkNext(pack)
	for _, day := range []string{"02", "03"} {
		s.run(copyLine, 1, `^the repository is damaged: run .*restic-backup --repair "`+s.folder, "DAY="+day, "RESTIC_KEEP_SNAPSHOTS=1")
	}
	s.run(`../restic-backup --repair "$1"`, 0, "is sound", "TODOD_CLUSTER_ID=")
	s.wantDays("01 02 03")
	s.run(`"$REAL" --no-cache dump latest todod-n1-1.backup | cmp - "$1/todod-n1-1.backup"`, 0, "")

	// The folder no longer has a file whose packs are lost.
	s.must(os.Remove(s.folder + "/todod-n1-1.backup"))
	s.write("todod-n1-2.backup")
	s.run(`find "$RESTIC_REPOSITORY/data" -type f -size +90k -delete`, 0, "")
	s.run(`../restic-backup --repair "$1"`, 0, "is sound", "BREAK=check", impatient)
	s.run(copyLine, 0, "^$", "DAY=04")
}

// The outputs are those of restic 0.14. Later releases try a server that is down for a quarter of an hour.
func TestResticSaysWhyTheStorageFails(t *testing.T) {
	s := newStorage(t)
	for says, output := range map[string]string{
		"^the storage does not answer.*connection refused":                                `Fatal: unable to open config file: Head "http://nas/config": dial tcp 10.0.0.9:80: connect: connection refused\nIs there a repository at the following location?`,
		"ssh: Host key verification failed.$":                                             `subprocess ssh: Host key verification failed.\r\nFatal: unable to open repository at sftp:nas:r: unable to start the sftp session, error: EOF`,
		"^the service may not open the repository: run sudo chown -R .*permission denied": `Fatal: unable to open config file: stat /mnt/r/config: permission denied\nIs there a repository at the following location?`,
	} {
		s.run(copyLine, 1, says, "BREAK=backup", "INSTEAD=printf '"+output+"'; exit 1")
	}
}
