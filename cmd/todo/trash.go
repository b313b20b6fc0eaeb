package main

import (
	"cmp"
	"context"

	"github.com/spf13/cobra"

	"todod/httpapi/api"
)

// trashCommand returns 'todo trash', which prints the removed to-dos of a list, or with --empty deletes them
// permanently.
func (a *app) trashCommand() *cobra.Command {
	var opt api.ReadOptions
	var empty, yes bool
	cmd := &cobra.Command{
		Use: "trash [LIST]", Short: "show the to-dos that were removed from a list",
		Long: "Shows the to-dos that were removed from a list. " +
			"They are kept for 30 days unless the cluster is set otherwise. " +
			"'todo restore' brings them back, 'todo rm --purge' deletes some permanently, and --empty all of them.",
		Example: "  todo trash bob\n  todo restore bob 3\n  todo rm bob 3 --purge\n  todo trash bob --empty",
		Args:    cobra.MaximumNArgs(1), ValidArgsFunction: a.listNames,
	}

	cmd.Flags().BoolVar(&empty, "empty", false, "delete all to-dos in the list's trash permanently")
	yesFlag(cmd, &yes)

	return a.readCommand(cmd, &opt, func(ctx context.Context, c *api.Client, cmd *cobra.Command, args []string) error {
		list, err := a.listOrDefault(args)
		if err != nil {
			return err
		}
		list = a.fullListName(ctx, c, list)
		if empty {
			return a.emptyTrash(ctx, c, cmd, list, yes)
		}

		trashed, err := collect(c.AllTrash(ctx, list, opt))
		if err != nil {
			return err
		}

		trash := api.Trash{List: list, Trash: trashed}
		table := printable[api.Trashed]{
			jsonValue: trash,
			rows:      trash.Trash,
			header:    []string{"id", "removed", "with", "title"},
			cells: func(t api.Trashed) []string {
				// With is the ancestor whose removal took the to-do along, or 0.
				return []string{formatID(t.ID), a.formatTime(t.Deleted), cmp.Or(formatID(t.With), "-"), t.Title}
			},
		}
		if a.needsListName(cmd, list) { // the id alone would name a to-do of the default list
			cells := table.cells
			table.header = append([]string{"list"}, table.header...)
			table.cells = func(t api.Trashed) []string { return append([]string{typedList(list)}, cells(t)...) }
		}
		table.ifEmpty = "the trash is empty"
		table.pager = a.page
		return table.print(cmd, a.Output)
	})
}

// restoreCommand returns 'todo restore', which brings to-dos back from the trash.
func (a *app) restoreCommand() *cobra.Command {
	var opt api.WriteOptions
	cmd := &cobra.Command{
		Use: "restore WHICH", Short: "bring removed to-dos back from the trash",
		Long:    "Brings removed to-dos back from the trash, with their subtasks.",
		Example: "  todo restore bread\n  todo restore bob 3-5",
		Args:    cobra.MinimumNArgs(1), ValidArgsFunction: a.listNames,
	}

	return a.writeCommand(cmd, &opt, func(ctx context.Context, c *api.Client, cmd *cobra.Command, args []string) error {
		target, err := a.resolveTodos(ctx, c, cmd, args)
		if err != nil {
			return err
		}
		list, ids := target.list, target.ids

		if len(ids) == 1 {
			e, meta, err := c.RestoreEntry(ctx, list, ids[0], opt)
			if err != nil {
				return err
			}
			a.recordRev(cmd, list, meta.Rev, "restore "+e.Title)
			return a.printEntry(cmd, "restored", e)
		}

		return a.applyToEach(ctx, c, cmd, list, ids, api.Command{Op: "restore"}, "restored", opt)
	})
}
