package main

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/httpapi/api"
)

func (a *app) doneCommand() *cobra.Command {
	return a.setDoneCommand(true, &cobra.Command{
		Use: "done WHICH", Short: "mark to-dos as done",
		Long: `Marks to-dos as done: either all of them or none. A to-do that repeats moves to its next date and
stays open.`,
		Example: "  todo done eggs\n  todo done 2\n  todo done bob 1 3-5\n  todo done bob --filter '#shop & today'",
	})
}

func (a *app) undoneCommand() *cobra.Command {
	return a.setDoneCommand(false, &cobra.Command{
		Use: "undone WHICH", Short: "mark to-dos as not done",
		Long:    "Marks to-dos as not done. A to-do that repeats is open already: 'todo reopen' takes back its last completion.",
		Example: "  todo undone eggs\n  todo undone bob 1 3-5",
	})
}

func (a *app) setDoneCommand(done bool, cmd *cobra.Command) *cobra.Command {
	var opt api.WriteOptions
	var many bulk
	var at string
	if done {
		cmd.Flags().StringVar(&at, "at", "", "the `DATE` on which it was done, if that was earlier; a repeat goes on from there")
		_ = cmd.RegisterFlagCompletionFunc("at", cobra.NoFileCompletions)
	}

	cmd.Args = cobra.ArbitraryArgs
	cmd.ValidArgsFunction = a.listAndIDNames
	many.flags(cmd)

	return a.writeCommand(cmd, &opt, func(ctx context.Context, c *api.Client, cmd *cobra.Command, args []string) error {
		what := didNotDone
		if done {
			what = didDone
			opt.TZ = zone(a.now()) // the next date may be counted from today
		}

		patch := api.EntryPatch{Done: &done}
		var err error
		if at != "" && many.requested() {
			return cli.UsageError("--at needs ids, not --filter")
		} else if at != "" {
			if opt.At, err = a.doneAt(ctx, c, at); err != nil {
				return err
			}
		}

		if many.requested() {
			return a.bulk(ctx, c, cmd, args, many, api.Bulk{Op: "patch", EntryPatch: patch}, what, opt)
		}

		t, err := a.which(ctx, c, cmd, args)
		if err != nil {
			return err
		}
		if len(t.ids) > 1 {
			return a.batch(ctx, c, cmd, t.list, t.ids, api.Command{Op: "patch", EntryPatch: patch}, what, opt)
		}

		e, meta, err := c.PatchEntry(ctx, t.list, t.ids[0], patch, a.confirmed.guard(opt, t.ids[0]))
		if err != nil {
			return err
		}
		a.recordRev(cmd, t.list, meta.Rev, what+" "+e.Title)
		changed := meta.Rev > 0
		return a.printEntry(cmd, a.orAlreadyDone(what, done, changed), e)
	})
}

// batch applies the same command to several to-dos atomically.
func (a *app) batch(
	ctx context.Context, c *api.Client, cmd *cobra.Command, list string, ids []uint64, one api.Command, what string, opt api.WriteOptions,
) error {
	commands := slices.Repeat([]api.Command{one}, len(ids))
	for i, id := range ids {
		var err error
		if commands[i].EntryPatch, err = a.typedFor(ctx, c, list, id, one.EntryPatch); err != nil {
			return err
		}
	}
	res, err := a.sendEach(ctx, c, cmd, list, ids, commands, what, opt)
	if err != nil {
		return err
	}
	return a.printBatch(cmd, what, res)
}

// sendEach applies a command to each id atomically, and prints nothing.
func (a *app) sendEach(
	ctx context.Context, c *api.Client, cmd *cobra.Command,
	list string, ids []uint64, commands []api.Command, what string, opt api.WriteOptions,
) (api.BatchResult, error) {
	var b api.Batch
	for i, id := range ids {
		each := commands[i]
		each.List = list
		each.ID = id
		each.IfMatch = a.confirmed.ifMatch(id)
		b.Commands = append(b.Commands, each)
	}
	res, meta, err := c.Batch(ctx, b, opt)
	if err != nil {
		return res, nameTodo(a.confirmed.explain(err), list, ids)
	}
	a.recordRev(cmd, list, meta.Rev, strings.TrimSuffix(what, " to")+" "+formatRanges(ids))
	return res, nil
}

// nameTodo replaces the command index in a batch error with the id of the to-do, or with the list if that is missing.
func nameTodo(err error, list string, ids []uint64) error {
	var at int
	e := api.AsError(err)
	if e == nil {
		return err
	}
	if _, scanErr := fmt.Sscanf(e.Detail, "commands[%d]: ", &at); scanErr != nil || at >= len(ids) {
		return err
	}
	_, reason, _ := strings.Cut(e.Detail, ": ")
	e.Detail = id(ids[at]) + ": " + reason
	if e.Reason == "no_list" {
		e.Detail = list + ": " + reason
	}
	return err
}
