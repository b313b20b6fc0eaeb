package add

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"todod/cmd/internal/cli"
	"todod/cmd/todo/internal/app"
	"todod/cmd/todo/internal/terminal"
	"todod/httpapi/api"
)

// splitBesideDefault returns the addition for the words of 'todo add' when there is a default list, and neither --list nor
// a leading "--". The words are literal from words[parsed] on.
//
// The first word is the list if it names a list of to-dos, and one quoted title with a space follows. Before other words,
// the default list's name begins the title. Another list's name may be either, so a person is asked and a script is refused.
// Anybody can share a list of any name, so the short name of a share never redirects a line unasked.
func splitBesideDefault(
	ctx context.Context, a *app.App, c *api.Client, cmd *cobra.Command,
	defaultList string, words []string, parsed int, mayAsk bool,
) (addition, error) {
	asTitle := splitTitle(words, 0, parsed)
	asTitle.list = a.FullListName(ctx, c, defaultList)
	if len(words) == 1 {
		return asTitle, nil
	}
	asList := splitTitle(words, 1, parsed)
	asList.list = a.FullListName(ctx, c, words[0])

	namesDefault := asList.list == asTitle.list // that list need not exist yet
	if !namesDefault {
		if isList, err := isListOfTodos(ctx, c, asList.list); !isList {
			return asTitle, err
		}
	}

	hasQuotedTitle := len(words) == 2 && len(strings.Fields(words[1])) > 1
	isShortShare := !namesDefault && strings.Contains(asList.list, "/") && !strings.Contains(words[0], "/")
	switch {
	case isShortShare && mayAsk:
		return askAboutFirstWord(cmd, asList, asTitle)
	case isShortShare:
		terminal.PrintHint(cmd, "todo: %q begins the title; to add to that shared list, write -l %s in its place",
			words[0], terminal.ShellWord(asList.list))
		return asTitle, nil
	case hasQuotedTitle:
		return asList, nil
	case namesDefault:
		return asTitle, nil
	case mayAsk:
		return askAboutFirstWord(cmd, asList, asTitle)
	}
	return addition{}, cli.UsageError("%q may be the list or begin the title: write -l %s in its place, or add -l %s to keep it in the title",
		words[0], terminal.ShellWord(asList.list), terminal.ShellWord(asTitle.list))
}

// isListOfTodos reports whether a list exists and is no list of values. It fails only if no node could answer.
func isListOfTodos(ctx context.Context, c *api.Client, name string) (bool, error) {
	list, _, err := app.LookUpList(ctx, c, name)
	return list.Name != "" && !list.Values, err
}

// askAboutFirstWord asks whether the first word of a line is its list or begins its title, and returns that addition.
func askAboutFirstWord(cmd *cobra.Command, asList, asTitle addition) (addition, error) {
	w := cmd.ErrOrStderr()
	fmt.Fprintln(w, "The first word is the name of a list.")
	for i, choice := range []addition{asList, asTitle} {
		fmt.Fprintf(w, "  %d  add \"%s\" to %s\n", i+1, cli.Safe(choice.text()), cli.Safe(choice.list))
	}
	return askWhichOne(cmd, asList, asTitle)
}

// askWhichOne asks for one of two additions that were shown. Enter chooses the first.
func askWhichOne(cmd *cobra.Command, first, second addition) (addition, error) {
	switch terminal.AskOr(cmd, "Which one? [1/2, Enter for 1]", "1") {
	case "1":
		return first, nil
	case "2":
		return second, nil
	}
	return addition{}, cli.ErrDeclined
}
