package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/cmd/todod/internal/operator"
	"todod/httpapi/api"
)

// addProgram creates the account of 'todod user add --program'.
func addProgram(ctx context.Context, c *api.Client, cmd *cobra.Command, conn *cli.Connection, request api.NewPerson) error {
	if request.Admin {
		return cli.UsageError("a program cannot be an admin: leave out --admin")
	}
	program, err := c.AddProgram(ctx, api.NewProgram{Name: request.Name, DisplayName: request.DisplayName})
	if err != nil {
		return err
	}
	return operator.PrintResult(cmd, conn, program,
		"added the program %[1]s: share a list with it, and then run 'todod user token %[1]s --only OWNER/LIST'", program.Name)
}

// resetProgram is 'todod user reset' for a program, which gets no link.
func resetProgram(ctx context.Context, c *api.Client, cmd *cobra.Command, conn *cli.Connection, name string) error {
	if err := c.EndProgramTokens(ctx, name); err != nil {
		return err
	}
	return operator.PrintResult(cmd, conn, map[string]string{"person": name},
		"all tokens of %[1]s have ended: 'todod user token %[1]s' makes a new one", name)
}

// userTokenCommand returns 'todod user token', which prints a new token of a program's account.
func userTokenCommand() *cobra.Command {
	var conn cli.Connection
	var request api.NewCredential
	cmd := &cobra.Command{
		Use: "token NAME", Short: "print a new token for a program's account",
		Long: `token makes a token for an account of 'todod user add NAME --program', and prints it once. Run it on a machine of the cluster.
The token ends after 180 days without use. Earlier tokens stay valid: 'todod user tokens NAME' shows them, and can end one.`,
		Example: "  todod user token billing --only ann/app --read-only",
		Args:    cobra.ExactArgs(1), ValidArgsFunction: cobra.NoFileCompletions,
	}
	cmd.Flags().BoolVar(&request.ReadOnly, "read-only", false, "it cannot change anything")
	cmd.Flags().StringSliceVar(&request.Lists, "only", nil, "`OWNER/LIST[,...]` that it may use (default all lists of the account)")
	_ = cmd.RegisterFlagCompletionFunc("only", cobra.NoFileCompletions)

	return adminCommand(cmd, &conn, func(ctx context.Context, c *api.Client, cmd *cobra.Command, args []string) error {
		if err := checkFullNames(cmd, request.Lists); err != nil {
			return err
		}
		request.Name = args[0]
		token, err := c.NewProgramToken(ctx, args[0], request)
		if err != nil {
			return err
		}
		if conn.JSON() {
			return cli.PrintJSON(cmd.OutOrStdout(), token)
		}
		_, err = fmt.Fprintln(cmd.OutOrStdout(), token.Token)
		return err
	})
}

// userTokensCommand returns 'todod user tokens', which prints the tokens of a program's account, or ends one.
func userTokensCommand() *cobra.Command {
	var conn cli.Connection
	var endID string
	cmd := &cobra.Command{
		Use: "tokens NAME", Short: "show the tokens of a program's account, or end one",
		Long: `tokens shows the tokens of an account of 'todod user add NAME --program', without their secrets.
To replace a token without an outage, make a new one with 'todod user token', give it to the program, and then end the old one.`,
		Example: "  todod user tokens billing\n  todod user tokens billing --end 3f2a9c1d5b7e8f60",
		Args:    cobra.ExactArgs(1), ValidArgsFunction: cobra.NoFileCompletions,
	}
	cmd.Flags().StringVar(&endID, "end", "", "end the token with this `ID`")
	_ = cmd.RegisterFlagCompletionFunc("end", cobra.NoFileCompletions)

	return adminCommand(cmd, &conn, func(ctx context.Context, c *api.Client, cmd *cobra.Command, args []string) error {
		all, err := c.ProgramTokens(ctx, args[0])
		if errors.Is(err, api.CodeMethod) { // a node of 0.14.0 has only POST and DELETE there
			tooOld := fmt.Errorf("the node at %s is too old to show tokens: upgrade it to 0.15.0 or later first", api.AsError(err).Addr)
			return &cli.Error{Code: cli.Conflict, Err: tooOld}
		}
		if err != nil {
			return err
		}
		if !cli.Typed(cmd, "end") {
			return printProgramTokens(cmd, &conn, all)
		}

		if !slices.ContainsFunc(all.Tokens, func(t api.Credential) bool { return t.ID == endID }) {
			missing := fmt.Errorf("%s has no token with the ID %q: leave out --end to see its tokens", args[0], endID)
			return &cli.Error{Code: cli.NotFound, Err: missing}
		}
		if err := c.EndToken(ctx, endID); err != nil {
			return err
		}
		return operator.PrintResult(cmd, &conn, map[string]string{"ended": endID}, "ended %s", endID)
	})
}

// printProgramTokens prints tokens. Its table begins with the oldest one.
func printProgramTokens(cmd *cobra.Command, conn *cli.Connection, all api.Credentials) error {
	if conn.JSON() {
		return cli.PrintJSON(cmd.OutOrStdout(), all)
	}
	slices.SortStableFunc(all.Tokens, func(a, b api.Credential) int { return a.Since.Compare(b.Since) })

	rows := [][]string{{"ID", "CREATED", "LAST USED", "MAY", "LISTS"}}
	for _, t := range all.Tokens {
		may := "write"
		if t.ReadOnly {
			may = "read"
		}
		lists := "all"
		if t.Lists != nil {
			lists = cmp.Or(strings.Join(t.Lists, ", "), "none")
		}
		used := "-"
		if !t.Used.Equal(t.Since) {
			used = t.Used.Local().Format(time.DateOnly)
		}
		rows = append(rows, []string{t.ID, t.Since.Local().Format(time.DateTime), used, may, lists})
	}
	return cli.Table(cmd.OutOrStdout(), rows)
}

// checkFullNames refuses an empty --only, and a list without its owner. A short name would mean an empty list of the program.
func checkFullNames(cmd *cobra.Command, lists []string) error {
	if cmd.Flags().Changed("only") && len(lists) == 0 {
		return cli.UsageError("--only is empty: name a list, or leave it out for a token that may use all lists of the account")
	}
	for _, list := range lists {
		if !strings.Contains(list, "/") {
			return cli.UsageError("--only needs the owner of the list %q: write OWNER/%s", list, list)
		}
	}
	return nil
}
