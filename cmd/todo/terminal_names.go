package main

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/fsm/todo"
	"todod/fsm/todo/fold"
	"todod/httpapi/api"
)

// allowsLooseNames reports whether lists and to-dos may be named loosely. Scripts must be exact, and --yes marks a script.
func (a *app) allowsLooseNames(cmd *cobra.Command) bool {
	yes, _ := cmd.Flags().GetBool("yes") // false if the command has no such flag
	return a.atTerminal(cmd) && !yes
}

// isMissing reports whether the cluster says that there is no such list.
func isMissing(ctx context.Context, c *api.Client, list string) bool {
	_, _, err := c.List(ctx, list, api.ReadOptions{Consistency: "auto"})
	return errors.Is(err, api.CodeNotFound)
}

// resolveCase returns Work for work, if there is no list work and only one list fits. Otherwise it returns list unchanged.
// A name with capitals is taken as typed, because it may be the first word of a title.
func (a *app) resolveCase(ctx context.Context, c *api.Client, list string) string {
	if !a.looseNames || list == "" || list != strings.ToLower(list) {
		return list
	}
	if _, _, err := c.List(ctx, list, anyNode); !errors.Is(err, api.CodeNotFound) {
		return list
	}
	var found []string
	for l, err := range c.AllLists(ctx, "", anyNode) {
		if err != nil {
			return list // the command will report the same error
		}
		if strings.ToLower(l.Name) == list {
			found = append(found, l.Name)
		}
	}
	if len(found) != 1 || !isMissing(ctx, c, list) {
		return list
	}
	return found[0]
}

// findLoosely finds the only open to-do that args can mean, after they selected none in the list tried.
// With a default list, the first word may name another list. Without one, all words may belong to a title in any list.
func (a *app) findLoosely(ctx context.Context, c *api.Client, cmd *cobra.Command, tried string, args []string) (api.EntryRef, bool) {
	if !a.looseNames || cli.Given(cmd.Flag("list")) {
		return api.EntryRef{}, false
	}
	if a.list != "" && len(args) > 1 {
		list := a.resolveShared(ctx, c, args[0])
		id, err := findTitle(ctx, c, list, strings.Join(args[1:], " "), true)
		return api.EntryRef{List: list, ID: id}, err == nil
	}
	if a.list == "" && isMissing(ctx, c, tried) {
		return findInAllLists(ctx, c, fold.Words(strings.Join(args, " ")))
	}
	return api.EntryRef{}, false
}

// findInAllLists finds the only open to-do whose title has all the words, unless its list is archived.
func findInAllLists(ctx context.Context, c *api.Client, words []string) (api.EntryRef, bool) {
	if len(words) == 0 {
		return api.EntryRef{}, false
	}
	q := api.EntriesQuery{Filter: `title:"` + strings.Join(words, `" title:"`) + `"`, Done: new(false), Limit: todo.MaxPage}
	page, _, err := c.FindEntries(ctx, "", q, api.ReadOptions{})
	if err != nil || page.Next != "" {
		return api.EntryRef{}, false
	}
	found := slices.DeleteFunc(page.Entries, func(e api.Entry) bool { return !hasWords(e.Title, words) })
	if len(found) != 1 {
		return api.EntryRef{}, false
	}
	l, _, err := c.List(ctx, found[0].List, anyNode)
	return api.EntryRef{List: found[0].List, ID: found[0].ID}, err == nil && !l.Archived
}
