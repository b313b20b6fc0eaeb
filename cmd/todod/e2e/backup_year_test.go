package e2e_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"todod/deploy/need"
	"todod/httpapi/api"
)

// yearRestic runs the real restic, and dates its snapshots by the test's clock.
const yearRestic = `#!/bin/sh
[ "$2" != backup ] || set -- "$@" --time "$(cat "$YEAR/today") 04:00:00"
exec "$REAL" "$@"
`

// year is a cluster whose nodes keep their backups on small data disks. All have one clock, which the test moves by days.
type year struct {
	*group
	dir, program string
	disks        map[*node]*smallDisk
	copier       *node // copies off site
	trial        *node // restores what status calls good
	began        time.Time
	day          int

	random *rand.ChaCha8
	added  uint64
	lists  []string         // "TITLE SHA256" of each to-do and its photo, as the test wrote them
	ids    []uint64         // of those to-dos
	then   map[int][]string // the lists at the beginning of each day
}

func newYear(t *testing.T) *year {
	real := need.Program(t, "restic")
	bin, err := build("bin-year", "-tags=chaos")
	must(t, err)
	y := &year{dir: t.TempDir(), program: bin + "/todod", disks: map[*node]*smallDisk{}, began: time.Now(),
		random: rand.NewChaCha8([32]byte{1}), then: map[int][]string{}}
	must(t, errors.Join(os.CopyFS(y.dir+"/storage", os.DirFS("../../../deploy/tests/testdata/restic")), os.WriteFile(y.dir+"/restic", []byte(yearRestic), 0o700),
		os.Symlink(real, y.dir+"/real")))
	y.setClock(t)
	y.group = startGroup(t, 3, func(n *node) { y.prepare(n, n.ID == "n3") })
	y.trial = newGroup(t, 1).nodes[0]
	return y
}

func (y *year) env() []string {
	return []string{"CHAOS_CLOCK=" + y.dir + "/clock", "YEAR=" + y.dir, "REAL=" + y.dir + "/real", "PATH=" + y.dir + ":" + os.Getenv("PATH"),
		"RESTIC_REPOSITORY=" + y.dir + "/storage", "RESTIC_PASSWORD=test", "RESTIC_KEEP_SNAPSHOTS=5"}
}

// prepare gives a node its disk, and the lines of /etc/todod.env if it has them.
func (y *year) prepare(n *node, copies bool) {
	y.disks[n] = newSmallDisk(n.t, "192m") // uploads need four reserves
	n.Program, n.Data, n.Env = y.program, y.disks[n].dir, y.env()
	n.Args = append(n.Args, "--backup-dir", n.Data+"/backups", "--keep", "3", "--disk-reserve", "24MiB")
	if copies {
		y.copier, n.Args = n, append(n.Args, "--backup-command", "../../../deploy/restic-backup", "--private-targets")
	}
}

// offset is how far the clock is ahead. Its days have a minute more, which is above any difference between the nodes.
func (y *year) offset() time.Duration { return time.Duration(y.day) * (24*time.Hour + time.Minute) }

func (y *year) setClock(t *testing.T) {
	must(t, os.WriteFile(y.dir+"/today", []byte(y.began.AddDate(0, 0, y.day).Format(time.DateOnly)), 0o600))
	must(t, os.WriteFile(y.dir+"/clock", []byte(y.offset().String()), 0o600))
}

// dayOf returns the day of a time on the test's clock.
func (y *year) dayOf(at time.Time) int {
	return int((at.Sub(y.began) + time.Hour) / (24*time.Hour + time.Minute))
}

// live adds a to-do with a photo, and deletes the oldest of more than three permanently.
func (y *year) live() {
	y.t.Helper()
	ctx, c := y.t.Context(), y.nodes[0].Client()
	photo := make([]byte, 300<<10)
	_, _ = y.random.Read(photo) // never fails
	y.added++
	title := fmt.Sprint("photo ", y.added)
	e, _, err := c.AddEntry(ctx, "album", api.NewEntry{Title: title}, api.WriteOptions{})
	must(y.t, err)
	_, _, err = c.Attach(ctx, "album", e.ID, "photo.bin", bytes.NewReader(photo), api.WriteOptions{})
	must(y.t, err)
	y.lists, y.ids = append(slices.Clone(y.lists), fmt.Sprintf("%s %x", title, sha256.Sum256(photo))), append(y.ids, e.ID)
	if len(y.ids) > 3 {
		_, err = c.PurgeEntry(ctx, "album", y.ids[0], api.WriteOptions{})
		must(y.t, err)
		y.lists, y.ids = y.lists[1:], y.ids[1:]
	}
}

