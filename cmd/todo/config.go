package main

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/httpapi/api"
)

// The config file is TOML with string values only. It is read and written here because a library would lose the comments.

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
	"consistency": {"how fresh answers must be, as in --consistency", oneOf(levels...)},
	"view":        {"the layout of 'todo ls': date, tree or table", oneOf(views...)},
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

// configFile returns the path of the config file: TODO_CONFIG, or todo/config.toml in the XDG config folder.
func configFile(env func(string) string) string {
	if file := env("TODO_CONFIG"); file != "" {
		return file
	}
	return cli.XDG(env, "XDG_CONFIG_HOME", ".config", "config.toml")
}

// loadConfig reads the config file. A missing file counts as empty.
func loadConfig(file string) (config, error) {
	c := config{file: file, values: map[string]string{}}
	if file == "" {
		return c, nil
	}
	content, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return c, nil
	}
	if err != nil {
		return c, fmt.Errorf("read the config file: %w", err)
	}
	lines := bufio.NewScanner(strings.NewReader(string(content)))
	for n := 1; lines.Scan(); n++ {
		name, value, err := parseSetting(lines.Text())
		if err != nil {
			return c, fmt.Errorf("%s, line %d: %w", file, n, err)
		}
		if name != "" {
			c.values[name] = value
		}
	}
	return c, lines.Err()
}

// parseSetting reads a line of the config file. name is "" for comments and empty lines.
func parseSetting(line string) (name, value string, err error) {
	line = strings.TrimSpace(line)
	if line == "" || line[0] == '#' {
		return "", "", nil
	}
	name, rest, ok := strings.Cut(line, "=")
	if !ok {
		return "", "", errors.New(`must be like list = "bob"`)
	}
	name, rest = strings.TrimSpace(name), strings.TrimSpace(rest)
	s, known := settings[name]
	if !known {
		return "", "", fmt.Errorf("%q is not a setting; the settings are %s", name, strings.Join(slices.Sorted(maps.Keys(settings)), ", "))
	}
	quoted, err := strconv.QuotedPrefix(rest)
	after := ""
	if err == nil {
		after = strings.TrimSpace(rest[len(quoted):])
	}
	if err != nil || quoted[0] == '`' || after != "" && after[0] != '#' {
		return "", "", fmt.Errorf(`the value of %s must be in quotes, like "bob"`, name)
	}
	if value, err = strconv.Unquote(quoted); err != nil {
		return "", "", fmt.Errorf("the value of %s cannot be read", name)
	}
	if err := s.wrong(value); err != nil {
		return "", "", fmt.Errorf("%s: %w", name, err)
	}
	return name, value, nil
}

// set writes a setting to the file, or removes it if drop is true. It preserves all other lines.
func (c config) set(name, value string, drop bool) error {
	if c.file == "" {
		return errors.New("no folder for the config file is known: set HOME or TODO_CONFIG")
	}
	content, err := os.ReadFile(c.file)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	var out []string
	line := name + " = " + strconv.Quote(value)
	placed := drop
	for old := range strings.Lines(string(content)) {
		old = strings.TrimSuffix(old, "\n")
		if at, _, err := parseSetting(old); err != nil || at != name {
			out = append(out, old)
			continue
		}
		if !placed {
			out = append(out, line)
			placed = true
		}
	}
	if !placed {
		out = append(out, line)
	}
	text := strings.Join(out, "\n")
	if text != "" {
		text += "\n"
	}
	if err := os.MkdirAll(filepath.Dir(c.file), 0o700); err != nil {
		return err
	}
	return cli.SaveFile(c.file, func(w io.Writer) error {
		_, err := io.WriteString(w, text)
		return err
	})
}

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
			return a.config.set(args[0], "", true)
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
