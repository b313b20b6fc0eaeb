package transfer

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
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
	args []string, form *valuesForm, content io.Reader, flags *importFlags,
) error {
	saved, err := readValues(cmd, form, content, flags)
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
	stored, err := storedEntries(ctx, c, list, saved.values)
	if err != nil {
		return err
	}
	report := api.ImportReport{
		List: list, Format: format.JSON, Program: form.program, DryRun: flags.DryRun,
		Remarks: saved.remarks, Lines: []api.ImportLine{},
	}
	writes := planWrites(saved.values, stored, flags.Key != "", &report)
	if flags.DryRun {
		return printReport(a, cmd, report, false)
	}

	revs, err := app.SendInParts(ctx, c, writes, api.WriteOptions{Key: flags.Key})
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
func readValues(cmd *cobra.Command, form *valuesForm, content io.Reader, flags *importFlags) (saved savedValues, err error) {
	if form.refusal != "" {
		return saved, cli.UsageError("%s", form.refusal)
	}
	if flags.all || len(flags.Map) > 0 {
		return saved, cli.UsageError("the file has keys and values: write 'todo import LIST FILE', without --all and --map")
	}
	text, err := format.ReadText(content, flags.charset)
	if err == nil {
		saved, err = form.read(text)
	}

	switch {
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

// planWrites returns the commands that store the values, and counts in report what they will do. It skips a key that has
// a lifetime in the file or in the list, because a put would make a lock or a heartbeat permanent.
//
// With isRepeatable, an equal value gets its command too. That changes nothing, and a repeated import then sends the same batches.
func planWrites(values []savedValue, stored map[string]api.Entry, isRepeatable bool, report *api.ImportReport) []api.Command {
	var writes []api.Command
	for _, v := range values {
		old, exists := stored[v.key]
		if v.expires || old.TTL != 0 {
			report.Skipped++
			continue
		}

		isToDo := exists && old.Title != v.key
		write, canWrite := writeOf(report.List, v, isToDo)
		isEqual := exists && holdsValue(old, v.value)
		switch {
		case isEqual:
			report.Left++
		case !canWrite:
			report.Refused++
			report.Remarks = append(report.Remarks, fmt.Sprintf(
				"refused %s: the key belongs to the to-do %q, whose notes cannot hold a binary or large value", v.key, old.Title))
		case exists:
			report.Changed++
		default:
			report.Added++
		}
		if canWrite && (!isEqual || isRepeatable) {
			writes = append(writes, write)
		}
	}

	if report.Skipped > 0 {
		report.Remarks = append(report.Remarks, "skipped "+cli.Count(report.Skipped, "value", "values")+" with a lifetime")
	}
	return writes
}

// writeOf returns the command that stores a value. A put would replace the title of a to-do with its key, so a to-do only
// gets new notes. ok is false if they cannot hold the value.
func writeOf(list string, v savedValue, isToDo bool) (write api.Command, ok bool) {
	if isToDo {
		return api.Command{Op: "patch", List: list, Key: v.key, Notes: &v.value}, todo.FitsNotes(v.value)
	}
	encoded := base64.StdEncoding.EncodeToString([]byte(v.value))
	return api.Command{Op: "put", List: list, Key: v.key, Base64: &encoded}, true
}

// holdsValue reports whether an entry has a value. The description of bytes has their hash.
func holdsValue(e api.Entry, value string) bool {
	if e.Bytes != nil {
		return e.Notes == todo.DescribeBytes([]byte(value))
	}
	return e.Notes == value
}

// storedEntries returns the entries that a list has under the keys of wanted.
func storedEntries(ctx context.Context, c *api.Client, list string, wanted []savedValue) (map[string]api.Entry, error) {
	stored := map[string]api.Entry{}
	if len(wanted) == 0 {
		return stored, nil
	}
	isWanted := map[string]bool{}
	prefix := []rune(wanted[0].key) // of all keys
	for _, v := range wanted {
		isWanted[v.key] = true
		for !strings.HasPrefix(v.key, string(prefix)) {
			prefix = prefix[:len(prefix)-1]
		}
	}

	for e, err := range c.AllKeys(ctx, list, string(prefix), api.ReadOptions{}) {
		if err != nil {
			return nil, err
		}
		if isWanted[e.UID] {
			stored[e.UID] = e
		}
	}

	// A to-do without a key of its own is not listed, but a put would find it by its generated key.
	for key := range isWanted {
		if _, isListed := stored[key]; isListed || todo.IDInUID(key) == 0 {
			continue
		}
		e, _, err := c.GetKey(ctx, list, key, api.ReadOptions{})
		if err == nil {
			stored[key] = e
		} else if !errors.Is(err, api.CodeNotFound) {
			return nil, err
		}
	}
	return stored, nil
}
