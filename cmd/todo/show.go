package main

import (
	"context"
	"io"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/cmd/todo/show"
	"todod/httpapi/api"
)

// maxChanges is how many changes 'todo show' lists. 'todo history' lists all of them.
const maxChanges = 5

// showCommand returns 'todo show', which prints one to-do with its subtasks, comments and last changes.
func (a *app) showCommand() *cobra.Command {
	var opt api.ReadOptions
	cmd := &cobra.Command{
		Use: "show WHICH", Short: "show one to-do with notes, subtasks, comments and history",
		Long: `Shows one to-do with its notes, subtasks, comments and last changes. At a terminal it shows the key too, and a line
that names no to-do is read as 'todo ls' reads it.`,
		Example: "  todo show dentist\n  todo show 5\n  todo show bob 5\n  todo show work key:gh-12",
		Args:    cobra.ArbitraryArgs, ValidArgsFunction: a.listAndIDNames,
	}

	return a.readCommand(cmd, &opt, func(ctx context.Context, c *api.Client, cmd *cobra.Command, args []string) error {
		if len(args) == 0 && a.mayGuessAndAsk { // a person's bare 'todo show' works like 'todo ls'
			return a.showView(ctx, c, cmd, a.fullListName(ctx, c, a.list), "", opt)
		}
		if err := cobra.MinimumNArgs(1)(cmd, args); err != nil {
			return cli.UsageError("%w", err)
		}

		target, err := a.resolveTodos(ctx, c, cmd, args)
		if a.mayGuessAndAsk && isBadReference(err) { // the arguments name no to-do, so try them as filter words or as a list
			if list, filter, ok := a.parseListAndFilter(ctx, c, cmd, args); ok {
				return a.showView(ctx, c, cmd, list, filter, opt)
			}
			if list := a.fullListName(ctx, c, args[0]); len(args) == 1 && !isIDs(list) && isList(ctx, c, list) {
				return a.showView(ctx, c, cmd, list, "", opt)
			}
		}
		if err != nil {
			return err
		}

		e, _, err := c.Entry(ctx, target.list, target.ids[0], opt)
		if err != nil {
			return err
		}
		return a.printEntries(cmd, e, []api.Entry{e}, func(io.Writer) error {
			details, err := show.Read(ctx, c, e, maxChanges, opt)
			if err != nil {
				return err
			}
			return a.page(cmd, func(w io.Writer) error { return details.Write(w, a.layout(cmd, details.Subtasks)) })
		})
	})
}
