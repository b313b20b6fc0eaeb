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
	Values   []api.Value `json:"values"`
}

// getPrefix prints all values whose keys begin with prefix, as they were at one moment.
func getPrefix(
	ctx context.Context, a *app.App, c *api.Client, cmd *cobra.Command, list, prefix string, opt api.ReadOptions,
) error {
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

	out := listing{List: cmp.Or(info.Name, list), Rev: info.Rev, Position: all.ID, Values: []api.Value{}}
	for _, key := range slices.Sorted(maps.Keys(all.Put)) {
		out.Values = append(out.Values, rowOf(all.Put[key], a.Output))
	}
	if len(out.Values) == 0 && a.OnScreen(cmd) {
		terminal.PrintHint(cmd, "no key of the list %s begins with %q", list, prefix)
	}
	return printValues(a, cmd, out)
}

// rowOf returns a value of a listing as a format of --output shows it. Formats for people describe large text too.
func rowOf(v api.Value, output string) api.Value {
	isForPeople := output == "text" || output == "table"
	if isForPeople && !todo.FitsNotes(v.Value) {
		return api.Value{Key: v.Key, Value: todo.DescribeBytes([]byte(v.Value)), ETag: v.ETag}
	}
	return encodable(v)
}

func printValues(a *app.App, cmd *cobra.Command, page listing) error {
	isDescribed := func(v api.Value) bool { return v.Bytes != nil }
	if a.Output == "csv" && slices.ContainsFunc(page.Values, isDescribed) {
		terminal.PrintHint(cmd, onlyDescribedInCSV)
	}

	return printRows(a, cmd, page, page.Values, func(w io.Writer) error {
		out := bufio.NewWriter(w)
		for _, v := range page.Values {
			fmt.Fprintf(out, "%s\t%s\n", cli.Safe(v.Key), cli.Safe(v.Value)) // Flush reports failures
		}
		return out.Flush()
	})
}
