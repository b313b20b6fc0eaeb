package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"todod/cmd/internal/cli"
	"todod/fsm/todo"
	"todod/httpapi/api"
)

const noList = "no list is named: name one first, or set a default with 'todo config list NAME'"

// noListOrAll is noList for the commands whose --all selects all lists.
const noListOrAll = noList + "; --all shows all lists"

// namedList returns the list that [LIST] or --list names, "" for none.
func (a *app) namedList(cmd *cobra.Command, args ...string) string {
	switch {
	case len(args) == 1:
		return args[0]
	case cli.Given(cmd.Flag("list")):
		return a.list
	}
	return ""
}

// isIDs reports whether args look like ids, valid or not.
func isIDs(args ...string) bool {
	for _, arg := range args {
		if strings.Trim(arg, "0123456789,-") != "" {
			return false
		}
	}
	return true
}

// parseIDs expands ids and ranges, and drops duplicates: the arguments "1,4" and "3-5" give 1, 4, 3, 5.
func parseIDs(args []string) ([]uint64, error) {
	var ids []uint64
	seen := map[uint64]bool{}
	for _, arg := range args {
		for part := range strings.SplitSeq(arg, ",") {
			from, to, isRange := strings.Cut(part, "-")
			first, err := strconv.ParseUint(from, 10, 64)
			last := first
			if err == nil && isRange {
				last, err = strconv.ParseUint(to, 10, 64)
			}

			if err != nil || first == 0 || last < first {
				return nil, cli.UsageError("%q is not an id or a range like 3-5: 'todo ls' shows the ids", arg)
			}
			// The first test keeps the sum in the second from overflowing.
			if last-first >= todo.MaxBatch || uint64(len(ids))+last-first >= todo.MaxBatch {
				return nil, cli.UsageError("%q is too many: at most %d to-dos at once", arg, todo.MaxBatch)
			}

			for n := range last - first + 1 {
				if id := first + n; !seen[id] {
					seen[id] = true
					ids = append(ids, id)
				}
			}
		}
	}
	return ids, nil
}

// withoutGoNames replaces the reason for an invalid value of a flag, which would name a function of Go.
func withoutGoNames(_ *cobra.Command, err error) error {
	invalid, ok := errors.AsType[*pflag.InvalidValueError](err)
	if !ok {
		return err
	}
	advice, known := valueAdvice[invalid.GetFlag().Value.Type()]
	if !known {
		return err
	}
	return fmt.Errorf("%q is not valid for --%s: %s", invalid.GetValue(), invalid.GetFlag().Name, advice)
}

// valueAdvice says which values a flag of each type takes.
var valueAdvice = spread(map[string]string{
	"int int64 uint uint8 uint64": "give a whole number",
	"id":                          "give an id that 'todo ls' shows, or a key such as key:gh-12",
	"bool":                        "use true or false",
	"duration":                    "give a length of time such as 10s or 2h",
})

// completion asks the cluster for shell completions, with a timeout of one second.
func (a *app) completion(cmd *cobra.Command, ask func(ctx context.Context, c *api.Client) []string) []string {
	if (cli.Program{Root: cmd.Root(), Env: a.env}).FromEnv(cmd) != nil {
		return nil
	}
	a.Timeout = time.Second
	c, err := a.Client()
	if err != nil {
		return nil
	}
	defer c.Close()
	ctx, cancel := a.Bound(context.Background())
	defer cancel()
	return ask(ctx, c)
}

var staleRead = api.ReadOptions{Consistency: "stale"} // completion has to be fast, not fresh

func (a *app) completeLists(cmd *cobra.Command, prefix string) []string {
	return a.completion(cmd, func(ctx context.Context, c *api.Client) (names []string) {
		page, _, err := c.Lists(ctx, prefix, 100, "", staleRead)
		if err != nil {
			return nil
		}
		for _, l := range page.Lists {
			names = append(names, cli.Safe(l.Name))
		}
		return names
	})
}

// completeTodos returns distinct shell completions that begin with prefix. It takes them, with wordsOf, from the first
// page of to-dos of the list that match the filter.
func (a *app) completeTodos(cmd *cobra.Command, list, filter, prefix string, wordsOf func(e api.Entry) []string) []string {
	return a.completion(cmd, func(ctx context.Context, c *api.Client) (completions []string) {
		page, _, err := c.Entries(ctx, list, api.EntriesQuery{Filter: filter, Limit: todo.MaxPage}, staleRead)
		if err != nil {
			return nil
		}
		for _, e := range page.Entries {
			for _, word := range wordsOf(e) {
				if strings.HasPrefix(word, prefix) && !slices.Contains(completions, word) {
					completions = append(completions, word)
				}
			}
		}
		return completions
	})
}

// completeIDs completes the ids that the verb can change, with the titles as descriptions.
func (a *app) completeIDs(cmd *cobra.Command, list, prefix string) []string {
	v := verbs[cmd.Name()]
	return a.completeTodos(cmd, list, strings.TrimSpace(v.searchIn.filter()+" "+v.requiredFilter), prefix, func(e api.Entry) []string {
		return []string{cobra.CompletionWithDesc(formatID(e.ID), cli.Safe(e.Title))}
	})
}

// completeTags completes tags and prefixes each with mark.
func (a *app) completeTags(cmd *cobra.Command, list, prefix, mark string) []string {
	return a.completeTodos(cmd, list, "", mark+prefix, func(e api.Entry) (tags []string) {
		for _, tag := range e.Tags {
			tags = append(tags, mark+cli.Safe(tag))
		}
		return tags
	})
}

// listNames completes the first argument with the names of lists.
func (a *app) listNames(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
	if len(args) > 0 || cli.Given(cmd.Flag("list")) {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	return a.completeLists(cmd, prefix), cobra.ShellCompDirectiveNoFileComp
}

// listAndIDNames completes the arguments [LIST] ID... for the shell. TODO_LIST holds the default list.
func (a *app) listAndIDNames(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
	const noFiles = cobra.ShellCompDirectiveNoFileComp
	firstArgIsID := len(args) > 0 && isIDs(args[0])
	typingID := prefix != "" && isIDs(prefix)
	beginsWithID := firstArgIsID || typingID
	switch {
	case cli.Given(cmd.Flag("list")), a.env("TODO_LIST") != "" && beginsWithID: // the arguments name no list
		return a.completeIDs(cmd, cmp.Or(a.list, a.env("TODO_LIST")), prefix), noFiles
	case len(args) == 0: // the first word may be a list, or an id in the default list
		names := a.completeLists(cmd, prefix)
		// A prefix here is no number, so no id fits it. Without list names there are no to-dos, or no node answers.
		if list := a.env("TODO_LIST"); list != "" && prefix == "" && len(names) > 0 {
			names = append(a.completeIDs(cmd, list, ""), names...)
		}
		return names, noFiles
	}
	return a.completeIDs(cmd, args[0], prefix), noFiles
}
