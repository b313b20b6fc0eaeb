package values

import (
	"bufio"
	"context"
	"fmt"
	"io"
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
	Rev      uint64      `json:"rev"`      // of the list's last change
	Position string      `json:"position"` // of the first page, so that a watch also has the changes between the pages
	Values   []api.Value `json:"values"`
}

// getPrefix prints all values whose keys begin with prefix. Text and ndjson are printed page by page, so they need
// little memory. The other formats need all pages at once.
func getPrefix(
	ctx context.Context, a *app.App, c *api.Client, cmd *cobra.Command, list, prefix string, opt api.ReadOptions,
) error {
	printsEachPage := a.Output == "text" || a.Output == "ndjson"
	unprinted := listing{Values: []api.Value{}}
	count := 0
	for cursor, more := "", true; more; {
		page, meta, err := c.Values(ctx, list, prefix, todo.MaxPage, cursor, opt)
		if err == nil && count+len(page.Values) == 0 { // a missing list has an empty page too
			_, _, err = c.List(ctx, list, opt)
		}
		if err != nil {
			return withSharedListAdvice(ctx, a, c, list, err)
		}
		if cursor == "" {
			unprinted.List, unprinted.Rev = page.List, page.Rev
			unprinted.Position = meta.Position()
		}
		for _, v := range page.Values {
			unprinted.Values = append(unprinted.Values, rowOf(v, a.Output))
		}
		count += len(page.Values)
		cursor = page.Next
		more = cursor != ""

		if printsEachPage || !more {
			if err := printValues(a, cmd, unprinted); err != nil {
				return err
			}
			unprinted.Values = nil
		}
	}

	if count == 0 && a.OnScreen(cmd) {
		terminal.PrintHint(cmd, "no key of the list %s begins with %q", list, prefix)
	}
	return nil
}

// rowOf returns a value of a listing as a format of --output shows it. Formats for people describe large text too.
func rowOf(v api.Value, output string) api.Value {
	isForPeople := output == "text" || output == "table"
	if isForPeople && v.Bytes != nil {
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
