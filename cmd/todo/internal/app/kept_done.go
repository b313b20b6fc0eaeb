package app

import (
	"context"

	"github.com/spf13/cobra"

	"todod/cmd/todo/internal/terminal"
	"todod/httpapi/api"
)

// PlanDelete asks the node which to-dos a delete by filter would remove, and which ones it would keep.
func PlanDelete(ctx context.Context, c *api.Client, list, filter, zone string) (api.BulkResult, error) {
	res, _, err := c.Bulk(ctx, list, api.Bulk{Filter: filter, Op: "delete", DryRun: true}, api.WriteOptions{TZ: zone})
	return res, err
}

// RemarkKept names the to-dos that a delete spares, if there are any.
func RemarkKept(cmd *cobra.Command, list string, kept []uint64) {
	if len(kept) > 0 {
		terminal.PrintHint(cmd,
			"kept %s %s, because of open subtasks or an open repeat above, or as a value; 'todo rm LIST ID' removes one anyway",
			list, FormatRanges(kept))
	}
}
