package transfer

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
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

// maxBatchBody limits the JSON of one batch, in bytes. The largest value fits, and a node takes 1 MiB.
const maxBatchBody = 900 << 10

// importValues puts the values of a file that 'todo get --prefix' printed. It checks the whole file before the first put.
func importValues(
	ctx context.Context, a *app.App, c *api.Client, cmd *cobra.Command, args []string, content io.Reader, flags *importFlags,
) error {
	if flags.all || len(flags.Map) > 0 || flags.Encoding != "" {
		return cli.UsageError("the file has keys and values: write 'todo import LIST FILE', without --all, --map and --encoding")
	}
	list, file := args[0], args[1]
	values, err := readValues(content)
	if err != nil {
		return cli.UsageError("%w", err)
	}

	created := false
	if !flags.DryRun {
		if created, err = a.ConfirmCreate(ctx, c, cmd, list, flags.yes); err != nil {
			return err
		}
	}
	report := api.ImportReport{List: list, Format: format.JSON, DryRun: flags.DryRun, Lines: []api.ImportLine{}}
	puts, err := planPuts(ctx, c, values, &report)
	if err != nil {
		return err
	}

	if !flags.DryRun {
		err = sendPuts(ctx, c, puts, flags.Key, &report)
	}
	if len(report.Revs) > 0 {
		a.Record(cmd, journal.Step{List: list, Revs: report.Revs, What: "import " + file})
	}
	if err != nil && len(report.Revs) > 0 {
		return fmt.Errorf("%w; some values were put: import the file again, or run 'todo undo'", err)
	}
	if err != nil {
		return err
	}
	a.PrintCreated(cmd, created && report.Rev > 0, list)
	return printReport(a, cmd, report, false)
}

// planPuts returns the puts of the values, and counts in report what they will do. It skips a key that has a lifetime in the
// file or in the list, because a put would make a lock or a heartbeat permanent.
func planPuts(ctx context.Context, c *api.Client, values []api.Value, report *api.ImportReport) (puts []api.Command, err error) {
	stored, err := storedValues(ctx, c, report.List, values)
	if err != nil {
		return nil, err
	}

	for _, v := range values {
		old, exists := stored[v.Key]
		switch {
		case v.TTL != 0 || old.TTL != 0:
			report.Skipped++
			continue
		case !exists:
			report.Added++
		case old.Value == v.Value:
			report.Left++
		default:
			report.Changed++
		}
		encoded := base64.StdEncoding.EncodeToString([]byte(v.Value))
		puts = append(puts, api.Command{Op: "put", List: report.List, Key: v.Key, Base64: &encoded})
	}

	if report.Skipped > 0 {
		report.Remarks = []string{"skipped " + cli.Count(report.Skipped, "value", "values") + " with a lifetime"}
	}
	return puts, nil
}

// storedValues returns the values that a list has under the keys of wanted.
func storedValues(ctx context.Context, c *api.Client, list string, wanted []api.Value) (map[string]api.Value, error) {
	stored := map[string]api.Value{}
	if len(wanted) == 0 {
		return stored, nil
	}
	isWanted := map[string]bool{}
	prefix := []rune(wanted[0].Key) // of all keys
	for _, v := range wanted {
		isWanted[v.Key] = true
		for !strings.HasPrefix(v.Key, string(prefix)) {
			prefix = prefix[:len(prefix)-1]
		}
	}

	for v, err := range c.AllValues(ctx, list, string(prefix), api.ReadOptions{}) {
		if err != nil {
			return nil, err
		}
		if isWanted[v.Key] {
			stored[v.Key] = v
		}
	}
	return stored, nil
}

// sendPuts sends the puts in as few batches as fit, so that a watcher gets a small file as one change. It adds the revs to
// report. idempotencyKey may be "".
func sendPuts(ctx context.Context, c *api.Client, puts []api.Command, idempotencyKey string, report *api.ImportReport) error {
	for count := fittingPuts(puts); len(puts) > 0; {
		var opt api.WriteOptions
		if idempotencyKey != "" { // each batch needs its own
			opt.Key = fmt.Sprintf("%x-%d-%d", sha256.Sum256([]byte(idempotencyKey)), len(puts), count)
		}

		_, meta, err := c.Batch(ctx, api.Batch{Commands: puts[:count]}, opt)
		refusal, refused := errors.AsType[*api.Error](err)
		if refused && refusal.Reason == "too_many" && count > 1 { // the replaced values count too
			count /= 2
			continue
		}
		if err != nil {
			return err
		}

		if meta.Rev != 0 {
			report.Rev = meta.Rev
			report.Revs = append(report.Revs, meta.Rev)
		}
		puts = puts[count:]
		count = fittingPuts(puts)
	}
	return nil
}

// fittingPuts returns how many of the first puts fit into one batch.
func fittingPuts(puts []api.Command) int {
	size := 0
	for i, put := range puts {
		encoded, _ := json.Marshal(put) // it has only strings
		size += len(encoded) + len(",")
		if i == todo.MaxBatch || i > 0 && size > maxBatchBody {
			return i
		}
	}
	return len(puts)
}
