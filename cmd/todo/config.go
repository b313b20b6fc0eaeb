package main

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/httpapi/api"
)

// settings holds a description and a validation function for each setting.
var settings = map[string]struct {
	what  string
	wrong func(value string) error
}{
	"list": {"the default list", func(v string) error {
		if strings.TrimSpace(v) != v || strings.Count(v, "/") > 1 {
			return errors.New("must be the name of a list")
		}
		return nil
	}},
	"server": {"addresses of the cluster's nodes, as in --server", func(v string) error {
		_, err := api.NewClient(strings.Split(v, ","), api.Options{})
		return err
	}},
	"timeout": {"how long a request may take, like 10s", func(v string) error {
		if d, err := time.ParseDuration(v); err != nil || d <= 0 {
			return errors.New("must be a duration like 10s")
		}
		return nil
	}},
	"date-order":  {"how you write 5 June: dmy (5/6), mdy (6/5) or ymd; by default from LC_TIME", oneOf("dmy", "mdy", "ymd")},
	"lang":        {"the language of typed dates: en, de, es or fr; by default from LANG", oneOf("en", "de", "es", "fr")},
	"consistency": {"how fresh answers must be, as in --consistency", oneOf(levels...)},
	"view":        {"the layout of 'todo ls': date, tree, table or sections", oneOf(views...)},
}

func oneOf(words ...string) func(string) error {
	return func(v string) error {
		if !slices.Contains(words, v) {
			return fmt.Errorf("must be one of %s", strings.Join(words, ", "))
		}
		return nil
	}
}

// config is the content of the config file.
type config struct {
	file   string
	values map[string]string
}

// asDefaults returns an environment lookup that falls back to the settings.
func (c config) asDefaults(env func(string) string) func(string) string {
	settings := map[string]string{}
	for name, value := range c.values {
		settings["TODO_"+strings.ToUpper(strings.ReplaceAll(name, "-", "_"))] = value
	}
	return func(name string) string { return cmp.Or(env(name), settings[name]) }
}

// dateOrder returns the user's date order from the settings or else the locale, or "" if it is unknown.
func dateOrder(env func(string) string) string {
	if order := env("TODO_DATE_ORDER"); order != "" {
		return order
	}
	locale, _, _ := strings.Cut(cmp.Or(env("LC_ALL"), env("LC_TIME"), env("LANG")), ".")
	language, country, _ := strings.Cut(locale, "_")
	switch {
	case country == "", country == "CA": // C and POSIX have no order, and Canada has several
		return ""
	case country == "US", country == "PH":
		return "mdy"
	case slices.Contains([]string{"zh", "ja", "ko", "hu", "lt", "mn"}, language):
		return "ymd"
	}
	return "dmy"
}

// language returns "de", "es" or "fr" if the settings or else the locale ask for that language, and "" for English.
func language(env func(string) string) string {
	locale := cmp.Or(env("TODO_LANG"), env("LC_ALL"), env("LC_MESSAGES"), env("LANG"))
	if code, _, _ := strings.Cut(locale, "_"); code == "de" || code == "es" || code == "fr" {
		return code
	}
	return ""
}

// configFile returns the path of the config file: TODO_CONFIG, or todo/config.toml in the XDG config folder.
func configFile(env func(string) string) string {
	if file := env("TODO_CONFIG"); file != "" {
		return file
	}
	return cli.XDG(env, "XDG_CONFIG_HOME", ".config", "config.toml")
}

// configCommand returns 'todo config', which prints, sets or removes settings in the config file.
func (a *app) configCommand() *cobra.Command {
	unset := false
	names := slices.Sorted(maps.Keys(settings))
	long := "Shows or changes the settings in " + configFile(a.env) + ".\nThe command line and the environment take precedence.\n"
	for _, name := range names {
		long += fmt.Sprintf("\n  %-12s %s", name, settings[name].what)
	}

	cmd := &cobra.Command{
		Use: "config [NAME [VALUE]]", Short: "show or change the settings, such as the default list", Long: long,
		Example: "  todo config\n  todo config list bob\n  todo config server 10.0.0.1:5454,10.0.0.2:5454\n  todo config list --unset",
		Args:    cobra.MaximumNArgs(2),
		ValidArgsFunction: func(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
			switch {
			case len(args) == 0:
				return names, cobra.ShellCompDirectiveNoFileComp
			case len(args) == 1 && args[0] == "list":
				return a.completeLists(cmd, prefix), cobra.ShellCompDirectiveNoFileComp
			case len(args) == 1 && args[0] == "lang":
				return []string{"en", "de", "es", "fr"}, cobra.ShellCompDirectiveNoFileComp
			case len(args) == 1 && args[0] == "view":
				return views, cobra.ShellCompDirectiveNoFileComp
			case len(args) == 1 && args[0] == "consistency":
				return levels, cobra.ShellCompDirectiveNoFileComp
			case len(args) == 1 && args[0] == "date-order":
				return []string{"dmy", "mdy", "ymd"}, cobra.ShellCompDirectiveNoFileComp
			}
			return nil, cobra.ShellCompDirectiveNoFileComp
		},
	}

	cmd.Flags().BoolVar(&unset, "unset", false, "remove the setting")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := a.Check(); err != nil {
			return err
		}
		if len(args) > 0 {
			if _, ok := settings[args[0]]; !ok {
				return cli.UsageError("%q is not a setting; the settings are %s", args[0], strings.Join(names, ", "))
			}
		}

		switch {
		case unset && len(args) == 1:
			return a.config.set(args[0], "", true) // remove the setting
		case unset:
			return cli.UsageError("--unset needs the name of a setting")
		case len(args) == 2:
			if err := settings[args[0]].wrong(args[1]); err != nil {
				return cli.UsageError("%s: %w", args[0], err)
			}
			return a.config.set(args[0], args[1], false)
		}
		return a.printConfig(cmd, args)
	}
	return cmd
}

// printConfig prints the value of the setting that args names, or without args the config file's path and all settings.
func (a *app) printConfig(cmd *cobra.Command, args []string) error {
	w := cmd.OutOrStdout()
	if len(args) == 1 {
		value, ok := a.config.values[args[0]]
		if !ok {
			return &cli.Error{Code: cli.NotFound, Err: fmt.Errorf("%s is not set", args[0])}
		}
		if a.JSON() {
			return cli.PrintJSON(w, value)
		}
		_, err := fmt.Fprintln(w, cli.Safe(value))
		return err
	}
	if a.JSON() {
		return cli.PrintJSON(w, map[string]any{"file": a.config.file, "settings": a.config.values})
	}
	fmt.Fprintln(w, "# "+cli.Safe(a.config.file))
	for _, name := range slices.Sorted(maps.Keys(a.config.values)) {
		if _, err := fmt.Fprintf(w, "%s = %s\n", name, strconv.QuoteToASCII(a.config.values[name])); err != nil {
			return err
		}
	}
	return nil
}
