package main

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/httpapi/api"
)

// bulk holds the flags that apply a command to all to-dos of a list that match a filter.
type bulk struct {
	filter string
	dryRun bool
	yes    bool // do not ask
}

func (b *bulk) addTo(cmd *cobra.Command) {
	cmd.Flags().StringVarP(&b.filter, "filter", "f", "",
		"all to-dos of the list that match `FILTER`, 1,000 at most; see 'todo filter --help'")
	cmd.Flags().BoolVarP(&b.dryRun, "dry-run", "n", false, "with --filter: show what would change, and change nothing")
	yesFlag(cmd, &b.yes)
}

// requested reports whether the flags request a bulk change.
func (b *bulk) requested() bool { return b.filter != "" || b.dryRun }

// changeMatches applies one atomic change to all to-dos that match --filter. At a terminal, it lists them and asks
// first, and then changes only those. action describes the change in the output, such as "removed".
func (a *app) changeMatches(
	ctx context.Context, c *api.Client, cmd *cobra.Command,
	args []string, flags bulk, change api.Bulk, action string, opt api.WriteOptions,
) error {
	list, err := a.bulkList(ctx, c, cmd, args, flags, opt)
	if err != nil {
		return err
	}
	if change.EntryPatch, err = a.adaptToZones(ctx, c, list, 0, change.EntryPatch); err != nil {
		return err
	}
	if err := resolveParentKey(ctx, c, list, cmd, &change.EntryPatch); err != nil {
		return err
	}

	change.Filter = flags.filter
	opt.TZ = zoneName(a.now())
	asksFirst := !flags.dryRun && !flags.yes && interactive(cmd)
	change.DryRun = flags.dryRun || asksFirst // a dry run finds the to-dos for the question
	res, meta, err := c.Bulk(ctx, list, change, opt)
	if err != nil {
		return err
	}
	if asksFirst && len(res.IDs) > 0 {
		return a.confirmBulk(ctx, c, cmd, list, res.IDs, change, action, opt)
	}

	if !change.DryRun {
		a.recordRev(cmd, list, meta.Rev, fmt.Sprint(action, " ", flags.filter))
	}
	printNodeRemark(cmd, meta)
	if flags.dryRun {
		action = "would be " + action
	}
	return a.printBulk(cmd, list, action, res)
}

// bulkList checks the command line of a bulk change, and returns its list.
func (a *app) bulkList(
	ctx context.Context, c *api.Client, cmd *cobra.Command, args []string, flags bulk, opt api.WriteOptions,
) (string, error) {
	switch {
	case flags.filter == "": // only --filter and --dry-run ask for a bulk change
		return "", cli.UsageError("--dry-run needs --filter")
	case opt.IfMatch != "":
		return "", cli.UsageError("--if-match takes one to-do")
	case len(args) > 1:
		return "", cli.UsageError("--filter takes a list and no ids")
	}
	list, err := a.listOrDefault(args)
	if err != nil {
		return "", err
	}
	if list != a.list && cmd.Flags().Changed("filter") { // without the flag, the caller has resolved the list
		cli.RemarkUnused(cmd, namesOtherList+list, "list")
	}
	hintAtFilter(cmd, flags.filter)
	a.changedList = a.fullListName(ctx, c, list)
	return a.changedList, nil
}

// printBulk prints a line such as "removed home 3" for each to-do that a bulk change affected, or would affect.
func (a *app) printBulk(cmd *cobra.Command, list, action string, res api.BulkResult) error {
	var todos []affected
	for _, id := range res.IDs {
		todos = append(todos, affected{list, id})
	}
	return a.printIDs(cmd, res, todos, func(w io.Writer) error {
		if len(todos) == 0 {
			fmt.Fprintln(cmd.ErrOrStderr(), noTodos)
		}
		for _, ref := range todos {
			if _, err := fmt.Fprintf(w, "%s %s %d\n", action, cli.Safe(ref.List), ref.ID); err != nil {
				return err
			}
		}
		return nil
	})
}

// maxRanges limits the number of ids and ranges in a message.
const maxRanges = 12

// formatRanges formats ids in command-line syntax: 1, 3, 4, 5 give "1 3-5". If that takes more than maxRanges parts,
// the text ends with " ... " and the last id.
func formatRanges(ids []uint64) string {
	var parts []string
	for i := 0; i < len(ids); {
		last := i
		for last+1 < len(ids) && ids[last+1] == ids[last]+1 {
			last++
		}
		part := formatID(ids[i])
		if last > i {
			part += "-" + formatID(ids[last])
		}
		i = last + 1
		if len(parts) == maxRanges-1 && i < len(ids) {
			return strings.Join(parts, " ") + " ... " + formatID(ids[len(ids)-1])
		}
		parts = append(parts, part)
	}
	return strings.Join(parts, " ")
}
