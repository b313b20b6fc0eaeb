package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/cmd/todo/journal"
	"todod/httpapi/api"
	"todod/httpapi/format"
)

// exportFormat returns the requested format or else infers it from the file name.
func exportFormat(name, file string) (string, error) {
	if err := checkFormat(name); err != nil || name != "" {
		return name, err
	}
	for _, name := range format.Names() {
		if suffix := format.Find(name).Suffix; suffix != "" && strings.EqualFold(filepath.Ext(file), suffix) {
			return name, nil
		}
	}
	return format.JSON, nil
}

func checkFormat(name string) error {
	if name != "" && !slices.Contains(format.Names(), name) {
		return cli.UsageError("--format must be one of %s", strings.Join(format.Names(), ", "))
	}
	return nil
}

func formatFlag(cmd *cobra.Command, name *string, otherwise string) {
	cmd.Flags().StringVar(name, "format", "", "`FORMAT`: "+strings.Join(format.Names(), ", ")+"; by default "+otherwise)
	_ = cmd.RegisterFlagCompletionFunc("format", cobra.FixedCompletions(format.Names(), cobra.ShellCompDirectiveNoFileComp))
}

// listAndFile completes a list and then a file.
func (a *app) listAndFile(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
	if len(args) == 0 && !cli.Given(cmd.Flag("list")) {
		return a.completeLists(cmd, prefix), cobra.ShellCompDirectiveNoFileComp
	}
	return nil, cobra.ShellCompDirectiveDefault
}

func (a *app) exportCommand() *cobra.Command {
	var format string
	var opt api.ReadOptions
	cmd := &cobra.Command{
		Use: "export LIST [FILE]", Short: "write a list to a file or to standard output",
		Long:    "Writes a list as it is at one moment. An existing file is replaced only once the export is complete. Devices and pipes are written to.",
		Example: "  todo export bob bob.json\n  todo export bob bob.ics\n  todo export bob --format taskwarrior | task import",
		Args:    cobra.RangeArgs(1, 2), ValidArgsFunction: a.listAndFile,
	}
	formatFlag(cmd, &format, "from the name of the file, else json")
	return a.readCommand(cmd, &opt, func(ctx context.Context, c *api.Client, cmd *cobra.Command, args []string) error {
		file := ""
		if len(args) == 2 {
			file = args[1]
		}
		format, err := exportFormat(format, file)
		if err != nil {
			return err
		}
		d, err := c.Export(ctx, a.resolveShared(ctx, c, args[0]), format, zone(a.now()), opt)
		if err != nil {
			return err
		}
		defer d.Close()
		switch {
		case file == "" || file == "-":
			return a.exportTo(cmd.OutOrStdout(), d)
		case cli.Terminal(cmd.ErrOrStderr()):
			fmt.Fprintf(cmd.ErrOrStderr(), "writing %s\n", cli.Safe(file))
		}
		return cli.SaveFile(file, func(w io.Writer) error {
			_, err := io.Copy(w, d)
			return err
		})
	})
}

// exportTo writes to standard output. Control characters are escaped at a terminal.
func (a *app) exportTo(w io.Writer, d io.Reader) error {
	if !cli.Terminal(w) {
		_, err := io.Copy(w, d)
		return err
	}
	all, err := io.ReadAll(d)
	if err != nil {
		return err
	}
	_, err = io.WriteString(w, cli.SafeLines(strings.ReplaceAll(string(all), "\r\n", "\n")))
	return err
}

