package main

import (
	"context"
	"errors"
	"strings"

	"github.com/spf13/cobra"

	"todod/httpapi/api"
)

// allowsGuessing reports whether lists and to-dos may be named loosely. Scripts must be exact, and --yes marks a script.
func (a *app) allowsGuessing(cmd *cobra.Command) bool {
	yes, _ := cmd.Flags().GetBool("yes") // false if the command has no such flag
	return a.atTerminal(cmd) && !yes
}

// isMissing reports whether the cluster says that there is no such list.
func isMissing(ctx context.Context, c *api.Client, list string) bool {
	_, _, err := c.List(ctx, list, api.ReadOptions{Consistency: "auto"})
	return errors.Is(err, api.CodeNotFound)
}

// isList reports whether a word names a list. If the cluster cannot say, the next request reports that.
func isList(ctx context.Context, c *api.Client, name string) bool {
	_, _, err := c.List(ctx, name, api.ReadOptions{Consistency: "auto"})
	return name != "" && !isBadReference(err)
}

// fullListName returns the full name of a list that the user typed. A shared list of that very name beats one with other capitals.
func (a *app) fullListName(ctx context.Context, c *api.Client, list string) string {
	if a.mayMeanSharedList(list) {
		list = onlyOtherList(ctx, c, list, sharedAs(list))
	}
	return a.resolveCase(ctx, c, list)
}

// sharedAs returns a test for the full names of other people's lists with this name.
func sharedAs(list string) func(name string) bool {
	return func(name string) bool { return strings.HasSuffix(name, "/"+list) }
}

// resolveCase returns Work for work, if there is no list work and only one list fits. Otherwise it returns list unchanged.
// A name with capitals is taken as typed, because it may be the first word of a title.
func (a *app) resolveCase(ctx context.Context, c *api.Client, list string) string {
	if !a.mayGuessAndAsk || list == "" || list != strings.ToLower(list) {
		return list
	}
	return onlyOtherList(ctx, c, list, func(name string) bool { return strings.ToLower(name) == list })
}

// onlyOtherList returns the only list whose name fits, if the user has no list with the typed name. Otherwise it returns typed.
func onlyOtherList(ctx context.Context, c *api.Client, typed string, fits func(name string) bool) string {
	if _, _, err := c.List(ctx, typed, staleRead); !errors.Is(err, api.CodeNotFound) {
		return typed
	}
	found := listsThatFit(ctx, c, fits)
	if len(found) != 1 || !isMissing(ctx, c, typed) { // a node that lags may not know a list that the user has just created
		return typed
	}
	return found[0]
}

// listsThatFit returns the names of lists that pass a test. The command's next request reports a failure.
func listsThatFit(ctx context.Context, c *api.Client, fits func(name string) bool) (found []string) {
	all, _ := collect(c.AllLists(ctx, "", staleRead))
	for _, l := range all {
		if fits(l.Name) {
			found = append(found, l.Name)
		}
	}
	return found
}
