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

// setDoneCommand gives cmd the flags and body of 'todo done', or of 'todo undone' if done is false. The command changes
// the matches of a filter, several named to-dos, or a single one.
func (a *app) setDoneCommand(done bool, cmd *cobra.Command) *cobra.Command {
	var opt api.WriteOptions
	var bulkFlags bulk
	var doneDate string
	if done {
		cmd.Flags().StringVar(&doneDate, "at", "", "the `DATE` on which it was done, if that was earlier; a repeat goes on from there")
		_ = cmd.RegisterFlagCompletionFunc("at", cobra.NoFileCompletions)
	}

	cmd.Args = cobra.ArbitraryArgs
	cmd.ValidArgsFunction = a.listAndIDNames
	bulkFlags.addTo(cmd)

	return a.writeCommand(cmd, &opt, func(ctx context.Context, c *api.Client, cmd *cobra.Command, args []string) error {
		action := didNotDone
		if done {
			action = didDone
			opt.TZ = zoneName(a.now()) // the next date may be counted from today
		}

		patch := api.EntryPatch{Done: &done}
		var err error
		if doneDate != "" && bulkFlags.requested() {
			return cli.UsageError("--at needs ids, not --filter")
		} else if doneDate != "" {
			if opt.At, err = a.doneAt(ctx, c, doneDate); err != nil {
				return err
			}
		}

		if bulkFlags.requested() {
			return a.changeMatches(ctx, c, cmd, args, bulkFlags, api.Bulk{Op: "patch", EntryPatch: patch}, action, opt)
		}

		target, err := a.resolveTodos(ctx, c, cmd, args)
		if err != nil {
			return err
		}
		if len(target.ids) > 1 {
			return a.applyToEach(ctx, c, cmd, target.list, target.ids, api.Command{Op: "patch", EntryPatch: patch}, action, opt)
		}

		entry, meta, err := c.PatchEntry(ctx, target.list, target.ids[0], patch, a.confirmed.withETag(opt, target.ids[0]))
		if err != nil {
			return err
		}
		a.recordRev(cmd, target.list, meta.Rev, action+" "+entry.Title)
		changed := meta.Rev > 0
		return a.printEntry(cmd, a.orAlreadyDone(action, done, changed), entry)
	})
}

// applyToEach applies a copy of template to each of the to-dos in one atomic batch, and prints the result. action
// describes the change in the output, such as "removed".
func (a *app) applyToEach(
	ctx context.Context, c *api.Client, cmd *cobra.Command,
	list string, ids []uint64, template api.Command, action string, opt api.WriteOptions,
) error {
	commands := slices.Repeat([]api.Command{template}, len(ids))
	for i, id := range ids {
		var err error
		if commands[i].EntryPatch, err = a.adaptToZones(ctx, c, list, id, template.EntryPatch); err != nil {
			return err
		}
	}
	res, err := a.sendEach(ctx, c, cmd, list, ids, commands, action, opt)
	if err != nil {
		return err
	}
	return a.printBatch(cmd, action, res)
}

// sendEach applies commands[i] to the to-do ids[i], all in one atomic batch, and records the batch for undo. It prints
// no result.
func (a *app) sendEach(
	ctx context.Context, c *api.Client, cmd *cobra.Command,
	list string, ids []uint64, commands []api.Command, action string, opt api.WriteOptions,
) (api.BatchResult, error) {
	var batch api.Batch
	for i, id := range ids {
		command := commands[i]
		command.List = list
		command.ID = id
		command.IfMatch = a.confirmed.ifMatch(id)
		batch.Commands = append(batch.Commands, command)
	}
	res, meta, err := c.Batch(ctx, batch, opt)
	if err != nil {
		return res, nameTodo(a.confirmed.explain(err), list, ids)
	}
	// The journal says "moved 1 3-5" for the action "moved to".
	a.recordRev(cmd, list, meta.Rev, strings.TrimSuffix(action, " to")+" "+formatRanges(ids))
	return res, nil
}

// nameTodo rewrites a batch error in place: "commands[0]: reason" becomes "7: reason" if ids[0] is 7. If the list does
// not exist, the message names the list instead.
func nameTodo(err error, list string, ids []uint64) error {
	var index int
	apiErr := api.AsError(err)
	if apiErr == nil {
		return err
	}
	if _, scanErr := fmt.Sscanf(apiErr.Detail, "commands[%d]: ", &index); scanErr != nil || index >= len(ids) {
		return err
	}
	_, reason, _ := strings.Cut(apiErr.Detail, ": ")
	apiErr.Detail = formatID(ids[index]) + ": " + reason
	if apiErr.Reason == "no_list" {
		apiErr.Detail = list + ": " + reason
	}
	return err
}
