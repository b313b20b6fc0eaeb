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

// keepTargetCommand returns 'todo reminders keep', which confirms targets after a change or reset of the password.
func keepTargetCommand(a *app.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "keep ID...",
		Short: "confirm that a place is yours, after a new password",
		Long: "After you change your password, your webhooks get no changes.\n" +
			"After a reset, your places get only the reminders of your private lists.\n" +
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

// TellOfUnconfirmedTargets shows the targets that wait to be kept, and how to keep or remove them. It is only advice,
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
		if t.Unconfirmed || t.NeedsReview {
			rows = append(rows, []string{t.ID, t.Kind, t.Address})
		}
	}
	_ = cli.Table(cmd.ErrOrStderr(), rows)
	fmt.Fprintln(cmd.ErrOrStderr(), advice)
}

// unconfirmedAdvice says how to keep or remove the unconfirmed targets. It returns "" if there are none.
func unconfirmedAdvice(cmd *cobra.Command, targets []api.Target) string {
	var ids []string
	wasReset, pausesChanges := false, false
	for _, t := range targets {
		if t.Unconfirmed || t.NeedsReview {
			ids = append(ids, cli.Safe(t.ID))
		}
		wasReset = wasReset || t.Unconfirmed
		pausesChanges = pausesChanges || t.NeedsReview && t.Changes != nil
	}
	if len(ids) == 0 {
		return ""
	}

	reason := "You have changed your password, so check these places."
	if wasReset {
		reason = "Since your password was reset, these places get only the reminders of your private lists."
	} else if pausesChanges {
		reason += " Webhooks get no changes until you keep them."
	}
	all := strings.Join(ids, " ")
	return cli.Hintf(cmd, "%s If they are yours, run 'todo reminders keep %s'. If not, run 'todo reminders remove %s'.",
		reason, all, all)
}