// pass lets days go by, and waits until each node has today's backup and copy, or says why not. It then tries what status calls good.
func (y *year) pass(days int) (members []api.Member) {
	y.t.Helper()
	y.day += days
	y.then[y.day] = y.lists
	y.setClock(y.t)
	members = y.settle()
	for i, m := range members {
		if m.LastBackup.IsZero() {
			y.t.Fatalf("day %d: %s has no good backup", y.day, m.ID)
		}
		want := y.then[y.dayOf(m.LastBackup)]
		if m.LastBackupEntries != uint64(len(want)) {
			y.t.Errorf("day %d: the backup of %s has %d to-dos, want %d", y.day, m.ID, m.LastBackupEntries, len(want))
		}
		y.wantRestored(y.nodes[i].Data+"/backups/todod-"+m.ID+"-"+m.LastBackup.UTC().Format("20060102T150405Z")+"-*", want)
		if !m.LastOffSite.IsZero() {
			y.wantRestored(y.fetch()+"/*.backup", y.then[y.dayOf(m.LastOffSite)])
		}
	}
	return members
}

func (y *year) settle() (members []api.Member) {
	y.t.Helper()
	today := func(at time.Time) bool { return !at.IsZero() && y.dayOf(at) == y.day }
	for _, n := range y.nodes {
		var m api.Member
		waitFor(y.t, fmt.Sprintf("the backup of %s on day %d", n.ID, y.day), func() (err error) {
			m, err = n.member(n.ID)
			made := today(m.LastBackup) && (n != y.copier || today(m.LastOffSite) || y.away() && strings.Contains(m.BackupError, "off-site"))
			if err == nil && !made && (!y.full(n) || !strings.Contains(m.BackupError, "MiB more")) {
				err = fmt.Errorf("%+v", m)
			}
			return err
		})
		members = append(members, m)
	}
	return members
}

func (y *year) away() bool { return exists(y.dir + "/storage/away") }

func (y *year) full(n *node) bool { return exists(n.Data + "/ballast") }

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// restic runs the real one as the operator, who reaches the storage even while the node does not.
func (y *year) restic(args ...string) string {
	y.t.Helper()
	cmd := exec.Command(y.dir+"/real", append([]string{"--no-cache", "--no-lock"}, args...)...)
	cmd.Env = y.env()
	if y.away() {
		cmd.Env = append(cmd.Env, "RESTIC_REPOSITORY="+y.dir+"/storage/away")
	}
	out, errs, code := runCommand(y.t, cmd)
	if code != 0 {
		y.t.Fatalf("restic %q: %s", args, errs)
	}
	return out
}

// fetch restores the latest snapshot, and returns its folder.
func (y *year) fetch() string {
	y.t.Helper()
	must(y.t, os.RemoveAll(y.dir+"/fetched"))
	y.restic("restore", "latest", "--target", y.dir+"/fetched")
	return y.dir + "/fetched"
}

// wantRestored restores the last file that matches a pattern, and compares the lists.
func (y *year) wantRestored(pattern string, want []string) {
	y.t.Helper()
	files, _ := filepath.Glob(pattern)
	if len(files) == 0 {
		y.t.Fatalf("day %d: there is no %s", y.day, pattern)
	}
	wantCommand(y.t, 0, "restore", files[len(files)-1], "--foreign", "--server", y.trial.HTTP)
	entries, err := y.trial.entries("album", "linearizable")
	must(y.t, err)
	var got []string
	for _, e := range entries {
		file, err := y.trial.Client().Attachment(y.t.Context(), "album", e.ID, 1, api.ReadOptions{})
		must(y.t, err)
		photo, err := io.ReadAll(file)
		must(y.t, errors.Join(err, file.Close()))
		got = append(got, fmt.Sprintf("%s %x", e.Title, sha256.Sum256(photo)))
	}
	if !slices.Equal(got, want) {
		y.t.Fatalf("day %d: %s has %q, want %q", y.day, files[len(files)-1], got, want)
	}
}

// calmUntil lives in steps of at most 40 days.
func (y *year) calmUntil(day int) {
	y.t.Helper()
	for y.day < day {
		y.live()
		y.pass(min(40, day-y.day))
		y.says("healthy")
	}
}

func (y *year) says(text string) string {
	y.t.Helper()
	return waitStatus(y.t, y.nodes[0], text)
}

func (y *year) snapshotDays() (days []string) {
	var snapshots []struct{ Time string }
	must(y.t, json.Unmarshal([]byte(y.restic("snapshots", "--json")), &snapshots))
	for _, s := range snapshots {
		days = append(days, s.Time[:10])
	}
	return slices.Compact(days)
}

