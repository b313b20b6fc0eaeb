package change

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/cmd/todo/internal/app"
	"todod/cmd/todo/internal/journal"
	"todod/cmd/todo/internal/terminal"
	"todod/httpapi/api"
)

// prefixRemoval is one run of 'todo rm --prefix'.
type prefixRemoval struct {
	app          *app.App
	cmd          *cobra.Command
	list, prefix string
	purge        bool
	flags        bulk
}

var errTrashTooSmall = &cli.Error{Code: cli.Conflict, Err: errors.New(
	"nothing was deleted, because the trash holds only 100,000 keys and 256 MiB of values: " +
		"use a longer prefix, or delete them permanently with --purge")}

// removePrefix deletes the keys that begin with --prefix. The node decides which those are, first in a dry run.
func removePrefix(ctx context.Context, c *api.Client, r prefixRemoval, args []string, opt api.WriteOptions) error {
	if err := r.readCommandLine(args, opt); err != nil {
		return err
	}
	r.app.ChangedList = r.list

	plan, err := r.deleteInParts(ctx, c, api.PartsOptions{DryRun: true})
	if err == nil && len(plan.Deleted) == 0 { // a missing list looks like an empty one
		_, _, err = c.List(ctx, r.list, api.ReadOptions{})
	}
	switch {
	case err != nil:
		return err
	case !r.purge && !plan.fitsTrash():
		return errTrashTooSmall
	case r.flags.dryRun:
		return r.print(plan)
	}

	asked, err := r.confirm(plan)
	if err != nil {
		return err
	}
	var unchanged api.PartsOptions
	if asked { // the keys may have changed while the question waited
		unchanged.AsOf = plan.asOf
	}
	done, err := r.deleteInParts(ctx, c, unchanged)
	if err := r.record(done, err); err != nil {
		return err
	}
	return r.print(done)
}

// readCommandLine sets the list and the prefix. It takes the list as typed and ignores the default list, as 'todo put' does.
func (r *prefixRemoval) readCommandLine(args []string, opt api.WriteOptions) error {
	r.prefix = r.cmd.Flag("prefix").Value.String()
	if cli.Typed(r.cmd, "list") {
		args = slices.Insert(args, 0, r.app.List)
	}
	all, _ := r.cmd.Flags().GetBool("all")

	switch {
	case r.prefix == "":
		return cli.UsageError("--prefix is empty: name the beginning of the keys, or delete the whole list with --all")
	case all || r.flags.filter != "":
		return cli.UsageError("give only one of --prefix, --filter and --all")
	case len(args) != 1:
		return cli.UsageError("write 'todo rm LIST --prefix TEXT', with a list and no ids")
	case opt.IfMatch != "":
		return cli.UsageError("--if-match takes one to-do")
	case opt.Key != "":
		return cli.UsageError("--prefix deletes the keys that exist each time it runs: leave out --idempotency-key")
	}
	r.list = args[0]
	return nil
}

// confirm shows the first keys at a terminal, and asks whether to delete them. A script must confirm a purge with --yes.
func (r *prefixRemoval) confirm(plan prefixPlan) (asked bool, err error) {
	atTerminal := terminal.Interactive(r.cmd)
	if r.flags.yes || atTerminal && len(plan.Deleted) == 0 {
		return false, nil
	}

	if atTerminal {
		for _, key := range plan.Deleted[:min(len(plan.Deleted), app.MaxHints)] {
			fmt.Fprintln(r.cmd.ErrOrStderr(), "  "+cli.Safe(key))
		}
		if more := len(plan.Deleted) - app.MaxHints; more > 0 {
			terminal.PrintHint(r.cmd, "  ... and %d more", more)
		}
	}
	if r.purge {
		return atTerminal, terminal.ConfirmPurge(r.cmd, false, r.describePurge(plan, "Delete", "move")+"?")
	}
	return atTerminal, terminal.AskToConfirm(r.cmd, r.describe(plan)+" would be removed"+plan.describeEnded()+". Continue?")
}

// describe returns a text such as "3 keys of app with 1 done subtask".
func (r *prefixRemoval) describe(plan prefixPlan) string {
	text := cli.Count(len(plan.Deleted), "key", "keys") + " of " + cli.Safe(r.list)
	if plan.Subtasks > 0 {
		text += " with " + cli.Count(plan.Subtasks, "done subtask", "done subtasks")
	}
	return text
}

