package transfer

import (
	"cmp"
	"context"
	"errors"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/cmd/todo/internal/app"
	"todod/cmd/todo/internal/journal"
	"todod/cmd/todo/internal/terminal"
	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/httpapi/format"
)

// importFlags are the flags of todo import.
type importFlags struct {
	api.ImportOptions
	format   string
	yes, all bool
	columns  []string
	charset  format.Encoding // what Encoding names
}

// ImportCommand returns 'todo import', which adds the to-dos of a file to one list, or with --all to several.
func ImportCommand(a *app.App) *cobra.Command {
	var f importFlags
	cmd := &cobra.Command{
		Use: "import [LIST] FILE", Short: "add the to-dos of a file to a list; - is standard input",
		Long: `Adds the to-dos of a file to a list. It reads CSV, xlsx, JSON, iCalendar, Markdown checklists, todo.txt, and the exports of
Todoist, TickTick, Trello, Wekan, Vikunja, Microsoft To Do, Outlook, Google Tasks, Tasks.org, Taskwarrior, Asana and Notion.
The format is recognised from the content. Plain text can be anything, so todo shows its first lines and asks before it reads
each line as a to-do (todo.txt). Without LIST, it uses the list of --list, or at a terminal the default list.

The report says which column became which field, and names everything that was left out. --map corrects a column.
--all in place of LIST imports each list of the file into your list of that name. 'todo undo' reverts the whole import.

The same file can be imported again, for example after a failure. That replaces a field only if the file changed it, and deleted
to-dos stay deleted. A ZIP of 'todo export' also adds the attached files that are missing. With --overwrite the file wins.
--dry-run shows what would happen.

The JSON of 'todo get --prefix', 'etcdctl get -w json' and 'consul kv export' is imported as keys and values.
It replaces existing values, and skips those with a lifetime or a lease. A to-do that has such a key keeps its title.
For a flat JSON object, first run: jq '{values: map_values(tostring) | to_entries}' FILE`,
		Example: "  todo import bob Todoist.csv --dry-run\n" +
			"  todo import bob plan.xlsx --map 'Complete by=date'\n" +
			"  todo import --all backup.zip\n" +
			"  todo import bob todo.txt --format todotxt\n  task export | todo import work -",
		Args: listUnlessAll(&f.all, 1), ValidArgsFunction: listAndFile(a),
	}
	formatFlag(cmd, &f.format, format.ImportNames(), "recognised from the file")
	cmd.Flags().BoolVar(&f.all, "all", false, "import each list of the file into a list of its own")
	cmd.Flags().StringArrayVar(&f.columns, "map", nil,
		"`COLUMN=FIELD`: read a column as title, date, done, notes, tags or another field; COLUMN= leaves it out (repeatable)")
	cmd.Flags().StringVar(&f.Order, "date-order", "",
		"how the file writes 5 June: `ORDER` dmy (5/6) or mdy (6/5); by default inferred from its dates")
	cmd.Flags().StringVar(&f.Encoding, "encoding", "",
		"`NAME` of the file's character encoding, such as windows-1252 for Excel's CSV; by default UTF-8")
	cmd.Flags().BoolVarP(&f.DryRun, "dry-run", "n", false, "show what would happen, and change nothing")
	cmd.Flags().BoolVar(&f.Overwrite, "overwrite", false, "let the file replace what was changed in todod, and bring back deleted to-dos")
	cmd.Flags().StringVar(&f.Key, app.IdempotencyFlag, "",
		"`TEXT` of 16-128 visible characters: a repeated import is done once")
	terminal.YesFlag(cmd, &f.yes)
	cmd.RunE = a.WithWriteClient(func(ctx context.Context, c *api.Client, cmd *cobra.Command, args []string) error {
		if err := cmp.Or(checkFormat(f.format, format.ImportNames()), f.readMap(ctx, c), f.readEncoding(cmd)); err != nil {
			return err
		}
		// The setting date-order says how the user types, and others may have written the file.
		f.FileOrderWins = !cli.Typed(cmd, "date-order")
		if f.FileOrderWins && f.Order == "ymd" { // it does not decide 5/6/2031
			f.Order = ""
		}

		file := args[len(args)-1]
		if strings.EqualFold(filepath.Ext(file), ".csv") { // by content alone, a table of one column can look like a checklist
			f.MediaType = "text/csv"
		}
		in, err := openImport(cmd, file)
		if err != nil {
			return err
		}
		defer in.close()
		form := formOfValues(in, f.charset)
		if f.asksForValues(form) {
			return importValues(ctx, a, c, cmd, args, form, in, &f)
		}

		content, err := in.seekable()
		if err != nil {
			return err
		}
		if f.format == "" && len(f.Map) == 0 { // --map says that the file is a table
			if f.format, err = f.detectFormat(cmd, content); err != nil {
				return err
			}
		}
		return importFile(ctx, a, c, cmd, args, content, &f)
	})
	return supplyList(a, cmd, &f.all, 1)
}

// asksForValues reports whether a file of this form is read as keys and values. form may be nil.
// With --map or another format, the user asks for to-dos, but a listing has no columns to map.
func (f *importFlags) asksForValues(form *valuesForm) bool {
	if form == nil || f.format != "" && f.format != format.JSON {
		return false
	}
	return form == listingForm || len(f.Map) == 0
}

