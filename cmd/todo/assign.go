package main

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/httpapi/api"
)

// peopleFields are the fields that name people.
var peopleFields = []field{
	stringField("assignee", "Assignee", "`NAME` of the person who is to do it, or me", asTyped),
	{"rotation", "Rotation", "rotation", "`NAME,NAME...` take turns at a to-do that repeats", func(e api.Entry) string {
		return strings.Join(e.Rotation, ", ")
	},
		func(_ *app, p *api.EntryPatch, v string) error {
			names := append([]string{}, strings.Fields(strings.ReplaceAll(v, ",", " "))...)
			p.Rotation = &names
			return nil
		}},
}

// assignFirstTurn gives the first turn to the first person of a new rotation, unless somebody is assigned.
func assignFirstTurn(p *api.EntryPatch, assignee string) {
	if p.Rotation != nil && len(*p.Rotation) > 0 && p.Assignee == nil && assignee == "" {
		p.Assignee = &(*p.Rotation)[0]
	}
}

// mineCommand returns 'todo mine', which prints the open to-dos that are assigned to the user.
func (a *app) mineCommand() *cobra.Command {
	var opt api.ReadOptions
	var layout string
	cmd := &cobra.Command{
		Use: "mine", Short: "show the open to-dos that are assigned to you",
		Example: "  todo edit home 1 --assignee me\n  todo mine\n  todo filter open assignee:eve      # those of somebody else",
		Args:    cobra.NoArgs,
	}
	viewFlag(cmd, &layout)
	return a.readCommand(cmd, &opt, func(ctx context.Context, c *api.Client, cmd *cobra.Command, _ []string) error {
		if err := cli.NeedVersion(ctx, c, cli.AssigneesVersion, cli.Feature{Name: "assigning", Exit: cli.Conflict}); err != nil {
			return err
		}
		sel := selection{query: api.EntriesQuery{Filter: "open & assignee:me", TZ: zoneName(a.now())}}
		return a.showList(ctx, c, cmd, a.fullListName(ctx, c, a.namedList(cmd)), sel, opt, layout)
	})
}
