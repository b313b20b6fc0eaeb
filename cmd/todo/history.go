package main

import (
	"cmp"
	"context"

	"github.com/spf13/cobra"

	"todod/cmd/todo/show"
	"todod/httpapi/api"
)

// historyCommand returns 'todo history', which prints the changes of one to-do, newest first.
func (a *app) historyCommand() *cobra.Command {
	var opt api.ReadOptions
	cmd := &cobra.Command{
		Use: "history WHICH", Short: "show what was changed in a to-do, newest first",
		Long:    "Shows what was changed in a to-do, newest first.",
		Example: "  todo history bob 1\n  todo undo --rev 42      # undo one of these changes",
		Args:    cobra.MinimumNArgs(1), ValidArgsFunction: a.listAndIDNames,
	}

	return a.readCommand(cmd, &opt, func(ctx context.Context, c *api.Client, cmd *cobra.Command, args []string) error {
		target, err := a.resolveTodos(ctx, c, cmd, args)
		if err != nil {
			return err
		}
		list := target.list
		entryID := target.ids[0]

		changes, err := collect(c.AllHistory(ctx, list, entryID, opt))
		if err != nil {
			return err
		}

		history := api.History{List: list, ID: entryID, Changes: changes}
		table := printable[api.EntryChange]{
			jsonValue: history,
			rows:      history.Changes,
			header:    []string{"rev", "when", "by", "what"},
			cells: func(ch api.EntryChange) []string {
				return []string{cmp.Or(formatID(ch.Rev), "-"), a.formatTime(ch.Time), cmp.Or(ch.By, "-"), show.Change(ch)}
			},
		}
		return table.print(cmd, a.Output)
	})
}
