package transfer

import (
	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/cmd/todo/internal/app"
	"todod/cmd/todo/internal/terminal"
)

// listUnlessAll checks that the arguments are at most a list and a file. minFiles is 0 or 1. With --all there is no
// list.
func listUnlessAll(all *bool, minFiles int) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if *all && (len(args) < minFiles || len(args) > 1) {
			return cli.UsageError("--all takes a file and no list")
		}
		return cobra.RangeArgs(minFiles, 2)(cmd, args)
	}
}

// supplyList makes cmd get the impliedList as its first argument, if the line has only its minFiles files and no --all.
func supplyList(a *app.App, cmd *cobra.Command, all *bool, minFiles int) *cobra.Command {
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if *all || len(args) > minFiles {
			return run(cmd, args)
		}
		list, err := impliedList(a, cmd)
		if err != nil {
			return err
		}
		return run(cmd, append([]string{list}, args...))
	}
	return cmd
}

// impliedList returns the list of a typed --list. Only a person gets the default list, and is told so, because a script's
// unset variable must not choose a list.
func impliedList(a *app.App, cmd *cobra.Command) (string, error) {
	isTyped := cli.Typed(cmd, "list")
	switch {
	case a.List != "" && isTyped:
		return a.List, nil
	case a.List != "" && a.AllowsGuessing(cmd):
		terminal.PrintHint(cmd, "using the default list %s", a.List)
		return a.List, nil
	case a.List != "":
		return "", cli.UsageError("no list is named, and the default list counts only at a terminal, " +
			"without a redirection or --yes: name one first, or use --all")
	}
	return "", cli.UsageError("no list is named: name one first, or use --all")
}
