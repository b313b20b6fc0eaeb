package values

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/cmd/todo/internal/app"
	"todod/cmd/todo/internal/terminal"
	"todod/httpapi/api"
)

// Watch is 'todo watch --values'. It prints the watched keys with their values, and then their changes. It ends after
// limit outputs, of which the load is the first, or never if limit is 0.
func Watch(
	ctx context.Context, a *app.App, c *api.Client, cmd *cobra.Command, list string, watched api.WatchedValues, limit int,
) error {
	printed := 0
	for change, err := range c.WatchValues(ctx, list, watched) {
		if err != nil {
			return withSharedListAdvice(ctx, a, c, list, err)
		}
		if change.Reset && len(change.Put) == 0 {
			hintAtMissingList(ctx, a, c, cmd, list)
		}

		write := writeChangeAsText
		if a.Output == "json" || a.Output == "ndjson" {
			write = writeChangeAsJSON
		}
		if err := write(cmd.OutOrStdout(), change); err != nil {
			return err
		}
		printed++
		if printed == limit {
			break
		}
	}
	return nil
}

// hintAtMissingList says so if a watched list does not exist, because its name may be mistyped.
func hintAtMissingList(ctx context.Context, a *app.App, c *api.Client, cmd *cobra.Command, list string) {
	if _, _, err := c.List(ctx, list, app.StaleRead); errors.Is(err, api.CodeNotFound) {
		waiting := fmt.Errorf("%w, so the watch waits for its first key", err)
		terminal.PrintHint(cmd, "todo: %v", withSharedListAdvice(ctx, a, c, list, waiting))
	}
}

// writeChangeAsText writes a line for a reset and for each key. It only describes a value that is not UTF-8.
func writeChangeAsText(w io.Writer, change api.ValueChange) error {
	out := bufio.NewWriter(w) // Flush reports failures
	if change.Reset {
		fmt.Fprintln(out, "reset")
	}
	for _, key := range slices.Sorted(maps.Keys(change.Put)) {
		fmt.Fprintf(out, "put\t%s\t%s\n", cli.Safe(key), cli.Safe(encodable(change.Put[key]).Value))
	}
	for _, key := range change.Deleted {
		fmt.Fprintf(out, "deleted\t%s\n", cli.Safe(key))
	}
	return out.Flush()
}

// watchedEvent is an event of the stream of values, with the ID that --since takes. A load is a single event.
type watchedEvent struct {
	ID string `json:"id"`
	api.ValueEvent
}

func writeChangeAsJSON(w io.Writer, change api.ValueChange) error {
	event := api.ValueEvent{Reset: change.Reset, Deleted: change.Deleted}
	for _, key := range slices.Sorted(maps.Keys(change.Put)) {
		v := change.Put[key]
		pair := api.Pair{Key: key, ETag: v.ETag, TTL: v.TTL}
		if utf8.ValidString(v.Value) {
			pair.Value = &v.Value
		} else {
			pair.Base64 = []byte(v.Value)
		}
		event.Put = append(event.Put, pair)
	}
	return cli.PrintJSON(w, watchedEvent{change.ID, event})
}
