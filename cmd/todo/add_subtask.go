package main

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/httpapi/api"
)

const nameParentsList = "name it, as in 'todo add -l LIST TITLE --parent ID'"

// hasParent reports whether --parent names a to-do.
func hasParent(cmd *cobra.Command) bool {
	parent := cmd.Flag("parent").Value.String()
	return parent != "" && parent != "0"
}

func errParentsList(missing string) error {
	return fmt.Errorf("--parent needs the parent's list, and there is no list %s: %s", missing, nameParentsList)
}

// askWhereToAddSubtask is askWhereToAdd for a to-do with a parent. It never offers a new list, because the parent is not there.
func (a *app) askWhereToAddSubtask(ctx context.Context, c *api.Client, cmd *cobra.Command, to, whole addition) (addition, error) {
	missing, err := wouldCreate(ctx, c, to.list)
	if err != nil || !missing {
		return to, err
	}

	refusal := &cli.Error{Code: cli.Usage, Err: errParentsList(to.list)}
	if a.list != "" {
		return to, refusal
	}

	whole.list = a.resolveShared(ctx, c, homeList)
	missing, err = wouldCreate(ctx, c, whole.list)
	if err != nil {
		return to, err
	}
	if missing {
		return to, refusal
	}

	printHint(cmd, "%s", noSuchList(ctx, c, to.list))
	if !offer(cmd, cli.Safe(fmt.Sprintf("Add %q to %s?", whole.text(), whole.list))) {
		return to, errDeclined
	}
	return whole, nil
}
