package backups

import (
	"bufio"
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"todod/fsm"
	"todod/server/nodeerr"
)

func fileName(b *fsm.BackupInfo) string {
	return fmt.Sprintf("todod-%s-%s-%d.backup", b.Node, time.UnixMilli(b.Made).UTC().Format("20060102T150405Z"), b.Rev)
}

// ownFile is a backup that this schedule wrote.
type ownFile struct {
	path  string
	made  int64
	index uint64 // of the log, which orders backups even if their dates are wrong
	epoch uint64
	empty bool // made before the cluster's first write; only older releases make such backups
}

func (f ownFile) name() string { return filepath.Base(f.path) }

// ownBackups returns the backups that this schedule wrote, oldest first, and the paths of those that it did not finish.
func (s *Schedule) ownBackups() (own []ownFile, unfinished []string, err error) {
	files, err := os.ReadDir(s.Dir)
	if err != nil {
		return nil, nil, fmt.Errorf("the backups cannot be listed: %w", nodeerr.Cause(err))
	}

	foreign := int64(0)
	for _, f := range files {
		bare, half := strings.CutPrefix(strings.TrimSuffix(f.Name(), ".tmp"), ".")
		rest, named := strings.CutPrefix(bare, "todod-"+s.Node+"-")
		if !f.Type().IsRegular() || !strings.HasPrefix(bare, "todod-") {
			continue
		}

		path := filepath.Join(s.Dir, f.Name())
		about, err := headOf(path)
		scheduled := err == nil && about.Scheduled
		mine := scheduled && about.Node == s.Node && about.Group == s.Cluster()
		hasOwnTempName := named && half && timeAndRev.MatchString(rest)
		noHeader := err != nil
		beforeFirstWrite := about.Rev == 0
		switch {
		case mine && !half && fileName(&about) == bare:
			empty := beforeFirstWrite && s.Epoch != nil
			own = append(own, ownFile{path, about.Made, about.Index, about.Epoch, empty})
		case hasOwnTempName && mine,
			hasOwnTempName && noHeader && s.untouched(f): // a power failure may leave no header
			unfinished = append(unfinished, path)
		case scheduled && !half && about.Group != s.Cluster() && !beforeFirstWrite:
			foreign++
		}
	}

	s.foreign.Store(foreign)
	slices.SortFunc(own, func(a, b ownFile) int { return cmp.Or(cmp.Compare(a.index, b.index), cmp.Compare(a.made, b.made)) })
	return own, unfinished, nil
}

// timeAndRev matches the end of a fileName.
var timeAndRev = regexp.MustCompile(`^\d{8}T\d{6}Z-\d+\.backup$`)

// untouched reports whether nobody has written to a file for a whole interval. Another cluster may use the same folder, with a
// node of the same name.
func (s *Schedule) untouched(f os.DirEntry) bool {
	now := s.Now()
	if s.Held != nil {
		now = now.Add(-s.Held())
	}
	info, err := f.Info()
	return err == nil && now.Sub(info.ModTime()) > s.Every
}

func headOf(path string) (fsm.BackupInfo, error) {
	f, err := os.Open(path)
	if err != nil {
		return fsm.BackupInfo{}, err
	}
	defer f.Close()
	return fsm.BackupHead(bufio.NewReader(f))
}

// regular returns the backups without the extra ones. An extra one is the first after a restore, so its epoch differs from that of
// the one before.
func regular(own []ownFile) (all []ownFile) {
	for i, f := range own {
		if i == 0 || f.epoch == own[i-1].epoch {
			all = append(all, f)
		}
	}
	return all
}

// rotate deletes the backups from before the newest Keep regular ones that are not known to be damaged. It does nothing unless a
// regular one has been made since its last success. The caller holds the folder.
func (s *Schedule) rotate() error {
	if !s.rotationDue {
		return nil
	}

	own, _, err := s.ownBackups()
	if err != nil {
		return err
	}
	counted := slices.DeleteFunc(regular(own), func(f ownFile) bool {
		_, damaged := s.memory.damaged.Load(f.path)
		return damaged
	})

	if len(counted) > s.Keep {
		kept := len(own)
		if s.Keep > 0 {
			kept = slices.Index(own, counted[len(counted)-s.Keep])
		}
		for _, f := range own[:kept] {
			if err := os.Remove(f.path); err != nil {
				return fmt.Errorf("an old backup cannot be deleted: %w", nodeerr.Cause(err))
			}
		}
	}

	s.rotationDue = false
	return nil
}

// removeUnfinished deletes what a crash left of a backup, so that it takes no room from the next one.
func (s *Schedule) removeUnfinished() {
	_, unfinished, _ := s.ownBackups() // writing the backup reports a folder that fails
	for _, path := range unfinished {
		_ = os.Remove(path)
	}
}
