package main

import (
	"context"
	"io"

	"github.com/spf13/cobra"

	"todod/cmd/todo/show"
	"todod/httpapi/api"
)

// maxChanges is how many changes 'todo show' lists. 'todo history' lists all of them.
const maxChanges = 5

func (a *app) showCommand() *cobra.Command {
	var opt api.ReadOptions
	cmd := &cobra.Command{
		Use: "show WHICH", Short: "show one to-do with notes, subtasks, comments and history",
		Long:    "Shows one to-do with its notes, subtasks, comments and last changes.",
		Example: "  todo show dentist\n  todo show 5\n  todo show bob 5\n  todo show work key:gh-12",
		Args:    cobra.MinimumNArgs(1), ValidArgsFunction: a.listAndIDNames,
	}
	return a.readCommand(cmd, &opt, func(ctx context.Context, c *api.Client, cmd *cobra.Command, args []string) error {
		t, err := a.which(ctx, c, cmd, args)
		if err != nil {
			return err
		}
		e, _, err := c.Entry(ctx, t.list, t.ids[0], opt)
		if err != nil {
			return err
		}
		return a.printEntries(cmd, e, []api.Entry{e}, func(io.Writer) error {
			whole, err := show.Read(ctx, c, e, maxChanges, opt)
			if err != nil {
				return err
			}
			return a.page(cmd, func(w io.Writer) error { return whole.Write(w, a.layout(cmd, whole.Subtasks)) })
		})
	})
}