// readEncoding fills f.charset from --encoding.
func (f *importFlags) readEncoding(cmd *cobra.Command) (err error) {
	if f.Encoding == "" && !cli.Typed(cmd, "encoding") {
		return nil
	}
	f.charset, err = format.ParseEncoding(f.Encoding)
	if invalid, ok := errors.AsType[*todo.Invalid](err); ok {
		return cli.UsageError("--encoding %s", invalid.Reason)
	}
	return err
}

// readMap fills f.Map from the --map flags: "Complete by=date" maps the column "Complete by" to the field date.
func (f *importFlags) readMap(ctx context.Context, c *api.Client) error {
	if len(f.columns) == 0 {
		return nil
	}
	f.Map = map[string]string{}
	for _, pair := range f.columns {
		column, field, found := strings.CutLast(pair, "=")
		if _, twice := f.Map[column]; !found || column == "" || twice {
			return cli.UsageError("--map must be COLUMN=FIELD, once for each column, such as --map 'Complete by=date'")
		}
		f.Map[column] = field
	}
	return nil
}

// importFile sends the file, records the step for undo and prints the report.
func importFile(
	ctx context.Context, a *app.App, c *api.Client, cmd *cobra.Command,
	args []string, content io.ReadSeeker, flags *importFlags,
) (err error) {
	list := args[0]
	file := args[len(args)-1]
	send := c.Import
	created := false
	if flags.all {
		list = cmp.Or(a.NamedList(cmd), listOfFile(file), a.List) // for to-dos whose list the file does not name
		send = c.ImportAll
	} else {
		list = a.ResolveCase(ctx, c, list)
	}
	if !flags.all && !flags.DryRun {
		if created, err = a.ConfirmCreate(ctx, c, cmd, list, flags.yes); err != nil {
			return err
		}
	}

	flags.TZ = app.ZoneName(a.Now())
	preview := func() (api.ImportReport, error) {
		opt := flags.ImportOptions
		opt.DryRun = true
		opt.Key = ""
		report, _, err := send(ctx, list, flags.format, content, opt)
		return report, err
	}
	asked, err := confirmReveal(ctx, c, cmd, list, flags, preview)
	if err != nil {
		return err
	}

	showImportProgress(cmd.ErrOrStderr(), &flags.ImportOptions)
	report, _, err := send(ctx, list, flags.format, content, flags.ImportOptions)
	cli.EndProgress(cmd.ErrOrStderr())

	if e := api.AsError(err); e != nil && e.Import != nil { // the part that was imported can be undone too
		report = *e.Import
	}

	if !asked {
		remarkRevealed(cmd, &report)
	}

	step := journal.Step{List: report.List, Revs: report.Revs, What: "import " + file}
	if flags.all {
		for _, l := range slices.Backward(report.Lists) {
			step.List = l.Name // ends as the first list of the report
			step.Lists = append(step.Lists, l.Name)
			if l.Created && !flags.DryRun {
				step.Created = append(step.Created, l.Name)
			}
		}
	}
	if len(step.Revs)+len(step.Created) > 0 { // undo also deletes the created lists that are empty
		a.Record(cmd, step)
	}

	if err != nil {
		return err
	}
	a.PrintCreated(cmd, created && report.Rev > 0, report.List)
	return printReport(a, cmd, report, flags.all)
}

// listOfFile returns the name of a file as the name of a list, or "" if it makes none.
func listOfFile(file string) string {
	name, err := todo.ListName(strings.TrimSuffix(filepath.Base(file), filepath.Ext(file)))
	if err != nil || file == "-" {
		return ""
	}
	return name
}

// detectFormat returns "" if the node will detect the file's format, or todo.txt for plain text if the user agrees.
func (f *importFlags) detectFormat(cmd *cobra.Command, from io.ReadSeeker) (string, error) {
	head, err := io.ReadAll(io.LimitReader(from, 8*format.DetectBytes)) // as much as a node looks at
	if err == nil {
		_, err = from.Seek(0, io.SeekStart)
	}
	if err != nil {
		return "", err
	}

	_, err = format.Detect(head, f.charset)
	plain, isPlainText := errors.AsType[*format.PlainText](err)
	switch {
	case err == nil:
		return "", nil
	case !isPlainText:
		return "", cli.UsageError("%w", err)
	// The file is plain text. A script cannot be asked, so it must name the format.
	case !f.yes && !terminal.Interactive(cmd) && plain.HasBoxes:
		return "", cli.UsageError("the file is plain text with check boxes: " +
			"--format markdown reads them with their ticks, and --format todotxt reads each line as a to-do")
	case !f.yes && !terminal.Interactive(cmd):
		return "", cli.UsageError("the file is plain text: --format todotxt reads each line as a to-do")
	}

	question := "This is plain text:\n"
	for _, line := range plain.Lines {
		question += "  " + cli.Cut(cli.Safe(line), 76) + "\n"
	}
	question += "Dates in words stay in the title; due:2030-12-19 sets a date.\n"
	if plain.HasBoxes {
		question += "Check boxes stay in the title too; --format markdown reads their ticks.\n"
	}
	return format.Todo, terminal.Confirm(cmd, f.yes, question+"Import each line as a to-do?")
}
