package values

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/cmd/todo/internal/app"
	"todod/cmd/todo/internal/terminal"
	"todod/fsm/todo"
	"todod/httpapi/api"
)

// listing is the JSON of 'todo get --prefix'.
type listing struct {
	List     string      `json:"list"`
	Rev      uint64      `json:"rev"`      // of the list, shortly before the values were read
	Position string      `json:"position"` // of the values, from which a watch goes on
	Values   []api.Value `json:"values"`   // last, for writeListing
}

// getPrefix prints all values whose keys begin with prefix, as they were at one moment.
func getPrefix(
	ctx context.Context, a *app.App, c *api.Client, cmd *cobra.Command, list, prefix string, opt api.ReadOptions,
) error {
	restore := app.CollectOften()
	defer restore()

	info, _, err := c.List(ctx, list, opt)
	if err != nil && !errors.Is(err, api.CodeNotFound) { // the load says if the list is out of reach
		return withSharedListAdvice(ctx, a, c, list, err)
	}
	all, err := c.LoadValues(ctx, list, api.WatchedValues{Prefix: prefix, Consistency: opt.Consistency})
	if err == nil && len(all.Put) == 0 { // a missing list would look like an empty one
		_, _, err = c.List(ctx, list, opt)
	}
	if err != nil {
		return withSharedListAdvice(ctx, a, c, list, err)
	}

	values := slices.AppendSeq(make([]api.Value, 0, len(all.Put)), maps.Values(all.Put))
	slices.SortFunc(values, func(a, b api.Value) int { return strings.Compare(a.Key, b.Key) })
	if len(values) == 0 && a.OnScreen(cmd) {
		terminal.PrintHint(cmd, "no key of the list %s begins with %q", list, prefix)
	}

	switch a.Output {
	case "json":
		head := listing{List: cmp.Or(info.Name, list), Rev: info.Rev, Position: all.ID, Values: []api.Value{}}
		return writeListing(cmd.OutOrStdout(), head, values)
	case "ndjson":
		return writeLines(cmd.OutOrStdout(), values)
	}
	return printDescribed(a, cmd, values)
}

// writeListing writes head, which has no values, with values in their place. It encodes one at a time, to save memory.
func writeListing(w io.Writer, head listing, values []api.Value) error {
	const end = "]}"
	empty, _ := cli.JSONLine(head) // it has only strings and numbers, as a value has
	out := bufio.NewWriter(w)
	out.WriteString(strings.TrimSuffix(empty, end)) // Flush reports failures
	for i, v := range values {
		if i > 0 {
			out.WriteByte(',')
		}
		row, _ := cli.JSONLine(encodable(v))
		out.WriteString(row)
	}
	out.WriteString(end + "\n")
	return out.Flush()
}

// writeLines writes each value as a line of JSON.
func writeLines(w io.Writer, values []api.Value) error {
	out := bufio.NewWriter(w)
	for _, v := range values {
		if err := cli.PrintJSON(out, encodable(v)); err != nil {
			return err
		}
	}
	return out.Flush()
}

// printDescribed prints values as text, a table or CSV, with a description in place of each that the format cannot show.
func printDescribed(a *app.App, cmd *cobra.Command, values []api.Value) error {
	canShow := todo.FitsNotes
	if a.Output == "csv" {
		canShow = utf8.ValidString
	}
	hasDescription := false
	for i, v := range values {
		if !canShow(v.Value) {
			values[i].Value = todo.DescribeBytes([]byte(v.Value))
			hasDescription = true
		}
	}
	if hasDescription && a.Output == "csv" {
		terminal.PrintHint(cmd, onlyDescribedInCSV)
	}

	return printRows(a, cmd, nil, values, func(w io.Writer) error {
		out := bufio.NewWriter(w)
		for _, v := range values {
			fmt.Fprintf(out, "%s\t%s\n", cli.Safe(v.Key), cli.Safe(v.Value)) // Flush reports failures
		}
		return out.Flush()
	})
}
