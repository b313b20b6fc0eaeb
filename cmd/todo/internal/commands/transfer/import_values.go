package transfer

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/cmd/todo/internal/app"
	"todod/cmd/todo/internal/journal"
	"todod/fsm/todo"
	"todod/httpapi/api"
	"todod/httpapi/format"
)

// importValues puts the values of a file. It checks the whole file before the first put.
func importValues(
	ctx context.Context, a *app.App, c *api.Client, cmd *cobra.Command,
	args []string, form *valuesForm, in *input, flags *importFlags,
) error {
	restore := app.CollectOften()
	defer restore()

	saved, err := readValues(cmd, form, in, flags)
	if err != nil {
		return err
	}
	list, file := args[0], args[1]

	created := false
	if !flags.DryRun {
		if created, err = a.ConfirmCreate(ctx, c, cmd, list, flags.yes); err != nil {
			return err
		}
	}
	if err := compareWithList(ctx, c, list, saved.values); err != nil {
		return err
	}
	report := api.ImportReport{
		List: list, Format: format.JSON, Program: form.program, DryRun: flags.DryRun,
		Remarks: saved.remarks, Lines: []api.ImportLine{},
	}
	writes := planWrites(saved.values, flags.Key != "", &report)
	if flags.DryRun {
		return printReport(a, cmd, report, false)
	}

	commandOf := func(v savedValue) api.Command { return writeOf(list, v) }
	revs, err := app.SendInParts(ctx, c, writes, commandOf, api.WriteOptions{Key: flags.Key})
	if len(revs) > 0 {
		report.Revs = revs
		report.Rev = revs[len(revs)-1]
		a.Record(cmd, journal.Step{List: list, Revs: revs, What: "import " + file})
	}
	if err != nil && len(revs) > 0 {
		return app.PartlyDone(err, "some values were put: import the file again, or run 'todo undo'")
	}
	if err != nil {
		return err
	}
	a.PrintCreated(cmd, created && report.Rev > 0, list)
	return printReport(a, cmd, report, false)
}

// readValues reads a file of values. It names all keys that cannot be put, and then fails.
func readValues(cmd *cobra.Command, form *valuesForm, in *input, flags *importFlags) (saved savedValues, err error) {
	content, err := in.whole()
	if err != nil {
		return saved, err
	}
	if form.refusal != "" {
		return saved, cli.UsageError("%s", form.refusal)
	}
	if flags.all || len(flags.Map) > 0 {
		return saved, cli.UsageError("the file has keys and values: write 'todo import LIST FILE', without --all and --map")
	}

	saved, err = readFile(form, format.NewCheckedReader(content, flags.charset))
	switch {
	case errors.Is(err, context.Canceled): // a signal has ended the input
		return saved, err
	case err != nil:
		return saved, cli.UsageError("%w", err)
	case len(saved.problems) > 0:
		for _, problem := range saved.problems {
			fmt.Fprintln(cmd.ErrOrStderr(), cli.Safe(problem))
		}
		return saved, cli.UsageError("nothing was imported: correct or remove %s",
			cli.Count(len(saved.problems), "bad key", "bad keys"))
	case saved.mayLackValues && !flags.Overwrite:
		return saved, cli.UsageError("all values of the file are empty: " +
			"run 'etcdctl get' without --keys-only, or give --overwrite to put empty values")
	}
	return saved, nil
}

// planWrites returns the values to store, in the memory of values, and counts in report what they will do. It skips a key
// that has a lifetime in the file or in the list, because a put would make a lock or a heartbeat permanent.
//
// With isRepeatable, an equal value is stored too. That changes nothing, and a repeated import then sends the same batches.
func planWrites(values []savedValue, isRepeatable bool, report *api.ImportReport) []savedValue {
	writes := values[:0]
	for _, v := range values {
		if v.expires {
			report.Skipped++
			continue
		}

		canWrite := v.toDoTitle == "" || todo.FitsNotes(v.value)
		switch {
		case v.isEqual:
			report.Left++
		case !canWrite:
			report.Refused++
			report.Remarks = append(report.Remarks, fmt.Sprintf(
				"refused %s: the key belongs to the to-do %q, whose notes cannot hold a binary or large value", v.key, v.toDoTitle))
		case v.exists:
			report.Changed++
		default:
			report.Added++
		}
		if canWrite && (!v.isEqual || isRepeatable) {
			writes = append(writes, v)
		}
	}

	if report.Skipped > 0 {
		report.Remarks = append(report.Remarks, "skipped "+cli.Count(report.Skipped, "value", "values")+" with a lifetime")
	}
	return writes
}

// writeOf returns the command that stores a value. A put would replace the title of a to-do with its key, so a to-do only
// gets new notes.
func writeOf(list string, v savedValue) api.Command {
	if v.toDoTitle != "" {
		return api.Command{Op: "patch", List: list, Key: v.key, Notes: new(v.value)}
	}
	encoded := base64.StdEncoding.EncodeToString([]byte(v.value))
	return api.Command{Op: "put", List: list, Key: v.key, Base64: &encoded}
}

// holdsValue reports whether an entry has a value. The description of bytes has their hash.
func holdsValue(e api.Entry, value string) bool {
	if e.Bytes != nil {
		return e.Notes == todo.DescribeBytes([]byte(value))
	}
	return e.Notes == value
}

// compareWith records how a value relates to the entry that has its key.
func (v *savedValue) compareWith(e api.Entry) {
	v.exists = true
	v.isEqual = holdsValue(e, v.value)
	v.expires = v.expires || e.TTL != 0
	if e.Title != v.key {
		v.toDoTitle = e.Title
	}
}

// compareWithList compares each value with the entry that a list has under its key.
func compareWithList(ctx context.Context, c *api.Client, list string, values []savedValue) error {
	if len(values) == 0 {
		return nil
	}
	byKey := make(map[string]*savedValue, len(values))
	prefix := []rune(values[0].key) // of all keys
	for i, v := range values {
		byKey[v.key] = &values[i]
		for !strings.HasPrefix(v.key, string(prefix)) {
			prefix = prefix[:len(prefix)-1]
		}
	}

	for e, err := range c.AllKeys(ctx, list, string(prefix), api.ReadOptions{}) {
		if err != nil {
			return err
		}
		if v := byKey[e.UID]; v != nil {
			v.compareWith(e)
		}
	}

	// A to-do without a key of its own is not listed, but a put would find it by its generated key.
	for key, v := range byKey {
		if v.exists || todo.IDInUID(key) == 0 {
			continue
		}
		e, _, err := c.GetKey(ctx, list, key, api.ReadOptions{})
		if err == nil {
			v.compareWith(e)
		} else if !errors.Is(err, api.CodeNotFound) {
			return err
		}
	}
	return nil
}
