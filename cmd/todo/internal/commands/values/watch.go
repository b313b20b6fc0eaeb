package values

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"maps"
	"slices"
	"sync/atomic"
	"time"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/cmd/todo/internal/app"
	"todod/cmd/todo/internal/terminal"
	"todod/httpapi/api"
)

// OutageNotice is what a watch prints when the whole cluster is out of service.
const OutageNotice = "todo: no node is ready, so changes may come late; still watching"

// outagePause is how long a watch waits before it asks all nodes again.
const outagePause = time.Second

// Watch is 'todo watch --values'. It prints the watched keys with their values, and then their changes. It ends after
// limit outputs, of which the load is the first, or never if limit is 0.
func Watch(a *app.App, cmd *cobra.Command, list string, watched api.WatchedValues, limit int) error {
	w := &watcher{cmd: cmd}
	a.NoneReady = w.reportOutage
	a.OnStream = w.onStream
	ctx, c, tries, err := a.Connect(cmd, true) // keep watching while a node restarts
	if err != nil {
		return err
	}
	defer c.Close()
	w.tries = tries

	printed := 0
	for change, err := range w.changes(ctx, c, list, watched) {
		if err != nil {
			return tries.Explain(c, withSharedListAdvice(ctx, a, c, list, err))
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

// watcher is the state of one watch of values.
type watcher struct {
	cmd   *cobra.Command
	tries *app.Tries

	hasBegun bool        // a node has accepted the watch
	inOutage atomic.Bool // the present outage has been reported
}

func (w *watcher) onStream() {
	w.hasBegun = true
	w.inOutage.Store(false)
	w.tries.StopReporting() // its reports say that todo gives up after --timeout
}

// reportOutage prints OutageNotice, once in each outage.
func (w *watcher) reportOutage() {
	if !w.inOutage.Swap(true) {
		fmt.Fprintln(w.cmd.ErrOrStderr(), OutageNotice)
	}
}

// changes is api.Client.WatchValues, but once the watch has begun, it goes on after any error that waiting can cure.
func (w *watcher) changes(
	ctx context.Context, c *api.Client, list string, watched api.WatchedValues,
) iter.Seq2[api.ValueChange, error] {
	return func(yield func(api.ValueChange, error) bool) {
		for {
			for change, err := range c.WatchValues(ctx, list, watched) {
				if w.hasBegun && cli.Code(err) == cli.Retry {
					w.reportOutage()
					break
				}
				if !yield(change, err) || err != nil {
					return
				}
				w.inOutage.Store(false)
				watched.Since = change.ID
			}
			if !cli.Sleep(ctx, outagePause) {
				return
			}
		}
	}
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
