package main

import (
	"context"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/httpapi/api"
)

// reminderOffset matches a typed reminder: minutes, hours, days or weeks before a to-do is due.
var reminderOffset = regexp.MustCompile(`^(\d{1,4})([mhdw])$`)

// reminderOf converts a typed reminder to the API format.
func reminderOf(text string) string {
	found := reminderOffset.FindStringSubmatch(text)
	switch {
	case text == "0", found != nil && strings.Trim(found[1], "0") == "":
		return "PT0S"
	case found == nil:
		return text
	case found[2] == "m" || found[2] == "h":
		return "-PT" + strings.ToUpper(found[0])
	}
	return "-P" + strings.ToUpper(found[0])
}

func (a *app) remindersCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use: "reminders", Short: "show which reminders come next, and where they go",
		Long: `Shows your next reminders and where they go. A to-do with only a date reminds at 9:00, or whole days before that; 'todo reminders at'
sets another time. One that repeats reminds at each date until it is done.`,
		Example: "  todo reminders\n  todo reminders at 7:30\n  todo reminders failed\n  todo reminders retry\n  todo reminders mute work",
		Args:    cobra.NoArgs, ValidArgsFunction: cobra.NoFileCompletions,
	}

	cmd.RunE = a.withClient(func(ctx context.Context, c *api.Client, cmd *cobra.Command, _ []string) error {
		all, err := c.Reminders(ctx)
		if err != nil {
			return err
		}
		text := func(w io.Writer) error { return a.remindersText(cmd, w, &all) }
		return printable[api.NextReminder]{whole: all, rows: all.Next, head: []string{"at", "list", "id", "title", "date"}, table: text,
			cells: func(r api.NextReminder) []string {
				return []string{r.At.Format(time.RFC3339), r.List, fmt.Sprint(r.ID), r.Title, r.Date}
			}}.print(cmd, a.Output)
	})

	cmd.AddCommand(
		a.remindAtCommand(),
		a.defaultReminderCommand(),
		a.languageCommand(),
		a.testTargetCommand(),
		a.ownZoneCommand(),
		a.failedCommand(),
		a.retryCommand(),
		a.muteCommand("mute", true),
		a.muteCommand("unmute", false),
		a.removeTargetCommand(),
		a.alertsCommand(),
		a.noticesCommand(),
		a.changesCommand(),
		a.summaryCommand(),
	)
	return cmd
}

func (a *app) remindersText(cmd *cobra.Command, w io.Writer, all *api.Reminders) error {
	rows := make([][]string, 0, len(all.Next))
	for _, r := range all.Next {
		rows = append(rows, []string{r.At.In(a.now().Location()).Format("Mon 2 Jan 2006 15:04"), fmt.Sprint(r.List, " ", r.ID), r.Title})
	}
	if err := cli.Table(w, rows); err != nil {
		return err
	}
	if err := a.snoozesText(w, all.Snoozed); err != nil {
		return err
	}
	if len(rows)+len(all.Snoozed) == 0 {
		fmt.Fprintln(w, cli.Hint(cmd, "no reminder is set: 'todo add --remind' or 'todo edit --remind' sets one"))
	}
	fmt.Fprintln(w)

	rows = nil
	for _, t := range all.Targets {
		off := ""
		if t.Off != "" {
			off = "off: " + t.Off
		} else if t.LastError != "" {
			off = "failing: " + t.LastError
		} else if t.Alerts && t.Notices {
			off = "with alerts and notices"
		} else if t.Notices {
			off = "with notices"
		} else if t.Alerts {
			off = "with alerts"
		}
		if t.Changes != nil {
			off = strings.TrimPrefix(off+"; gets "+changesText(t.Changes), "; ")
		}
		rows = append(rows, []string{t.ID, t.Kind, t.Address, off})
	}

	if len(rows) == 0 {
		fmt.Fprintln(w, cli.Hint(cmd, noTargetHint))
	}
	if err := cli.Table(w, rows); err != nil {
		return err
	}

	if len(all.Muted) > 0 {
		fmt.Fprintln(w, "muted: "+cli.Safe(strings.Join(all.Muted, ", ")))
	}
	if all.PushWarning != "" {
		fmt.Fprintln(w, cli.Safe(cli.CloseAdvice(cmd, all.PushWarning)))
	}
	if n := len(all.Failed) + len(all.Waiting); n > 0 {
		fmt.Fprintln(w, cli.Hintf(cmd, "%d did not arrive: 'todo reminders failed' shows them", n))
	}
	return nil
}

// noTargetHint is the message for users who have no reminder target.
const noTargetHint = "reminders only show in the open web page: 'todo remind-to ADDRESS' sends them to a phone or by mail"