// Whenever status calls a backup good, it restores with the lists of its time. Whenever there is none, status says so.
func TestE2EAYearOfBackups_Slow(t *testing.T) {
	need.Target(t, "slow-test")
	skipInShortRace(t)
	t.Parallel()
	y := newYear(t)
	if status := y.says("--private-targets is missing on n1, n2, but set on n3"); strings.Count(status, "no good one known") != 3 || strings.Contains(status, "copied") {
		t.Errorf("before the first write:\n%s", status)
	}
	y.nodes[0].add("other", "the first write") // so that its backup comes before the first photo
	y.settle()
	y.says("with 1 to-do, copied off site")
	_, err := y.nodes[0].Client().PurgeList(t.Context(), "other", api.WriteOptions{})
	must(t, err)
	y.calmUntil(120)
	y.outliveADamagedBackup()
	y.outliveAFullDisk()
	y.calmUntil(200)
	y.outliveFailingCopies()
	y.calmUntil(280)
	y.replaceTheCopier()
	y.calmUntil(365)

	for _, n := range y.nodes {
		n.Kill()
	}
	y.group = startGroup(t, 1, func(n *node) { y.prepare(n, true) })
	y.says("no good one known")
	y.trial = y.nodes[0]
	y.wantRestored(y.fetch()+"/*.backup", y.lists)
	y.settle()
	y.says("with 3 to-dos, copied off site")
	y.trial = newGroup(t, 1).nodes[0]
	y.live()
	y.pass(1)
}

// outliveADamagedBackup cuts off the newest backup of a running node. Status must name another one, which restores.
func (y *year) outliveADamagedBackup() {
	n, damaged := y.nodes[0], y.settle()[0].LastBackup
	files, _ := filepath.Glob(n.Data + "/backups/*.backup")
	must(y.t, os.Truncate(slices.Max(files), 400))
	waitFor(y.t, "another last good backup", func() error {
		m, err := n.member(n.ID)
		if err == nil && m.LastBackup.Equal(damaged) {
			err = errors.New("status names the damaged one")
		}
		return err
	})
	y.pass(0)
}

// outliveAFullDisk leaves a node less room than a backup needs beside the reserve. Its older backups stay.
func (y *year) outliveAFullDisk() {
	n := y.nodes[1]
	before, _ := filepath.Glob(n.Data + "/backups/*.backup")
	y.live()
	y.wantSameHashes(y.nodes...)
	y.disks[n].leave(16<<20 + 600<<10) // the log may take or free a segment of 8 MiB on each day
	for range 2 {
		y.pass(1)
		y.says("does not have enough free space for a backup of 1 MiB: free ")
	}
	if after, _ := filepath.Glob(n.Data + "/backups/*.backup"); !slices.Equal(before, after) || len(after) != 3 {
		y.t.Errorf("the backups are %q, and were %q", after, before)
	}
	y.disks[n].empty()
}

// outliveFailingCopies takes the storage away for a week.
func (y *year) outliveFailingCopies() {
	before, storage := y.snapshotDays(), y.dir+"/storage"
	must(y.t, errors.Join(os.Rename(storage, storage+".tmp"), os.Mkdir(storage, 0o700), os.Rename(storage+".tmp", storage+"/away")))
	for day := 1; day <= 7; day++ {
		y.live()
		y.pass(1)
		if status := y.says("n3 backups fail"); strings.Contains(status, "off-site copies overdue") != (day >= 3) {
			y.t.Errorf("after %d days without a copy:\n%s", day, status)
		}
	}
	y.copier.terminate() // its last attempt may still run
	must(y.t, errors.Join(os.Rename(storage+"/away", storage+".tmp"), os.RemoveAll(storage), os.Rename(storage+".tmp", storage)))
	y.copier.start()
	y.waitReady(y.copier)
	y.pass(0)
	if after := y.snapshotDays(); len(before) != 5 || !slices.Equal(after[:len(after)-1], before[1:]) {
		y.t.Errorf("there are snapshots of the days %q, and were of %q", after, before)
	}
}

// replaceTheCopier replaces the machine that copies, and forgets its /etc/todod.env for some days.
func (y *year) replaceTheCopier() {
	y.copier.Kill()
	y.leader()
	waitFor(y.t, "the removal", func() error { return y.nodes[0].Client().RemoveMember(y.t.Context(), "n3", false) })
	n := newNode(y.t, "n4", "--join", y.nodes[0].HTTP)
	y.prepare(n, false)
	y.nodes[2] = n
	n.start()
	y.waitVoters(3)
	y.pass(0)
	y.pass(4)
	y.says("degraded: off-site copies overdue")
	wantCommand(y.t, 0, "dismiss", "off_site_overdue", "--server", y.nodes[1].HTTP)
	y.says("healthy")
	n.terminate()
	y.copier, n.Args = n, append(n.Args, "--backup-command", "../../../deploy/restic-backup")
	n.start()
	y.waitReady(n)
	y.pass(0)
}
