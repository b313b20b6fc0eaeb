package change

import (
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/cmd/todo/internal/app"
	"todod/cmd/todo/internal/terminal"
	"todod/fsm/todo"
	"todod/httpapi/api"
)

// remarkOnKeptTags names the tags that a change will keep only because their case differs from that of a tag to remove.
// Filters ignore case, but removal is exact, so that it can drop a stray spelling. It fails only if no node could
// answer, because the change itself reports any refusal.
func remarkOnKeptTags(ctx context.Context, a *app.App, c *api.Client, cmd *cobra.Command, list string, change api.Bulk) error {
	if len(change.RemoveTags) == 0 {
		return nil
	}
	query := api.EntriesQuery{Filter: change.Filter, TZ: app.ZoneName(a.Now()), Fields: []string{"tags"}, Limit: todo.MaxPage}
	matches, _, err := c.Entries(ctx, list, query, api.ReadOptions{}) // a change takes no more than a page
	if cli.Code(err) == cli.Retry {
		return err
	}

	var stored []string
	for _, e := range matches.Entries {
		stored = append(stored, e.Tags...)
	}
	for _, tag := range keptTags(stored, change) {
		terminal.PrintHint(cmd, "todo: the tag #%s stays: to remove it, write it with exactly these capitals", tag)
	}
	return nil
}

// keptTags returns the stored tags that differ only in case from a tag to remove that no to-do has. It leaves out the
// tags that the change names exactly.
func keptTags(stored []string, change api.Bulk) (kept []string) {
	add, _ := todo.Tags(change.AddTags) // the change reports an invalid tag
	remove, _ := todo.Tags(change.RemoveTags)
	for _, unwanted := range remove {
		if slices.Contains(stored, unwanted) {
			continue
		}
		for _, tag := range stored {
			isNamed := slices.Contains(add, tag) || slices.Contains(remove, tag)
			if strings.EqualFold(tag, unwanted) && !isNamed {
				kept = append(kept, tag)
			}
		}
	}
	slices.Sort(kept)
	return slices.Compact(kept)
}