func (a *app) importCommand() *cobra.Command {
	var format string
	var yes bool
	var opt api.ImportOptions
	cmd := &cobra.Command{
		Use: "import LIST FILE", Short: "add the to-dos of a file to a list; - is standard input",
		Long: `Adds the to-dos of a file to a list. The format is recognised from the content. Plain text can be anything,
so todo shows its first lines and asks before it reads each line as a to-do (todo.txt).

To-dos that the list has already are updated, so the same file can be imported again, for example after a failure. --dry-run
shows what would happen.`,
		Example: "  todo import bob Todoist.csv --dry-run\n  todo import bob todo.txt --format todotxt\n  task export | todo import work -",
		Args:    cobra.ExactArgs(2), ValidArgsFunction: a.listAndFile,
	}
	formatFlag(cmd, &format, "recognised from the file")
	cmd.Flags().StringVar(&opt.Order, "date-order", "", "how the file writes 5 June: `ORDER` dmy (5/6) or mdy (6/5); by default inferred from its dates")
	cmd.Flags().BoolVarP(&opt.DryRun, "dry-run", "n", false, "show what would happen, and change nothing")
	cmd.Flags().StringVar(&opt.Key, "key", "", "idempotency `KEY` of 16-128 visible characters")
	yesFlag(cmd, &yes)
	cmd.RunE = a.withWriteClient(func(ctx context.Context, c *api.Client, cmd *cobra.Command, args []string) error {
		if err := checkFormat(format); err != nil {
			return err
		}
		from, err := openImport(cmd, args[1])
		if err != nil {
			return err
		}
		if f, ok := from.(io.Closer); ok {
			defer f.Close()
		}
		if format == "" {
			if format, err = detectFormat(cmd, from, yes); err != nil {
				return err
			}
		}
		created := false
		if !opt.DryRun {
			if created, err = a.confirmCreate(ctx, c, cmd, args[0], yes); err != nil {
				return err
			}
		}
		opt.TZ = zone(a.now())
		report, _, err := c.Import(ctx, args[0], format, from, opt)
		if err != nil {
			return err
		}
		a.printCreated(cmd, created && report.Rev > 0, report.List)
		if report.Rev > 0 {
			a.record(cmd, journal.Step{List: report.List, Revs: report.Revs, What: "import " + args[1]})
		}
		return a.printReport(cmd, report)
	})
	return cmd
}

// detectFormat returns "" if the node will detect the file's format, or todo.txt for plain text if the user agrees.
func detectFormat(cmd *cobra.Command, from io.ReadSeeker, yes bool) (string, error) {
	head, err := io.ReadAll(io.LimitReader(from, format.DetectBytes))
	if err == nil {
		_, err = from.Seek(0, io.SeekStart)
	}
	if err != nil {
		return "", err
	}
	_, err = format.Detect(head)
	var plain *format.PlainText
	switch {
	case err == nil:
		return "", nil
	case !errors.As(err, &plain):
		return "", cli.UsageError("%w", err)
	case !yes && !interactive(cmd):
		return "", cli.UsageError("the file is plain text: --format todotxt reads each line as a to-do")
	}
	question := "This is plain text:\n"
	for _, line := range plain.Lines {
		question += "  " + cli.Cut(cli.Safe(line), 76) + "\n"
	}
	return format.Todo, confirm(cmd, yes, question+"Import each line as a to-do?")
}

// openImport opens a file or standard input. A pipe is read into memory, because the import may have to be sent again.
func openImport(cmd *cobra.Command, file string) (io.ReadSeeker, error) {
	in := cmd.InOrStdin()
	if file != "-" {
		f, err := os.Open(file)
		if err != nil {
			return nil, err
		}
		if info, err := f.Stat(); err != nil || info.Mode().IsRegular() {
			return f, err
		}
		defer f.Close()
		in = f
	}
	all, err := io.ReadAll(in)
	return bytes.NewReader(all), err
}

// printReport prints the import counts and the lines that have remarks.
func (a *app) printReport(cmd *cobra.Command, r api.ImportReport) error {
	cells := func(l api.ImportLine) []string {
		return []string{strconv.Itoa(l.Line), l.Did, id(l.ID), strings.Join(l.Remarks, "; ")}
	}
	err := printable[api.ImportLine]{whole: r, rows: r.Lines, head: []string{"line", "did", "id", "remarks"}, cells: cells, text: func(w io.Writer) error {
		for _, l := range r.Lines {
			if len(l.Remarks) == 0 {
				continue
			}
			if _, err := fmt.Fprintf(w, "line %d: %s: %s\n", l.Line, cli.Safe(l.Did), cli.Safe(strings.Join(l.Remarks, "; "))); err != nil {
				return err
			}
		}
		would := ""
		if r.DryRun {
			would = "nothing was changed; this would be: "
		}
		_, err := fmt.Fprintf(w, "%s: %sadded %d, changed %d, left %d, refused %d, skipped %d\n", cli.Safe(r.List), would, r.Added, r.Changed, r.Left, r.Refused, r.Skipped)
		return err
	}}.print(cmd, a.Output)
	if err == nil && r.Refused > 0 {
		err = fmt.Errorf("%s refused, the others were imported", cli.Count(r.Refused, "to-do was", "to-dos were"))
		if r.DryRun {
			err = fmt.Errorf("%s would be refused", cli.Count(r.Refused, "to-do", "to-dos"))
		}
		return &cli.Error{Code: cli.Failed, Err: err}
	}
	return err
}
