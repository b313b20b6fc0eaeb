package cli

import (
	"fmt"
	"io"
	"math"
	"strings"

	"github.com/spf13/cobra"
)

// maxHelp is the maximum width of --help. Longer lines are hard to read.
const maxHelp = 100

// layOutHelp makes the help list a command's own flags by group, and fit the terminal if out is one.
func layOutHelp(root *cobra.Command, out io.Writer) {
	flagsWidth := maxHelp
	if columns := Columns(out); columns > 0 {
		flagsWidth = 0 // pflag would break a line inside a command
		wrapHelp(root, min(columns, maxHelp))
	}

	// Reflowing the texts of all commands at the start would take longer than most commands do.
	printHelp := root.HelpFunc()
	root.SetHelpFunc(func(cmd *cobra.Command, args []string) {
		cmd.Long = Reflow(cmd.Long, maxHelp)
		printHelp(cmd, args)
	})

	addTemplateFuncs()
	patch := strings.NewReplacer(
		"Flags:\n{{.LocalFlags.FlagUsages", fmt.Sprint("{{flagsByGroup . ", flagsWidth),
		".InheritedFlags.FlagUsages", fmt.Sprint("flagUsages .InheritedFlags ", flagsWidth))
	root.SetUsageTemplate(patch.Replace(root.UsageTemplate()))
}

// wrapHelp makes the help of all commands fit width columns.
func wrapHelp(root *cobra.Command, width int) {
	printHelp := root.HelpFunc()
	root.SetHelpFunc(func(cmd *cobra.Command, args []string) {
		cmd.Long = Reflow(cmd.Long, math.MaxInt) // one line for each paragraph
		cmd.Example = liftComments(cmd.Example, width)

		out := cmd.OutOrStdout()
		var help strings.Builder
		cmd.SetOut(&help)
		printHelp(cmd, args)
		cmd.SetOut(out)
		fmt.Fprint(out, Wrap(help.String(), width, 0))
	})
}

// liftComments moves the comment of each example that is wider than width to a line above its command.
func liftComments(examples string, width int) string {
	lines := strings.Split(examples, "\n")
	for i, line := range lines {
		if command, comment, found := strings.Cut(line, "  # "); found && Width(line) > width {
			lines[i] = "  # " + comment + "\n" + strings.TrimRight(command, " ")
		}
	}
	return strings.Join(lines, "\n")
}
