package serve

import (
	"log/slog"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
)

// warnOfUnusedFlags logs the settings of 'todod serve' that have no effect.
func (f *serveFlags) warnOfUnusedFlags(log *slog.Logger, cmd *cobra.Command) {
	for _, name := range cli.RepeatedFlags(cmd) {
		log.Warn("a flag is given more than once, and only its last value counts", "flag", "--"+name)
	}
	if wanted := os.Getenv("TODOD_DATA"); wanted != "" && !isSameFolder(wanted, f.cfg.Data) {
		log.Warn("ignoring TODOD_DATA, because the command line has --data", "ignored", wanted, "data", f.cfg.Data)
	}

	if f.cfg.BackupDir == "" {
		return
	}
	if cmd.Flags().Changed("keep") && f.cfg.BackupKeep == 0 {
		log.Warn("ignoring --keep 0: the node keeps the newest 7 backups, unless you give 1 or more")
	}
	if cmd.Flags().Changed("schedule") && f.cfg.BackupEvery == 0 {
		log.Warn("ignoring --schedule 0: the node makes a backup every 24h, unless you leave out --backup-dir")
	}
}

// isSameFolder reports whether two paths lead to one folder, which need not exist yet.
func isSameFolder(a, b string) bool {
	infoA, errA := os.Stat(a)
	infoB, errB := os.Stat(b)
	if errA == nil && errB == nil {
		return os.SameFile(infoA, infoB)
	}
	absoluteA, _ := filepath.Abs(a)
	absoluteB, _ := filepath.Abs(b)
	return absoluteA == absoluteB
}