// describePurge returns a text such as "deleted 2 keys of app permanently, and moved 1 to-do to the trash", with the given verbs.
func (r *prefixRemoval) describePurge(plan prefixPlan, deleteVerb, moveVerb string) string {
	if len(plan.Trashed) == 0 {
		return deleteVerb + " " + r.describe(plan) + " permanently"
	}
	values := cli.Count(len(plan.Deleted)-len(plan.Trashed), "key", "keys")
	toDos := cli.Count(len(plan.Trashed)+plan.Subtasks, "to-do", "to-dos")
	return fmt.Sprintf("%s %s of %s permanently, and %s %s to the trash", deleteVerb, values, cli.Safe(r.list), moveVerb, toDos)
}

// record notes the parts of a deletion as one step for 'todo undo'. It returns err, the error of the last part, with advice.
func (r *prefixRemoval) record(done prefixPlan, err error) error {
	advice := "run the command again"
	switch {
	case len(done.revs) == 0:
		if err == nil {
			r.app.UnrecordedOutcome = app.ChangedNothing
		}
		return err
	case r.purge:
		r.app.RecordIrreversible(r.cmd, r.list, "rm --purge --prefix "+r.prefix)
	case len(done.undoable) == 0:
		r.app.RecordIrreversible(r.cmd, r.list, "rm --prefix "+r.prefix)
	default:
		r.app.Record(r.cmd, journal.Step{List: r.list, Revs: done.undoable, What: "rm --prefix " + r.prefix})
		advice += ", or run 'todo undo'"
	}
	if err != nil {
		return app.PartlyDone(err, "some keys were deleted: "+advice)
	}
	return nil
}

// removedKeys is the JSON of 'todo rm --prefix'.
type removedKeys struct {
	List    string   `json:"list"`
	Deleted []string `json:"deleted"`
	Kept    []string `json:"kept,omitempty"`
	Ended   []string `json:"ended,omitempty"` // those of Deleted that have skipped the trash, because they had a lifetime
}

// removedKey is a row of the other formats.
type removedKey struct {
	List string `json:"list"`
	Key  string `json:"key"`
}

// print names the keys that were kept, and prints those that were deleted. As text it only counts them, except in a dry run.
func (r *prefixRemoval) print(plan prefixPlan) error {
	for _, key := range plan.Kept {
		terminal.PrintHint(r.cmd, "kept %s, because it has open subtasks or is a step of an open repeat; 'todo rm %s %s' removes it anyway",
			key, terminal.ShellWord(r.list), terminal.ShellWord("key:"+key))
	}
	for _, key := range plan.Trashed {
		terminal.PrintHint(r.cmd, "%s is a to-do, which goes to the trash instead", key)
	}
	for _, key := range plan.Changed {
		terminal.PrintHint(r.cmd, "kept %s, because it was put or changed after the question", key)
	}

	result := terminal.Result[removedKey]{
		JSONValue: removedKeys{List: r.list, Deleted: plan.Deleted, Kept: slices.Concat(plan.Kept, plan.Changed), Ended: plan.Ended},
		Header:    []string{"list", "key"},
		Cells:     func(row removedKey) []string { return []string{row.List, row.Key} },
		Text:      func(w io.Writer) error { return r.writeText(w, plan) },
	}
	for _, key := range plan.Deleted {
		result.Rows = append(result.Rows, removedKey{r.list, key})
	}
	if len(plan.Kept)+len(plan.Changed) == 0 {
		result.IfEmpty = fmt.Sprintf("no key of the list %s begins with %q", r.list, r.prefix)
	}
	return result.Print(r.cmd, r.app.Output)
}

func (r *prefixRemoval) writeText(w io.Writer, plan prefixPlan) error {
	out := bufio.NewWriter(w) // Flush reports failures
	switch {
	case r.flags.dryRun:
		for _, key := range plan.Deleted {
			fmt.Fprintln(out, "would be removed", cli.Safe(r.list), cli.Safe("key:"+key))
		}
		if len(plan.Ended) > 0 {
			fmt.Fprintln(out, cli.Count(len(plan.Ended), "key", "keys"), "with a lifetime would be deleted permanently")
		}
		if plan.Subtasks > 0 {
			fmt.Fprintln(out, cli.Count(plan.Subtasks, "done subtask", "done subtasks"), "would go too")
		}
	case r.purge:
		fmt.Fprintln(out, r.describePurge(plan, "deleted", "moved"))
	default:
		fmt.Fprintln(out, "removed", r.describe(plan)+plan.describeEnded())
	}
	return out.Flush()
}
