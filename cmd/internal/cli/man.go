package cli

import (
	"cmp"
	"os"
	"runtime/debug"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/cobra/doc"
)

// manCommand writes the manual pages, from the texts of --help. It is for packagers.
func manCommand() *cobra.Command {
	return &cobra.Command{
		Use: "man DIR", Short: "write the manual pages to a folder", Hidden: true, Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := os.MkdirAll(args[0], 0o755); err != nil {
				return err
			}
			root := cmd.Root()
			root.DisableAutoGenTag = true // keeps the output reproducible
			walkCommands(root, func(cmd *cobra.Command) {
				cmd.Example = strings.TrimRight(cmd.Example, "\n")
				// Markdown needs four more spaces for a block.
				cmd.Long = strings.ReplaceAll("\n"+cmp.Or(Reflow(cmd.Long, maxHelp), cmd.Short+"."), "\n  ", "\n      ")[1:]
			})

			name := root.Name()
			return doc.GenManTree(root, &doc.GenManHeader{
				Title:   strings.ToUpper(name),
				Section: "1",
				Source:  name + " " + Version(),
				Manual:  name,
				Date:    commitTime(),
			}, args[0])
		},
	}
}

// commitTime returns the time of the commit that the program was built from, or nil if that is not known.
func commitTime() *time.Time {
	info, _ := debug.ReadBuildInfo()
	if info == nil {
		return nil
	}
	for _, s := range info.Settings {
		if t, err := time.Parse(time.RFC3339, s.Value); err == nil && s.Key == "vcs.time" {
			return &t
		}
	}
	return nil
}
