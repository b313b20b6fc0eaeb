// Package transfer has 'todo import' and 'todo export'.
package transfer

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/cmd/todo/internal/app"
	"todod/cmd/todo/internal/commands/comments"
	"todod/cmd/todo/internal/terminal"
	"todod/httpapi/api"
	"todod/httpapi/format"
)

// zipFormat names the export that has the JSON and the attached files.
const zipFormat = "zip"

func exportFormats() []string { return append(format.Names(), zipFormat) }

// exportFormat returns the format of an export: that of --format, of the file's name or of a typed --output, or else JSON.
func exportFormat(cmd *cobra.Command, name, file, output string) (string, error) {
	if err := checkFormat(name, exportFormats()); err != nil {
		return "", err
	}
	name = cmp.Or(name, formatOfFile(file))
	switch {
	case !cli.Typed(cmd, "output"):
		return cmp.Or(name, format.JSON), nil
	case name == "" && !slices.Contains(exportFormats(), output):
		return "", cli.UsageError("an export cannot be written as %s: give --format, with one of %s",
			output, strings.Join(exportFormats(), ", "))
	case name == "":
		return output, nil
	case name != output:
		cli.RemarkUnused(cmd, "--format or the name of the file chooses "+name, "output")
	}
	return name, nil
}

// formatOfFile returns the format that the suffix of a file stands for, or "".
func formatOfFile(file string) string {
	for _, name := range exportFormats() {
		if suffix := format.Find(name).Suffix; suffix != "" && strings.EqualFold(filepath.Ext(file), suffix) {
			return name
		}
	}
	return ""
}

func checkFormat(name string, names []string) error {
	if name != "" && !slices.Contains(names, name) {
		return cli.UsageError("--format must be one of %s", strings.Join(names, ", "))
	}
	return nil
}

func formatFlag(cmd *cobra.Command, name *string, names []string, otherwise string) {
	cmd.Flags().StringVar(name, "format", "", "`FORMAT`: "+strings.Join(names, ", ")+"; by default "+otherwise)
	_ = cmd.RegisterFlagCompletionFunc("format", cobra.FixedCompletions(names, cobra.ShellCompDirectiveNoFileComp))
}

// listAndFile returns the completion of a list and then a file.
func listAndFile(a *app.App) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
		if len(args) == 0 && !cli.Given(cmd.Flag("list")) && !cli.Given(cmd.Flag("all")) {
			return a.CompleteLists(cmd, prefix), cobra.ShellCompDirectiveNoFileComp
		}
		return nil, cobra.ShellCompDirectiveDefault
	}
}

// ExportCommand returns 'todo export', which writes one list or all own lists to a file or to standard output.
func ExportCommand(a *app.App) *cobra.Command {
	var name, filesDir string
	var all bool
	var opt api.ReadOptions
	cmd := &cobra.Command{
		Use: "export [LIST [FILE]]", Short: "write a list to a file or to standard output",
		Long: `Writes a list as it is at one moment. An existing file is replaced only once the export is complete. Devices and pipes are written to.
Without an argument, it writes the list of --list, or at a terminal the default list.

--all in place of LIST writes all lists that you own as one ZIP or JSON file, which 'todo import --all' reads.

A ZIP has everything but values with a lifetime, and 'todo import' brings it back.
JSON lacks the attached files. --attachments saves those as DIR/LIST/ID/NUMBER-NAME.
Standard error says what the file leaves out.`,
		Example: "  todo export bob bob.json\n" +
			"  todo export bob bob.ics\n" +
			"  todo export bob --format taskwarrior | task import\n" +
			"  todo export --all lists.zip",
		Args: listUnlessAll(&all, 0), ValidArgsFunction: listAndFile(a),
	}
	formatFlag(cmd, &name, exportFormats(), "from the name of the file or --output, else json")
	cmd.Flags().BoolVar(&all, "all", false, "export all lists that you own")
	cmd.Flags().StringVar(&filesDir, "attachments", "", "also download the attached files into the folder `DIR`")
	_ = cmd.MarkFlagDirname("attachments")
	a.ReadCommand(cmd, &opt, func(ctx context.Context, c *api.Client, cmd *cobra.Command, args []string) error {
		list, file := "", ""
		onlyFile := all && len(args) == 1
		if len(args) == 2 || onlyFile {
			file = args[len(args)-1]
		}
		name, err := exportFormat(cmd, name, file, a.Output)
		if err != nil {
			return err
		}
		if isFileName(file) { // the node may take long to prepare the file
			cli.ShowProgress(cmd.ErrOrStderr(), "preparing the export")
			defer cli.EndProgress(cmd.ErrOrStderr())
		}
		var download *api.Download
		switch {
		case !all:
			list = a.FullListName(ctx, c, args[0])
			download, err = c.Export(ctx, list, name, app.ZoneName(a.Now()), opt)
		case name == zipFormat:
			download, err = c.ExportAllZIP(ctx, opt)
		case name != format.JSON:
			err = cli.UsageError("--all writes only JSON and ZIP: name a .json or .zip file, or export one list as %s", name)
		default:
			download, err = c.ExportAll(ctx, opt)
		}
		if err != nil {
			return err
		}
		defer download.Close()
		if isOutOfDate := download.Consistency == "stale" && opt.Consistency == ""; isOutOfDate {
			cli.WarnOutOfDate(cmd.ErrOrStderr(), "export")
			// The attachments must fit the export. Another node may have other to-dos under the same IDs.
			opt.Consistency = "stale"
			if c, err = c.At(download.Addr); err != nil {
				return err
			}
		}

		if err := saveExport(cmd, file, download); err != nil {
			return err
		}
		hintAtSuffix(a, cmd, file, name)
		leftOut := download.LeftOut()
		if filesDir != "" { // the attachments are saved below
			delete(leftOut, "attachments")
		}
		printOmissions(ctx, c, cmd.ErrOrStderr(), leftOut, opt)
		if filesDir == "" {
			return nil
		}
		return comments.ExportAttachments(ctx, c, cmd, list, filesDir, opt)
	})
	return supplyList(a, cmd, &all, 0)
}

// isFileName reports whether an argument names a file rather than standard output.
func isFileName(arg string) bool { return arg != "" && arg != "-" }

// saveExport writes an export to standard output, or with its progress to a file.
func saveExport(cmd *cobra.Command, file string, download *api.Download) error {
	if !isFileName(file) {
		return terminal.CopyText(cmd.OutOrStdout(), download)
	}
	stderr := cmd.ErrOrStderr()
	if cli.Terminal(stderr) {
		fmt.Fprintf(stderr, "writing %s\n", cli.Safe(file))
	}
	content := &exportProgress{download: download, stderr: stderr}
	return cli.SaveFile(file, func(w io.Writer) error { return terminal.CopyText(w, content) })
}
