package main

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/fsm/todo"
	"todod/fsm/todo/fold"
	"todod/httpapi/api"
)

const noList = "no list is named: name one first, or set a default with 'todo config list NAME'"

// noListOrAll is noList for the commands whose --all selects all lists.
const noListOrAll = noList + "; --all shows all lists"

// listFirst splits args into a list and the rest. --list takes precedence. The default list applies if all args are ids or, with
// titles set, words of a title. Otherwise the first argument is the list.
func (a *app) listFirst(cmd *cobra.Command, args []string, titles bool) (string, []string, error) {
	switch {
	case cli.Given(cmd.Flag("list")):
		return a.list, args, nil
	case a.list != "" && (isIDs(args...) || titles && (len(args) < 2 || !isIDs(args[1:]...))):
		return a.list, args, nil
	case len(args) == 0 || isIDs(args...) && len(args) == 1:
		return "", nil, cli.UsageError(noList)
	}
	return args[0], args[1:], nil
}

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

// listAndIDs parses [LIST] ID...
func (a *app) listAndIDs(ctx context.Context, c *api.Client, cmd *cobra.Command, args []string) (string, []uint64, error) {
	list, rest, err := a.listFirst(cmd, args, false)
	if err != nil {
		return "", nil, err
	}
	ids, err := parseIDs(rest)
	if len(ids) == 0 {
		a.hintAtTitle(ctx, c, cmd, args)
	}
	return a.resolveShared(ctx, c, list), ids, err
}

// listAndTodos parses [LIST] ID... or [LIST] WORD..., where the words identify one open to-do by its title.
func (a *app) listAndTodos(ctx context.Context, c *api.Client, cmd *cobra.Command, args []string) (string, []uint64, error) {
	list, rest, err := a.listFirst(cmd, args, true)
	if err != nil {
		return "", nil, err
	}
	list = a.resolveShared(ctx, c, list)
	if len(rest) > 0 {
		if isIDs(rest...) {
			ids, err := parseIDs(rest)
			return list, ids, err
		}
		var id uint64
		id, err = findTitle(ctx, c, list, strings.Join(rest, " "), interactive(cmd))
		if cli.Code(err) != cli.NotFound {
			return list, []uint64{id}, err
		}
	}

	if found, ok := a.findLoosely(ctx, c, cmd, list, args); ok {
		return found.List, []uint64{found.ID}, nil
	}
	a.hintAtTitle(ctx, c, cmd, args)
	return list, nil, err
}

// oneTodo is like listAndTodos but requires exactly one to-do.
func (a *app) oneTodo(ctx context.Context, c *api.Client, cmd *cobra.Command, args []string) (string, uint64, error) {
	list, ids, err := a.listAndTodos(ctx, c, cmd, args)
	if err == nil && len(ids) != 1 {
		err = cli.UsageError("give the id of one to-do")
	}
	if err != nil {
		return "", 0, err
	}
	return list, ids[0], nil
}

// findTitle finds the open to-do with this title. If words is set, it falls back to titles that contain all the words.
func findTitle(ctx context.Context, c *api.Client, list, text string, words bool) (uint64, error) {
	open := false
	want, title := fold.Words(text), fold.String(text)
	var equal, found []api.Entry
	for e, err := range c.AllEntries(ctx, list, api.EntriesQuery{Done: &open, Fields: []string{"id", "title"}, Limit: todo.MaxPage}, api.ReadOptions{}) {
		if err != nil {
			return 0, err
		}
		if fold.String(e.Title) == title {
			equal = append(equal, e)
		}
		if words && len(want) > 0 && hasWords(e.Title, want) {
			found = append(found, e)
		}
	}
	if len(equal) > 0 {
		found = equal
	}
	switch len(found) {
	case 0:
		return 0, &cli.Error{Code: cli.NotFound, Err: fmt.Errorf("no open to-do of the list %s is called %q: 'todo ls' shows them with their ids", list, text)}
	case 1:
		return found[0].ID, nil
	}
	var names []string
	for _, e := range found[:min(len(found), maxRanges)] {
		names = append(names, fmt.Sprintf("%d (%s)", e.ID, e.Title))
	}
	if n := len(found) - len(names); n > 0 {
		names = append(names, fmt.Sprintf("%d more", n))
	}
	return 0, &cli.Error{Code: cli.Conflict, Err: fmt.Errorf("%q matches several to-dos, give the id: %s", text, strings.Join(names, ", "))}
}

