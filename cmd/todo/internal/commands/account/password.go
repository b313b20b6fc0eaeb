package account

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/cmd/todo/internal/app"
	"todod/cmd/todo/internal/commands/reminders"
	"todod/cmd/todo/internal/terminal"
	"todod/httpapi/api"
)

// PasswordCommand returns 'todo password', which changes the user's password.
func PasswordCommand(a *app.App) *cobra.Command {
	var keep []string
	cmd := &cobra.Command{
		Use: "password", Short: "change your password",
		Long: `Changes your password. You stay signed in here, and are signed out everywhere else.
Your tokens, feeds and public links end too, because anybody who was signed in could have made one.
todo shows them first, and at a terminal asks which of them you want to keep.
Scripts send the old and the new password on standard input, a line each.`,
		Example: "  todo password\n  todo password --keep 3f2a9c1d5b7e8f60",
		Args:    cobra.NoArgs, ValidArgsFunction: cobra.NoFileCompletions,
	}
	cmd.Flags().StringSliceVar(&keep, "keep", nil, "`ID[,ID...]` of the tokens, feeds and links that stay valid")
	_ = cmd.RegisterFlagCompletionFunc("keep", cobra.NoFileCompletions)

	cmd.RunE = a.WithWriteClient(func(ctx context.Context, c *api.Client, cmd *cobra.Command, _ []string) (err error) {
		var change api.NewPassword
		if change.Keep, err = chooseKept(ctx, a, c, cmd, keep); err != nil {
			return err
		}
		prompt := &prompter{cmd: cmd}
		if change.Old, err = prompt.password("Password until now: "); err != nil {
			return err
		}
		if change.New, err = prompt.newPassword("New password: "); err != nil {
			return err
		}

		ended, err := c.ChangePassword(ctx, change)
		if refusal := api.AsError(err); refusal != nil && refusal.Field == "old" {
			refusal.Detail = "the password until now is wrong: nothing was changed, try again"
		}
		if err != nil {
			return err
		}
		if err := printEnded(a, cmd, ended); err != nil {
			return err
		}
		reminders.TellOfUnconfirmedTargets(ctx, c, cmd)
		return nil
	})
	return cmd
}

// printEnded prints the result of a new password.
func printEnded(a *app.App, cmd *cobra.Command, ended api.Grants) error {
	if ended.Grants == nil { // a node of 0.14.0 answers without a body
		ended.Grants = []api.Grant{}
	}
	if a.JSON() {
		return cli.PrintJSON(cmd.OutOrStdout(), ended)
	}

	lines := []string{"changed the password"}
	for _, g := range ended.Grants {
		lines = append(lines, cli.Safe("ended the "+grantName(g)))
	}
	_, err := fmt.Fprintln(cmd.OutOrStdout(), strings.Join(lines, "\n"))
	return err
}

// grantsEndFrom is the first cluster version in which a new password ends tokens, feeds and links.
const grantsEndFrom = 11

// grantsStay is the remark for an earlier cluster version.
const grantsStay = "todo: your tokens, feeds and public links stay valid, because the cluster is not upgraded to 0.15.0 yet. " +
	"'todo token', 'todo feed' and 'todo link LIST' show them, and end one with --end ID"

// chooseKept shows the tokens, feeds and links that a new password would end, apart from those with the IDs in keep. It returns
// keep, with the IDs of those that the user chooses at a terminal.
func chooseKept(ctx context.Context, a *app.App, c *api.Client, cmd *cobra.Command, keep []string) ([]string, error) {
	all, err := c.Grants(ctx)
	if err != nil && !errors.Is(err, api.CodeMethod) { // a node that is not upgraded yet lacks the route
		return nil, err
	}
	if len(all.Grants) == 0 { // as before grantsEndFrom, where a change takes no IDs to keep
		version, err := c.ClusterVersion(ctx)
		if err == nil && version < grantsEndFrom {
			fmt.Fprintln(cmd.ErrOrStderr(), grantsStay)
		}
		return nil, err
	}
	ending := slices.DeleteFunc(all.Grants, func(g api.Grant) bool { return slices.Contains(keep, g.ID) })
	if len(ending) == 0 {
		return keep, nil
	}

	fmt.Fprintln(cmd.ErrOrStderr(), "A new password ends these. Whatever uses them will stop, such as a phone or nightly backups.")
	width := cli.Columns(cmd.ErrOrStderr())
	if err := cli.FoldedTable(cmd.ErrOrStderr(), grantRows(ending, a.Now().Location()), width); err != nil {
		return nil, err
	}
	if !terminal.Interactive(cmd) {
		return keep, nil
	}

	answer, err := cli.Ask(cmd, "Which do you keep? Give their numbers. [none] ")
	if err != nil {
		return nil, err
	}
	if strings.TrimSpace(answer) == "none" {
		return keep, nil
	}
	for word := range strings.FieldsSeq(strings.ReplaceAll(answer, ",", " ")) {
		number, err := strconv.Atoi(word)
		if err != nil || number < 1 || number > len(ending) {
			return nil, cli.UsageError("%q is not a number from 1 to %d: nothing was changed, try again", word, len(ending))
		}
		keep = append(keep, ending[number-1].ID)
	}
	return keep, nil
}

// grantRows returns a table of grants, which are numbered from 1.
func grantRows(grants []api.Grant, zone *time.Location) [][]string {
	rows := [][]string{{"#", "WHAT", "CREATED", "LAST USED", "ID"}}
	for i, g := range grants {
		used := "-"
		if !g.Used.IsZero() {
			used = g.Used.In(zone).Format(time.DateOnly)
		}
		rows = append(rows, []string{strconv.Itoa(i + 1), grantName(g), g.Since.In(zone).Format(time.DateOnly), used, g.ID})
	}
	return rows
}

// grantName returns a name such as `link "Grandma" to wishes`.
func grantName(g api.Grant) string {
	name := fmt.Sprintf("%s %q", g.Kind, g.Name)
	if g.List != "" {
		name += " to " + g.List
	}
	return name
}
