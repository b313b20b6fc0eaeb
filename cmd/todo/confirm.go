package main

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/httpapi/api"
)

var errDeclined = &cli.Error{Code: cli.Failed, Err: errors.New("nothing was changed")}

// interactive reports whether somebody at a terminal can answer a question.
func interactive(cmd *cobra.Command) bool {
	return cli.Terminal(cmd.InOrStdin()) && cli.Terminal(cmd.ErrOrStderr())
}

// ask prints a question, and returns the answer in lower case.
func ask(cmd *cobra.Command, question string) string {
	return askOr(cmd, question, "")
}

// askOr is ask with the answer that Enter alone gives. Ctrl-D gives "".
func askOr(cmd *cobra.Command, question, usual string) string {
	fmt.Fprint(cmd.ErrOrStderr(), question, " ")
	line, err := bufio.NewReader(cmd.InOrStdin()).ReadString('\n')
	answer := strings.ToLower(strings.TrimSpace(line))
	if err != nil { // accept a last line without a newline
		fmt.Fprintln(cmd.ErrOrStderr())
		return answer
	}
	return cmp.Or(answer, usual)
}

// offer asks a question to which Enter alone says yes.
func offer(cmd *cobra.Command, question string) bool {
	answer := askOr(cmd, question+" [Y/n]", "y")
	return (answer == "y" || answer == "yes") && cmd.Context().Err() == nil
}

// confirm asks the user for confirmation. In scripts and with --yes, it succeeds without asking.
func confirm(cmd *cobra.Command, yes bool, question string) error {
	if yes {
		return nil
	}
	return askToConfirm(cmd, question)
}

// askToConfirm returns errDeclined unless the user answers yes. In scripts, it succeeds without asking.
func askToConfirm(cmd *cobra.Command, question string) error {
	if !interactive(cmd) {
		return nil
	}
	switch ask(cmd, question+" [y/N]") {
	case "y", "yes":
		return nil
	}
	return errDeclined
}

// confirmPurge is like confirm for irreversible changes. Scripts must pass --yes.
func confirmPurge(cmd *cobra.Command, yes bool, question string) error {
	if !yes && !interactive(cmd) {
		return cli.UsageError("this cannot be undone, and there is no terminal for a prompt: confirm it with --yes")
	}
	return confirm(cmd, yes, question+" This cannot be undone.")
}

func yesFlag(cmd *cobra.Command, yes *bool) {
	cmd.Flags().BoolVarP(yes, "yes", "y", false, "do not ask")
}

// confirmCreate reports whether a change will create the list. If so, it asks the user for confirmation.
func (a *app) confirmCreate(ctx context.Context, c *api.Client, cmd *cobra.Command, list string, yes bool) (bool, error) {
	_, _, err := c.List(ctx, list, api.ReadOptions{})
	if !errors.Is(err, api.CodeNotFound) {
		return false, err
	}
	if yes || !interactive(cmd) {
		return true, nil
	}
	return true, askToCreate(ctx, c, cmd, list)
}

// askToCreate returns errDeclined unless the user wants to create the missing list.
func askToCreate(ctx context.Context, c *api.Client, cmd *cobra.Command, list string) error {
	return askToConfirm(cmd, noSuchList(ctx, c, list)+" Create it?")
}

// seesNoList reports whether the user has neither an own nor a shared list. It returns false if the lookup fails.
func seesNoList(ctx context.Context, c *api.Client) bool {
	page, _, err := c.Lists(ctx, "", 1, "", api.ReadOptions{})
	return err == nil && len(page.Lists) == 0 && page.Next == ""
}

func (a *app) printCreated(cmd *cobra.Command, created bool, list string) {
	if created {
		fmt.Fprintf(cmd.ErrOrStderr(), "created the list %s\n", cli.Safe(list))
	}
}
