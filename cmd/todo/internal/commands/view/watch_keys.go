package view

import (
	"context"
	"iter"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/httpapi/api"
)

// watchedKeys narrows 'todo watch' to one key, or to the keys with a prefix. The zero value stands for all to-dos.
type watchedKeys struct{ key, prefix string }

// watchedKeysOf reads --key and --prefix. It ignores their variables, which scripts set for other commands: TODO_KEY is
// an idempotency key, and TODO_PREFIX narrows 'todo lists'.
func watchedKeysOf(cmd *cobra.Command, allLists bool) (watchedKeys, error) {
	key, prefix := cmd.Flag("key"), cmd.Flag("prefix")
	hasKey, hasPrefix := cli.Given(key), cli.Given(prefix)
	switch {
	case !hasKey && !hasPrefix:
		return watchedKeys{}, nil
	case hasKey && hasPrefix:
		return watchedKeys{}, cli.UsageError("give either --key or --prefix")
	case allLists:
		return watchedKeys{}, cli.UsageError("--key and --prefix need one list: name it in place of --all")
	case hasPrefix:
		return watchedKeys{prefix: prefix.Value.String()}, nil
	case key.Value.String() == "":
		return watchedKeys{}, cli.UsageError("--key is empty: name a key, or leave the flag out for the whole list")
	}
	return watchedKeys{key: key.Value.String()}, nil
}

// watch iterates over the changes after since. The list "" stands for all lists.
func (k watchedKeys) watch(ctx context.Context, c *api.Client, list, since string) iter.Seq2[api.Change, error] {
	switch {
	case k.key != "":
		return c.WatchKey(ctx, list, k.key, since)
	case k.prefix != "":
		return c.WatchKeys(ctx, list, k.prefix, since)
	}
	return c.Watch(ctx, list, since)
}
