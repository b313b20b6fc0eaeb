package reminders

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/cmd/todo/internal/app"
	"todod/cmd/todo/internal/terminal"
	"todod/httpapi/api"
)

// keepTargetCommand returns 'todo reminders keep', which confirms targets after a reset.
func keepTargetCommand(a *app.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "keep ID...",
		Short: "confirm that a place is yours, after a reset of your password",
		Long: "After a reset of your password, your places get only the reminders of your private lists.\n" +
			"Those that you keep get everything again. 'todo reminders' shows their ids.",
		Example:           "  todo reminders keep k4qz7m2p9x1c",
		Args:              cobra.MinimumNArgs(1),
		ValidArgsFunction: cobra.NoFileCompletions,
	}
	cmd.RunE = a.WithWriteClient(func(ctx context.Context, c *api.Client, cmd *cobra.Command, args []string) error {
		return terminal.PrintSuccess(cmd, forTargets(ctx, args, c.KeepTarget), "kept")
	})
	return cmd
}

// forTargets changes one target after the other, up to the first that fails. Of several, the error names that one.
func forTargets(ctx context.Context, ids []string, change func(ctx context.Context, id string) error) error {
	for _, id := range ids {
		err := change(ctx, id)
		if err != nil && len(ids) > 1 {
			return fmt.Errorf("stopped at %s: %w", id, err)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// TellOfUnconfirmedTargets shows the targets that a reset has limited, and how to keep or remove them. It is only advice,
// so it never fails.
func TellOfUnconfirmedTargets(ctx context.Context, c *api.Client, cmd *cobra.Command) {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	reminders, err := c.Reminders(ctx)
	advice := unconfirmedAdvice(cmd, reminders.Targets)
	if err != nil || advice == "" {
		return
	}

	var rows [][]string
	for _, t := range reminders.Targets {
		if t.Unconfirmed {
			rows = append(rows, []string{t.ID, t.Kind, t.Address})
		}
	}
	_ = cli.Table(cmd.ErrOrStderr(), rows)
	fmt.Fprintln(cmd.ErrOrStderr(), advice)
}

// unconfirmedAdvice says how to keep or remove the unconfirmed targets. It returns "" if there are none.
func unconfirmedAdvice(cmd *cobra.Command, targets []api.Target) string {
	var ids []string
	for _, t := range targets {
		if t.Unconfirmed {
			ids = append(ids, cli.Safe(t.ID))
		}
	}
	if len(ids) == 0 {
		return ""
	}
	all := strings.Join(ids, " ")
	return cli.Hintf(cmd, "Since your password was reset, these places get only the reminders of your private lists. "+
		"If they are yours, run 'todo reminders keep %s'. If not, run 'todo reminders remove %s'.", all, all)
}
