package change

import (
	"cmp"
	"context"
	"strings"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/cmd/todo/internal/app"
	"todod/cmd/todo/internal/fields"
	"todod/cmd/todo/internal/synonyms"
	"todod/cmd/todo/internal/terminal"
	"todod/cmd/todo/internal/which"
	"todod/httpapi/api"
	"todod/httpapi/text/quick"
)

// withFilterAdvice wraps a command that takes --filter. If it refuses a line such as 'todo postpone overdue today', a
// hint names the line that works.
func withFilterAdvice(a *app.App, run app.Body) app.Body {
	return func(ctx context.Context, c *api.Client, cmd *cobra.Command, args []string) error {
		err := run(ctx, c, cmd, args)
		if !app.IsBadReference(err) || len(args) == 0 || cli.Typed(cmd, "purge") || cli.Typed(cmd, "all") {
			return err
		}

		list := a.NamedList(cmd)
		if app.IsList(ctx, c, a.FullListName(ctx, c, args[0])) {
			list, args = args[0], args[1:]
		}
		if words, ok := asFlags(a, cmd, args); ok {
			terminal.PrintHint(cmd, "todo: to change all to-dos that match, run: "+cmd.CommandPath()+" %s %s",
				listForAdvice(ctx, a, c, list), strings.Join(words, " "))
		}
		return err
	}
}

// dayFlags names the flag with which a command takes a day.
var dayFlags = map[string]string{"postpone": "--to", "edit": "--date"}

// asFlags rewrites the arguments after the list, with the typed flags. For 'todo postpone', "overdue today" gives
// "--filter overdue --to today". ok is false if it does not understand them.
func asFlags(a *app.App, cmd *cobra.Command, args []string) (words []string, ok bool) {
	hasFilter := cli.Typed(cmd, "filter")
	if len(args) > 1 && args[0] == "all" {
		args = args[1:]
	}
	if !hasFilter && len(args) > 0 {
		_, filter, _ := synonyms.FilterOf(args[:1])
		if filter == "" || app.IsKey(args[0]) { // a filter would not find a missing key either
			return nil, false
		}
		words = []string{"--filter", terminal.ShellWord(filter)}
		args = args[1:]
	}
	if len(args) > 1 && which.IsFiller(args[0]) {
		args = args[1:]
	}

	date, clock, isDay := fields.DayOf(a, args)
	switch dayFlag := dayFlags[cmd.Name()]; {
	case isDay && dayFlag != "":
		day := strings.Join(args, " ")
		if _, flagTakesIt := quick.ParseDue(day, a.QuickOptions()); !flagTakesIt { // such as "2 days"
			day = strings.TrimSpace(date + " " + clock)
		}
		words = append(words, dayFlag, terminal.ShellWord(day))
	case words == nil: // the line is refused for another reason
		return nil, false
	case cmd.Name() == "mv" && len(args) == 1:
		words = append(words, terminal.ShellWord(args[0]))
	case len(args) > 0:
		return nil, false
	}
	return append(app.TypedFlags(cmd), words...), true
}

// listForAdvice returns the list for an advised line: the named one, the default list, the only list, or a placeholder.
func listForAdvice(ctx context.Context, a *app.App, c *api.Client, named string) string {
	if list := cmp.Or(named, a.List); list != "" {
		return app.TypedList(list)
	}
	if page, _, err := c.Lists(ctx, "", 2, "", app.StaleRead); err == nil && len(page.Lists) == 1 {
		return app.TypedList(page.Lists[0].Name)
	}
	return "LIST"
}