// warnAboutReminders warns if the reminders of e will use UTC, are muted or have no target.
func (a *app) warnAboutReminders(ctx context.Context, c *api.Client, cmd *cobra.Command, e *api.Entry) {
	if len(e.Remind) == 0 {
		return
	}

	all, err := c.Reminders(ctx)
	if err != nil {
		return // the to-do is stored, and this is only advice
	}

	if slices.Contains(all.UTC, e.List) {
		printHint(cmd, "%s has no time zone, so its reminders ring in UTC: 'todo list %s --tz Europe/Berlin' sets one",
			e.List, cli.ShellWord(e.List))
	}
	for _, list := range all.Muted {
		if list == e.List {
			printHint(cmd, "you muted the reminders of %s: 'todo reminders unmute %s' turns them on",
				list, cli.ShellWord(list))
			return
		}
	}

	for _, t := range all.Targets {
		if t.Off == "" && t.LastError == "" {
			return
		}
	}
	if len(all.Targets) > 0 {
		printHint(cmd, "your reminders do not arrive: 'todo reminders' says why")
		return
	}
	printHint(cmd, noTargetHint)
}

func (a *app) failedCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:               "failed",
		Short:             "show the reminders that did not arrive",
		Example:           "  todo reminders failed",
		Args:              cobra.NoArgs,
		ValidArgsFunction: cobra.NoFileCompletions,
	}
	cmd.RunE = a.withClient(func(ctx context.Context, c *api.Client, cmd *cobra.Command, _ []string) error {
		all, err := c.Reminders(ctx)
		if err != nil {
			return err
		}

		cells := func(f api.FailedReminder) []string {
			return []string{f.GivenUp.In(a.now().Location()).Format("2 Jan 2006 15:04"), f.Target, strings.Join(f.Titles, ", "), f.Error}
		}
		text := func(w io.Writer) error {
			if len(all.Failed)+len(all.Waiting) == 0 {
				_, err := fmt.Fprintln(w, "no reminder is waiting or was given up")
				return err
			}
			rows := [][]string{{"GIVEN UP", "TARGET", "TO-DO", "BECAUSE"}}
			for _, f := range all.Failed {
				rows = append(rows, cells(f))
			}
			for _, m := range all.Waiting {
				rows = append(rows, []string{
					m.NextTry.In(a.now().Location()).Format("no, next try 15:04"),
					m.Target,
					strings.Join(m.Titles, ", "),
					m.Error,
				})
			}
			return cli.Table(w, rows)
		}

		return printable[api.FailedReminder]{
			whole: all.Failed,
			rows:  all.Failed,
			head:  []string{"given_up", "target", "titles", "error"},
			cells: cells,
			table: text,
		}.print(cmd, a.Output)
	})
	return cmd
}

func (a *app) retryCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:               "retry",
		Short:             "send failed reminders again",
		Example:           "  todo reminders retry",
		Args:              cobra.NoArgs,
		ValidArgsFunction: cobra.NoFileCompletions,
	}
	cmd.RunE = a.withWriteClient(func(ctx context.Context, c *api.Client, cmd *cobra.Command, _ []string) error {
		out, err := c.RetryReminders(ctx)
		if err == nil {
			fmt.Fprintf(cmd.OutOrStdout(), "sending %d again\n", out.Messages)
		}
		if out.Left > 0 {
			fmt.Fprintf(cmd.ErrOrStderr(),
				"%d more must wait, because a target gets five messages a minute: run this again in a minute\n", out.Left)
		}
		return err
	})
	return cmd
}

func (a *app) muteCommand(name string, off bool) *cobra.Command {
	short := "get the reminders of a list again"
	says := "you get the reminders of "
	if off {
		short = "get no reminders of a list"
		says = "you get no reminders of "
	}
	cmd := &cobra.Command{
		Use:               name + " LIST",
		Short:             short,
		Example:           "  todo reminders " + name + " work",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: a.listNames,
	}
	cmd.RunE = a.withWriteClient(func(ctx context.Context, c *api.Client, cmd *cobra.Command, args []string) error {
		err := c.Mute(ctx, a.resolveShared(ctx, c, args[0]), off)
		return printSuccess(cmd, err, says+args[0])
	})
	return cmd
}

func (a *app) remindAtCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "at TIME", Short: "choose when to-dos with only a date remind you",
		Long: "Sets the time of day at which to-dos with only a date remind you. " +
			"It applies to your own lists, also for others who see them.",
		Example: "  todo reminders at 7:30", Args: cobra.ExactArgs(1), ValidArgsFunction: cobra.NoFileCompletions}
	cmd.RunE = a.withWriteClient(func(ctx context.Context, c *api.Client, cmd *cobra.Command, args []string) error {
		at, err := time.Parse("15:04", args[0])
		if err != nil {
			return cli.UsageError("%q is not a time of day like 7:30", args[0])
		}
		err = c.RemindAt(ctx, at.Format("15:04"))
		return printSuccess(cmd, err, "to-dos with only a date remind you at "+at.Format("15:04"))
	})
	return cmd
}

func (a *app) removeTargetCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:               "remove ID",
		Short:             "send no more reminders to a place",
		Long:              "Sends no more reminders to the place with this id, which 'todo reminders' shows.",
		Example:           "  todo reminders remove k4qz7m2p9x1c",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: cobra.NoFileCompletions,
	}
	cmd.RunE = a.withWriteClient(func(ctx context.Context, c *api.Client, cmd *cobra.Command, args []string) error {
		err := c.DeleteTarget(ctx, args[0])
		return printSuccess(cmd, err, "removed")
	})
	return cmd
}
