package change

import (
	"context"
	"slices"

	"github.com/spf13/cobra"

	"todod/cmd/todo/internal/app"
	"todod/cmd/todo/internal/show"
	"todod/fsm/todo"
	"todod/httpapi/api"
)

// A move, a copy or a restore may bring a to-do into a list of values. These functions ask before that, but not for values.

// transfer is a move or a copy to a list.
type transfer struct {
	app    *app.App
	client *api.Client
	cmd    *cobra.Command
	to     string
	copies bool
	yes    bool // do not ask
}

// confirmIDs asks if one of the named entries of a list would arrive as a to-do.
func (t transfer) confirmIDs(ctx context.Context, list string, ids []uint64) error {
	return app.ConfirmArrival(ctx, t.client, t.cmd, t.to, t.yes, func() (bool, error) {
		var entries []api.Entry
		for _, id := range ids {
			e, _, err := t.client.Entry(ctx, list, id, api.ReadOptions{})
			if err != nil {
				return false, err
			}
			entries = append(entries, e)
		}
		return t.bringsToDo(ctx, list, entries)
	})
}

// confirmMatches is confirmIDs for the entries that match a filter. args name their list.
func (t transfer) confirmMatches(ctx context.Context, args []string, filter string) error {
	return app.ConfirmArrival(ctx, t.client, t.cmd, t.to, t.yes, func() (bool, error) {
		list, err := t.app.ListOrDefault(args)
		if err != nil {
			return false, err
		}
		list = t.app.FullListName(ctx, t.client, list)
		query := api.EntriesQuery{Filter: filter, TZ: app.ZoneName(t.app.Now()), Limit: todo.MaxPage}
		entries, err := app.Collect(t.client.AllEntries(ctx, list, query, api.ReadOptions{}))
		if err != nil {
			return false, err
		}
		return t.bringsToDo(ctx, list, entries)
	})
}

// bringsToDo reports whether one of some entries of a list arrives as a to-do.
func (t transfer) bringsToDo(ctx context.Context, list string, entries []api.Entry) (bool, error) {
	if list == t.to { // a copy within a list has no key
		return t.copies && len(entries) > 0, nil
	}
	if slices.ContainsFunc(entries, func(e api.Entry) bool { return !show.IsValue(&e) }) {
		return true, nil
	}
	subtasks, err := show.Subtasks(ctx, t.client, list, app.IDsOf(entries), api.ReadOptions{})
	return len(subtasks) > 0, err
}

// confirmRestore asks if one of some entries in the trash of a list of values is a to-do.
func confirmRestore(ctx context.Context, c *api.Client, cmd *cobra.Command, list string, ids []uint64, yes bool) error {
	return app.ConfirmArrival(ctx, c, cmd, list, yes, func() (bool, error) {
		trash, err := app.Collect(c.AllTrash(ctx, list, api.ReadOptions{}))
		isToDo := func(t api.Trashed) bool {
			returns := slices.Contains(ids, t.ID) || slices.Contains(ids, t.With)
			return returns && !show.IsValue(&t.Entry)
		}
		return slices.ContainsFunc(trash, isToDo), err
	})
}
