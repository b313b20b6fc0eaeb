package view

import (
	"context"
	"encoding/base64"
	"fmt"
	"maps"
	"slices"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/cmd/todo/internal/app"
	"todod/httpapi/api"
)

// watchValues prints the watched keys with their values, and then up to limit changes in all.
func watchValues(ctx context.Context, a *app.App, c *api.Client, cmd *cobra.Command, list string, which api.WatchedValues, limit int) error {
	for change, err := range c.WatchValues(ctx, list, which) {
		if err == nil {
			err = printValueChange(a, cmd, change)
		}
		limit--
		if err != nil || limit == 0 {
			return err
		}
	}
	return nil
}

func printValueChange(a *app.App, cmd *cobra.Command, change api.ValueChange) error {
	event := api.ValueEvent{Reset: change.Reset, Deleted: change.Deleted}
	var lines []byte
	if change.Reset {
		lines = append(lines, "reset\n"...)
	}
	for _, key := range slices.Sorted(maps.Keys(change.Put)) {
		v := change.Put[key]
		pair := api.Pair{Key: key, Value: &v.Value, ETag: v.ETag, TTL: v.TTL}
		shown := cli.Safe(v.Value)
		if !utf8.ValidString(v.Value) {
			pair.Value, pair.Base64 = nil, []byte(v.Value)
			shown = "base64:" + base64.StdEncoding.EncodeToString(pair.Base64)
		}
		event.Put = append(event.Put, pair)
		lines = fmt.Appendf(lines, "put\t%s\t%s\n", cli.Safe(key), shown)
	}
	for _, key := range change.Deleted {
		lines = fmt.Appendf(lines, "deleted\t%s\n", cli.Safe(key))
	}

	if a.Output == "json" || a.Output == "ndjson" {
		return cli.PrintJSON(cmd.OutOrStdout(), struct {
			ID string `json:"id"`
			api.ValueEvent
		}{change.ID, event})
	}
	_, err := cmd.OutOrStdout().Write(lines)
	return err
}
