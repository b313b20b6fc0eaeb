package main

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/fsm"
	"todod/fsm/todo"
	"todod/httpapi/api"
)

// carriesSettings reports whether a backup is new enough to have trash_days and the other settings of its cluster.
func carriesSettings(b *fsm.BackupInfo) bool { return b.Needs >= 4 }

// warnOfOldTrash warns if the cluster's trash_days would delete a part of the trash that the backup's own cluster may have kept.
// Call it before the restore of a backup without settings, and after that of any other.
func warnOfOldTrash(ctx context.Context, cmd *cobra.Command, c *api.Client, backup *fsm.BackupInfo) {
	if backup.OldestTrash == 0 { // the backup names no item in the trash
		return
	}
	settings, err := c.Settings(ctx)
	ageDays := uint64(max(0, time.Since(time.UnixMilli(backup.OldestTrash))/(24*time.Hour)))
	// If this cluster keeps its trash at least as long, the backup's own cluster would have deleted the items too.
	keepsAsLong := carriesSettings(backup) && backup.TrashDays <= settings.TrashDays
	if err != nil || ageDays < settings.TrashDays || keepsAsLong {
		return
	}

	// Suggest enough days to keep the oldest item for another default period.
	suggestedDays := min(max(backup.TrashDays, ageDays+todo.TrashDays), todo.MaxTrashDays)
	fmt.Fprint(cmd.ErrOrStderr(), cli.Hintf(cmd, "warning: the oldest item in the backup's trash was deleted %d days ago, "+
		"and this cluster has trash_days %d. "+
		"It deletes older items permanently, soon after a restore. "+
		"To keep them, run 'todod settings trash_days %d', and restore after that.\n",
		ageDays, settings.TrashDays, suggestedDays))
}
