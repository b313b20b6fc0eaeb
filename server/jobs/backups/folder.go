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
// It also counts the backups of other clusters in s.foreign.
func (s *Schedule) ownBackups() (own []ownFile, unfinished []string, err error) {
	files, err := os.ReadDir(s.Dir)
	if err != nil {
		return nil, nil, fmt.Errorf("the backups cannot be listed: %w", nodeerr.Cause(err))
	}

	foreign := int64(0)
	for _, f := range files {
		// A backup is named "todod-NODE-TIME-REV.backup". While it is written, "." and ".tmp" surround that name.
		finalName, temporary := strings.CutPrefix(strings.TrimSuffix(f.Name(), ".tmp"), ".")
		rest, namesThisNode := strings.CutPrefix(finalName, "todod-"+s.Node+"-")
		if !f.Type().IsRegular() || !strings.HasPrefix(finalName, "todod-") {
			continue
		}

		path := filepath.Join(s.Dir, f.Name())
		header, err := readHeader(path)
		scheduled := err == nil && header.Scheduled
		mine := scheduled && header.Node == s.Node && header.ClusterID == s.ClusterID()
		hasOwnTempName := namesThisNode && temporary && timeAndRev.MatchString(rest)
		noHeader := err != nil
		beforeFirstWrite := header.Rev == 0
		switch {
		case mine && !temporary && fileName(&header) == finalName: // a file that somebody has renamed is left alone
			empty := beforeFirstWrite && s.Epoch != nil // a schedule with Epoch ignores backups without data
			own = append(own, ownFile{path, header.Made, header.Index, header.Epoch, empty})
		case hasOwnTempName && mine,
			hasOwnTempName && noHeader && s.isAbandoned(f): // a power failure may leave no header
			unfinished = append(unfinished, path)
		case scheduled && !temporary && header.ClusterID != s.ClusterID() && !beforeFirstWrite:
			foreign++
		}
	}

	s.foreign.Store(foreign)
	// The log index orders the backups even if a wrong clock has dated them.
	slices.SortFunc(own, func(a, b ownFile) int { return cmp.Or(cmp.Compare(a.index, b.index), cmp.Compare(a.made, b.made)) })
	return own, unfinished, nil
}

// timeAndRev matches the end of a fileName.
var timeAndRev = regexp.MustCompile(`^\d{8}T\d{6}Z-\d+\.backup$`)

// isAbandoned reports whether nobody has written to a file for a whole interval. Another cluster may use the same folder, with a
// node of the same name.
func (s *Schedule) isAbandoned(f os.DirEntry) bool {
	now := s.Now()
	if s.Held != nil {
		now = now.Add(-s.Held())
	}
	info, err := f.Info()
	return err == nil && now.Sub(info.ModTime()) > s.Every
}

func readHeader(path string) (fsm.BackupInfo, error) {
	f, err := os.Open(path)
	if err != nil {
		return fsm.BackupInfo{}, err
	}
	defer f.Close()
	return fsm.BackupHead(bufio.NewReader(f))
}

// regularBackups returns the backups without the extra ones. An extra backup is the first after a restore, so its epoch
// differs from that of the backup before.
func regularBackups(own []ownFile) (all []ownFile) {
	for i, f := range own {
		if i == 0 || f.epoch == own[i-1].epoch {
			all = append(all, f)
		}
	}
	return all
}

// rotate keeps the newest s.Keep regular backups that are not known to be damaged, and deletes all older backups. It
// does nothing unless a regular backup was made since the last rotation. The caller holds offSite.folderMu. The extra
// backup after a restore is not a regular one.
func (s *Schedule) rotate() error {
	if !s.rotationDue {
		return nil
	}

	own, _, err := s.ownBackups()
	if err != nil {
		return err
	}
	intact := slices.DeleteFunc(regularBackups(own), func(f ownFile) bool {
		_, damaged := s.memory.damaged.Load(f.path)
		return damaged
	})

	if len(intact) > s.Keep {
		firstKept := len(own)
		if s.Keep > 0 {
			firstKept = slices.Index(own, intact[len(intact)-s.Keep])
		}
		for _, f := range own[:firstKept] {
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
