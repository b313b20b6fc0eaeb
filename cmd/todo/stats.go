package main

import (
	"context"
	"errors"
	"io"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/cmd/todo/show"
	"todod/httpapi/api"
)

// statsCommand returns 'todo stats', which prints counts of the to-dos of one list or of all lists.
func (a *app) statsCommand() *cobra.Command {
	var opt api.ReadOptions
	cmd := &cobra.Command{
		Use: "stats [LIST]", Short: "count to-dos: open, overdue, done, by priority and tag",
		Example: "  todo stats\n  todo stats bob -o json",
		Args:    cobra.MaximumNArgs(1), ValidArgsFunction: a.listNames,
	}
	return a.readCommand(cmd, &opt, func(ctx context.Context, c *api.Client, cmd *cobra.Command, args []string) error {
		sel := selection{query: api.EntriesQuery{Fields: []string{"id", "list", "done", "date", "time", "tz", "priority", "tags", "completed"}}}
		list := a.fullListName(ctx, c, a.namedList(cmd, args...))
		_, entries, err := a.fetchEntries(ctx, c, list, sel, opt)
		if err != nil {
			return err
		}
		if list != "" && len(entries) == 0 {
			if _, _, err := c.List(ctx, list, opt); errors.Is(err, api.CodeNotFound) {
				printHint(cmd, "todo: there is no list %q: 'todo lists' shows the names, and 'todo stats' counts all lists", list)
			}
		}

		counts := show.Count(entries, a.timeOptions())
		rows := counts.Rows()
		return printable[[]string]{
			jsonValue: counts, rows: rows, header: []string{"what", "to-dos"}, cells: func(row []string) []string { return row },
			text: func(w io.Writer) error { return cli.Table(w, rows) },
		}.print(cmd, a.Output)
	})
}
