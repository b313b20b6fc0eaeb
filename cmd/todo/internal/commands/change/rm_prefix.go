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

var errNewSubtask = &cli.Error{Code: cli.Conflict, Err: errors.New("the subtasks of a key have just changed: run the command again")}

// removePrefix deletes the keys that begin with --prefix. It reads them first, so it ends even if a program keeps adding keys.
func removePrefix(ctx context.Context, c *api.Client, r prefixRemoval, args []string, opt api.WriteOptions) error {
	if err := r.readCommandLine(args, opt); err != nil {
		return err
	}
	r.app.ChangedList = r.list

	plan, err := r.plan(ctx, c, nil)
	if err != nil {
		return err
	}
	if r.flags.dryRun {
		return r.print(plan)
	}

	asked, err := r.confirm(plan)
	if asked && err == nil { // the keys may have changed while the question waited
		plan, err = r.plan(ctx, c, plan.etags)
	}
	if err != nil {
		return err
	}

	if err := r.send(ctx, c, plan); err != nil {
		return err
	}
	return r.print(plan)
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

// plan is planPrefix, but refuses a plan that the trash cannot hold.
func (r *prefixRemoval) plan(ctx context.Context, c *api.Client, shown map[string]string) (prefixPlan, error) {
	plan, err := planPrefix(ctx, c, r.list, r.prefix, shown)
	if err == nil && !r.purge && !plan.fitsTrash() {
		err = errTrashTooSmall
	}
	return plan, err
}

// confirm shows the first keys at a terminal, and asks whether to delete them. A script must confirm a purge with --yes.
func (r *prefixRemoval) confirm(plan prefixPlan) (asked bool, err error) {
	atTerminal := terminal.Interactive(r.cmd)
	if r.flags.yes || atTerminal && len(plan.deleted) == 0 {
		return false, nil
	}

	if atTerminal {
		for _, key := range plan.deleted[:min(len(plan.deleted), app.MaxHints)] {
			fmt.Fprintln(r.cmd.ErrOrStderr(), "  "+cli.Safe(key))
		}
		if more := len(plan.deleted) - app.MaxHints; more > 0 {
			terminal.PrintHint(r.cmd, "  ... and %d more", more)
		}
	}
	if r.purge {
		return atTerminal, terminal.ConfirmPurge(r.cmd, false, "Delete "+r.describe(plan)+" permanently?")
	}
	return atTerminal, terminal.AskToConfirm(r.cmd, r.describe(plan)+" would be removed. Continue?")
}

// describe returns a text such as "3 keys of app with 1 done subtask".
func (r *prefixRemoval) describe(plan prefixPlan) string {
	text := cli.Count(len(plan.deleted), "key", "keys") + " of " + cli.Safe(r.list)
	if plan.subtasks > 0 {
		text += " with " + cli.Count(plan.subtasks, "done subtask", "done subtasks")
	}
	return text
}

// send deletes the keys of a plan, and records all parts as one step for 'todo undo'.
func (r *prefixRemoval) send(ctx context.Context, c *api.Client, plan prefixPlan) error {
	deletes := make([]api.Command, len(plan.roots))
	for i, id := range plan.roots {
		deletes[i] = api.Command{Op: "delete", List: r.list, ID: id, MissingOK: true, Purge: r.purge}
	}
	revs, err := app.SendInParts(ctx, c, deletes, api.WriteOptions{SubtasksAsOf: plan.rev})
	if errors.Is(err, api.CodePrecondition) {
		err = errNewSubtask
	}

	advice := "run the command again"
	switch {
	case len(revs) == 0:
		if err == nil {
			r.app.UnrecordedOutcome = app.ChangedNothing
		}
		return err
	case r.purge:
		r.app.RecordIrreversible(r.cmd, r.list, "rm --purge --prefix "+r.prefix)
	default:
		r.app.Record(r.cmd, journal.Step{List: r.list, Revs: revs, What: "rm --prefix " + r.prefix})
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
}

// removedKey is a row of the other formats.
type removedKey struct {
	List string `json:"list"`
	Key  string `json:"key"`
}

// print names the keys that were kept, and prints those that were deleted. As text it only counts them, except in a dry run.
func (r *prefixRemoval) print(plan prefixPlan) error {
	for _, key := range plan.needed {
		terminal.PrintHint(r.cmd, "kept %s, because it has open subtasks; 'todo rm %s %s' removes it anyway",
			key, terminal.ShellWord(r.list), terminal.ShellWord("key:"+key))
	}
	for _, key := range plan.changed {
		terminal.PrintHint(r.cmd, "kept %s, because it was put or changed after the question", key)
	}

	result := terminal.Result[removedKey]{
		JSONValue: removedKeys{List: r.list, Deleted: plan.deleted, Kept: slices.Concat(plan.needed, plan.changed)},
		Header:    []string{"list", "key"},
		Cells:     func(row removedKey) []string { return []string{row.List, row.Key} },
		Text:      func(w io.Writer) error { return r.writeText(w, plan) },
	}
	for _, key := range plan.deleted {
		result.Rows = append(result.Rows, removedKey{r.list, key})
	}
	if len(plan.needed)+len(plan.changed) == 0 {
		result.IfEmpty = fmt.Sprintf("no key of the list %s begins with %q", r.list, r.prefix)
	}
	return result.Print(r.cmd, r.app.Output)
}

func (r *prefixRemoval) writeText(w io.Writer, plan prefixPlan) error {
	out := bufio.NewWriter(w) // Flush reports failures
	switch {
	case r.flags.dryRun:
		for _, key := range plan.deleted {
			fmt.Fprintln(out, "would be removed", cli.Safe(r.list), cli.Safe("key:"+key))
		}
		if plan.subtasks > 0 {
			fmt.Fprintln(out, cli.Count(plan.subtasks, "done subtask", "done subtasks"), "would go too")
		}
	case r.purge:
		fmt.Fprintln(out, "deleted", r.describe(plan), "permanently")
	default:
		fmt.Fprintln(out, "removed", r.describe(plan))
	}
	return out.Flush()
}
