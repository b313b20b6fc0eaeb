package main

import (
	"cmp"
	"context"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/cmd/todo/show"
	"todod/httpapi/api"
)

// activityCommand returns 'todo activity', which prints the recent changes of a list, newest first.
func (a *app) activityCommand() *cobra.Command {
	var opt api.ReadOptions
	var person string
	var limit uint
	cmd := &cobra.Command{
		Use: "activity [LIST]", Short: "show who did what in a list, newest first",
		Long:    "Shows who changed the to-dos of a list in the last 90 days. New to-dos appear only in a shared list.",
		Example: "  todo activity home\n  todo activity home --by eve --limit 10",
		Args:    cobra.MaximumNArgs(1), ValidArgsFunction: a.listNames,
	}

	cmd.Flags().StringVar(&person, "by", "", "only the changes of the person `NAME`")
	cmd.Flags().UintVar(&limit, "limit", 50, "show at most `N`; 0 for all")
	for _, name := range []string{"by", "limit"} {
		_ = cmd.RegisterFlagCompletionFunc(name, cobra.NoFileCompletions)
	}

	return a.readCommand(cmd, &opt, func(ctx context.Context, c *api.Client, cmd *cobra.Command, args []string) error {
		list, err := a.listOrDefault(args)
		if err != nil {
			return err
		}

		activity := api.Activity{Changes: []api.ActivityChange{}}
		for change, err := range c.AllActivity(ctx, a.fullListName(ctx, c, list), person, opt) {
			if err != nil {
				return err
			}
			activity.Changes = append(activity.Changes, change)
			if len(activity.Changes) == int(limit) {
				break
			}
		}
		table := printable[api.ActivityChange]{
			jsonValue: activity,
			rows:      activity.Changes,
			header:    []string{"rev", "when", "by", "id", "title", "what"},
			ifEmpty:   "no changes",
			pager:     a.page,
			cells: func(ch api.ActivityChange) []string {
				return []string{
					formatID(ch.Rev), a.formatTime(ch.Time), cmp.Or(ch.By, "-"),
					formatID(ch.ID), ch.Title, describeActivity(&ch),
				}
			},
		}
		return table.print(cmd, a.Output)
	})
}

// maxActivityText limits the description of one change, in columns. 'todo history' has the whole text.
const maxActivityText = 100

func describeActivity(ch *api.ActivityChange) string {
	switch {
	case ch.Op == "move":
		return "moved to another list"
	case ch.Op == "patch" && ch.Completes():
		return didDone
	case ch.Op == "patch" && len(ch.Fields) == 0: // only the position has changed
		return "reordered"
	}
	return cli.Cut(cli.Safe(show.Change(ch.EntryChange)), maxActivityText)
}
