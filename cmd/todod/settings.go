package main

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/fsm/todo"
	"todod/httpapi/api"
)

// setting is a setting of the cluster, with its name in the API.
type setting struct {
	name, what string
	most       uint64
	in         func(s *api.Settings) *uint64
}

var clusterSettings = []setting{
	{"trash_days", "days for which deleted to-dos and lists stay in the trash", todo.MaxTrashDays, func(s *api.Settings) *uint64 { return &s.TrashDays }},
	{"events_mib", "MiB of changes that are kept for clients that follow them", todo.MaxEventsMiB, func(s *api.Settings) *uint64 { return &s.EventsMiB }},
}

func settingsCommand() *cobra.Command {
	var conn cli.Connection
	var names []string
	long := "settings prints the settings of the cluster, or changes one for all nodes.\n"
	for _, s := range clusterSettings {
		names = append(names, s.name)
		long += fmt.Sprintf("\n  %-11s %s, 1 to %s", s.name, s.what, strconv.FormatUint(s.most, 10))
	}
	cmd := &cobra.Command{
		Use: "settings [NAME [VALUE]]", Short: "print or change the settings of the cluster", Long: long,
		Example: "  todod settings\n  todod settings trash_days 90",
		Args:    cobra.MaximumNArgs(2),
		ValidArgsFunction: func(_ *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
			if len(args) > 0 {
				return nil, cobra.ShellCompDirectiveNoFileComp
			}
			return names, cobra.ShellCompDirectiveNoFileComp
		},
	}
	conn.AddAdminFlags(cmd)
	run := withClient(&conn, conn.Client, func(ctx context.Context, c *api.Client, cmd *cobra.Command, args []string) error {
		return runSettings(ctx, c, cmd, &conn, args)
	})
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) > 0 && !slices.Contains(names, args[0]) {
			return cli.UsageError("%q is not a setting: choose one of %s", args[0], strings.Join(names, " and "))
		}
		return run(cmd, args)
	}
	return cmd
}

// runSettings changes the named setting if a value is given. It then prints that setting, or all settings.
func runSettings(ctx context.Context, c *api.Client, cmd *cobra.Command, conn *cli.Connection, args []string) error {
	shown := slices.DeleteFunc(slices.Clone(clusterSettings), func(s setting) bool { return len(args) > 0 && s.name != args[0] })
	var now api.Settings
	var err error
	if len(args) == 2 {
		value, wrong := strconv.ParseUint(args[1], 10, 64)
		if wrong != nil || value < 1 || value > shown[0].most {
			return cli.UsageError("%s must be a whole number from 1 to %d, not %q", args[0], shown[0].most, args[1])
		}
		*shown[0].in(&now) = value
		now, err = c.SetSettings(ctx, now)
	} else {
		now, err = c.Settings(ctx)
	}
	if err != nil {
		return err
	}
	if conn.JSON() {
		return cli.PrintJSON(cmd.OutOrStdout(), now)
	}
	for _, s := range shown {
		if _, err := fmt.Fprintf(cmd.OutOrStdout(), "%-11s %d\n", s.name, *s.in(&now)); err != nil {
			return err
		}
	}
	return nil
}
