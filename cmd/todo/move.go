package main

import (
	"context"
	"slices"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/httpapi/api"
)

func (a *app) mvCommand() *cobra.Command {
	var copies bool
	var opt api.WriteOptions
	var many bulk
	cmd := &cobra.Command{
		Use: "mv WHICH LIST", Short: "move to-dos to another list",
		Long: `Moves to-dos to another list, with their subtasks: either all of them or none. They get new ids
there; a command that uses an old id says where the to-do went.`,
		Example: "  todo mv bread work\n" +
			"  todo mv bob 1 3-5 alice\n" +
			"  todo mv 2 alice\n" +
			"  todo mv bob 1 alice --copy\n" +
			"  todo mv bob alice --filter '#alice'",
		Args: cobra.MinimumNArgs(1),
		ValidArgsFunction: func(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
			followsID := len(args) > 0 && isIDs(args[len(args)-1])
			typingID := prefix != "" && isIDs(prefix)
			if followsID && !typingID { // the destination comes next
				return a.completeLists(cmd, prefix), cobra.ShellCompDirectiveNoFileComp
			}
			return a.listAndIDNames(cmd, args, prefix)
		},
	}

	cmd.Flags().BoolVar(&copies, "copy", false, "copy them instead")
	many.flags(cmd)

	return a.writeCommand(cmd, &opt, func(ctx context.Context, c *api.Client, cmd *cobra.Command, args []string) error {
		to := a.resolveCase(ctx, c, args[len(args)-1])
		op, what := "move", "moved to"
		one := c.MoveEntry
		if copies {
			op, what = "copy", "copied to"
			one = c.CopyEntry
		}

		if many.requested() {
			if !many.dry {
				if _, err := a.confirmCreate(ctx, c, cmd, to, many.yes); err != nil {
					return err
				}
			}
			return a.bulk(ctx, c, cmd, args[:len(args)-1], many, api.Bulk{Op: op, To: to}, what+" "+cli.Safe(to)+":", opt)
		}

		t, err := a.which(ctx, c, cmd, args)
		if err != nil {
			return err
		}
		list, ids := t.list, t.ids
		created, err := a.confirmCreate(ctx, c, cmd, to, many.yes)
		if err != nil {
			return err
		}

		if len(ids) == 1 {
			e, meta, err := one(ctx, list, ids[0], to, a.confirmed.guard(opt, ids[0]))
			if err != nil {
				return err
			}
			a.recordRev(cmd, list, meta.Rev, op+" "+e.Title)
			a.printCreated(cmd, created, e.List)
			return a.printEntry(cmd, what, e)
		}

		err = a.batch(ctx, c, cmd, list, ids, api.Command{Op: op, To: to}, what, opt)
		a.printCreated(cmd, created && err == nil, to)
		return err
	})
}

func (a *app) orderCommand() *cobra.Command {
	var p api.Place
	var before, after idFlag
	var opt api.WriteOptions
	cmd := &cobra.Command{
		Use: "order WHICH", Short: "reorder the to-dos of a list",
		Long:    "Moves to-dos to another place in the order of their list.",
		Example: "  todo order bob 7 --first\n  todo order bob 3-5 --after 1\n  todo order bob 2 --before 7",
		Args:    cobra.MinimumNArgs(1), ValidArgsFunction: a.listAndIDNames,
	}

	f := cmd.Flags()
	f.BoolVar(&p.First, "first", false, "move them to the top")
	f.BoolVar(&p.Last, "last", false, "move them to the bottom")
	f.Var(&before, "before", "move them before `ID`")
	f.Var(&after, "after", "move them after `ID`")
	cmd.MarkFlagsMutuallyExclusive("first", "last", "before", "after")
	cmd.MarkFlagsOneRequired("first", "last", "before", "after")

	return a.writeCommand(cmd, &opt, func(ctx context.Context, c *api.Client, cmd *cobra.Command, args []string) error {
		t, err := a.which(ctx, c, cmd, args)
		if err != nil {
			return err
		}
		list, ids := t.list, t.ids

		if p.Before, err = before.in(ctx, c, list); err != nil {
			return err
		}
		if p.After, err = after.in(ctx, c, list); err != nil {
			return err
		}
		anchorID := p.Before + p.After // at most one of them is set
		if slices.Contains(ids, anchorID) {
			return cli.UsageError("a to-do cannot be moved before or after itself")
		}

		if len(ids) == 1 {
			e, meta, err := c.PlaceEntry(ctx, list, ids[0], p, a.confirmed.guard(opt, ids[0]))
			if err != nil {
				return err
			}
			a.recordRev(cmd, list, meta.Rev, "order "+e.Title)
			return a.printEntry(cmd, "placed", e)
		}

		commands := []api.Command{{Op: "place", Place: &p}}
		for _, previous := range ids[:len(ids)-1] {
			commands = append(commands, api.Command{Op: "place", Place: &api.Place{After: previous}})
		}
		res, err := a.sendEach(ctx, c, cmd, list, ids, commands, "order", opt)
		if err != nil {
			return err
		}
		return a.printBatch(cmd, "placed", res)
	})
}
