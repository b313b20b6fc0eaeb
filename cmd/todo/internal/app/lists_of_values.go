package app

import (
	"context"

	"github.com/spf13/cobra"

	"todod/cmd/todo/internal/show"
	"todod/cmd/todo/internal/terminal"
	"todod/httpapi/api"
)

// ConfirmReveal comes before a list gets a to-do. If that makes a list of values an ordinary one, it says how many values then
// reach phones. At a terminal it also asks, unless yes is set.
func ConfirmReveal(cmd *cobra.Command, list api.List, yes bool) error {
	if show.HiddenValues(list) == 0 {
		return nil
	}
	terminal.PrintHint(cmd, "todo: %s", show.Reveals(list))
	return terminal.Confirm(cmd, yes, "Continue?")
}

// ConfirmArrival is ConfirmReveal for entries that may all be values. It calls bringsToDo only for a list of values.
func ConfirmArrival(
	ctx context.Context, c *api.Client, cmd *cobra.Command, name string, yes bool, bringsToDo func() (bool, error),
) error {
	list, _, err := LookUpList(ctx, c, name)
	if err != nil || show.HiddenValues(list) == 0 {
		return err
	}
	if isToDo, err := bringsToDo(); err != nil || !isToDo {
		return err
	}
	return ConfirmReveal(cmd, list, yes)
}
