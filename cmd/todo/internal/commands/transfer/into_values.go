package transfer

import (
	"context"
	"slices"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/cmd/todo/internal/app"
	"todod/cmd/todo/internal/show"
	"todod/cmd/todo/internal/terminal"
	"todod/httpapi/api"
)

// confirmReveal asks at a terminal before an import makes a list of values an ordinary one. Only a dry run can tell that, so
// it calls preview if the import may reach such a list.
func confirmReveal(
	ctx context.Context, c *api.Client, cmd *cobra.Command, list string, flags *importFlags, preview func() (api.ImportReport, error),
) (asked bool, err error) {
	if flags.yes || flags.DryRun || !terminal.Interactive(cmd) {
		return false, nil
	}
	lists := make([]api.List, 1)
	if flags.all {
		lists, err = app.Collect(c.AllLists(ctx, "", api.ReadOptions{}))
	} else {
		lists[0], _, err = app.LookUpList(ctx, c, list)
	}
	if err != nil || !slices.ContainsFunc(lists, func(l api.List) bool { return show.HiddenValues(l) > 0 }) {
		return false, err
	}

	report, err := preview()
	if e := api.AsError(err); e != nil && e.Import != nil { // the import stores what comes before a fault, and reports that
		report, err = *e.Import, nil
	}
	if err != nil || report.RevealedValues == 0 {
		return false, err
	}
	remarkRevealed(cmd, &report)
	return true, terminal.AskToConfirm(cmd, "Continue?")
}

// remarkRevealed says how many values reach phones because of an import, if any do.
func remarkRevealed(cmd *cobra.Command, report *api.ImportReport) {
	if report.RevealedValues > 0 {
		terminal.PrintHint(cmd, "todo: the file's to-dos make a list of values an ordinary list, so that %s phones",
			cli.Count(report.RevealedValues, "value reaches", "values reach"))
	}
}