// hasWords reports whether a title has all the words, which are folded.
func hasWords(title string, words []string) bool {
	has := fold.Words(title)
	return !slices.ContainsFunc(words, func(word string) bool { return !slices.Contains(has, word) })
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

// parseIDs parses ids such as 1, 3-5 and 1,2.
func parseIDs(args []string) ([]uint64, error) {
	var ids []uint64
	seen := map[uint64]bool{}
	for _, arg := range args {
		for part := range strings.SplitSeq(arg, ",") {
			from, to, ranged := strings.Cut(part, "-")
			first, err := strconv.ParseUint(from, 10, 64)
			last := first
			if err == nil && ranged {
				last, err = strconv.ParseUint(to, 10, 64)
			}
			if err != nil || first == 0 || last < first {
				return nil, cli.UsageError("%q is not an id or a range like 3-5: 'todo ls' shows the ids", arg)
			}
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

var anyNode = api.ReadOptions{Consistency: "stale"} // completion has to be fast, not fresh

func (a *app) completeLists(cmd *cobra.Command, prefix string) []string {
	return a.completion(cmd, func(ctx context.Context, c *api.Client) (names []string) {
		page, _, err := c.Lists(ctx, prefix, 100, "", anyNode)
		if err != nil {
			return nil
		}
		for _, l := range page.Lists {
			names = append(names, cli.Safe(l.Name))
		}
		return names
	})
}

// completeTodos returns the distinct completions that words extracts from the to-dos of a list.
func (a *app) completeTodos(cmd *cobra.Command, list, prefix string, words func(e api.Entry) []string) []string {
	return a.completion(cmd, func(ctx context.Context, c *api.Client) (out []string) {
		page, _, err := c.Entries(ctx, list, api.EntriesQuery{Limit: todo.MaxPage}, anyNode)
		if err != nil {
			return nil
		}
		for _, e := range page.Entries {
			for _, word := range words(e) {
				if strings.HasPrefix(word, prefix) && !slices.Contains(out, word) {
					out = append(out, word)
				}
			}
		}
		return out
	})
}

// completeIDs completes ids, with the titles as descriptions.
func (a *app) completeIDs(cmd *cobra.Command, list, prefix string) []string {
	return a.completeTodos(cmd, list, prefix, func(e api.Entry) []string {
		return []string{cobra.CompletionWithDesc(id(e.ID), cli.Safe(e.Title))}
	})
}

// completeTags completes tags and prefixes each with mark.
func (a *app) completeTags(cmd *cobra.Command, list, prefix, mark string) []string {
	return a.completeTodos(cmd, list, mark+prefix, func(e api.Entry) (tags []string) {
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

// listAndIDNames completes a list and then ids.
func (a *app) listAndIDNames(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
	const none = cobra.ShellCompDirectiveNoFileComp
	switch {
	case cli.Given(cmd.Flag("list")), a.env("TODO_LIST") != "" && (len(args) > 0 && isIDs(args[0]) || prefix != "" && isIDs(prefix)):
		return a.completeIDs(cmd, cmp.Or(a.list, a.env("TODO_LIST")), prefix), none
	case len(args) == 0:
		names := a.completeLists(cmd, prefix)
		if list := a.env("TODO_LIST"); list != "" && prefix == "" && len(names) > 0 {
			names = append(a.completeIDs(cmd, list, ""), names...)
		}
		return names, none
	}
	return a.completeIDs(cmd, args[0], prefix), none
}
