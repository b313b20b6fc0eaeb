package main

import (
	"context"
	"errors"
	"strings"

	"github.com/spf13/cobra"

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
